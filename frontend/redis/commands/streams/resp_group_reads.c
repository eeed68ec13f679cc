/* XPENDING, XINFO GROUPS, XINFO CONSUMERS, and the groups of XINFO STREAM. */
#include "common/base/arithmetic.h"
#include "common/codec/decimal.h"
#include "frontend/redis/commands/streams/resp_groups.h"
#include "common/protocols/resp/resp_writer.h"

/* The state of one reply. */
struct listing {
	struct resp_call *call;
	const struct tree *tree;
	struct error *err;
	size_t mark; /* where the reply begins */
	uint64_t now_ms;
	struct stream_summary stream;
	uint64_t count_max; /* of each pending list; 0: all */
};

/* A record that keeps its names across lookups. */
struct held_record {
	struct group_record record;
	uint8_t names[2][GROUP_NAME_BYTES_MAX];
};

static struct listing
begin_listing(
    struct resp_call *call, const struct tree *tree, struct error *err)
{
	return (struct listing){.call = call,
	    .tree = tree,
	    .err = err,
	    .mark = buffer_size(call->out),
	    .now_ms = resp_group_time(call)};
}

/* Ends the call. Unless `is_done`, the reply is replaced. */
static enum answer
end_listing(const struct listing *listing, uint32_t key_index, bool is_done)
{
	struct resp_call *call = listing->call;

	if (is_done)
		return ANSWER_REPLIED;
	call->out->end = call->out->start + listing->mark;
	if (!call->moves)
		(void)resp_ordered_fail(call, key_index, listing->err);
	return resp_unread(call);
}

/* Reads a record. Also fails if the reply has become too large. */
static bool
read_record(
    const struct listing *listing, uint64_t rank, struct held_record *out)
{
	struct slice *names[] = {&out->record.group, &out->record.consumer};

	if (resp_check_collected(
		buffer_size(listing->call->out) - listing->mark,
		listing->err) != STATUS_OK ||
	    stream_groups_at(listing->tree, rank, &out->record, listing->err) !=
		STATUS_OK)
		return false;
	for (int i = 0; i < 2; i++)
		if (names[i]->size > 0)
			names[i]->data = memcpy(
			    out->names[i], names[i]->data, names[i]->size);
	return true;
}

/* Finds the list of a kind that belongs to a group or a consumer. */
static bool
find_list(const struct listing *listing, enum group_record_kind kind,
    struct group_record owner, struct tree_range *out)
{
	owner.kind = kind;
	return stream_groups_list(listing->tree, &owner, out, listing->err) ==
	    STATUS_OK;
}

/* Reads the PENDING record for a rank of either kind of pending list. */
static bool
read_pending(
    const struct listing *listing, uint64_t rank, struct held_record *out)
{
	bool found;

	if (!read_record(listing, rank, out))
		return false;
	if (out->record.kind == RECORD_PENDING)
		return true;
	out->record.kind = RECORD_PENDING;
	return stream_groups_find(listing->tree, &out->record, &found,
		   listing->err) == STATUS_OK;
}

static int64_t
length_of(struct tree_range list)
{
	return (int64_t)(list.end - list.from);
}

static int64_t
elapsed_ms(const struct listing *listing, uint64_t since_ms)
{
	return (int64_t)u64_excess(listing->now_ms, since_ms);
}

static void
write_name(struct buffer *out, struct slice name)
{
	resp_write_bulk_string(out, "name");
	resp_write_bulk(out, name);
}

/* XPENDING */

struct pending_query {
	struct group_record first; /* OWNED if it names a consumer */
	struct stream_id last;
	int64_t count;
	int64_t min_idle_ms;
};

static bool
parse_query(struct resp_call *call, struct pending_query *out)
{
	uint32_t i = 3;

	if (call->count < 6 || call->count > 9)
		return resp_reject(call, RESP_ERROR_SYNTAX);
	if (resp_is_word(call->arguments[3], "idle")) {
		if (!resp_take_integer(call, 4, &out->min_idle_ms))
			return false;
		if (call->count < 8)
			return resp_reject(call, RESP_ERROR_SYNTAX);
		i += 2;
	}
	out->first.kind = i + 3 < call->count ? RECORD_OWNED : RECORD_PENDING;
	out->first.group = call->arguments[2];
	if (i + 3 < call->count)
		out->first.consumer = call->arguments[i + 3];
	return resp_take_integer(call, i + 2, &out->count) &&
	    resp_take_stream_bound(call, i, false, &out->first.id) &&
	    resp_take_stream_bound(call, i + 1, true, &out->last);
}

/* Writes the array of the items that were collected, and frees them. */
static void
write_collected(struct buffer *out, int64_t count, struct buffer *items)
{
	resp_write_array(out, (size_t)count);
	buffer_append_slice(out, buffer_slice(items));
	buffer_deinit(items);
}

static bool
write_pending_range(const struct listing *listing,
    const struct value_tree *stream, const struct pending_query *query)
{
	struct tree_range list = {0};
	struct buffer items = {0};
	struct held_record held;
	int64_t count = 0;
	bool is_done = true;

	if (query->count > 0 &&
	    query->first.consumer.size <= GROUP_NAME_BYTES_MAX &&
	    stream_groups_from(
		listing->tree, &query->first, &list, listing->err) != STATUS_OK)
		return false;
	/* With IDLE, the whole list may be searched. */
	if (query->count > 0 &&
	    !resp_may_read(listing->call, stream,
		(uint64_t)(query->min_idle_ms > 0 ||
			    length_of(list) < query->count
			? length_of(list)
			: query->count)))
		return false;
	for (; list.from < list.end && count < query->count; list.from++) {
		const struct group_record *pending = &held.record;

		is_done = resp_check_collected(
			      buffer_size(&items), listing->err) == STATUS_OK &&
		    read_pending(listing, list.from, &held);
		if (!is_done || stream_id_compare(pending->id, query->last) > 0)
			break;
		if (elapsed_ms(listing, pending->delivered_ms) <
		    query->min_idle_ms)
			continue;
		resp_write_array(&items, 4);
		resp_write_stream_id(&items, pending->id);
		resp_write_bulk(&items, pending->consumer);
		resp_write_integer(
		    &items, elapsed_ms(listing, pending->delivered_ms));
		resp_write_integer(&items, (int64_t)pending->delivery_count);
		count++;
	}
	write_collected(listing->call->out, count, &items);
	return is_done;
}

/* Writes each consumer that has pending entries, with their number. */
static bool
write_pending_owners(const struct listing *listing, struct tree_range consumers)
{
	char digits[DECIMAL_BYTES_MAX];
	struct buffer items = {0};
	struct held_record held;
	struct tree_range own;
	int64_t count = 0;
	bool is_done = true;

	for (; is_done && consumers.from < consumers.end; consumers.from++) {
		is_done = resp_check_collected(
			      buffer_size(&items), listing->err) == STATUS_OK &&
		    read_record(listing, consumers.from, &held) &&
		    find_list(listing, RECORD_OWNED, held.record, &own);
		if (!is_done || length_of(own) == 0)
			continue;
		resp_write_array(&items, 2);
		resp_write_bulk(&items, held.record.consumer);
		resp_write_bulk(&items,
		    slice_of(digits, decimal_format(length_of(own), digits)));
		count++;
	}
	write_collected(listing->call->out, count, &items);
	return is_done;
}

static bool
write_pending_summary(
    const struct listing *listing, const struct resp_group *group)
{
	struct resp_call *call = listing->call;
	struct tree_range consumers;
	struct held_record held;
	struct tree_range list;

	if (!find_list(listing, RECORD_PENDING, group->record, &list) ||
	    !find_list(listing, RECORD_CONSUMER, group->record, &consumers) ||
	    !resp_may_read(
		call, &group->stream, (uint64_t)length_of(consumers)))
		return false;
	resp_write_array(call->out, 4);
	resp_write_integer(call->out, length_of(list));
	if (length_of(list) == 0) {
		resp_write_null(call->out, resp_protocol(call));
		resp_write_null(call->out, resp_protocol(call));
		resp_write_null_array(call->out, resp_protocol(call));
		return true;
	}
	for (int i = 0; i < 2; i++) {
		if (!read_record(
			listing, i == 0 ? list.from : list.end - 1, &held))
			return false;
		resp_write_stream_id(call->out, held.record.id);
	}
	return write_pending_owners(listing, consumers);
}

enum answer
resp_run_xpending(struct resp_call *call)
{
	struct pending_query query = {0};
	struct resp_group group;
	struct listing listing;
	struct error err;

	if (call->count > 3 && !parse_query(call, &query))
		return ANSWER_REPLIED;
	if (!resp_find_group(call, 1, call->arguments[2], &group) ||
	    !resp_require_group(call, &group, GROUP_ERROR_KEY_OR_GROUP))
		return resp_unread(call);
	listing = begin_listing(call, &group.stream.tree, &err);
	return end_listing(&listing, 1,
	    call->count == 3
		? write_pending_summary(&listing, &group)
		: write_pending_range(&listing, &group.stream, &query));
}

/* XINFO */

typedef bool
record_writer(const struct listing *listing, const struct group_record *record);

/* Writes an array with the records of a list. */
static bool
write_list(
    const struct listing *listing, struct tree_range list, record_writer *write)
{
	struct held_record held;

	resp_write_array(listing->call->out, (size_t)length_of(list));
	for (; list.from < list.end; list.from++)
		if (!read_record(listing, list.from, &held) ||
		    !write(listing, &held.record))
			return false;
	return true;
}

static void
write_position(const struct listing *listing, const struct group_record *group)
{
	struct resp_call *call = listing->call;
	int64_t lag;

	resp_write_bulk_string(call->out, "last-delivered-id");
	resp_write_stream_id(call->out, group->id);
	resp_write_bulk_string(call->out, "entries-read");
	if (group->entries_read == ENTRIES_READ_UNKNOWN)
		resp_write_null(call->out, resp_protocol(call));
	else
		resp_write_integer(call->out, group->entries_read);
	resp_write_bulk_string(call->out, "lag");
	if (stream_group_lag(&listing->stream, group, &lag))
		resp_write_integer(call->out, lag);
	else
		resp_write_null(call->out, resp_protocol(call));
}

static bool
write_group(const struct listing *listing, const struct group_record *group)
{
	struct buffer *out = listing->call->out;
	struct tree_range consumers;
	struct tree_range pending;

	if (!find_list(listing, RECORD_CONSUMER, *group, &consumers) ||
	    !find_list(listing, RECORD_PENDING, *group, &pending))
		return false;
	resp_write_map(out, resp_protocol(listing->call), 6);
	write_name(out, group->group);
	resp_write_number(out, "consumers", length_of(consumers));
	resp_write_number(out, "pending", length_of(pending));
	write_position(listing, group);
	return true;
}

static bool
write_consumer(
    const struct listing *listing, const struct group_record *consumer)
{
	struct buffer *out = listing->call->out;
	struct tree_range pending;

	if (!find_list(listing, RECORD_OWNED, *consumer, &pending))
		return false;
	resp_write_map(out, resp_protocol(listing->call), 4);
	write_name(out, consumer->consumer);
	resp_write_number(out, "pending", length_of(pending));
	resp_write_number(out, "idle", elapsed_ms(listing, consumer->seen_ms));
	resp_write_number(out, "inactive",
	    consumer->active_ms == 0
		? -1
		: elapsed_ms(listing, consumer->active_ms));
	return true;
}

/* XINFO GROUPS and CONSUMERS */
enum answer
resp_run_xinfo_groups(struct resp_call *call)
{
	bool is_groups = resp_is_called(call, "groups");
	struct resp_group group;
	struct listing listing;
	struct tree_range list;
	struct error err;

	if (!resp_find_group(
		call, 2, is_groups ? SLICE_EMPTY : call->arguments[3], &group))
		return resp_unread(call);
	if (group.status == GROUP_NO_KEY)
		return resp_refuse(call, "ERR no such key");
	if (!is_groups && !resp_require_group(call, &group, GROUP_ERROR_XGROUP))
		return ANSWER_REPLIED;
	listing = begin_listing(call, &group.stream.tree, &err);
	return end_listing(&listing, 2,
	    stream_summary_find(listing.tree, &listing.stream, &err) ==
		    STATUS_OK &&
		find_list(&listing, is_groups ? RECORD_GROUP : RECORD_CONSUMER,
		    group.record, &list) &&
		resp_may_read(call, &group.stream, (uint64_t)length_of(list)) &&
		write_list(
		    &listing, list, is_groups ? write_group : write_consumer));
}

/* XINFO STREAM FULL */

static bool
write_pending_list(const struct listing *listing, enum group_record_kind kind,
    const struct group_record *owner)
{
	struct buffer *out = listing->call->out;
	struct held_record held;
	struct tree_range list;

	if (!find_list(listing, kind, *owner, &list))
		return false;
	resp_write_number(out, "pel-count", length_of(list));
	if (listing->count_max > 0 && list.end - list.from > listing->count_max)
		list.end = list.from + listing->count_max;
	resp_write_bulk_string(out, "pending");
	resp_write_array(out, (size_t)length_of(list));
	for (; list.from < list.end; list.from++) {
		if (!read_pending(listing, list.from, &held))
			return false;
		resp_write_array(out, kind == RECORD_PENDING ? 4 : 3);
		resp_write_stream_id(out, held.record.id);
		if (kind == RECORD_PENDING)
			resp_write_bulk(out, held.record.consumer);
		resp_write_integer(out, (int64_t)held.record.delivered_ms);
		resp_write_integer(out, (int64_t)held.record.delivery_count);
	}
	return true;
}

static bool
write_full_consumer(
    const struct listing *listing, const struct group_record *consumer)
{
	struct buffer *out = listing->call->out;

	resp_write_map(out, resp_protocol(listing->call), 5);
	write_name(out, consumer->consumer);
	resp_write_number(out, "seen-time", (int64_t)consumer->seen_ms);
	resp_write_number(out, "active-time",
	    consumer->active_ms == 0 ? -1 : (int64_t)consumer->active_ms);
	return write_pending_list(listing, RECORD_OWNED, consumer);
}

static bool
write_full_group(
    const struct listing *listing, const struct group_record *group)
{
	struct buffer *out = listing->call->out;
	struct tree_range consumers;

	resp_write_map(out, resp_protocol(listing->call), 7);
	write_name(out, group->group);
	write_position(listing, group);
	if (!write_pending_list(listing, RECORD_PENDING, group) ||
	    !find_list(listing, RECORD_CONSUMER, *group, &consumers))
		return false;
	resp_write_bulk_string(out, "consumers");
	return write_list(listing, consumers, write_full_consumer);
}

enum status
resp_write_groups_in_full(struct resp_call *call, const struct tree *stream,
    uint64_t count_max, struct error *err)
{
	struct listing listing = begin_listing(call, stream, err);
	struct tree_range groups;

	listing.count_max = count_max;
	return stream_summary_find(stream, &listing.stream, err) == STATUS_OK &&
		find_list(&listing, RECORD_GROUP, (struct group_record){0},
		    &groups) &&
		write_list(&listing, groups, write_full_group)
	    ? STATUS_OK
	    : err->code;
}
