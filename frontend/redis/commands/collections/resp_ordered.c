#include "frontend/redis/commands/collections/resp_ordered.h"

#include <inttypes.h>

#include "common/codec/decimal.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/base/limits.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/sorted_set.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_results.h"
#include "common/protocols/resp/resp_writer.h"

/*
 * More bytes of elements are not read where clients wait for each other.
 */
#define HERE_BYTES_MAX (256u << 10)

/* The estimate of a pop's reply in RESP: pop_limit(). */
#define POP_REPLY_BYTES_MAX ((uint64_t)RESP_REPLY_BYTES_MAX / 2 * 3)
#define UNCHECKED_POP_COUNT_MAX 1000000
#define SMALL_ELEMENT_BYTES_MAX 64
#define ELEMENT_FRAMING_BYTES 6
#define MEMBER_FRAMING_BYTES 32 /* with the longest text of a score */

/* Reading */

bool
resp_open_ordered(struct resp_call *call, uint32_t index, enum value_type type,
    struct value_tree *out)
{
	struct tcp_entry entry;
	struct error err;
	bool found;

	*out = (struct value_tree){.view = value_view_empty(type)};
	if (resp_check_collected(call->task->memory.size_bytes, &err) !=
	    STATUS_OK)
		return resp_ordered_fail(call, index, &err);
	if (!resp_look_up(call, index, &entry, &found))
		return false;
	if (found && entry.type != type)
		return resp_reject(call, RESP_ERROR_TYPE);
	if (found)
		entry.value = arena_dup(&call->task->memory, entry.value);
	if (found && !value_view_open(call->store, &entry, &out->view))
		return resp_reject_limit(call, RESP_ERROR_DAMAGED);
	(void)value_tree_open(out);
	return true;
}

/* A visitor whose output is bounded. */
struct collector {
	const struct resp_collection *collection;
	enum status status;
	struct error *err;
};

static bool
collect_element(void *context, uint64_t rank, const struct element *element)
{
	struct collector *collector = context;
	const struct resp_collection *collection = collector->collection;

	(void)collection->add(collection->context, rank, element);
	collector->status = resp_check_collected(
	    buffer_size(collection->out) - collection->mark, collector->err);
	return collector->status == STATUS_OK;
}

enum status
resp_collect(const struct tree *tree, const struct tree_range *range,
    const struct resp_collection *collection, struct error *err)
{
	struct collector collector = {collection, STATUS_OK, err};

	if (tree_visit(tree, range, collect_element, &collector, err) !=
	    STATUS_OK)
		return err->code;
	return collector.status;
}

bool
resp_may_read(
    struct resp_call *call, const struct value_tree *value, uint64_t count)
{
	const struct value_view *view = &value->view;

	if (!view->is_large || !call->may_move ||
	    (double)view->bytes / (double)view->count * (double)count <=
		HERE_BYTES_MAX)
		return true;
	call->moves = true;
	return false;
}

struct tree_range
resp_span_range(struct resp_span span, uint64_t count)
{
	int64_t all = (int64_t)count;

	if (span.first < 0)
		span.first = span.first + all < 0 ? 0 : span.first + all;
	if (span.last < 0)
		span.last += all;
	if (span.last >= all)
		span.last = all - 1;
	return span.first > span.last
	    ? (struct tree_range){0}
	    : (struct tree_range){
		  (uint64_t)span.first, (uint64_t)span.last + 1, false};
}

/* Writing */

enum answer
resp_queue_change(struct resp_call *call, const struct ordered_change *change)
{
	struct buffer list = {0};

	ordered_begin(&list, change);
	buffer_append_slice(&list, change->elements);
	return resp_queue_elements(call, &list);
}

enum answer
resp_queue_change_of(
    struct resp_call *call, const struct ordered_change *change, uint32_t first)
{
	struct buffer list = {0};

	ordered_begin(&list, change);
	for (uint32_t i = first; i < call->count; i++)
		ordered_add(
		    &list, change->type, call->arguments[i], SLICE_EMPTY);
	return resp_queue_elements(call, &list);
}

/*
 * Queues a TAKE for each key in the arguments from `first` up to `end`: so
 * the first that has elements gives some.
 */
static enum answer
queue_take(struct resp_call *call, const struct ordered_change *change,
    uint32_t first, uint32_t end)
{
	struct buffer list = {0};
	bool has_room = true;

	for (uint32_t i = first; i < end; i++)
		if (!resp_check_key(call, i))
			return ANSWER_REPLIED;
	for (uint32_t i = first; i < end && has_room; i++) {
		struct ordered_change one = *change;
		struct command command;

		one.flags |= TAKE_ONCE | (i == first ? TAKE_FIRST : 0u);
		buffer_clear(&list, SIZE_MAX);
		ordered_begin(&list, &one);
		command = resp_elements_command(
		    call, call->arguments[i], buffer_slice(&list));
		has_room = batch_builder_add(call->batch, &command);
	}
	buffer_deinit(&list);
	return resp_queued(call, has_room);
}

/* One element, from the end that the name says: RPOP, BZPOPMAX and so on. */
static struct ordered_change
taking_of(const struct resp_command *command)
{
	bool is_last = strstr(command->name, "rpop") != NULL ||
	    strstr(command->name, "max") != NULL;

	return (struct ordered_change){.type = resp_value_type(command),
	    .op = ORDERED_TAKE,
	    .flags = is_last ? TAKE_LAST : 0u,
	    .first = 1};
}

/*
 * The store limits the bytes that a pop returns. RESP adds several bytes to
 * each element, so millions of small ones can still make a reply that a worker
 * cannot hold. Returns how many elements the key may give at once, or 0 if
 * `count` is not too many.
 */
static uint64_t
pop_limit(const struct resp_call *call, uint32_t index, uint64_t count)
{
	const struct tcp_store *store = call->store;
	struct slice key = call->arguments[index];
	struct tcp_entry entry;
	struct error ignored;
	struct value_view view;
	uint64_t bytes;
	bool found;

	if (key.size == 0 || key.size > KEY_BYTES_MAX ||
	    store->ask(store->context, call->database, key, &entry, &found,
		&ignored) != STATUS_OK ||
	    !found || entry.type != resp_value_type(call->command) ||
	    !value_view_open(store, &entry, &view) || !view.is_large)
		return 0;
	bytes = view.bytes / view.count;
	/* The average says too little about the elements that would go. */
	if (bytes > SMALL_ELEMENT_BYTES_MAX)
		bytes = 0;
	bytes += entry.type == VALUE_LIST ? ELEMENT_FRAMING_BYTES
					  : MEMBER_FRAMING_BYTES;
	count = count < view.count ? count : view.count;
	return count * bytes > POP_REPLY_BYTES_MAX ? POP_REPLY_BYTES_MAX / bytes
						   : 0;
}

/*
 * Refuses a pop of too many elements from the keys in the arguments from
 * `first` up to `end`, before it removes them. QUEUED: it may be queued.
 */
static enum answer
check_pop(struct resp_call *call, uint32_t first, uint32_t end, int64_t count)
{
	uint64_t limit = 0;

	if (LIKELY(count <= UNCHECKED_POP_COUNT_MAX))
		return ANSWER_QUEUED;
	for (uint32_t i = first; i < end && limit == 0; i++)
		limit = pop_limit(call, i, (uint64_t)count);
	if (limit == 0)
		return call->batch == NULL ? ANSWER_WRITES : ANSWER_QUEUED;
	/* As a read, it sees the client's earlier writes, such as an LTRIM. */
	if (call->batch != NULL && call->may_move &&
	    (call->command->flags & CMD_BLOCKING) == 0)
		return ANSWER_READS;
	return resp_refuse_limit(call,
	    "ERR not applied: the reply would be too large; pop at most "
	    "%" PRIu64 " elements at once",
	    limit);
}

/* LPOP, RPOP, ZPOPMIN, ZPOPMAX */
enum answer
resp_run_pop(struct resp_call *call)
{
	struct ordered_change change = taking_of(call->command);
	bool is_list = change.type == VALUE_LIST;
	enum answer answer;

	if (call->count > 3)
		return is_list ? resp_refuse_count(call)
			       : resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count < 3)
		return resp_queue_change(call, &change);
	if (!decimal_parse(call->arguments[2], &change.first) ||
	    change.first < 0)
		return resp_refuse(
		    call, "ERR value is out of range, must be positive");
	answer = check_pop(call, 1, 2, change.first);
	if (answer != ANSWER_QUEUED)
		return answer;
	call->form = is_list ? PENDING_TAKEN_SOME : PENDING_TAKEN_PAIRS;
	return resp_queue_change(call, &change);
}

enum answer
resp_pop_first(struct resp_call *call)
{
	const struct ordered_change change = taking_of(call->command);

	return queue_take(call, &change, 1, call->count);
}

bool
resp_take_end(struct resp_call *call, uint32_t index, bool *is_last)
{
	bool is_list = resp_value_type(call->command) == VALUE_LIST;
	struct slice word = call->arguments[index];

	*is_last = resp_is_word(word, is_list ? "right" : "max");
	return *is_last || resp_is_word(word, is_list ? "left" : "min") ||
	    resp_reject(call, RESP_ERROR_SYNTAX);
}

/* Takes the COUNT that may end the call; false after writing the error. */
static bool
take_count(struct resp_call *call, uint32_t index, int64_t *count)
{
	if (index == call->count)
		return true;
	if (index + 1 == call->count ||
	    !resp_is_word(call->arguments[index], "count"))
		return resp_reject(call, RESP_ERROR_SYNTAX);
	if (!decimal_parse(call->arguments[index + 1], count) || *count <= 0)
		return resp_reject(call, "ERR count should be greater than 0");
	return index + 2 == call->count || resp_reject(call, RESP_ERROR_SYNTAX);
}

/* LMPOP, ZMPOP */
enum answer
resp_run_mpop(struct resp_call *call)
{
	struct ordered_change change = taking_of(call->command);
	enum answer answer;
	uint32_t end;
	int64_t keys;
	bool is_last;

	if (!decimal_parse(call->arguments[1], &keys) || keys <= 0)
		return resp_refuse(
		    call, "ERR numkeys should be greater than 0");
	if (keys > call->count - 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	end = 2 + (uint32_t)keys;
	if (!resp_take_end(call, end, &is_last) ||
	    !take_count(call, end + 1, &change.first))
		return ANSWER_REPLIED;
	answer = check_pop(call, 2, end, change.first);
	if (answer != ANSWER_QUEUED)
		return answer;
	change.flags = is_last ? TAKE_LAST : 0u;
	return queue_take(call, &change, 2, end);
}

/* Reply functions */

/* Members of a sorted set with their scores, which may be in pairs. */
static void
write_elements(
    const struct resp_pending *pending, struct packed taken, struct buffer *out)
{
	bool has_scores = taken.type == VALUE_SORTED_SET;
	bool has_pairs = has_scores &&
	    (pending->form == PENDING_TAKEN_FROM ||
		(pending->form == PENDING_TAKEN_PAIRS && pending->is_resp3));
	struct element element;

	while (packed_next(&taken, &element)) {
		if (has_pairs)
			resp_write_array(out, 2);
		resp_write_bulk(out, element.member);
		if (has_scores)
			resp_write_double(out, resp_pending_protocol(pending),
			    score_load(element.value));
	}
}

static void
write_null_array(const struct resp_pending *pending, struct buffer *out)
{
	resp_write_null_array(out, resp_pending_protocol(pending));
}

/* [key, [element, ...]], or [key, element] for BLPOP and BZPOPMIN. */
void
resp_result_taken_with_key(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct slice reply = resp_result_with_bytes(results).old;
	struct packed taken = {0};
	struct slice key = SLICE_EMPTY;

	if (varint_sized_take(&reply, &key))
		taken = value_result_elements(reply);
	if (taken.count == 0) {
		write_null_array(pending, out);
		return;
	}
	resp_write_array(out,
	    pending->form == PENDING_TAKEN_ONE && taken.type == VALUE_SORTED_SET
		? 3
		: 2);
	resp_write_bulk(out, key);
	if (pending->form == PENDING_TAKEN_FROM)
		resp_write_array(out, taken.count);
	write_elements(pending, taken, out);
}

void
resp_result_score(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct slice score = resp_result_with_bytes(results).old;
	unsigned protocol = resp_pending_protocol(pending);

	if (score.size == SCORE_BYTES)
		resp_write_double(out, protocol, score_load(score));
	else
		resp_write_null(out, protocol);
}

void
resp_result_taken(const struct resp_pending *pending,
    struct reply_cursor *results, struct buffer *out)
{
	struct reply_command result = resp_result_with_bytes(results);
	struct packed taken = value_result_elements(result.old);

	if (pending->form == PENDING_TAKEN_SOME && result.integer == 0)
		write_null_array(pending, out);
	else if (pending->form == PENDING_TAKEN_SOME)
		resp_write_array(out, taken.count);
	else if (pending->form == PENDING_TAKEN_PAIR ||
	    pending->form == PENDING_TAKEN_PAIRS)
		resp_write_array(out,
		    pending->form == PENDING_TAKEN_PAIRS && pending->is_resp3
			? taken.count
			: 2 * taken.count);
	else if (taken.count == 0)
		resp_write_null(out, resp_pending_protocol(pending));
	write_elements(pending, taken, out);
}
