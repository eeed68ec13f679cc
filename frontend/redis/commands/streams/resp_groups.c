/* The helpers of resp_groups.h, and the replies to writes. */
#include "frontend/redis/commands/streams/resp_groups.h"

#include "common/engine/command/reply.h"
#include "frontend/redis/commands/resp_results.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* A command that reads a group then searches its lists or its entries. */
#define GROUP_SEARCHES_MIN 4

/* Of a key or a group in an error message. */
#define SHOWN_BYTES_MAX 128
#define SHOWN(name)                                                           \
	(int)((name).size < SHOWN_BYTES_MAX ? (name).size : SHOWN_BYTES_MAX), \
	    (name).size > 0 ? (const char *)(name).data : ""

void
resp_write_group_error(enum group_error error,
    const struct group_outcome *outcome, struct buffer *out)
{
	if (outcome->status == GROUP_EXISTS)
		resp_write_error(
		    out, "BUSYGROUP Consumer Group name already exists");
	else if (error != GROUP_ERROR_XGROUP)
		resp_write_error(out,
		    "NOGROUP No such key '%.*s' or consumer group '%.*s'%s",
		    SHOWN(outcome->key), SHOWN(outcome->group),
		    error == GROUP_ERROR_XREADGROUP
			? " in XREADGROUP with GROUP option"
			: "");
	else if (outcome->status == GROUP_NO_KEY)
		resp_write_error(out,
		    "ERR The XGROUP subcommand requires the key to exist. Note "
		    "that for CREATE you may want to use the MKSTREAM option "
		    "to create an empty stream automatically.");
	else
		resp_write_error(out,
		    "NOGROUP No such consumer group '%.*s' for key name '%.*s'",
		    SHOWN(outcome->group), SHOWN(outcome->key));
}

bool
resp_find_group(struct resp_call *call, uint32_t key_index, struct slice name,
    struct resp_group *out)
{
	struct error err;
	bool found = false;

	out->key_index = key_index;
	out->record =
	    (struct group_record){.kind = RECORD_GROUP, .group = name};
	if (!resp_open_stream(call, key_index, &out->stream))
		return false;
	value_tree_use_cache(&out->stream, GROUP_SEARCHES_MIN);
	if (name.size <= GROUP_NAME_BYTES_MAX &&
	    stream_groups_find(&out->stream.tree, &out->record, &found, &err) !=
		STATUS_OK)
		return resp_ordered_fail(call, key_index, &err);
	out->status = found               ? GROUP_DONE
	    : out->stream.tree.count == 0 ? GROUP_NO_KEY
					  : GROUP_NO_GROUP;
	return true;
}

bool
resp_require_group(struct resp_call *call, const struct resp_group *group,
    enum group_error error)
{
	const struct group_outcome outcome = {.status = group->status,
	    .key = call->arguments[group->key_index],
	    .group = group->record.group};

	if (group->status != GROUP_DONE)
		resp_write_group_error(error, &outcome, call->out);
	return group->status == GROUP_DONE;
}

uint64_t
resp_group_time(const struct resp_call *call)
{
	return call->store->time(call->store->context).shown_ms;
}

enum status
resp_poll_group(const struct tree *stream, const struct group_change *change,
    uint64_t now_ms, struct group_poll *out, struct error *err)
{
	struct group_record record = {.kind = RECORD_GROUP,
	    .group = change->group,
	    .consumer = change->consumer};
	struct tree_range range = {0};
	struct stream_state state;
	bool found;

	*out = (struct group_poll){.backlog = UINT64_MAX};
	if (stream_groups_find(stream, &record, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return STATUS_OK;
	/* A search would read the last entry, which may be huge. */
	if (stream_state_find(stream, &state, err) != STATUS_OK ||
	    (stream_id_compare(record.id, state.last) < 0 &&
		stream_groups_undelivered(stream, &record, &range, err) !=
		    STATUS_OK))
		return err->code;
	out->backlog = range.end - range.from;
	record.kind = RECORD_CONSUMER;
	if (stream_groups_find(stream, &record, &found, err) != STATUS_OK)
		return err->code;
	out->touches_consumer =
	    !found || record.seen_ms + CONSUMER_SEEN_REFRESH_MS <= now_ms;
	return STATUS_OK;
}

/* Results */

/* Advances to the next result that has a status. */
static bool
next_outcome(struct reply_cursor *results, struct group_outcome *out)
{
	struct reply_command result;

	while (reply_cursor_next_command(results, &result))
		if (group_outcome_open(result.old, out))
			return true;
	return false;
}

/* Returns true after writing the error of a command that has failed. */
static bool
write_failure(
    struct reply_cursor results, enum group_error error, struct buffer *out)
{
	struct group_outcome outcome;

	while (next_outcome(&results, &outcome))
		if (outcome.status != GROUP_DONE) {
			resp_write_group_error(error, &outcome, out);
			return true;
		}
	return false;
}

void
resp_result_group_ok(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	if (!write_failure(*results, GROUP_ERROR_XGROUP, out))
		resp_result_ok(pending, results, out);
}

void
resp_result_group_count(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_cursor first = *results;
	struct group_outcome outcome;

	/* XGROUP DESTROY returns 0 for a missing group. */
	if ((pending->form == PENDING_GROUP_DESTROYED &&
		next_outcome(&first, &outcome) &&
		outcome.status == GROUP_NO_GROUP) ||
	    !write_failure(*results, GROUP_ERROR_XGROUP, out))
		resp_result_integer_sum(pending, results, out);
}

#define ITEM_BIT(item) (1u << (item))
#define DELIVERED_ITEMS (ITEM_BIT(ITEM_ENTRY) | ITEM_BIT(ITEM_ID))

/*
 * Counts the items of the kinds in a mask, and writes them unless `out` is
 * NULL.
 */
static size_t
write_items(const struct resp_pending *pending, struct slice items,
    unsigned kinds, struct buffer *out)
{
	unsigned protocol = resp_pending_protocol(pending);
	struct element element;
	size_t count = 0;
	uint8_t kind;

	while (u8_take(&items, &kind) && kind <= ITEM_HISTORY &&
	    element_take(&items, VALUE_STREAM, &element)) {
		/* XREADGROUP lists a deleted entry as its id and null. */
		bool is_pair =
		    kind == ITEM_DELETED && pending->form == PENDING_GROUP_READ;

		count += (kinds & ITEM_BIT(kind)) != 0;
		if (out == NULL || (kinds & ITEM_BIT(kind)) == 0)
			continue;
		if (is_pair)
			resp_write_array(out, 2);
		if (kind == ITEM_ENTRY)
			resp_write_stream_entry(out, protocol, &element);
		else
			resp_write_stream_id(
			    out, stream_id_load(element.member.data));
		if (is_pair)
			resp_write_null_array(out, protocol);
	}
	return count;
}

/* As write_items(), for the results of all mutations. */
static size_t
write_all_items(const struct resp_pending *pending, struct reply_cursor results,
    unsigned kinds, struct buffer *out)
{
	struct group_outcome outcome;
	size_t count = 0;

	while (next_outcome(&results, &outcome))
		count += write_items(pending, outcome.items, kinds, out);
	return count;
}

static void
write_item_array(const struct resp_pending *pending,
    struct reply_cursor results, unsigned kinds, struct buffer *out)
{
	resp_write_array(out, write_all_items(pending, results, kinds, NULL));
	(void)write_all_items(pending, results, kinds, out);
}

void
resp_result_group_read(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	const unsigned kinds = ITEM_BIT(ITEM_ENTRY) | ITEM_BIT(ITEM_DELETED);
	struct reply_cursor counted = *results;
	struct group_outcome outcome;
	size_t streams = 0;

	if (write_failure(*results, GROUP_ERROR_XREADGROUP, out))
		return;
	while (next_outcome(&counted, &outcome))
		streams++;
	if (streams == 0)
		resp_write_null_array(out, resp_pending_protocol(pending));
	else if (pending->is_resp3)
		resp_write_map(out, 3, streams);
	else
		resp_write_array(out, streams);
	while (next_outcome(results, &outcome)) {
		if (!pending->is_resp3)
			resp_write_array(out, 2);
		resp_write_bulk(out, outcome.key);
		resp_write_array(
		    out, write_items(pending, outcome.items, kinds, NULL));
		(void)write_items(pending, outcome.items, kinds, out);
	}
}

void
resp_result_claimed(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	bool is_auto = pending->form == PENDING_AUTOCLAIMED;

	if (write_failure(*results, GROUP_ERROR_KEY_OR_GROUP, out))
		return;
	if (is_auto) {
		resp_write_array(out, 3);
		(void)write_all_items(
		    pending, *results, ITEM_BIT(ITEM_CURSOR), out);
	}
	write_item_array(pending, *results, DELIVERED_ITEMS, out);
	if (is_auto)
		write_item_array(
		    pending, *results, ITEM_BIT(ITEM_DELETED), out);
}

void
resp_result_deletions(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_cursor counted = *results;
	struct group_outcome outcome;
	size_t count = 0;
	uint8_t code;

	(void)pending;
	while (next_outcome(&counted, &outcome))
		count += outcome.items.size;
	resp_write_array(out, count);
	while (next_outcome(results, &outcome))
		while (u8_take(&outcome.items, &code))
			resp_write_integer(
			    out, code == DELETION_ABSENT ? -1 : code);
}
