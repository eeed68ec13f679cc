#include "frontend/redis/bulk/set_algebra.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/engine/types/members.h"
#include "common/engine/types/ordered_change.h"
#include "frontend/redis/bulk/member_heap.h"

/* A lookup takes about as long as reading this many bytes in order. */
#define LOOKUP_COST 32U

/* Bounds on the inputs that are loaded only because it is faster. */
#define LOADED_BYTES_MAX (64U << 20U) /* of all operations that share a count */
#define LOADED_MEMBERS_MAX (1U << 19U) /* of one, which sets up in one step */

/* Its slice, score, hash buckets and place in the heap. */
#define LOADED_MEMBER_BYTES 48U

/* Reading this many members and bytes in order is faster than one lookup. */
#define JOINED_MEMBERS_PER_LOOKUP 4U
#define JOINED_BYTES_PER_LOOKUP 256U

/* An inline input with more members is indexed before it is searched. */
#define UNINDEXED_MEMBERS_MAX 8U

#define LIMITED_CHUNK_ELEMENTS_MIN 32U

/* Ordering this many takes about as long as reading a chunk. */
#define ORDERED_POSITIONS_PER_STEP (4 * CHUNK_ELEMENTS_MAX)

struct member_table {
	struct members members;
	double *scores; /* by the numbers of the members */
};

struct operand {
	const struct set_input *input;
	struct member_table *index; /* of an inline input, or NULL */
};

/*
 * The operands before `iterated_count` are read in order, and all but the last
 * of them are loaded. The others are searched for each member of that last one.
 */
struct set_algebra {
	struct set_expression expression;
	struct operand *operands;
	uint32_t iterated_count;
	uint32_t current; /* the operand that `cursor` belongs to */
	struct collection_cursor cursor;
	struct buffer chunk;
	struct member_table table; /* of the loaded operands */
	bool is_union_in_order;
	struct member_heap heap; /* of that union, once all of it is loaded */
	uint64_t *shared_loaded_bytes;
	uint64_t loaded_bytes; /* its part of them */
	uint64_t loaded_count; /* of the members in that part */
	struct arena memory;
	struct set_progress progress;
};

/* Scores */

static double
aggregate_scores(enum set_aggregate aggregate, double a, double b)
{
	switch (aggregate) {
	case SET_AGGREGATE_MIN:
		return b < a ? b : a;
	case SET_AGGREGATE_MAX:
		return b > a ? b : a;
	case SET_AGGREGATE_SUM:
		break;
	}
	/* Redis defines inf + -inf as 0. */
	return isnan(a + b) ? 0 : a + b;
}

/* Returns NaN for an infinite score with the weight 0. */
static double
weighted_score(const struct set_input *input, const struct element *element)
{
	double score =
	    input->view.type == VALUE_SET ? 1 : score_load(element->value);

	return score * input->weight;
}

static double
zero_if_nan(double score)
{
	return isnan(score) ? 0 : score;
}

/* Planning */

static const struct set_input *
find_iterated_input(const struct set_expression *expression)
{
	const struct set_input *found = expression->inputs;

	if (expression->operation == SET_INTERSECTION)
		for (uint32_t i = 1; i < expression->input_count; i++)
			if (expression->inputs[i].view.count <
			    found->view.count)
				found = &expression->inputs[i];
	return found;
}

uint64_t
set_expression_cost(const struct set_expression *expression)
{
	const struct set_input *iterated = find_iterated_input(expression);
	uint64_t cost = 0;

	for (uint32_t i = 0; i < expression->input_count; i++) {
		const struct set_input *input = &expression->inputs[i];

		if (input == iterated || expression->operation == SET_UNION ||
		    !input->view.is_large)
			cost += input->view.bytes;
		else
			cost += iterated->view.count * LOOKUP_COST;
	}
	return cost;
}

static int
compare_operands(const void *a, const void *b)
{
	const struct set_input *x = ((const struct operand *)a)->input;
	const struct set_input *y = ((const struct operand *)b)->input;

	if (x->view.count != y->view.count)
		return x->view.count < y->view.count ? -1 : 1;
	return x < y ? -1 : x > y;
}

static void
table_init(struct member_table *table, struct arena *memory, uint64_t count_max)
{
	members_init(&table->members, memory, (uint32_t)count_max);
	table->scores = arena_new(memory, (count_max + 1) * sizeof(double));
}

static void
index_operand(struct operand *operand, struct arena *memory)
{
	struct member_table *index = arena_new(memory, sizeof(*index));
	struct packed rest = operand->input->view.packed;
	struct element element;
	bool is_new;

	table_init(index, memory, rest.count);
	while (packed_next(&rest, &element))
		index->scores[members_add(&index->members, element.member,
		    &is_new)] = weighted_score(operand->input, &element);
	operand->index = index;
}

/* Returns true, and counts their memory, if these members may be loaded too. */
static bool
reserve_loading(struct set_algebra *algebra, uint64_t count, uint64_t bytes)
{
	bytes += count * LOADED_MEMBER_BYTES;
	if (algebra->loaded_count + count > LOADED_MEMBERS_MAX ||
	    *algebra->shared_loaded_bytes + bytes >
		memory_budget(BUDGET_LOADED_SETS, LOADED_BYTES_MAX))
		return false;
	algebra->loaded_count += count;
	algebra->loaded_bytes += bytes;
	*algebra->shared_loaded_bytes += bytes;
	return true;
}

/* Returns true if reading all of `other` beats a lookup for each member. */
static bool
is_worth_joining(
    const struct value_view *smallest, const struct value_view *other)
{
	return other->is_large &&
	    other->count <= smallest->count * JOINED_MEMBERS_PER_LOOKUP &&
	    other->bytes <= smallest->count * JOINED_BYTES_PER_LOOKUP;
}

static void
plan_intersection(struct set_algebra *algebra)
{
	struct operand *operands = algebra->operands;
	uint32_t count = algebra->expression.input_count;
	const struct value_view *smallest;

	qsort(operands, count, sizeof(*operands), compare_operands);
	smallest = &operands[0].input->view;
	algebra->iterated_count = 1;
	if (smallest->count <= UNINDEXED_MEMBERS_MAX)
		return;
	/* With a limit, a few lookups may be enough. */
	if (count > 1 && algebra->expression.limit == 0 &&
	    is_worth_joining(smallest, &operands[1].input->view) &&
	    reserve_loading(algebra, smallest->count, smallest->bytes)) {
		algebra->iterated_count = 2;
		table_init(&algebra->table, &algebra->memory, smallest->count);
	}
	for (uint32_t i = 1; i < count; i++)
		if (!operands[i].input->view.is_large)
			index_operand(&operands[i], &algebra->memory);
}

/* Puts the first input after those that cost less to load than to search. */
static void
plan_difference(struct set_algebra *algebra)
{
	struct operand *operands = algebra->operands;
	const struct operand first = operands[0];
	uint32_t count = algebra->expression.input_count;
	uint32_t loaded = 0;

	qsort(operands + 1, count - 1, sizeof(*operands), compare_operands);
	for (; loaded + 1 < count; loaded++) {
		const struct value_view *view =
		    &operands[loaded + 1].input->view;

		if ((view->is_large && view->count > first.input->view.count) ||
		    !reserve_loading(algebra, view->count, view->bytes))
			break;
		operands[loaded] = operands[loaded + 1];
	}
	operands[loaded] = first;
	algebra->iterated_count = loaded + 1;
	table_init(&algebra->table, &algebra->memory, algebra->loaded_count);
}

/* Returns the total size of the inputs, and sets their number of members. */
static uint64_t
measure_inputs(const struct set_expression *expression, uint64_t *count)
{
	uint64_t bytes = 0;

	*count = 0;
	for (uint32_t i = 0; i < expression->input_count; i++) {
		*count += expression->inputs[i].view.count;
		bytes += expression->inputs[i].view.bytes;
	}
	return bytes;
}

static void
plan_union(struct set_algebra *algebra)
{
	uint64_t count;
	uint64_t bytes = measure_inputs(&algebra->expression, &count);

	algebra->iterated_count = algebra->expression.input_count;
	if (algebra->expression.type != VALUE_SORTED_SET)
		return;
	qsort(algebra->operands, algebra->iterated_count,
	    sizeof(*algebra->operands), compare_operands);
	/* Members that arrive in order are written once, at the tree's end. */
	algebra->is_union_in_order = reserve_loading(algebra, count, bytes);
}

struct set_algebra *
set_algebra_create(
    const struct set_expression *expression, uint64_t *loaded_bytes)
{
	struct set_algebra *algebra = mem_new(sizeof(*algebra));

	algebra->expression = *expression;
	algebra->shared_loaded_bytes = loaded_bytes;
	algebra->operands = arena_new(
	    &algebra->memory, expression->input_count * sizeof(struct operand));
	for (uint32_t i = 0; i < expression->input_count; i++)
		algebra->operands[i] =
		    (struct operand){.input = &expression->inputs[i]};
	if (expression->operation == SET_INTERSECTION)
		plan_intersection(algebra);
	else if (expression->operation == SET_DIFFERENCE)
		plan_difference(algebra);
	else
		plan_union(algebra);
	algebra->cursor = value_chunks_all(&algebra->operands[0].input->view);
	return algebra;
}

void
set_algebra_close(struct set_algebra *algebra)
{
	if (algebra == NULL)
		return;
	*algebra->shared_loaded_bytes -= algebra->loaded_bytes;
	buffer_deinit(&algebra->chunk);
	arena_deinit(&algebra->memory);
	mem_free(algebra);
}

/* One element */

static void
append_result(struct set_algebra *algebra, struct buffer *out,
    struct slice member, double score)
{
	enum value_type type = algebra->expression.type;
	uint8_t bytes[SCORE_BYTES];

	score_store(bytes, score);
	ordered_add(out, type, member,
	    slice_of(bytes, type == VALUE_SORTED_SET ? sizeof(bytes) : 0));
	algebra->progress.count++;
}

static enum status
find_score(struct set_algebra *algebra, const struct operand *operand,
    struct slice member, double *score, bool *found, struct error *err)
{
	const struct set_input *input = operand->input;
	struct element element;

	if (operand->index != NULL) {
		uint32_t number =
		    members_find(&operand->index->members, member);

		*found = number != MEMBER_NONE;
		*score = *found ? operand->index->scores[number] : 0;
		return STATUS_OK;
	}
	algebra->progress.cost += input->view.is_large ? LOOKUP_COST : 0;
	if (value_view_find(&input->view, member, &element, found, err) !=
	    STATUS_OK)
		return err->code;
	*score = *found ? weighted_score(input, &element) : 0;
	return STATUS_OK;
}

/* Appends the member if all other operands have it, or none does. */
static enum status
filter_member(struct set_algebra *algebra, struct slice member, double score,
    struct buffer *out, struct error *err)
{
	const struct set_expression *expression = &algebra->expression;
	bool must_have = expression->operation == SET_INTERSECTION;
	uint32_t loaded = members_find(&algebra->table.members, member);

	if (algebra->iterated_count > 1 && (loaded != MEMBER_NONE) != must_have)
		return STATUS_OK;
	score = loaded == MEMBER_NONE
	    ? zero_if_nan(score)
	    : aggregate_scores(
		  expression->aggregate, algebra->table.scores[loaded], score);
	for (uint32_t i = algebra->iterated_count; i < expression->input_count;
	     i++) {
		double other = 0;
		bool found = false;

		if (find_score(algebra, &algebra->operands[i], member, &other,
			&found, err) != STATUS_OK)
			return err->code;
		if (found != must_have)
			return STATUS_OK;
		if (found)
			score = aggregate_scores(
			    expression->aggregate, score, other);
	}
	append_result(algebra, out, member, score);
	return STATUS_OK;
}

static void
load_member(struct set_algebra *algebra, struct slice member, double score)
{
	struct member_table *table = &algebra->table;
	bool is_new;
	uint32_t number = members_add(&table->members, member, &is_new);

	if (!is_new) {
		table->scores[number] =
		    aggregate_scores(algebra->expression.aggregate,
			table->scores[number], score);
		return;
	}
	table->members.list[number] = arena_dup(&algebra->memory, member);
	table->scores[number] = score;
	algebra->progress.kept_bytes += member.size;
}

/* Appends a member of a union, with the score that it has so far. */
static enum status
update_member(struct set_algebra *algebra, const struct value_view *written,
    struct slice member, double score, struct buffer *out, struct error *err)
{
	struct element element;
	bool found = false;

	if (algebra->expression.type == VALUE_SORTED_SET &&
	    algebra->current > 0 &&
	    value_view_find(written, member, &element, &found, err) !=
		STATUS_OK)
		return err->code;
	if (found)
		score = aggregate_scores(algebra->expression.aggregate,
		    score_load(element.value), score);
	append_result(algebra, out, member, score);
	return STATUS_OK;
}

/* Steps */

static bool
has_reached_limit(const struct set_algebra *algebra)
{
	return algebra->expression.limit > 0 &&
	    algebra->progress.count >= algebra->expression.limit;
}

static bool
is_last_iterated(const struct set_algebra *algebra)
{
	return algebra->current + 1 == algebra->iterated_count;
}

static uint32_t
chunk_elements_max(const struct set_algebra *algebra)
{
	const struct set_expression *expression = &algebra->expression;
	uint32_t searched = expression->input_count - algebra->iterated_count;
	uint32_t count = CHUNK_ELEMENTS_MAX;

	if (searched > 1 && is_last_iterated(algebra))
		count = count / searched + 1;
	if (expression->limit > 0 &&
	    expression->limit + LIMITED_CHUNK_ELEMENTS_MIN < count)
		count =
		    (uint32_t)expression->limit + LIMITED_CHUNK_ELEMENTS_MIN;
	return count;
}

/* After a cache miss it continues, so that the disk reads for all at once. */
static enum status
process_chunk(struct set_algebra *algebra, const struct value_view *written,
    struct buffer *out, struct error *err)
{
	const struct set_input *input =
	    algebra->operands[algebra->current].input;
	bool is_union = algebra->expression.operation == SET_UNION;
	struct slice rest = buffer_slice(&algebra->chunk);
	bool is_cold = false;
	struct element element;

	while (!has_reached_limit(algebra) &&
	    element_take(&rest, input->view.type, &element)) {
		double score = weighted_score(input, &element);
		enum status status = STATUS_OK;

		if (is_union && written != NULL)
			status = update_member(algebra, written, element.member,
			    zero_if_nan(score), out, err);
		else if (is_union || !is_last_iterated(algebra))
			load_member(
			    algebra, element.member, zero_if_nan(score));
		else
			status = filter_member(
			    algebra, element.member, score, out, err);
		if (status != STATUS_OK && status != STATUS_COLD)
			return status;
		is_cold |= status == STATUS_COLD;
	}
	return is_cold ? error_set(err, STATUS_COLD, "members are on the disk")
		       : STATUS_OK;
}

static void
advance(struct set_algebra *algebra, struct collection_cursor cursor)
{
	algebra->cursor = cursor;
	/* A join is faster than the lookups that its estimate has counted. */
	if (algebra->expression.operation != SET_INTERSECTION ||
	    algebra->current == 0)
		algebra->progress.cost += buffer_size(&algebra->chunk);
	algebra->progress.is_done = has_reached_limit(algebra) ||
	    (collection_cursor_is_done(cursor) && is_last_iterated(algebra));
	if (algebra->progress.is_done || !collection_cursor_is_done(cursor))
		return;
	algebra->current++;
	algebra->cursor =
	    value_chunks_all(&algebra->operands[algebra->current].input->view);
}

static enum status
read_next_chunk(struct set_algebra *algebra, const struct value_view *written,
    struct buffer *out, struct error *err)
{
	const struct set_progress before = algebra->progress;
	struct collection_cursor cursor = algebra->cursor;
	size_t size = buffer_size(out);

	if (value_chunks_read(&algebra->operands[algebra->current].input->view,
		&cursor, chunk_elements_max(algebra), &algebra->chunk,
		err) != STATUS_OK ||
	    process_chunk(algebra, written, out, err) != STATUS_OK) {
		algebra->progress = before;
		out->end = out->start + size;
		return err->code;
	}
	advance(algebra, cursor);
	return STATUS_OK;
}

static enum status
load_union_chunk(
    struct set_algebra *algebra, struct buffer *out, struct error *err)
{
	uint64_t count;

	if (algebra->table.scores == NULL) {
		(void)measure_inputs(&algebra->expression, &count);
		table_init(&algebra->table, &algebra->memory, count);
	}
	return read_next_chunk(algebra, NULL, out, err);
}

enum status
set_algebra_next(
    struct set_algebra *algebra, struct buffer *out, struct error *err)
{
	const struct member_table *table = &algebra->table;

	if (algebra->expression.operation != SET_UNION)
		return read_next_chunk(algebra, NULL, out, err);
	if (load_union_chunk(algebra, out, err) != STATUS_OK)
		return err->code;
	if (algebra->progress.is_done)
		for (uint32_t i = 0; i < table->members.count; i++)
			append_result(algebra, out, table->members.list[i],
			    table->scores[i]);
	return STATUS_OK;
}

static void
append_in_order(struct set_algebra *algebra, struct buffer *out)
{
	const struct member_table *table = &algebra->table;
	struct member_heap *heap = &algebra->heap;
	size_t end = buffer_size(out) + CHUNK_BYTES;

	if (heap->numbers == NULL)
		member_heap_init(
		    heap, &table->members, table->scores, &algebra->memory);
	if (member_heap_order(heap, ORDERED_POSITIONS_PER_STEP))
		for (uint32_t i = 0; i < CHUNK_ELEMENTS_MAX &&
		     heap->count > 0 && buffer_size(out) < end;
		     i++) {
			uint32_t number = member_heap_pop(heap);

			append_result(algebra, out, table->members.list[number],
			    table->scores[number]);
		}
	algebra->progress.is_done = heap->count == 0;
}

enum status
set_algebra_next_update(struct set_algebra *algebra,
    const struct value_view *written, struct buffer *out, struct error *err)
{
	if (!algebra->is_union_in_order)
		return read_next_chunk(algebra, written, out, err);
	if (algebra->heap.numbers == NULL) {
		if (load_union_chunk(algebra, out, err) != STATUS_OK)
			return err->code;
		if (!algebra->progress.is_done)
			return STATUS_OK;
	}
	append_in_order(algebra, out);
	return STATUS_OK;
}

struct set_progress
set_algebra_progress(const struct set_algebra *algebra)
{
	return algebra->progress;
}
