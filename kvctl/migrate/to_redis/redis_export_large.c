/*
 * Copies a value that exceeds one reply of the node in parts, to a temporary
 * key that is then renamed. After a concurrent change the value is sent again.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arena.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/redis/redis_client.h"
#include "common/codec/append.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/stream_groups.h"
#include "common/os/clock.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/resp/resp_stream_id.h"
#include "kvctl/migrate/target/node_link.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"

/* The number of elements of any size that fit in one reply of the node. */
#define PART_ELEMENTS 60
#define STEP_PARTS 100

#define FIELD_IS_PERSISTENT (-1)

#define PART_KEY EXPORT_KEY ":part"

#define PAGE_ENTRIES "1000"
#define ID_TEXT_BYTES 48

/* Each takes about 41 bytes of a dump, and Redis accepts 512 MB. */
#define PENDING_MAX 10000000u

/* The id, the consumer, the idle time and the delivery count. */
#define PENDING_ITEMS 4

/* The commands that read and write the parts of each type. */
static const struct {
	const char *read;
	const char *write;
} commands[KIND_COUNT] = {
    [KIND_HASH] = {"HSCAN", "HSET"},
    [KIND_SET] = {"SSCAN", "SADD"},
    [KIND_ZSET] = {"ZSCAN", "ZADD"},
    [KIND_LIST] = {"LRANGE", "RPUSH"},
    [KIND_STREAM] = {"XRANGE", "XADD"},
};

struct group_copy {
	struct redis_client *node;
	struct slice key;
	struct buffer names; /* of the groups, each after its size */
	struct buffer records;
	uint64_t entries_read; /* the highest of any group */
	uint64_t pending_count;
	uint64_t now_ms; /* when the last reply arrived */
};

/*
 * Copies the consumer groups of a stream that is too large for DUMP.
 *
 * Commands cannot set a consumer's seen-time, or create a pending id whose
 * entry was deleted. RESTORE can. So the copy begins as the dump of an empty
 * stream that has all the groups, and XADD then appends the entries. Delivery
 * and seen-times are computed from idle times, so they are late by the latency
 * of a reply. More than PENDING_MAX pending entries are LIMITED.
 */

/* Receives the reply to a command that returns an array. */
static enum status
receive_array(
    struct group_copy *copy, const struct redis_reply **out, struct error *err)
{
	/* If the key or a group is gone, that change has the key sent again. */
	static const char *const absent[] = {
	    "ERR no such key", "NOGROUP", NULL};

	if (redis_server_receive(copy->node, out, err) != STATUS_OK &&
	    (*out == NULL || !text_starts_with_any((*out)->text, absent)))
		return err->code;
	copy->now_ms = clock_wall_ms(&clock_system);
	return STATUS_OK;
}

/* Converts an idle time to a Unix time. -1, for never, becomes 0. */
static uint64_t
time_of(const struct group_copy *copy, const struct redis_reply *idle)
{
	return idle->integer >= 0 && (uint64_t)idle->integer < copy->now_ms
	    ? copy->now_ms - (uint64_t)idle->integer
	    : 0;
}

static enum status
read_groups(struct group_copy *copy, struct error *err)
{
	const struct redis_reply *groups;
	const struct redis_reply *group;

	redis_client_send_on(copy->node, copy->key, "XINFO GROUPS @");
	if (receive_array(copy, &groups, err) != STATUS_OK)
		return err->code;
	group = redis_reply_first(groups);
	for (uint32_t i = 0; i < groups->count; i++) {
		const struct redis_reply *read =
		    redis_reply_find(group, "entries-read");
		struct group_record record = {.kind = RECORD_GROUP,
		    .group = redis_reply_find(group, "name")->text,
		    .entries_read = read->type == REDIS_REPLY_INTEGER
			? read->integer
			: ENTRIES_READ_UNKNOWN};

		(void)resp_parse_stream_id(
		    redis_reply_find(group, "last-delivered-id")->text, 0,
		    &record.id);
		if (record.entries_read > (int64_t)copy->entries_read)
			copy->entries_read = (uint64_t)record.entries_read;
		group_record_append(&copy->records, &record);
		sized_append(&copy->names, record.group);
		group = redis_reply_next(group);
	}
	return STATUS_OK;
}

static enum status
read_consumers(struct group_copy *copy, struct slice group, struct error *err)
{
	const struct redis_reply *consumers;
	const struct redis_reply *item;

	redis_client_send_with(
	    copy->node, WORDS(copy->key, group), "XINFO CONSUMERS");
	if (receive_array(copy, &consumers, err) != STATUS_OK)
		return err->code;
	item = redis_reply_first(consumers);
	for (uint32_t i = 0; i < consumers->count; i++) {
		const struct group_record record = {.kind = RECORD_CONSUMER,
		    .group = group,
		    .consumer = redis_reply_find(item, "name")->text,
		    .seen_ms = time_of(copy, redis_reply_find(item, "idle")),
		    .active_ms =
			time_of(copy, redis_reply_find(item, "inactive"))};

		group_record_append(&copy->records, &record);
		item = redis_reply_next(item);
	}
	return STATUS_OK;
}

static enum status
read_pending(struct group_copy *copy, struct slice group, struct error *err)
{
	char start[ID_TEXT_BYTES] = "-";
	const struct redis_reply *page;

	do {
		const struct redis_reply *entry;

		redis_client_send_with(copy->node, WORDS(copy->key, group),
		    "XPENDING @ @ %s + " PAGE_ENTRIES, start);
		if (receive_array(copy, &page, err) != STATUS_OK)
			return err->code;
		copy->pending_count += page->count;
		if (copy->pending_count > PENDING_MAX)
			return error_set(err, STATUS_LIMITED,
			    "the stream has over %u pending entries",
			    PENDING_MAX);
		entry = redis_reply_first(page);
		for (uint32_t i = 0;
		     i < page->count && entry->count == PENDING_ITEMS; i++) {
			struct group_record record = {.kind = RECORD_PENDING,
			    .group = group,
			    .consumer = entry[2].text,
			    .delivered_ms = time_of(copy, &entry[3]),
			    .delivery_count = (uint64_t)entry[4].integer};

			(void)resp_parse_stream_id(
			    entry[1].text, 0, &record.id);
			group_record_append(&copy->records, &record);
			snprintf(start, sizeof(start), "(%.*s",
			    (int)entry[1].text.size,
			    (const char *)entry[1].text.data);
			entry = redis_reply_next(entry);
		}
	} while (page->count > 0);
	return STATUS_OK;
}

/* The last id stays 0-0, so that XADD accepts every entry. */
static void
put_stream(
    struct redis_export *export, struct group_copy *copy, struct slice key)
{
	struct arena memory = {0};
	struct slice value;

	stream_state_append(&copy->records,
	    &(struct stream_state){.added = copy->entries_read});
	/* The encoder of dumps sorts the records, and ignores this count. */
	value =
	    packed_make(VALUE_STREAM, 1, buffer_slice(&copy->records), &memory);
	buffer_clear(&copy->records, 0);
	redis_target_put(&export->target, key, VALUE_STREAM, value, 0);
	arena_deinit(&memory);
}

/* Copies the consumer groups of the large value. */
static enum status
redis_export_groups(
    struct redis_export *export, struct slice key, struct error *err)
{
	struct group_copy copy = {
	    .node = export->large.node, .key = export->large.key.key};
	enum status status = read_groups(&copy, err);
	struct slice names = buffer_slice(&copy.names);
	struct slice group;

	while (status == STATUS_OK && sized_take(&names, &group)) {
		status = read_consumers(&copy, group, err);
		if (status == STATUS_OK)
			status = read_pending(&copy, group, err);
	}
	if (status == STATUS_OK)
		put_stream(export, &copy, key);
	buffer_deinit(&copy.names);
	buffer_deinit(&copy.records);
	return status;
}

/* Copying in parts */

static struct slice
part_key(void)
{
	return slice_of_string(PART_KEY);
}

static unsigned
target_database(const struct redis_export *export)
{
	return redis_export_database(export, export->large.key.database);
}

void
redis_export_large_refuse(struct redis_export *export, struct slice reason)
{
	redis_export_refuse(
	    export, target_database(export), export->large.key.key, reason);
	export->large.is_refused = export->large.is_read = true;
}

enum status
redis_export_large_begin(struct redis_export *export,
    const struct changed_key *key, struct error *err)
{
	struct export_large *large = &export->large;
	const struct redis_reply *reply;

	*large = (struct export_large){.key = *key, .cursor = "0"};
	if (node_link_open(&export->node.nodes.options, &large->node, err) !=
	    STATUS_OK)
		return err->code;
	/* The export also works for a user who may not send this. */
	redis_client_send_line(large->node, "CLIENT NO-TOUCH ON");
	if (redis_client_receive(large->node, &reply, err) != STATUS_OK)
		return err->code;
	redis_client_send_line(large->node, "CLIENT CONSISTENCY quorum");
	redis_client_send_line(large->node, "SELECT %u", key->database);
	redis_client_send_on(large->node, key->key, "TYPE @");
	if (redis_server_expect(large->node, 2, err) != STATUS_OK ||
	    redis_server_receive(large->node, &reply, err) != STATUS_OK)
		return err->code;
	large->kind = value_kind_of(reply->text);
	/* The value may be gone, or a string by now. */
	large->is_read = commands[large->kind].read == NULL;
	redis_target_delete(&export->target, part_key());
	return redis_target_settle(&export->target, err);
}

void
redis_export_large_end(struct export_large *large)
{
	redis_client_close(large->node);
	*large = (struct export_large){0};
}

/*
 * Writes elements in the order read, but scores before their members, and the
 * fields of a stream entry after its id.
 */
static void
put_elements(struct redis_export *export, const struct redis_reply *id,
    const struct redis_reply *elements)
{
	enum value_kind kind = export->large.kind;
	struct slice *words =
	    mem_new_array(elements->count + 1, sizeof(*words));
	const struct redis_reply *element = redis_reply_first(elements);
	size_t first = 0;

	if (id != NULL)
		words[first++] = id->text;
	for (uint32_t i = 0; i < elements->count; i++) {
		words[first + (kind == KIND_ZSET ? i ^ 1 : i)] = element->text;
		element = redis_reply_next(element);
	}
	if (elements->count > 0)
		redis_client_send_with(redis_target_queue(&export->target),
		    words, first + elements->count, "%s " PART_KEY,
		    commands[kind].write);
	mem_free(words);
	export->large.count += id != NULL ? 1 : elements->count;
}

/* Each entry is its id and an array of its fields. */
static void
put_entries(struct redis_export *export, const struct redis_reply *entries)
{
	struct export_large *large = &export->large;
	const struct redis_reply *entry = redis_reply_first(entries);

	for (uint32_t i = 0; i < entries->count; i++) {
		const struct redis_reply *id = redis_reply_first(entry);

		put_elements(export, id, redis_reply_next(id));
		/* The next part begins after this entry. */
		snprintf(large->cursor, sizeof(large->cursor), "(%.*s",
		    (int)id->text.size, (const char *)id->text.data);
		entry = redis_reply_next(entry);
	}
}

/* `deadline_ms` is the field's part of the reply to HPEXPIRETIME. */
static void
put_field_deadline(
    struct redis_export *export, struct slice field, int64_t deadline_ms)
{
	if (deadline_ms == FIELD_IS_PERSISTENT)
		return;
	/* The field has expired, or was deleted, since HSCAN returned it. */
	if (deadline_ms < 0)
		redis_client_send_on(redis_target_queue(&export->target), field,
		    "HDEL " PART_KEY);
	else if (export->target.expires_fields)
		redis_target_expire_field(
		    &export->target, part_key(), field, (uint64_t)deadline_ms);
	else if (!export->large.is_refused)
		redis_export_large_refuse(
		    export, slice_of_string(TARGET_LACKS_FIELD_EXPIRY));
}

/* Reads the deadlines of the fields in a page of HSCAN, and queues them. */
static enum status
put_field_deadlines(struct redis_export *export, const struct redis_reply *page,
    struct error *err)
{
	const struct redis_reply *reply = redis_reply_first(page);
	uint32_t count = page->count / 2;
	struct arena memory = {0};
	struct slice *words = arena_new(&memory, (1 + count) * sizeof(*words));
	enum status status;

	words[0] = export->large.key.key;
	for (uint32_t i = 0; i < count; i++) {
		words[1 + i] = arena_dup(&memory, reply->text);
		reply = redis_reply_next(redis_reply_next(reply));
	}
	redis_client_send_with(export->large.node, words, 1 + count,
	    "HPEXPIRETIME @ FIELDS %u", count);
	status = redis_server_receive(export->large.node, &reply, err);
	for (uint32_t i = 0; status == STATUS_OK && i < reply->count; i++)
		if (i < count)
			put_field_deadline(
			    export, words[1 + i], reply[1 + i].integer);
	arena_deinit(&memory);
	return status;
}

/* Reads a part and queues it; large->is_read once it was the last one. */
static enum status
copy_part(struct redis_export *export, struct error *err)
{
	struct export_large *large = &export->large;
	bool is_list = large->kind == KIND_LIST;
	bool is_stream = large->kind == KIND_STREAM;
	const struct redis_reply *reply;
	const struct redis_reply *cursor;

	if (is_list)
		redis_client_send_on(large->node, large->key.key,
		    "%s @ %" PRIu64 " %" PRIu64, commands[large->kind].read,
		    large->count, large->count + PART_ELEMENTS - 1);
	else
		redis_client_send_on(large->node, large->key.key,
		    "%s @ %s%s COUNT %d", commands[large->kind].read,
		    is_stream && large->count == 0 ? "-" : large->cursor,
		    is_stream ? " +" : "", PART_ELEMENTS);
	if (redis_server_receive(large->node, &reply, err) != STATUS_OK)
		return err->code;
	if (is_stream)
		put_entries(export, reply);
	else if (is_list)
		put_elements(export, NULL, reply);
	if (is_list || is_stream) {
		large->is_read = reply->count < PART_ELEMENTS;
		return STATUS_OK;
	}
	cursor = redis_reply_first(reply);
	text_copy(large->cursor, sizeof(large->cursor), cursor->text);
	large->is_read = strcmp(large->cursor, "0") == 0;
	reply = redis_reply_next(cursor);
	put_elements(export, NULL, reply);
	return large->kind == KIND_HASH && reply->count > 0
	    ? put_field_deadlines(export, reply, err)
	    : STATUS_OK;
}

/* Creates the copy of a stream with its consumer groups, before any entry. */
static enum status
copy_groups(struct redis_export *export, struct error *err)
{
	enum status status = redis_export_groups(export, part_key(), err);

	export->large.has_groups = true;
	if (status == STATUS_OK)
		return redis_target_settle(&export->target, err);
	if (status != STATUS_LIMITED)
		return status;
	redis_export_large_refuse(export, slice_of_string(err->text));
	return STATUS_OK;
}

/* Copies a stream's last id and counters, if it still exists. */
static enum status
copy_stream_state(struct redis_export *export, bool *exists, struct error *err)
{
	struct export_large *large = &export->large;
	const struct redis_reply *reply;

	redis_client_send_on(large->node, large->key.key, "XINFO STREAM @");
	*exists = redis_server_receive(large->node, &reply, err) == STATUS_OK;
	if (*exists)
		redis_target_set_stream(&export->target, part_key(), reply);
	else if (!redis_client_has_error(large->node, "ERR no such key"))
		return err->code;
	return STATUS_OK;
}

/* Gives the parts the name and the deadline of the key. */
static enum status
finish(struct redis_export *export, struct error *err)
{
	struct export_large *large = &export->large;
	bool exists = large->count > 0;
	const struct redis_reply *reply;

	if (large->has_groups && !large->is_refused &&
	    copy_stream_state(export, &exists, err) != STATUS_OK)
		return err->code;
	if (!exists || large->is_refused)
		redis_target_delete(&export->target, part_key());
	if (large->is_refused)
		return STATUS_OK;
	if (!exists) {
		/* It has gone meanwhile. */
		redis_target_delete(&export->target, large->key.key);
		export->figures.deleted++;
		return STATUS_OK;
	}
	/* All fields of a hash may have expired at the target by now. */
	redis_target_rename(&export->target, part_key(), large->key.key);
	redis_client_send_on(large->node, large->key.key, "PEXPIRETIME @");
	if (redis_server_receive(large->node, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->integer > 0)
		redis_client_send_on(redis_target_queue(&export->target),
		    large->key.key, "PEXPIREAT @ %" PRId64, reply->integer);
	export->figures.written++;
	return STATUS_OK;
}

static enum status
copy_parts(struct redis_export *export, struct error *err)
{
	struct export_large *large = &export->large;
	struct buffer key = {0};
	enum status status;

	if (redis_target_select(
		&export->target, target_database(export), err) != STATUS_OK)
		return err->code;
	if (!large->is_read && large->kind == KIND_STREAM &&
	    !large->has_groups &&
	    (copy_groups(export, err) != STATUS_OK ||
		redis_target_select(&export->target, target_database(export),
		    err) != STATUS_OK))
		return err->code;
	frame_list_add_key(&key, large->key.key);
	status = redis_target_protect(&export->target, buffer_slice(&key), err);
	buffer_deinit(&key);
	if (status != STATUS_OK)
		return status;
	for (int i = 0; !large->is_read && i < STEP_PARTS; i++)
		if (copy_part(export, err) != STATUS_OK ||
		    redis_target_push(&export->target, err) != STATUS_OK)
			return err->code;
	return large->is_read ? finish(export, err) : STATUS_OK;
}

enum status
redis_export_large_step(struct redis_export *export, struct error *err)
{
	struct export_large *large = &export->large;
	enum status status = copy_parts(export, err);

	/* The value was replaced, which causes an event of its own. */
	if (redis_client_has_error(large->node, "WRONGTYPE"))
		large->is_read = true;
	else if (status != STATUS_OK)
		return status;
	if (large->is_read)
		redis_export_large_end(large);
	return redis_target_settle(&export->target, err);
}
