/* The commands of the Redis protocol that read streams. */
#include "frontend/redis/commands/streams/resp_streams.h"

#include "common/codec/decimal.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/type_resp.h"
#include "common/protocols/resp/resp_writer.h"

bool
resp_open_stream(struct resp_call *call, uint32_t index, struct value_tree *out)
{
	return resp_open_ordered(
	    call, index, resp_value_type(call->command), out);
}

/* Ids */

bool
resp_take_stream_id(struct resp_call *call, uint32_t index, uint64_t number,
    struct stream_id *out)
{
	return resp_parse_stream_id(call->arguments[index], number, out) ||
	    resp_reject(call, RESP_ERROR_STREAM_ID);
}

/* Writes the digits before `end`; returns where they begin. */
static char *
put_number(char *end, uint64_t number)
{
	do
		*--end = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	return end;
}

void
resp_write_stream_id(struct buffer *out, struct stream_id id)
{
	char text[2 * DECIMAL_BYTES_MAX + 1];
	char *end = text + sizeof(text);
	char *start = put_number(end, id.number);

	*--start = '-';
	start = put_number(start, id.ms);
	resp_write_bulk(out, slice_of(start, (size_t)(end - start)));
}

/* Entries */

void
resp_write_stream_entry(
    struct buffer *out, unsigned protocol, const struct element *entry)
{
	uint32_t count = 2 * stream_field_count(entry->value);
	struct slice rest = entry->value;
	struct slice text;

	resp_write_array(out, 2);
	resp_write_stream_id(out, stream_id_load(entry->member.data));
	resp_write_array(out, count);
	for (; count > 0 && varint_sized_take(&rest, &text); count--)
		resp_write_bulk(out, text);
}

bool
resp_write_stream_entries(struct resp_call *call, uint32_t index, size_t mark,
    const struct value_tree *stream, const struct tree_range *range)
{
	const struct resp_listing listing = {
	    index, mark, resp_write_stream_entry};

	resp_write_array(call->out, range->end - range->from);
	return resp_write_range(call, &listing, stream, range);
}

/*
 * Limits a range to its first `count` entries, or its last if it is backwards.
 * 0 means no limit.
 */
static void
limit_range(struct tree_range *range, int64_t count)
{
	if (count <= 0 || range->end - range->from <= (uint64_t)count)
		return;
	if (range->is_backwards)
		range->from = range->end - (uint64_t)count;
	else
		range->end = range->from + (uint64_t)count;
}

enum answer
resp_run_xlen(struct resp_call *call)
{
	struct value_tree stream;

	if (!resp_open_stream(call, 1, &stream))
		return resp_unread(call);
	resp_write_integer(call->out, (int64_t)stream_count(&stream.tree));
	return ANSWER_REPLIED;
}

bool
resp_take_stream_bound(
    struct resp_call *call, uint32_t index, bool is_end, struct stream_id *out)
{
	struct slice text = call->arguments[index];
	bool is_without = text.size > 1 && text.data[0] == '(';

	if (!is_without && resp_is_word(text, "-")) {
		*out = (struct stream_id){0};
		return true;
	}
	if (!is_without && resp_is_word(text, "+")) {
		*out = STREAM_ID_LAST;
		return true;
	}
	if (is_without)
		text = slice_of(text.data + 1, text.size - 1);
	if (!resp_parse_stream_id(text, is_end ? UINT64_MAX : 0, out))
		return resp_reject(call, RESP_ERROR_STREAM_ID);
	if (!is_without ||
	    (is_end ? stream_id_previous(out) : stream_id_next(out)))
		return true;
	return resp_reject(call, "ERR invalid %s ID for the interval",
	    is_end ? "end" : "start");
}

/* The ranks of entries from one id up to another, this one included. */
static enum status
find_range(const struct tree *tree, struct stream_id first,
    struct stream_id last, struct tree_range *out, struct error *err)
{
	uint64_t count = stream_count(tree);

	if (stream_rank(tree, first, &out->from, err) != STATUS_OK)
		return err->code;
	out->end = count;
	if (stream_id_next(&last) &&
	    stream_rank(tree, last, &out->end, err) != STATUS_OK)
		return err->code;
	/* The mark may be before such a place, too. */
	out->end = out->end > count ? count : out->end;
	if (out->from > out->end)
		out->from = out->end;
	return STATUS_OK;
}

/* XRANGE, XREVRANGE */
enum answer
resp_run_xrange(struct resp_call *call)
{
	bool is_backwards = resp_is_called(call, "xrevrange");
	struct tree_range range = {.is_backwards = is_backwards};
	struct value_tree stream;
	struct stream_id first = {0};
	struct stream_id last = {0};
	int64_t count = -1;
	struct error err;

	if (!resp_take_stream_bound(
		call, is_backwards ? 3 : 2, false, &first) ||
	    !resp_take_stream_bound(call, is_backwards ? 2 : 3, true, &last))
		return ANSWER_REPLIED;
	for (uint32_t i = 4; i < call->count; i += 2) {
		if (i + 1 == call->count ||
		    !resp_is_word(call->arguments[i], "count"))
			return resp_refuse(call, RESP_ERROR_SYNTAX);
		if (!resp_take_integer(call, i + 1, &count))
			return ANSWER_REPLIED;
		count = count < 0 ? 0 : count;
	}
	if (!resp_open_stream(call, 1, &stream))
		return resp_unread(call);
	if (count == 0 && stream.tree.count > 0) {
		resp_write_null_array(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	value_tree_use_cache(&stream, 1);
	if (find_range(&stream.tree, first, last, &range, &err) != STATUS_OK) {
		(void)resp_ordered_fail(call, 1, &err);
		return resp_unread(call);
	}
	limit_range(&range, count);
	return resp_write_stream_entries(
		   call, 1, buffer_size(call->out), &stream, &range)
	    ? ANSWER_REPLIED
	    : resp_unread(call);
}

/* XREAD */

static bool
take_streams(struct resp_call *call, struct resp_stream_read *out)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);

	out->first = keys.first;
	out->streams = keys.end - keys.first;
	return out->streams > 0 ||
	    resp_reject(call,
		"ERR Unbalanced 'xread' list of streams: for each stream key "
		"an "
		"ID or '$' must be specified.");
}

bool
resp_take_stream_read(struct resp_call *call, struct resp_stream_read *out)
{
	*out = (struct resp_stream_read){.block_ms = -1};
	for (uint32_t i = 1; i < call->count; i += 2) {
		struct slice word = call->arguments[i];
		bool has_more = i + 1 < call->count;

		if (has_more && resp_is_word(word, "streams"))
			return take_streams(call, out);
		if (has_more && resp_is_word(word, "block")) {
			if (!resp_take_timeout(call, i + 1, &out->block_ms))
				return false;
		} else if (has_more && resp_is_word(word, "count")) {
			if (!resp_take_integer(call, i + 1, &out->count))
				return false;
		} else if ((i + 2 < call->count &&
			       resp_is_word(word, "group")) ||
		    resp_is_word(word, "noack")) {
			return resp_reject(call,
			    "ERR The %s option is only supported by "
			    "XREADGROUP. You called XREAD instead.",
			    resp_is_word(word, "group") ? "GROUP" : "NOACK");
		} else {
			break;
		}
	}
	return resp_reject(call, RESP_ERROR_SYNTAX);
}

/* Finds the entries of the stream at argument `index` after the ID at `id`. */
static bool
find_news(struct resp_call *call, uint32_t index, uint32_t id,
    struct resp_stream_entries *out)
{
	struct tree *tree = &out->stream.tree;
	struct slice text = call->arguments[id];
	struct stream_state state;
	struct stream_id first;
	struct error err;

	out->range = (struct tree_range){0};
	if (!resp_open_stream(call, index, &out->stream))
		return false;
	value_tree_use_cache(&out->stream, 1);
	/* + asks for the last entry, and is like $ if there is none. */
	if (resp_is_word(text, "+")) {
		if (find_range(tree, (struct stream_id){0}, STREAM_ID_LAST,
			&out->range, &err) != STATUS_OK)
			return resp_ordered_fail(call, index, &err);
		if (out->range.end > out->range.from)
			out->range.from = out->range.end - 1;
		text = slice_of_string("$");
	}
	if (resp_is_word(text, "$")) {
		if (stream_state_find(tree, &state, &err) != STATUS_OK)
			return resp_ordered_fail(call, index, &err);
		out->behind = state.last;
		return true;
	}
	if (resp_is_word(text, ">"))
		return resp_reject(call,
		    "ERR The > ID can be specified only when calling "
		    "XREADGROUP using the GROUP <group> <consumer> "
		    "option.");
	if (!resp_take_stream_id(call, id, 0, &out->behind))
		return false;
	first = out->behind;
	/* A search would read the last entry, which may be huge. */
	if (stream_state_find(tree, &state, &err) != STATUS_OK ||
	    (stream_id_compare(first, state.last) < 0 &&
		stream_id_next(&first) &&
		find_range(tree, first, STREAM_ID_LAST, &out->range, &err) !=
		    STATUS_OK))
		return resp_ordered_fail(call, index, &err);
	return true;
}

struct resp_stream_entries *
resp_find_stream_news(struct resp_call *call,
    const struct resp_stream_read *read, uint32_t *found)
{
	struct resp_stream_entries *all =
	    arena_new(&call->task->memory, read->streams * sizeof(*all));

	*found = 0;
	for (uint32_t i = 0; i < read->streams; i++) {
		struct resp_stream_entries *news = &all[i];

		if (!find_news(call, read->first + i,
			read->first + read->streams + i, news))
			return NULL;
		limit_range(&news->range, read->count);
		*found += news->range.end > news->range.from;
	}
	return all;
}

enum answer
resp_write_stream_news(struct resp_call *call,
    const struct resp_stream_read *read, const struct resp_stream_entries *news,
    uint32_t found)
{
	size_t mark = buffer_size(call->out);

	if (call->session->is_resp3)
		resp_write_map(call->out, 3, found);
	else
		resp_write_array(call->out, found);
	for (uint32_t i = 0; i < read->streams; i++) {
		if (news[i].range.end == news[i].range.from)
			continue;
		if (!call->session->is_resp3)
			resp_write_array(call->out, 2);
		resp_write_bulk(call->out, call->arguments[read->first + i]);
		if (!resp_write_stream_entries(call, read->first + i, mark,
			&news[i].stream, &news[i].range))
			return resp_unread(call);
	}
	return ANSWER_REPLIED;
}

enum answer
resp_read_streams(struct resp_call *call)
{
	struct resp_stream_read read;
	struct resp_stream_entries *news;
	uint32_t found;

	if (!resp_take_stream_read(call, &read))
		return ANSWER_REPLIED;
	news = resp_find_stream_news(call, &read, &found);
	if (news == NULL)
		return resp_unread(call);
	if (found > 0)
		return resp_write_stream_news(call, &read, news, found);
	resp_write_null_array(call->out, resp_protocol(call));
	return ANSWER_REPLIED;
}

const struct type_resp stream_resp = {
    .read_all = {"xrange", "-", "+"},
    .encoding = "stream",
};
