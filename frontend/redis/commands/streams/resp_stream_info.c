/* XINFO STREAM */
#include "frontend/redis/commands/streams/resp_groups.h"
#include "common/protocols/resp/resp_writer.h"

/* Entries that FULL shows without a COUNT. */
#define SHOWN_ENTRIES 10

/* Entries per radix tree node in Redis, from which node counts are derived. */
#define NODE_ENTRIES 100

struct stream_info {
	struct value_tree stream;
	struct stream_state state;
	struct stream_id first; /* 0-0 without entries */
	bool is_full;
	int64_t count; /* of entries that are shown then; 0: all */
};

static void
write_id(struct resp_call *call, const char *name, struct stream_id id)
{
	resp_write_bulk_string(call->out, name);
	resp_write_stream_id(call->out, id);
}

/* Parses the options after the key. Returns false after writing an error. */
static bool
take_form(struct resp_call *call, struct stream_info *info)
{
	info->is_full =
	    call->count > 3 && resp_is_word(call->arguments[3], "full");
	info->count = SHOWN_ENTRIES;
	if (call->count == 3 || (call->count == 4 && info->is_full))
		return true;
	if (call->count != 6 || !info->is_full ||
	    !resp_is_word(call->arguments[4], "count"))
		return resp_refuse_count(call) != ANSWER_REPLIED;
	if (!resp_take_integer(call, 5, &info->count))
		return false;
	if (info->count < 0)
		info->count = SHOWN_ENTRIES;
	return true;
}

static void
write_state(struct resp_call *call, const struct stream_info *info)
{
	int64_t count = (int64_t)stream_count(&info->stream.tree);
	int64_t nodes = (count + NODE_ENTRIES - 1) / NODE_ENTRIES;

	resp_write_map(call->out, resp_protocol(call), info->is_full ? 9 : 10);
	resp_write_number(call->out, "length", count);
	resp_write_number(call->out, "radix-tree-keys", nodes);
	resp_write_number(call->out, "radix-tree-nodes", nodes + 1);
	write_id(call, "last-generated-id", info->state.last);
	write_id(call, "max-deleted-entry-id", info->state.deleted);
	resp_write_number(
	    call->out, "entries-added", (int64_t)info->state.added);
	write_id(call, "recorded-first-entry-id", info->first);
}

/* The entry of a rank, or null if there is none. */
static bool
write_edge(struct resp_call *call, const char *name,
    const struct stream_info *info, uint64_t rank, struct error *err)
{
	struct element entry;

	resp_write_bulk_string(call->out, name);
	if (stream_count(&info->stream.tree) == 0) {
		resp_write_null(call->out, resp_protocol(call));
		return true;
	}
	if (tree_at(&info->stream.tree, rank, &entry, err) != STATUS_OK)
		return false;
	resp_write_stream_entry(call->out, resp_protocol(call), &entry);
	return true;
}

static bool
write_summary(
    struct resp_call *call, const struct stream_info *info, struct error *err)
{
	const struct group_record any = {.kind = RECORD_GROUP};
	uint64_t count = stream_count(&info->stream.tree);
	struct tree_range groups;

	if (stream_groups_list(&info->stream.tree, &any, &groups, err) !=
	    STATUS_OK)
		return false;
	write_state(call, info);
	resp_write_number(
	    call->out, "groups", (int64_t)(groups.end - groups.from));
	return write_edge(call, "first-entry", info, 0, err) &&
	    write_edge(call, "last-entry", info, count - 1, err);
}

static enum answer
reply_full(struct resp_call *call, const struct stream_info *info)
{
	struct tree_range range = {.end = stream_count(&info->stream.tree)};
	uint64_t records = info->stream.tree.record_count;
	size_t mark = buffer_size(call->out);
	struct buffer groups = {0};
	struct resp_call listing = *call;
	struct error err;
	bool is_done;

	if (records > 0 && !resp_may_read(call, &info->stream, records))
		return resp_unread(call);
	/* The groups are read first, because the entries may be deferred. */
	listing.out = &groups;
	is_done = resp_write_groups_in_full(&listing, &info->stream.tree,
		      (uint64_t)info->count, &err) == STATUS_OK ||
	    resp_ordered_fail(call, 2, &err);
	if (info->count > 0 && (uint64_t)info->count < range.end)
		range.end = (uint64_t)info->count;
	if (is_done) {
		write_state(call, info);
		resp_write_bulk_string(call->out, "entries");
		is_done = resp_write_stream_entries(
		    call, 2, mark, &info->stream, &range);
	}
	if (is_done) {
		resp_write_bulk_string(call->out, "groups");
		buffer_append_slice(call->out, buffer_slice(&groups));
	}
	buffer_deinit(&groups);
	return is_done ? ANSWER_REPLIED : resp_unread(call);
}

static bool
find_state(struct stream_info *info, struct error *err)
{
	const struct tree *tree = &info->stream.tree;
	struct element first;

	if (stream_state_find(tree, &info->state, err) != STATUS_OK)
		return false;
	if (stream_count(tree) == 0)
		return true;
	if (tree_at(tree, 0, &first, err) != STATUS_OK)
		return false;
	info->first = stream_id_load(first.member.data);
	return true;
}

enum answer
resp_run_xinfo_stream(struct resp_call *call)
{
	struct stream_info info = {0};
	size_t mark = buffer_size(call->out);
	struct error err;

	if (!resp_open_stream(call, 2, &info.stream))
		return resp_unread(call);
	if (info.stream.tree.count == 0)
		return resp_refuse(call, "ERR no such key");
	if (!take_form(call, &info))
		return ANSWER_REPLIED;
	if (find_state(&info, &err)) {
		if (info.is_full)
			return reply_full(call, &info);
		if (write_summary(call, &info, &err))
			return ANSWER_REPLIED;
	}
	call->out->end = call->out->start + mark;
	(void)resp_ordered_fail(call, 2, &err);
	return resp_unread(call);
}
