#include "frontend/redis/commands/lists/resp_list_search.h"

#include "common/codec/append.h"
#include "common/engine/types/list_hints.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/collections/resp_ordered.h"
#include "frontend/redis/commands/resp_queue.h"

/* A list of no more elements is searched where the write is applied. */
#define SHORT_COUNT 2048u

/* Elements searched in one loop iteration. */
#define TURN_COUNT 8192u

/* More hints have no room beside what else a list of elements may have. */
#define HINT_BYTES_MAX (ELEMENTS_BYTES_MAX / 2)

struct resp_list_search {
	struct list_hints hints; /* the state in which it began */
	uint64_t count; /* of elements, then */
	uint64_t passed; /* elements that were looked at */
	bool is_over;
	bool is_lost; /* what was found is of no use */
	/* Of the current iteration: */
	struct slice wanted;
	int64_t shift; /* of ranks since then */
	uint64_t left; /* that are still to be found */
	struct buffer *ranks; /* the task's */
};

static bool
look_at(void *context, uint64_t rank, const struct element *element)
{
	struct resp_list_search *search = context;

	if (!slice_equal(element->member, search->wanted))
		return true;
	varint_append(search->ranks, rank - (uint64_t)search->shift);
	return --search->left > 0 &&
	    buffer_size(search->ranks) <= HINT_BYTES_MAX;
}

/* Which ranks are next, in the list as it is now. */
static struct tree_range
next_range(
    const struct resp_list_search *search, uint64_t count, bool backwards)
{
	int64_t all = (int64_t)search->count;
	int64_t from = backwards ? all - (int64_t)(search->passed + TURN_COUNT)
				 : (int64_t)search->passed;
	int64_t end = backwards ? all - (int64_t)search->passed
				: from + (int64_t)TURN_COUNT;

	from = (from < 0 ? 0 : from) + search->shift;
	end = (end > all ? all : end) + search->shift;
	from = from < 0 ? 0 : from;
	end = end > (int64_t)count ? (int64_t)count : end;
	return (struct tree_range){(uint64_t)from,
	    end < from ? (uint64_t)from : (uint64_t)end, backwards};
}

/* The list that is long enough to be searched, or none. */
static bool
open_list(struct resp_call *call, struct value_tree *list)
{
	const struct slice *key = &call->arguments[1];
	struct batch_builder *batch = call->batch;
	struct buffer *out = call->out;
	struct buffer ignored = {0};
	bool is_open;

	/* As it was before the client's last writes, which hints may be. */
	call->batch = NULL;
	call->out = &ignored;
	is_open = key->size > 0 &&
	    resp_open_ordered(call, 1, VALUE_LIST, list) &&
	    list->view.is_large && list->tree.count > SHORT_COUNT;
	call->batch = batch;
	call->out = out;
	buffer_deinit(&ignored);
	return is_open;
}

static struct resp_list_search *
begin(struct resp_call *call, const struct value_tree *list, int64_t count)
{
	struct tcp_task *task = call->task;
	struct resp_list_search *search =
	    arena_new(&task->memory, sizeof(*search));

	*search = (struct resp_list_search){.count = list->tree.count,
	    .left = count == 0 ? UINT64_MAX
			       : (uint64_t)(count < 0 ? -count : count)};
	search->hints = value_view_list_state(&list->view);
	search->ranks = &task->gathered;
	task->list_search = search;
	return search;
}

/* Goes over the next elements. False: some are on the disk. */
static bool
take_turn(struct resp_list_search *search, const struct value_tree *list,
    bool is_backwards)
{
	const struct tree_range range =
	    next_range(search, list->tree.count, is_backwards);
	size_t mark = buffer_size(search->ranks);
	uint64_t left = search->left;
	struct error err;

	if (tree_visit(&list->tree, &range, look_at, search, &err) !=
	    STATUS_OK) {
		search->ranks->end = search->ranks->start + mark;
		search->left = left;
		/* storaged reports the error when it applies the write. */
		search->is_lost = err.code != STATUS_COLD;
		return search->is_lost;
	}
	search->passed += TURN_COUNT;
	return true;
}

/* Whether the list is still the one in which the search began. */
static bool
is_same(const struct resp_list_search *search, const struct list_hints *now)
{
	return search->hints.version == now->version &&
	    search->hints.past.middle == now->past.middle;
}

/* Runs one step of the search. After the last, the write can be queued. */
static enum answer
search_on(struct resp_call *call, struct slice wanted, int64_t count)
{
	struct resp_list_search *search = call->task->list_search;
	struct list_hints now;
	struct value_tree list;

	if (!open_list(call, &list)) {
		if (call->cold != 0)
			return ANSWER_AGAIN;
		if (search != NULL)
			search->is_lost = true;
		return ANSWER_WRITES;
	}
	if (search == NULL)
		search = begin(call, &list, count);
	search->wanted = wanted;
	now = value_view_list_state(&list.view);
	search->is_lost |= !is_same(search, &now);
	if (search->is_lost)
		return ANSWER_WRITES;
	search->shift = list_past_shift(&search->hints.past, &now.past);
	if (!take_turn(search, &list, count < 0))
		return ANSWER_AGAIN;
	search->is_lost |= buffer_size(search->ranks) > HINT_BYTES_MAX;
	search->is_over = search->is_lost || search->left == 0 ||
	    search->passed >= search->count;
	return search->is_over ? ANSWER_WRITES : ANSWER_AGAIN;
}

/* Appends what was found, if that is still of use. */
static void
add_hints(const struct resp_call *call, size_t bytes_max, struct buffer *list)
{
	struct resp_list_search *search = call->task->list_search;
	struct buffer hints = {0};

	if (search == NULL || search->is_lost || !search->is_over)
		return;
	search->hints.ranks = buffer_slice(search->ranks);
	list_hints_append(&hints, &search->hints);
	/* A large element leaves no room for hints; storaged then searches. */
	if (buffer_size(list) + VARINT_BYTES_MAX + buffer_size(&hints) <=
	    bytes_max)
		ordered_add(
		    list, VALUE_LIST, buffer_slice(&hints), SLICE_EMPTY);
	buffer_deinit(&hints);
}

enum answer
resp_queue_search(struct resp_call *call, const struct ordered_change *change,
    uint32_t first, int64_t count)
{
	struct buffer list = {0};
	struct value_tree found;
	enum answer answer;

	if (call->batch == NULL)
		return search_on(call, call->arguments[first], count);
	if (call->may_move && call->task->list_search == NULL &&
	    open_list(call, &found))
		return ANSWER_READS;
	ordered_begin(&list, change);
	for (uint32_t i = first; i < call->count; i++)
		ordered_add(&list, VALUE_LIST, call->arguments[i], SLICE_EMPTY);
	add_hints(call,
	    change->op == ORDERED_INSERT ? ELEMENT_BYTES_MAX
					 : ELEMENTS_BYTES_MAX,
	    &list);
	answer = resp_queue_elements(call, &list);
	if (answer == ANSWER_QUEUED)
		tcp_task_deinit(call->task);
	return answer;
}
