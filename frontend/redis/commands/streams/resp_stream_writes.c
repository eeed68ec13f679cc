/* The commands of the Redis protocol that change streams. */
#include "common/base/sort.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/engine/command/reply.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/streams/resp_streams.h"
#include "common/protocols/resp/resp_writer.h"

/*
 * The default LIMIT of approximate trimming, as in Redis, which has 100 entries
 * in a node.
 */
#define TRIMMED_MAX 10000

#define ERROR_TWO_LIMITS                                                   \
	"ERR syntax error, MAXLEN and MINID options at the same time are " \
	"not compatible"

/* Which entries a stream keeps. */
struct limit {
	uint32_t flags;
	int64_t count;
	struct stream_id id;
	int64_t removed_max; /* -1: not given */
};

/* The options of an XADD or XTRIM. */
struct options {
	struct limit limit;
	uint32_t flags; /* of the id, and whether there must be a stream */
	uint32_t end; /* the first argument after them */
	bool is_add;
	struct stream_id id;
};

/* Parses "MAXLEN|MINID [=|~] threshold", and advances *at past it. */
static bool
take_threshold(struct resp_call *call, uint32_t *at, struct limit *limit)
{
	bool is_count = resp_is_word(call->arguments[*at], "maxlen");
	uint32_t i = *at + 1;

	if ((limit->flags & (STREAM_BY_COUNT | STREAM_BY_ID)) != 0)
		return resp_reject(call, ERROR_TWO_LIMITS);
	limit->flags = is_count ? STREAM_BY_COUNT : STREAM_BY_ID;
	if (i + 1 < call->count && resp_is_word(call->arguments[i], "~")) {
		limit->flags |= STREAM_ROUGHLY;
		i++;
	} else if (i + 1 < call->count &&
	    resp_is_word(call->arguments[i], "=")) {
		i++;
	}
	*at = i + 1;
	if (!is_count)
		return resp_take_stream_id(call, i, 0, &limit->id);
	if (!resp_take_integer(call, i, &limit->count))
		return false;
	return limit->count >= 0 ||
	    resp_reject(call, "ERR The MAXLEN argument must be >= 0.");
}

/* Takes "LIMIT count". */
static bool
take_removed_max(struct resp_call *call, uint32_t *at, struct limit *limit)
{
	if (!resp_take_integer(call, *at + 1, &limit->removed_max))
		return false;
	*at += 2;
	return limit->removed_max >= 0 ||
	    resp_reject(call, "ERR The LIMIT argument must be >= 0.");
}

/* Parses the ID of an XADD: explicit, "*", or "MILLISECONDS-*". */
static bool
take_new_id(struct resp_call *call, uint32_t index, struct options *options)
{
	struct slice text = call->arguments[index];

	if (resp_is_word(text, "*")) {
		options->flags |= STREAM_ANY_ID;
		return true;
	}
	if (text.size > 2 && memcmp(text.data + text.size - 2, "-*", 2) == 0 &&
	    memchr(text.data, '-', text.size - 2) == NULL) {
		options->flags |= STREAM_ANY_NUMBER;
		text.size -= 2;
	}
	return resp_parse_stream_id(text, 0, &options->id) ||
	    resp_reject(call, RESP_ERROR_STREAM_ID);
}

/* Whether the options fit each other; false after it has written an error. */
static bool
check_limit(struct resp_call *call, struct options *options)
{
	struct limit *limit = &options->limit;
	bool has_limit = (limit->flags & (STREAM_BY_COUNT | STREAM_BY_ID)) != 0;
	bool is_rough = (limit->flags & STREAM_ROUGHLY) != 0;
	const char *error = NULL;

	if (limit->removed_max > 0 && !has_limit)
		error = "ERR syntax error, LIMIT cannot be used without "
			"specifying a trimming strategy";
	else if (!options->is_add && !has_limit)
		error = "ERR syntax error, XTRIM must be called with a "
			"trimming strategy";
	else if (limit->removed_max >= 0 && !is_rough)
		error = "ERR syntax error, LIMIT cannot be used without the "
			"special ~ option";
	if (limit->removed_max < 0)
		limit->removed_max = is_rough ? TRIMMED_MAX : 0;
	return error == NULL || resp_reject(call, "%s", error);
}

/* Parses the options after the key; for XADD, up to and including the ID. */
static bool
take_options(struct resp_call *call, struct options *options)
{
	bool has_id = false;
	uint32_t i = 2;

	options->limit.removed_max = -1;
	while (i < call->count && !has_id) {
		struct slice word = call->arguments[i];
		bool has_more = i + 1 < call->count;
		bool is_right;

		if (has_more &&
		    (resp_is_word(word, "maxlen") ||
			resp_is_word(word, "minid"))) {
			is_right = take_threshold(call, &i, &options->limit);
		} else if (has_more && resp_is_word(word, "limit")) {
			is_right = take_removed_max(call, &i, &options->limit);
		} else if (!options->is_add) {
			is_right = resp_reject(call, RESP_ERROR_SYNTAX);
		} else if (resp_is_word(word, "nomkstream")) {
			is_right = true;
			options->flags |= STREAM_IF_PRESENT;
			i++;
		} else {
			has_id = is_right = take_new_id(call, i++, options);
		}
		if (!is_right)
			return false;
	}
	options->end = i;
	return check_limit(call, options);
}

/* Queues what the options say, with the fields of an entry, if it is one. */
static enum answer
queue(
    struct resp_call *call, const struct options *options, struct slice fields)
{
	const struct limit *limit = &options->limit;
	const struct ordered_change change = {
	    .type = resp_value_type(call->command),
	    .op = options->is_add ? ORDERED_PUT : ORDERED_CUT,
	    .flags = options->flags | limit->flags,
	    .first = limit->count,
	    .second = limit->removed_max};
	struct buffer list = {0};

	ordered_begin(&list, &change);
	if (options->is_add)
		stream_entry_append(&list, options->id, fields);
	if ((limit->flags & STREAM_BY_ID) != 0)
		stream_entry_append(&list, limit->id, SLICE_EMPTY);
	return resp_queue_elements(call, &list);
}

enum answer
resp_run_xadd(struct resp_call *call)
{
	struct options options = {.is_add = true};
	struct buffer fields = {0};
	enum answer answer;

	if (!take_options(call, &options))
		return ANSWER_REPLIED;
	if (call->count < options.end + 2 ||
	    (call->count - options.end) % 2 != 0)
		return resp_refuse_count(call);
	if ((options.flags & (STREAM_ANY_ID | STREAM_ANY_NUMBER)) == 0 &&
	    stream_id_is_zero(options.id))
		return resp_refuse(call,
		    "ERR The ID specified in XADD must be greater than 0-0");
	for (uint32_t i = options.end; i < call->count; i++)
		varint_sized_append(&fields, call->arguments[i]);
	answer = queue(call, &options, buffer_slice(&fields));
	buffer_deinit(&fields);
	return answer;
}

enum answer
resp_run_xtrim(struct resp_call *call)
{
	struct options options = {0};

	return take_options(call, &options) ? queue(call, &options, SLICE_EMPTY)
					    : ANSWER_REPLIED;
}

uint32_t
resp_skip_stream_ids(const struct resp_call *call, uint32_t first, uint32_t end)
{
	struct stream_id id;

	while (
	    first < end && resp_parse_stream_id(call->arguments[first], 0, &id))
		first++;
	return first;
}

/* Encoded ids are big-endian. */
static int
compare_encoded_ids(const void *a, const void *b)
{
	return memcmp(a, b, 1 + STREAM_ID_BYTES);
}

void
resp_append_stream_ids(const struct resp_call *call, uint32_t first,
    uint32_t end, bool sorts, struct buffer *mutation)
{
	size_t start = buffer_size(mutation);
	struct stream_id id;

	for (uint32_t i = first; i < end; i++) {
		(void)resp_parse_stream_id(call->arguments[i], 0, &id);
		stream_entry_append(mutation, id, SLICE_EMPTY);
	}
	if (sorts)
		sort_if_needed(mutation->data + mutation->start + start,
		    end - first, 1 + STREAM_ID_BYTES, compare_encoded_ids);
}

/* An invalid ID is an error only if the stream exists. */
static enum answer
refuse_id(struct resp_call *call)
{
	struct value_tree stream;

	if (resp_may_write(call))
		return ANSWER_READS;
	if (!resp_open_stream(call, 1, &stream))
		return resp_unread(call);
	if (stream.tree.count > 0)
		return resp_refuse(call, RESP_ERROR_STREAM_ID);
	resp_write_integer(call->out, 0);
	return ANSWER_REPLIED;
}

enum answer
resp_run_xdel(struct resp_call *call)
{
	const struct ordered_change change = {
	    .type = resp_value_type(call->command), .op = ORDERED_REMOVE};
	struct buffer list = {0};

	if (resp_skip_stream_ids(call, 2, call->count) < call->count)
		return refuse_id(call);
	ordered_begin(&list, &change);
	resp_append_stream_ids(call, 2, call->count, true, &list);
	return resp_queue_elements(call, &list);
}

/* Takes "ENTRIESADDED count" and "MAXDELETEDID id". */
static bool
take_state(struct resp_call *call, struct stream_id last, int64_t *added,
    struct stream_id *deleted)
{
	for (uint32_t i = 3; i < call->count; i += 2) {
		bool has_more = i + 1 < call->count;
		struct slice word = call->arguments[i];

		if (has_more && resp_is_word(word, "entriesadded")) {
			if (!resp_take_integer(call, i + 1, added))
				return false;
			if (*added < 0)
				return resp_reject(call,
				    "ERR entries_added must be "
				    "positive");
		} else if (has_more && resp_is_word(word, "maxdeletedid")) {
			if (!resp_take_stream_id(call, i + 1, 0, deleted))
				return false;
			if (stream_id_compare(last, *deleted) < 0)
				return resp_reject(call,
				    "ERR The ID specified in XSETID is "
				    "smaller than the provided "
				    "max_deleted_entry_id");
		} else {
			return resp_reject(call, RESP_ERROR_SYNTAX);
		}
	}
	return true;
}

/*
 * Returns true if the first option is MAXDELETEDID 0-0. An import adds it to an
 * XSETID that its source has accepted, as Redis 7.0 does below a deleted id.
 */
static bool
ignores_deleted_id(const struct resp_call *call)
{
	return call->count > 4 &&
	    resp_is_word(call->arguments[3], "maxdeletedid") &&
	    resp_is_word(call->arguments[4], "0-0");
}

/*
 * Refuses an id below a deleted one, which XADD would then assign again. The
 * log's operation lacks this rule, so XSETID is an optimistic transaction.
 */
static bool
check_deleted_id(struct resp_call *call, struct stream_id last)
{
	struct batch_builder *batch = call->batch;
	struct stream_state state;
	struct value_tree stream;
	struct error err;
	bool is_open;

	/* The overlay has the transaction's own writes. */
	call->batch = NULL;
	is_open = resp_open_stream(call, 1, &stream);
	call->batch = batch;
	if (!is_open)
		return false;
	if (stream_state_find(&stream.tree, &state, &err) != STATUS_OK)
		return resp_ordered_fail(call, 1, &err);
	return stream_id_compare(last, state.deleted) >= 0 ||
	    ignores_deleted_id(call) ||
	    resp_reject(call,
		"ERR The ID specified in XSETID is smaller than current "
		"max_deleted_entry_id");
}

enum answer
resp_run_xsetid(struct resp_call *call)
{
	struct ordered_change change = {.type = resp_value_type(call->command),
	    .op = ORDERED_SET,
	    .first = -1};
	struct stream_id deleted = {0};
	uint8_t bytes[STREAM_ID_BYTES];
	struct buffer list = {0};
	struct stream_id last;

	if (!resp_take_stream_id(call, 2, 0, &last) ||
	    !take_state(call, last, &change.first, &deleted) ||
	    !check_deleted_id(call, last))
		return ANSWER_REPLIED;
	stream_id_store(bytes, deleted);
	ordered_begin(&list, &change);
	stream_entry_append(&list, last,
	    stream_id_is_zero(deleted) ? SLICE_EMPTY
				       : slice_of(bytes, sizeof(bytes)));
	return resp_queue_elements(call, &list);
}

/* Results */

void
resp_result_stream_id(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct slice id = resp_result_with_bytes(results).old;

	if (id.size == STREAM_ID_BYTES)
		resp_write_stream_id(out, stream_id_load(id.data));
	else
		resp_write_null(out, resp_pending_protocol(pending));
}

bool
resp_write_stream_reason(
    const struct resp_pending *pending, uint8_t reason, struct buffer *out)
{
	switch ((enum elements_reason)reason) {
	case ELEMENTS_ID_TOO_SMALL:
		resp_write_error(out,
		    pending->form == PENDING_OK
			? "ERR The ID specified in XSETID is smaller than the "
			  "target stream top item"
			: "ERR The ID specified in XADD is equal or smaller "
			  "than the target stream top item");
		return true;
	case ELEMENTS_NO_ID:
		resp_write_error(out,
		    "ERR The stream has exhausted the last possible ID, unable "
		    "to add more items");
		return true;
	case ELEMENTS_ADDED_TOO_FEW:
		resp_write_error(out,
		    "ERR The entries_added specified in XSETID is smaller than "
		    "the target stream length");
		return true;
	default:
		return false;
	}
}
