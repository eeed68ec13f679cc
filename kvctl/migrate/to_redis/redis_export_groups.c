/*
 * Copies the consumer groups of a stream that is too large for DUMP.
 *
 * Commands cannot set a consumer's seen-time, or create a pending id whose
 * entry was deleted. RESTORE can. So the copy begins as the dump of an empty
 * stream that has all the groups, and XADD then appends the entries. Delivery
 * and seen-times are computed from idle times, so they are late by the latency
 * of a reply. More than PENDING_MAX pending entries are LIMITED.
 */
#include <stdio.h>

#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/os/clock.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/stream_groups.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/to_redis/redis_export_private.h"
#include "common/protocols/resp/resp_stream_id.h"

#define PAGE_ENTRIES "1000"
#define ID_TEXT_BYTES 48

/* Each takes about 41 bytes of a dump, and Redis accepts 512 MB. */
#define PENDING_MAX 10000000u

/* The id, the consumer, the idle time and the delivery count. */
#define PENDING_ITEMS 4

struct group_copy {
	struct redis_client *node;
	struct slice key;
	struct buffer names; /* of the groups, each after its size */
	struct buffer records;
	uint64_t entries_read; /* the highest of any group */
	uint64_t pending_count;
	uint64_t now_ms; /* when the last reply arrived */
};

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

enum status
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
