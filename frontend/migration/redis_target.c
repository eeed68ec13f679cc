#include "frontend/migration/redis_target.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/command/limits.h"
#include "common/os/clock.h"
#include "common/types/hash_fields.h"
#include "common/types/packed.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_connect.h"
#include "frontend/migration/redis_server.h"
#include "frontend/migration/value_digest.h"
#include "frontend/protocol/frame_request.h"
#include "frontend/redis/protocol/resp_dump.h"
#include "frontend/redis/protocol/type_rdb.h"

/* The queued bytes that are worth a system call. */
#define PUSH_BYTES (256u << 10)

/* The first release whose RESTORE takes a deadline. */
#define VERSION_WITH_ABSTTL 5

/* Redis refuses a later deadline for a field. It is in the year 4199. */
#define TARGET_FIELD_DEADLINE_MS_MAX ((UINT64_C(1) << 46) - 1)

struct redis_target {
	struct redis_client *client;
	unsigned long version;
	uint8_t rdb_version; /* the newest that dumps may have */
	bool expires_fields;
	char replication_id[REDIS_SERVER_TEXT_BYTES];
	unsigned database; /* that is selected */
	struct redis_databases known; /* that there are */
	unsigned mark_database;
	struct buffer mark_key;
	struct buffer mark; /* what it is to have; empty: it is not there */
	bool is_guarded; /* by the mark: it was written */
	/* The commands of the transaction that await a reply. */
	struct awaited {
		unsigned database;
		struct slice key; /* empty: it is no write of one */
		bool may_lack_key; /* "no such key" is not an error */
	} * awaited;
	uint32_t awaited_count;
	struct buffer dump;
};

/* Field deadlines, which came later, are sent as commands. */
static uint8_t
rdb_version_of(const char *version)
{
	char *rest;
	unsigned long major = strtoul(version, &rest, 10);
	unsigned long minor = *rest == '.' ? strtoul(rest + 1, NULL, 10) : 0;

	if (major < 7)
		return RDB_VERSION_5_0;
	return major == 7 && minor < 2 ? RDB_VERSION_7_0 : RDB_VERSION_7_2;
}

/* The version does not tell: every Valkey reports that of Redis 7.2. */
static enum status
probe_field_expiry(struct redis_target *target, struct error *err)
{
	const struct redis_reply *reply;

	redis_client_send_on(target->client, buffer_slice(&target->mark_key),
	    "HPTTL @ FIELDS 1 field");
	if (redis_client_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	target->expires_fields =
	    !slice_starts_with(reply->text, slice_of_string("ERR unknown"));
	return STATUS_OK;
}

static enum status
learn_server(struct redis_target *target, struct error *err)
{
	char version[REDIS_SERVER_TEXT_BYTES];
	bool is_in_cluster;

	if (redis_server_tell(target->client, "server", "redis_version",
		version, err) != STATUS_OK ||
	    redis_server_tell(target->client, "replication", "master_replid",
		target->replication_id, err) != STATUS_OK ||
	    redis_server_is_in_cluster(target->client, &is_in_cluster, err) !=
		STATUS_OK ||
	    probe_field_expiry(target, err) != STATUS_OK)
		return err->code;
	target->version = strtoul(version, NULL, 10);
	target->rdb_version = rdb_version_of(version);
	return is_in_cluster
	    ? error_set(err, STATUS_INVALID,
		  "the target is a node of a Redis Cluster and accepts only "
		  "some keys; export to a standalone Redis")
	    : STATUS_OK;
}

enum status
redis_target_open(const struct redis_address *address, uint64_t timeout_ms,
    unsigned database, struct slice key, struct redis_target **out,
    struct error *err)
{
	struct redis_target *target = mem_new(sizeof(*target));

	*out = NULL;
	target->mark_database = database;
	buffer_append_slice(&target->mark_key, key);
	if (redis_connect(address, timeout_ms, &target->client, err) ==
		STATUS_OK &&
	    learn_server(target, err) == STATUS_OK) {
		*out = target;
		return STATUS_OK;
	}
	redis_target_close(target);
	if (err->code == STATUS_TIMEOUT)
		err->code = STATUS_UNAVAILABLE;
	return err->code;
}

const char *
redis_target_replication_id(const struct redis_target *target)
{
	return target->replication_id;
}

struct redis_client *
redis_target_client(struct redis_target *target)
{
	return target->client;
}

void
redis_target_close(struct redis_target *target)
{
	if (target == NULL)
		return;
	redis_client_close(target->client);
	mem_free(target->awaited);
	buffer_deinit(&target->mark_key);
	buffer_deinit(&target->mark);
	buffer_deinit(&target->dump);
	mem_free(target);
}

/* Writes */

/* Selects it at once, while nothing is queued. */
static enum status
enter(struct redis_target *target, unsigned database, struct error *err)
{
	if (target->database == database &&
	    redis_databases_has(&target->known, database))
		return STATUS_OK;
	if (redis_server_select(target->client, database, err) != STATUS_OK)
		return error_wrap(err, "database %u", database);
	target->database = database;
	target->known.bits[database / 64] |= UINT64_C(1) << database % 64;
	return STATUS_OK;
}

enum status
redis_target_enter(
    struct redis_target *target, unsigned database, struct error *err)
{
	return redis_databases_has(&target->known, database)
	    ? STATUS_OK
	    : enter(target, database, err);
}

static void
queue(struct redis_target *target, struct slice key, const struct slice *words,
    size_t count)
{
	target->awaited = array_grow(
	    target->awaited, target->awaited_count, sizeof(*target->awaited));
	if (target->awaited_count == 0)
		redis_client_send_line(target->client, "MULTI");
	target->awaited[target->awaited_count++] =
	    (struct awaited){.database = target->database, .key = key};
	redis_client_send(target->client, words, count);
}

/* Every connection begins with number 0. */
static void
select_database(struct redis_target *target, unsigned database)
{
	char digits[DECIMAL_BYTES_MAX];
	struct slice words[] = {slice_of_string("SELECT"),
	    slice_of(digits, decimal_format(database, digits))};

	/* Else what follows would go to another one. */
	CHECK(redis_databases_has(&target->known, database));
	if (target->database == database)
		return;
	target->database = database;
	queue(target, SLICE_EMPTY, words, 2);
}

bool
redis_target_expires_fields(const struct redis_target *target)
{
	return target->expires_fields;
}

void
redis_target_expire_field(struct redis_target *target, unsigned database,
    struct slice key, struct slice field, uint64_t deadline_ms)
{
	uint64_t capped_ms = deadline_ms < TARGET_FIELD_DEADLINE_MS_MAX
	    ? deadline_ms
	    : TARGET_FIELD_DEADLINE_MS_MAX;
	char digits[DECIMAL_BYTES_MAX];
	const struct slice words[] = {slice_of_string("HPEXPIREAT"), key,
	    slice_of(digits, decimal_format((int64_t)capped_ms, digits)),
	    slice_of_string("FIELDS"), slice_of_string("1"), field};

	redis_target_do(
	    target, database, words, sizeof(words) / sizeof(words[0]));
}

/* Redis and Valkey have different dump formats for field deadlines. */
static void
put_field_deadlines(struct redis_target *target, unsigned database,
    struct slice key, struct slice hash)
{
	struct packed fields = {0};
	struct hash_field field;

	(void)packed_open(hash, &fields);
	while (hash_field_next(&fields, &field))
		if (field.deadline_ms != 0)
			redis_target_expire_field(target, database, key,
			    field.name, field.deadline_ms);
}

void
redis_target_put(struct redis_target *target, unsigned database,
    struct slice key, enum value_type type, struct slice value,
    uint64_t deadline_ms)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	uint64_t ttl_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 1;
	char digits[2][DECIMAL_BYTES_MAX];
	struct slice deadline = slice_of(
	    digits[0], decimal_format((int64_t)deadline_ms, digits[0]));
	struct slice words[] = {slice_of_string("RESTORE"), key, deadline,
	    SLICE_EMPTY, slice_of_string("REPLACE"), slice_of_string("ABSTTL")};
	bool takes_deadlines = target->version >= VERSION_WITH_ABSTTL;
	bool has_ttl = deadline_ms != 0 && !takes_deadlines;

	select_database(target, database);
	buffer_clear(&target->dump, PUSH_BYTES);
	resp_dump_encode_for(target->rdb_version, type, value, &target->dump);
	words[3] = buffer_slice(&target->dump);
	if (has_ttl)
		words[2] = slice_of(
		    digits[1], decimal_format((int64_t)ttl_ms, digits[1]));
	queue(target, key, words, takes_deadlines ? 6 : 5);
	if (has_ttl) {
		struct slice expiry[] = {
		    slice_of_string("PEXPIREAT"), key, deadline};

		queue(target, SLICE_EMPTY, expiry, 3);
	}
	if (hash_has_deadlines(type, value))
		put_field_deadlines(target, database, key, value);
}

void
redis_target_delete(
    struct redis_target *target, unsigned database, struct slice key)
{
	struct slice words[] = {slice_of_string("UNLINK"), key};

	select_database(target, database);
	queue(target, key, words, 2);
}

void
redis_target_set_stream(struct redis_target *target, unsigned database,
    struct slice key, const struct redis_reply *xinfo)
{
	int64_t added = redis_reply_find(xinfo, "entries-added")->integer;
	char digits[DECIMAL_BYTES_MAX];
	const struct slice words[] = {slice_of_string("XSETID"), key,
	    redis_reply_find(xinfo, "last-generated-id")->text,
	    slice_of_string("ENTRIESADDED"),
	    slice_of(digits, decimal_format(added, digits)),
	    slice_of_string("MAXDELETEDID"),
	    redis_reply_find(xinfo, "max-deleted-entry-id")->text};

	redis_target_do(target, database, words,
	    target->rdb_version >= RDB_VERSION_7_0 ? 7 : 3);
}

void
redis_target_rename(struct redis_target *target, unsigned database,
    struct slice from, struct slice to)
{
	const struct slice words[] = {slice_of_string("RENAME"), from, to};

	redis_target_delete(target, database, to);
	queue(target, SLICE_EMPTY, words, 3);
	target->awaited[target->awaited_count - 1].may_lack_key = true;
}

void
redis_target_do(struct redis_target *target, unsigned database,
    const struct slice *words, size_t count)
{
	select_database(target, database);
	queue(target, SLICE_EMPTY, words, count);
}

enum status
redis_target_push(struct redis_target *target, struct error *err)
{
	if (redis_client_queued(target->client) < PUSH_BYTES ||
	    redis_client_flush(target->client, err) == STATUS_OK)
		return STATUS_OK;
	if (err->code == STATUS_TIMEOUT)
		err->code = STATUS_UNAVAILABLE;
	return err->code;
}

/* Whether it is this very value that the server cannot have. */
static bool
is_of_value(struct slice text)
{
	return slice_starts_with(
		   text, slice_of_string("ERR Bad data format")) ||
	    slice_starts_with(text, slice_of_string("ERR DUMP payload"));
}

/* Makes the next transaction fail if another client writes the mark first. */
static void
send_watch(struct redis_target *target)
{
	struct slice key = buffer_slice(&target->mark_key);

	redis_client_send_line(
	    target->client, "SELECT %u", target->mark_database);
	target->database = target->mark_database;
	redis_client_send_on(target->client, key, "WATCH @");
	redis_client_send_on(target->client, key, "GET @");
}

static enum status
receive_watch(struct redis_target *target, struct error *err)
{
	const struct redis_reply *reply;

	if (redis_server_expect(target->client, 2, err) != STATUS_OK ||
	    redis_server_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->type == REDIS_REPLY_NIL)
		return buffer_size(&target->mark) == 0
		    ? STATUS_OK
		    : error_set(err, STATUS_UNAVAILABLE,
			  "the Redis has lost the key %.*s",
			  (int)buffer_size(&target->mark_key),
			  (const char *)buffer_slice(&target->mark_key).data);
	return slice_equal(reply->text, buffer_slice(&target->mark))
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "another export to this Redis has taken over");
}

/* Takes the replies of what was queued: the first error is the cause. */
static enum status
receive_queued(struct redis_target *target, struct error *err)
{
	const struct redis_reply *reply;
	struct error other;
	enum status status = STATUS_OK;

	/* That of MULTI, too. */
	for (uint32_t i = 0; i <= target->awaited_count; i++) {
		struct error *place = status == STATUS_OK ? err : &other;

		if (redis_server_receive(target->client, &reply, place) ==
		    STATUS_OK)
			continue;
		if (reply == NULL)
			return error_copy(err, place);
		status = err->code;
	}
	return status;
}

/* Goes over what the commands of the transaction replied. */
static enum status
look_at_replies(struct redis_target *target, const struct redis_reply *all,
    void (*on_refused)(void *context, const struct redis_refusal *refusal),
    void *context, struct error *err)
{
	const struct redis_reply *reply = redis_reply_first(all);

	for (uint32_t i = 0; i < all->count; i++) {
		const struct awaited *awaited = &target->awaited[i];

		if (reply->type == REDIS_REPLY_ERROR &&
		    !(awaited->may_lack_key &&
			slice_equal(
			    reply->text, slice_of_string("ERR no such key")))) {
			if (awaited->key.size == 0 || !is_of_value(reply->text))
				return redis_server_refuse(reply->text, err);
			on_refused(context,
			    &(struct redis_refusal){
				awaited->database, awaited->key, reply->text});
		}
		reply = redis_reply_next(reply);
	}
	return STATUS_OK;
}

enum status
redis_target_settle(struct redis_target *target,
    void (*on_refused)(void *context, const struct redis_refusal *refusal),
    void *context, struct error *err)
{
	const struct redis_reply *reply;
	bool is_done;

	if (target->awaited_count == 0)
		return STATUS_OK;
	redis_client_send_line(target->client, "EXEC");
	send_watch(target);
	if (receive_queued(target, err) != STATUS_OK ||
	    redis_server_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	is_done = reply->type == REDIS_REPLY_ARRAY;
	if (is_done &&
	    look_at_replies(target, reply, on_refused, context, err) !=
		STATUS_OK)
		return err->code;
	target->awaited_count = 0;
	/* If it was not done, the mark says why, as a rule. */
	if (receive_watch(target, err) != STATUS_OK)
		return err->code;
	return is_done ? STATUS_OK
		       : error_set(err, STATUS_UNAVAILABLE,
			     "the target aborted a transaction");
}

/* The mark */

enum status
redis_target_check(struct redis_target *target, struct error *err)
{
	send_watch(target);
	return receive_watch(target, err);
}

enum status
redis_target_read_mark(struct redis_target *target, struct buffer *out,
    bool *found, struct error *err)
{
	const struct redis_reply *reply;

	if (enter(target, target->mark_database, err) != STATUS_OK)
		return err->code;
	redis_client_send_on(
	    target->client, buffer_slice(&target->mark_key), "GET @");
	if (redis_server_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	*found = reply->type == REDIS_REPLY_TEXT;
	buffer_clear(out, SIZE_MAX);
	if (*found)
		buffer_append_slice(out, reply->text);
	return STATUS_OK;
}

enum status
redis_target_write_mark(
    struct redis_target *target, struct slice text, struct error *err)
{
	struct slice key = buffer_slice(&target->mark_key);
	struct slice words[] = {
	    slice_of_string(text.size > 0 ? "SET" : "DEL"), key, text};
	size_t count = text.size > 0 ? 3 : 2;

	buffer_clear(&target->mark, SIZE_MAX);
	buffer_append_slice(&target->mark, text);
	if (target->is_guarded) {
		select_database(target, target->mark_database);
		queue(target, SLICE_EMPTY, words, count);
		return redis_target_settle(target, NULL, NULL, err);
	}
	if (enter(target, target->mark_database, err) != STATUS_OK)
		return err->code;
	redis_client_send(target->client, words, count);
	if (redis_server_expect(target->client, 1, err) != STATUS_OK)
		return err->code;
	send_watch(target);
	target->is_guarded = true;
	return receive_watch(target, err);
}

/* Keys */

/* Takes the replies about one key. */
static enum status
receive_kind(struct redis_target *target, bool *is_left, struct error *err)
{
	const struct redis_reply *reply;
	enum value_kind kind;

	if (redis_server_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	kind = value_kind_of(reply->text);
	*is_left = kind != KIND_NONE && kind != KIND_OTHER;
	/* An error, and no length, but for strings. */
	if (redis_server_receive(target->client, &reply, err) != STATUS_OK &&
	    reply == NULL)
		return err->code;
	*is_left &= reply->integer <= VALUE_BYTES_MAX;
	return STATUS_OK;
}

enum status
redis_target_leave_movable(struct redis_target *target, unsigned database,
    struct buffer *list, struct error *err)
{
	struct slice asked = buffer_slice(list);
	struct slice rest = asked;
	struct buffer left = {0};
	struct slice key;
	enum status status = enter(target, database, err);

	while (status == STATUS_OK && frame_list_next_key(&asked, &key)) {
		redis_client_send_on(target->client, key, "TYPE @");
		redis_client_send_on(target->client, key, "STRLEN @");
	}
	while (status == STATUS_OK && frame_list_next_key(&rest, &key)) {
		bool is_left = false;

		status = receive_kind(target, &is_left, err);
		if (is_left)
			frame_list_add_key(&left, key);
	}
	buffer_deinit(list);
	*list = left;
	return status;
}

enum status
redis_target_databases(
    struct redis_target *target, struct redis_databases *out, struct error *err)
{
	return redis_server_databases(target->client, out, err);
}

enum status
redis_target_scan(struct redis_target *target, unsigned database,
    struct slice prefix, uint64_t *cursor, struct buffer *list,
    struct error *err)
{
	if (enter(target, database, err) != STATUS_OK)
		return err->code;
	return redis_server_scan(target->client, prefix, cursor, list, err);
}

enum status
redis_target_evicted_keys(
    struct redis_target *target, uint64_t *out, struct error *err)
{
	char text[REDIS_SERVER_TEXT_BYTES] = "0";
	enum status status = redis_server_tell(
	    target->client, "stats", "evicted_keys", text, err);

	*out = strtoull(text, NULL, 10);
	/* A server that cannot evict need not report it. */
	return status == STATUS_INVALID ? STATUS_OK : status;
}
