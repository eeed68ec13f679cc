#include "common/engine/apply/collections/part_prefetch.h"

#include "common/base/arithmetic.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree_path.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/collections/large_nodes.h"

/* Members that are larger on average cost more to read twice than it saves. */
#define POPPED_BYTES_MAX 256

/* A write set has no room for the buckets of many more elements. */
#define NAMED_MAX 4096u

/* The first element that a mutation names, and its bucket. */
struct target {
	const struct prefetched_mutation *source;
	struct element element;
	struct part_id bucket;
};

/* A search of a sorted set for a member with one score. */
struct descent {
	uint64_t version;
	struct slice member;
	uint8_t score[SCORE_BYTES];
	uint32_t level; /* of `row`; 0: the search has ended */
	struct slice row;
};

/* Consecutive pops from one sorted set. */
struct pops {
	const struct evaluation *evaluation;
	const struct large *large;
	uint64_t count;
	bool is_last;
	struct part_id buckets[PARTS_LOAD_MAX];
	size_t bucket_count;
};

static struct part_id
bucket_of(const struct large *large, struct slice member)
{
	return (struct part_id){large->version, large_bucket_of(large, member)};
}

void
part_prefetch_buckets(const struct evaluation *evaluation,
    const struct large *large, struct packed elements)
{
	struct part_id buckets[PARTS_LOAD_MAX];
	size_t count = PARTS_LOAD_MAX;
	struct element element;

	if (evaluation->store->look_ahead == NULL || !part_prefetch_pays(large))
		return;
	for (size_t done = 0; count == PARTS_LOAD_MAX && done < NAMED_MAX;
	     done += count) {
		for (count = 0;
		     count < PARTS_LOAD_MAX && packed_next(&elements, &element);
		     count++)
			buckets[count] = bucket_of(large, element.member);
		large_parts_load(evaluation, buckets, count);
	}
}

/* Pops */

static enum status
get_node(void *context, uint32_t number, struct slice *out, struct error *err)
{
	const struct pops *pops = context;

	return large_part_read(pops->evaluation,
	    part_of_node(pops->large->version, number), out, err);
}

static bool
on_popped(void *context, uint64_t rank, const struct element *element)
{
	struct pops *pops = context;

	/* A damaged tree may show more elements than were asked for. */
	pops->buckets[pops->bucket_count++] =
	    bucket_of(pops->large, element->member);
	return pops->bucket_count < PARTS_LOAD_MAX;
}

/* A pop names no member, so this reads them from that end of the sorted set. */
static void
load_popped(struct pops *pops)
{
	const struct large *large = pops->large;
	const struct tree_nodes nodes = {.context = pops, .get = get_node};
	uint64_t count = pops->count;
	struct tree_range range = {0, count, pops->is_last};
	struct error ignored;
	struct tree tree;

	pops->count = pops->bucket_count = 0;
	if (count < 2 || count > large->count ||
	    large->bytes / large->count > POPPED_BYTES_MAX)
		return;
	if (pops->is_last)
		range = (struct tree_range){
		    large->count - count, large->count, true};
	tree = large_tree(large, &nodes);
	/* The pop meets the same failure. */
	(void)!tree_visit(&tree, &range, on_popped, pops, &ignored);
	large_parts_load(pops->evaluation, pops->buckets, pops->bucket_count);
}

static void
add_pop(struct pops *pops, const struct prefetched_mutation *pop)
{
	if (pop->large != pops->large)
		load_popped(pops);
	pops->large = pop->large;
	pops->count++;
	pops->is_last = (elements_list_flags(pop->mutation) & TAKE_LAST) != 0;
}

/* The trees of sorted sets */

static struct descent
descent_of(const struct target *target, double score)
{
	const struct large *large = target->source->large;
	struct descent descent = {.version = large->version,
	    .member = target->element.member,
	    .level = large->level,
	    .row = large->root};

	score_store(descent.score, score);
	return descent;
}

/* Returns the searches for a member's old and new score: two at most. */
static size_t
plan_descents(const struct evaluation *evaluation, const struct target *target,
    struct descent *out)
{
	const struct large *large = target->source->large;
	struct slice mutation = target->source->mutation;
	struct element old;
	struct packed bucket;
	size_t count = 0;
	double score;

	if (!part_prefetch_descends(large) || target->source->is_deferred ||
	    elements_list_type(mutation) != large->type)
		return 0;
	score = score_load(target->element.value);
	if (packed_open(large_part_peek(evaluation, target->bucket), &bucket) &&
	    packed_find(&bucket, target->element.member, &old) &&
	    old.value.size == SCORE_BYTES) {
		out[count++] = descent_of(target, score_load(old.value));
		if ((elements_list_flags(mutation) & ZSET_ADD) != 0)
			score += score_load(old.value);
	}
	if ((int)elements_mutation_op(mutation) == ORDERED_PUT)
		out[count++] = descent_of(target, score);
	return count;
}

/* Returns false if the search has ended. */
static bool
choose_node(struct descent *descent, struct part_id *out)
{
	const struct element element = {
	    descent->member, slice_of(descent->score, SCORE_BYTES)};
	struct tree_step step = {.row = descent->row};

	if (descent->level == 0 || !tree_step_choose(&step, &element))
		return false;
	*out = part_of_node(descent->version, tree_step_number(&step));
	return true;
}

/* Returns the children of an inner node, or nothing if it is not loaded. */
static struct slice
peek_children(const struct evaluation *evaluation, struct part_id node)
{
	struct slice row = large_part_peek(evaluation, node);
	struct slice header;

	return bytes_take(&row, TREE_NODE_HEAD_BYTES, &header) ? row
							       : SLICE_EMPTY;
}

/* Takes up to PARTS_LOAD_MAX searches to their leaves. */
static void
descend(
    const struct evaluation *evaluation, struct descent *descents, size_t count)
{
	struct part_id nodes[PARTS_LOAD_MAX];

	while (count > 0) {
		size_t left = 0;

		for (size_t i = 0; i < count; i++)
			if (choose_node(&descents[i], &nodes[left]))
				descents[left++] = descents[i];
		large_parts_load(evaluation, nodes, left);
		for (size_t i = 0; i < left; i++) {
			descents[i].level--;
			descents[i].row = peek_children(evaluation, nodes[i]);
			if (descents[i].row.size == 0)
				descents[i].level = 0;
		}
		count = left;
	}
}

static void
load_paths(const struct evaluation *evaluation, const struct target *targets,
    size_t count)
{
	struct descent descents[2 * PARTS_LOAD_MAX];
	size_t all = 0;

	for (size_t i = 0; i < count; i++)
		all += plan_descents(evaluation, &targets[i], descents + all);
	for (size_t i = 0; i < all; i += PARTS_LOAD_MAX)
		descend(
		    evaluation, descents + i, u64_min(all - i, PARTS_LOAD_MAX));
}

/* Neighbours share most of their nodes, and continue each other's search. */
void
part_prefetch_leaves(const struct evaluation *evaluation, uint64_t version,
    const struct tree *tree, const struct element *const *elements,
    size_t count)
{
	struct slice rows[PARTS_LOAD_MAX] = {tree->root};
	size_t row_numbers[PARTS_LOAD_MAX] = {0}; /* of the elements */
	struct part_id nodes[PARTS_LOAD_MAX];

	for (uint32_t level = tree->level; level > 0; level--) {
		struct tree_step step = {0};
		size_t node_count = 0;

		for (size_t i = 0; i < count; i++) {
			const struct slice row = rows[row_numbers[i]];
			const uint8_t *previous;

			if (row.data != step.row.data)
				step = (struct tree_step){.row = row};
			previous = step.chosen.data;
			if (row.size == 0 ||
			    !tree_step_choose(&step, elements[i]))
				return;
			if (step.chosen.data != previous)
				nodes[node_count++] = part_of_node(
				    version, tree_step_number(&step));
			row_numbers[i] = node_count - 1;
		}
		large_parts_load(evaluation, nodes, node_count);
		for (size_t i = 0; i < node_count && level > 1; i++)
			rows[i] = peek_children(evaluation, nodes[i]);
	}
}

/* As elements_named(), without validating the mutation again. */
static struct packed
named_elements(struct slice mutation)
{
	struct ordered_change change;

	return value_type_is_ordered(elements_list_type(mutation)) &&
		ordered_decode(mutation, &change)
	    ? (struct packed){change.type, UINT32_MAX, change.elements}
	    : elements_named(mutation);
}

void
part_prefetch(const struct evaluation *evaluation,
    const struct prefetched_mutation *mutations, size_t count)
{
	struct pops pops = {.evaluation = evaluation};
	struct target targets[PARTS_LOAD_MAX];
	struct part_id buckets[PARTS_LOAD_MAX];
	size_t target_count = 0;

	for (size_t i = 0; i < count; i++) {
		const struct prefetched_mutation *source = &mutations[i];
		struct packed named = named_elements(source->mutation);
		struct target *target = &targets[target_count];

		if (packed_next(&named, &target->element)) {
			target->source = source;
			target->bucket = buckets[target_count++] =
			    bucket_of(source->large, target->element.member);
		} else if (large_has_index(source->large->type) &&
		    (int)elements_mutation_op(source->mutation) ==
			ORDERED_TAKE) {
			add_pop(&pops, source);
		}
	}
	load_popped(&pops);
	large_parts_load(evaluation, buckets, target_count);
	load_paths(evaluation, targets, target_count);
}
