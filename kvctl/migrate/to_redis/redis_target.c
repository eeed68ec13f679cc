#include "kvctl/migrate/to_redis/redis_target.h"

#include <inttypes.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/limits.h"
#include "common/codec/checksum.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/packed.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/digest/value_digest.h"
#include "common/protocols/resp/resp_stream_id.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/rdb/resp_dump.h"
#include "common/protocols/rdb/type_rdb.h"
#include "kvctl/migrate/to_redis/write_count.h"

/* The queued bytes that are worth a system call. */
#define PUSH_BYTES (256u << 10)

/* Their replies wait in the memory of the server. */
#define DOCUMENTS_AT_ONCE 16

/* Redis refuses a later deadline for a field. It is in the year 4199. */
#define TARGET_FIELD_DEADLINE_MS_MAX ((UINT64_C(1) << 46) - 1)

enum status
redis_target_open(struct redis_target *target,
    const struct redis_address *address, uint64_t timeout_ms, struct error *err)
{
	const struct redis_reply *reply;
	struct slice info;
	uint64_t major;

	if (redis_connect(address, timeout_ms, &target->client, err) !=
		STATUS_OK ||
	    redis_server_info(target->client, "", &info, err) != STATUS_OK)
		return err->code;
	major = redis_info_number(info, "redis_version");
	target->run = (uint32_t)checksum64(redis_info_find(info, "run_id"), 0) &
	    EXPORT_RUN_MASK;
	/* A restarted master can have this id too, but has not replicated. */
	target->is_promoted =
	    redis_info_is(info, "master_replid2", target->replication_id) &&
	    !redis_info_is(info, "total_net_repl_input_bytes", "0");
	text_copy(target->replication_id, sizeof(target->replication_id),
	    redis_info_find(info, "master_replid"));
	if (major == 0 || target->replication_id[0] == '\0')
		return error_set(err, STATUS_INVALID,
		    "the server does not report redis_version and "
		    "master_replid in INFO");
	if (redis_info_is(info, "cluster_enabled", "1"))
		return error_set(err, STATUS_INVALID,
		    "the target is a node of a Redis Cluster and accepts only "
		    "some keys; export to a standalone Redis");
	target->has_absttl = major >= 5;
	/* Field deadlines, which came after 7.2, are sent as commands. */
	target->rdb_version = major < 7 ? RDB_VERSION_5_0
	    : slice_starts_with(redis_info_find(info, "redis_version"),
		  slice_of_string("7.0."))
	    ? RDB_VERSION_7_0
	    : RDB_VERSION_7_2;
	/* Every Valkey reports the version of Redis 7.2. */
	redis_client_send_on(target->client, buffer_slice(&target->mark_key),
	    "HPTTL @ FIELDS 1 field");
	if (redis_client_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	target->expires_fields =
	    !slice_starts_with(reply->text, slice_of_string("ERR unknown"));
	redis_client_send_line(target->client, "JSON.GET");
	if (redis_client_receive(target->client, &reply, err) != STATUS_OK)
		return err->code;
	target->has_json =
	    !slice_starts_with(reply->text, slice_of_string("ERR unknown"));
	return STATUS_OK;
}

void
redis_target_close(struct redis_target *target)
{
	redis_client_close(target->client);
	mem_free(target->awaited);
	buffer_deinit(&target->position);
	buffer_deinit(&target->mark);
	buffer_deinit(&target->dump);
	target->client = NULL;
	target->awaited = NULL;
	target->has_watches = false;
	target->awaited_count = target->database = 0;
}

/* Writes */

enum status
redis_target_select(
    struct redis_target *target, unsigned database, struct error *err)
{
	if (target->database == database)
		return STATUS_OK;
	CHECK(target->awaited_count == 0);
	if (redis_server_select(target->client, database, err) != STATUS_OK)
		return error_wrap(err, "database %u", database);
	target->database = database;
	return STATUS_OK;
}

/* `key` is that of a RESTORE, and otherwise empty. */
static struct redis_client *
queue_as(struct redis_target *target, struct slice key)
{
	target->awaited =
	    array_grow(target->awaited, target->awaited_count, sizeof(key));
	if (target->awaited_count == 0)
		redis_client_send_line(target->client, "MULTI");
	target->awaited[target->awaited_count++] = key;
	return target->client;
}

struct redis_client *
redis_target_queue(struct redis_target *target)
{
	return queue_as(target, SLICE_EMPTY);
}

void
redis_target_expire_field(struct redis_target *target, struct slice key,
    struct slice field, uint64_t deadline_ms)
{
	if (deadline_ms > TARGET_FIELD_DEADLINE_MS_MAX)
		deadline_ms = TARGET_FIELD_DEADLINE_MS_MAX;
	redis_client_send_with(redis_target_queue(target), WORDS(key, field),
	    "HPEXPIREAT @ %" PRIu64 " FIELDS 1 @", deadline_ms);
}

void
redis_target_put(struct redis_target *target, struct slice key,
    enum value_type type, struct slice value, uint64_t deadline_ms)
{
	struct packed fields = {0};
	struct hash_field field;

	buffer_clear(&target->dump, PUSH_BYTES);
	CHECK(
	    resp_dump_encode(target->rdb_version, type, value, &target->dump));
	redis_client_send_with(queue_as(target, key),
	    WORDS(key, buffer_slice(&target->dump)),
	    "RESTORE @ %" PRIu64 " @ REPLACE %s",
	    target->has_absttl ? deadline_ms : 0,
	    target->has_absttl ? "ABSTTL" : "");
	if (deadline_ms != 0 && !target->has_absttl)
		redis_client_send_on(redis_target_queue(target), key,
		    "PEXPIREAT @ %" PRIu64, deadline_ms);
	/* Redis and Valkey have different dump formats for field deadlines. */
	if (hash_has_deadlines(type, value) && packed_open(value, &fields))
		while (hash_field_next(&fields, &field))
			if (field.deadline_ms != 0)
				redis_target_expire_field(
				    target, key, field.name, field.deadline_ms);
}

void
redis_target_delete(struct redis_target *target, struct slice key)
{
	redis_client_send_on(redis_target_queue(target), key, "UNLINK @");
}

/* XSETID refuses a deleted id above the last one, which Redis 7.0 can leave. */
static struct slice
limit_deleted_id(struct slice deleted, struct slice last)
{
	struct stream_id ids[2];

	return resp_parse_stream_id(deleted, 0, &ids[0]) &&
		resp_parse_stream_id(last, 0, &ids[1]) &&
		stream_id_compare(ids[0], ids[1]) > 0
	    ? last
	    : deleted;
}

void
redis_target_set_stream(struct redis_target *target, struct slice key,
    const struct redis_reply *xinfo)
{
	struct slice last = redis_reply_find(xinfo, "last-generated-id")->text;
	const struct slice words[] = {key, last,
	    limit_deleted_id(
		redis_reply_find(xinfo, "max-deleted-entry-id")->text, last)};

	if (target->rdb_version < RDB_VERSION_7_0)
		redis_client_send_with(
		    redis_target_queue(target), words, 2, "XSETID");
	else
		redis_client_send_with(redis_target_queue(target), words, 3,
		    "XSETID @ @ ENTRIESADDED %" PRId64 " MAXDELETEDID @",
		    redis_reply_find(xinfo, "entries-added")->integer);
}

void
redis_target_rename(
    struct redis_target *target, struct slice from, struct slice to)
{
	redis_target_delete(target, to);
	redis_client_send_with(
	    redis_target_queue(target), WORDS(from, to), "RENAME");
}

enum status
redis_target_push(struct redis_target *target, struct error *err)
{
	return redis_client_queued(target->client) < PUSH_BYTES
	    ? STATUS_OK
	    : redis_client_flush(target->client, err);
}

/* Clients' writes */

enum status
redis_target_refuse_writes(const struct redis_target *target,
    enum client_writes clients, struct error *err)
{
	return error_set(err, STATUS_INVALID,
	    "%s, so it may have newer data; if the clients have gone back, "
	    "stop "
	    "exporting; otherwise --replace overwrites it%s",
	    clients == CLIENTS_WROTE
		? "other clients have written to the Redis"
		: "nothing shows that no client has written to the Redis since "
		  "the last export or the cutover",
	    target->is_partial
		? ". If they write only to other keys, add --force"
		: "");
}

static enum status
check_writes(struct redis_target *target, struct error *err)
{
	struct slice info;
	uint64_t count;

	if (target->admits_clients)
		return STATUS_OK;
	if (redis_server_info(target->client, "commandstats", &info, err) !=
	    STATUS_OK)
		return err->code;
	count = write_count_parse(info);
	if (count > target->writes)
		return redis_target_refuse_writes(target, CLIENTS_WROTE, err);
	/* It is lower after CONFIG RESETSTAT. */
	target->writes = count;
	return STATUS_OK;
}

enum status
redis_target_protect(
    struct redis_target *target, struct slice keys, struct error *err)
{
	unsigned database = target->database;
	unsigned count = 0;
	struct slice key;

	if (target->admits_clients)
		return STATUS_OK;
	for (; !target->skips_watches && frame_list_next_key(&keys, &key);
	     count++)
		redis_client_send_on(target->client, key, "WATCH @");
	target->has_watches |= count > 0;
	target->skips_watches = false;
	if (redis_server_expect(target->client, count, err) != STATUS_OK ||
	    redis_target_check(target, err) != STATUS_OK)
		return err->code;
	return redis_target_select(target, database, err);
}

static enum client_writes
judge_writes(const struct redis_target *target, struct slice mark)
{
	uint64_t found = target->found_writes;
	struct export_owner owner;
	bool has_count = export_progress_find_owner(mark, &owner) &&
	    owner.run == target->run;
	bool is_equal =
	    has_count && owner.writes == (found & EXPORT_WRITES_MASK);

	if (is_equal)
		return CLIENTS_SILENT;
	if (!target->knows_writes)
		return has_count ? CLIENTS_WROTE : CLIENTS_UNKNOWN;
	if (target->counted_run == target->run)
		return found > target->writes ? CLIENTS_WROTE : CLIENTS_SILENT;
	/* A replica has counted the writes of its master. */
	return found == 0 || target->is_promoted ? CLIENTS_SILENT
						 : CLIENTS_WROTE;
}

void
redis_target_accept_writes(struct redis_target *target)
{
	target->knows_writes = true;
	target->counted_run = target->run;
	target->writes = target->found_writes;
}

/*
 * Reads the mark and the count of writes at one instant. Unless `replacement`
 * is empty, it then becomes the mark.
 */
static enum status
exchange_mark(struct redis_target *target, struct slice replacement,
    const struct redis_reply **out, struct error *err)
{
	struct slice key = buffer_slice(&target->mark_key);
	bool replaces = replacement.size > 0;
	const struct redis_reply *all;

	if (redis_target_select(target, target->mark_database, err) !=
	    STATUS_OK)
		return err->code;
	redis_client_send_line(target->client, "MULTI");
	redis_client_send_on(target->client, key, "GET @");
	redis_client_send_line(target->client, "INFO commandstats");
	if (replaces)
		redis_client_send_with(
		    target->client, WORDS(key, replacement), "SET");
	redis_client_send_line(target->client, "EXEC");
	if (redis_server_receive_all(
		target->client, 4 + replaces, &all, NULL, err) != STATUS_OK)
		return err->code;
	if (all->count != 2U + replaces)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the target aborted a transaction");
	*out = redis_reply_first(all);
	if ((*out)->type == REDIS_REPLY_ERROR)
		return redis_server_refuse((*out)->text, err);
	target->found_writes = write_count_parse(redis_reply_next(*out)->text);
	return STATUS_OK;
}

enum status
redis_target_read_mark(struct redis_target *target,
    const struct redis_reply **out, enum client_writes *clients,
    struct error *err)
{
	if (exchange_mark(target, SLICE_EMPTY, out, err) != STATUS_OK)
		return err->code;
	*clients = judge_writes(target, (*out)->text);
	return STATUS_OK;
}

/* Transactions */

/* Also makes the next transaction fail if another client writes the mark. */
enum status
redis_target_check(struct redis_target *target, struct error *err)
{
	const struct redis_reply *reply;
	enum status status = check_writes(target, err);
	struct error failure;

	if (status != STATUS_OK && status != STATUS_INVALID)
		return status;
	/* The writes may be those of an export that has taken over. */
	target->database = target->mark_database;
	if (redis_server_watch(target->client, target->mark_database,
		buffer_slice(&target->mark_key), &reply, &failure) != STATUS_OK)
		return error_copy(err, &failure);
	if (slice_equal(reply->text, buffer_slice(&target->mark)))
		return status;
	if (reply->type == REDIS_REPLY_NIL)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the Redis has lost the key %.*s",
		    (int)buffer_size(&target->mark_key),
		    (const char *)buffer_slice(&target->mark_key).data);
	return error_set(
	    err, STATUS_INVALID, "another export to this Redis has taken over");
}

/* Reports values that the server cannot store, and fails at other errors. */
static enum status
check_replies(struct redis_target *target, const struct redis_reply *all,
    struct error *err)
{
	static const char *const of_value[] = {
	    "ERR Bad data format", "ERR DUMP payload", NULL};
	const struct redis_reply *reply = redis_reply_first(all);

	for (uint32_t i = 0; i < all->count;
	     i++, reply = redis_reply_next(reply)) {
		/* The key of a RENAME may have expired. */
		if (reply->type != REDIS_REPLY_ERROR ||
		    slice_equal(
			reply->text, slice_of_string("ERR no such key")))
			continue;
		if (target->awaited[i].size == 0 ||
		    !text_starts_with_any(reply->text, of_value))
			return redis_server_refuse(reply->text, err);
		target->on_refused(target->context, target->database,
		    target->awaited[i], reply->text);
	}
	return STATUS_OK;
}

/* Encodes the position and the server's count of writes into `mark`. */
static void
encode_mark(struct redis_target *target, uint64_t writes)
{
	buffer_replace(&target->mark, buffer_slice(&target->position));
	export_progress_set_owner(&target->mark,
	    (struct export_owner){
		target->process, target->run, (uint32_t)writes});
}

/* Ends the transaction with the mark. Returns the count of writes after it. */
static uint64_t
queue_mark(struct redis_target *target)
{
	uint64_t writes = target->writes + target->awaited_count + 1;
	struct slice key = buffer_slice(&target->mark_key);

	if (target->database != target->mark_database)
		redis_client_send_line(redis_target_queue(target), "SELECT %u",
		    target->mark_database);
	if (buffer_size(&target->position) == 0) {
		buffer_deinit(&target->mark);
		redis_client_send_on(redis_target_queue(target), key, "DEL @");
	} else {
		encode_mark(target, writes);
		redis_client_send_with(redis_target_queue(target),
		    WORDS(key, buffer_slice(&target->mark)), "SET");
	}
	return writes;
}

static enum status
commit(struct redis_target *target, bool *is_done, struct error *err)
{
	uint64_t writes = queue_mark(target);
	uint64_t before = target->writes;
	const struct redis_reply *reply;

	/* After a lost reply, the writes may have been applied. */
	target->writes = writes;
	redis_client_send_line(target->client, "EXEC");
	if (redis_server_receive_all(target->client, target->awaited_count + 2,
		&reply, NULL, err) != STATUS_OK) {
		if (reply != NULL)
			target->writes = before;
		return err->code;
	}
	*is_done = reply->type == REDIS_REPLY_ARRAY;
	if (!*is_done)
		target->writes = before;
	return *is_done ? check_replies(target, reply, err) : STATUS_OK;
}

/* Commits what is queued, which may be nothing, together with the mark. */
static enum status
settle(struct redis_target *target, struct error *err)
{
	bool had_watches = target->has_watches;
	struct buffer old_mark = {0};
	bool is_done = false;
	enum status status;

	buffer_append_slice(&old_mark, buffer_slice(&target->mark));
	status = commit(target, &is_done, err);
	if (!is_done)
		buffer_replace(&target->mark, buffer_slice(&old_mark));
	buffer_deinit(&old_mark);
	if (status != STATUS_OK)
		return status;
	target->awaited_count = 0;
	target->has_watches = false;
	/* A change of the mark, or a client's write, explains an abort. */
	if (redis_target_check(target, err) != STATUS_OK)
		return err->code;
	if (is_done)
		return STATUS_OK;
	target->skips_watches = had_watches;
	return error_set(err, had_watches ? STATUS_BUSY : STATUS_UNAVAILABLE,
	    "the target aborted a transaction");
}

enum status
redis_target_settle(struct redis_target *target, struct error *err)
{
	if (target->awaited_count > 0)
		return settle(target, err);
	if (!target->has_watches)
		return STATUS_OK;
	/* Those keys must not abort a later transaction. */
	target->has_watches = false;
	redis_client_send_line(target->client, "UNWATCH");
	if (redis_server_expect(target->client, 1, err) != STATUS_OK)
		return err->code;
	return redis_target_check(target, err);
}

/* The mark */

/* Another export may write until the mark is replaced. */
static enum status
take_over(struct redis_target *target, struct error *err)
{
	const struct redis_reply *old = NULL;

	encode_mark(target, target->writes + 1);
	if (exchange_mark(target, buffer_slice(&target->mark), &old, err) !=
	    STATUS_OK)
		return err->code;
	if (judge_writes(target, old->text) == CLIENTS_SILENT)
		redis_target_accept_writes(target);
	target->writes++;
	if (redis_target_check(target, err) != STATUS_OK)
		return err->code;
	return settle(target, err);
}

enum status
redis_target_write_mark(
    struct redis_target *target, struct slice text, struct error *err)
{
	buffer_replace(&target->position, text);
	return buffer_size(&target->mark) > 0 ? settle(target, err)
					      : take_over(target, err);
}

/* Keys */

/* Takes a few keys off `documents`, and lists those that a node could store. */
static enum status
find_movable_documents(struct redis_target *target, struct slice *documents,
    struct buffer *movable, struct error *err)
{
	const struct redis_reply *reply;
	struct slice asked = *documents;
	struct error ignored;
	struct slice key;

	for (int i = 0;
	     i < DOCUMENTS_AT_ONCE && frame_list_next_key(documents, &key); i++)
		redis_client_send_on(target->client, key, "JSON.GET @");
	asked.size -= documents->size;
	while (frame_list_next_key(&asked, &key)) {
		if (redis_server_receive(target->client, &reply, err) !=
		    STATUS_OK)
			return err->code;
		buffer_clear(&target->dump, PUSH_BYTES);
		if (document_compact(reply->text, &target->dump, &ignored) ==
		    STATUS_OK)
			frame_list_add_key(movable, key);
	}
	return STATUS_OK;
}

enum status
redis_target_delete_movable(struct redis_target *target, struct slice keys,
    uint64_t *count, struct error *err)
{
	const struct redis_reply *reply;
	struct buffer movable = {0};
	struct buffer documents = {0};
	enum status status = STATUS_OK;
	struct slice key;

	if (keys.size > 0 &&
	    redis_target_protect(target, keys, err) != STATUS_OK)
		return err->code;
	for (struct slice rest = keys; frame_list_next_key(&rest, &key);) {
		redis_client_send_on(target->client, key, "TYPE @");
		redis_client_send_on(target->client, key, "STRLEN @");
	}
	while (status == STATUS_OK && frame_list_next_key(&keys, &key) &&
	    (status = redis_server_receive(target->client, &reply, err)) ==
		STATUS_OK) {
		enum value_kind kind = value_kind_of(reply->text);

		/* For other types than strings, STRLEN is an error. */
		status = redis_client_receive(target->client, &reply, err);
		if (status == STATUS_OK && kind != KIND_NONE &&
		    kind != KIND_OTHER && reply->integer <= VALUE_BYTES_MAX)
			frame_list_add_key(
			    kind == KIND_JSON ? &documents : &movable, key);
	}
	for (keys = buffer_slice(&documents);
	     status == STATUS_OK && target->deletes_documents && keys.size > 0;)
		status = find_movable_documents(target, &keys, &movable, err);
	buffer_deinit(&documents);
	for (keys = buffer_slice(&movable); frame_list_next_key(&keys, &key);
	     ++*count)
		redis_target_delete(target, key);
	buffer_deinit(&movable);
	return status;
}
