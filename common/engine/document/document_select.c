#include "common/engine/document/document_select.h"

#include "common/engine/document/document_compare.h"
#include "common/engine/document/document_index.h"
#include "common/engine/document/document_regex.h"

#define CONSTANTS_MAX 16U

/* An operand from `$`, which has the same values for every filtered item. */
struct constant {
	const struct path_operand *operand;
	unsigned match_count; /* 0, 1, or 2 for several */
	struct slice value;
};

struct constants {
	struct constant items[CONSTANTS_MAX];
	unsigned count;
};

/* The functions of a walk return false to end it. */
struct walk {
	struct document_match root;
	struct document_budget *budget;
	struct constants *constants;
	document_visitor *visit;
	void *context;
	struct document_index *index;
	bool is_index_shared; /* with other paths */
	struct document_regex *regex; /* NULL unless the path has `=~` */
};

/* A comparison holds if it does for any pair of its operands' values. */
struct comparison {
	const struct walk *walk;
	const struct path_test *test;
	const struct document_match *current;
	struct slice left;
};

static bool follow(const struct walk *walk, const struct path_segment *segment,
    const struct document_match *node);

static bool
visit_constant(void *context, const struct document_match *match)
{
	struct constant *constant = context;

	constant->value = match->value;
	return ++constant->match_count < 2;
}

/* Follows the operand's path at its first use. NULL if there are too many. */
static const struct constant *
find_constant(struct walk walk, const struct path_operand *operand)
{
	struct constants *constants = walk.constants;
	struct constant *constant;

	for (unsigned i = 0; i < constants->count; i++)
		if (constants->items[i].operand == operand)
			return &constants->items[i];
	if (constants->count == CONSTANTS_MAX)
		return NULL;
	constant = &constants->items[constants->count++];
	*constant = (struct constant){.operand = operand};
	walk.visit = visit_constant;
	walk.context = constant;
	(void)follow(&walk, operand->segments, &walk.root);
	return constant;
}

/* Returns true if the visitor has stopped at a value of the operand. */
static bool
find_in_operand(struct comparison *comparison,
    const struct path_operand *operand, document_visitor *visit)
{
	struct walk walk = *comparison->walk;
	const struct constant *constant =
	    operand->is_from_root ? find_constant(walk, operand) : NULL;

	walk.visit = visit;
	walk.context = comparison;
	if (operand->literal.size > 0)
		return !visit(comparison,
		    &(struct document_match){.value = operand->literal});
	if (constant != NULL && constant->match_count < 2)
		return constant->match_count == 1 &&
		    !visit(comparison,
			&(struct document_match){.value = constant->value});
	return !follow(&walk, operand->segments,
	    operand->is_from_root ? &walk.root : comparison->current);
}

static bool
visit_any(void *context, const struct document_match *match)
{
	return false;
}

static bool
visit_right(void *context, const struct document_match *match)
{
	const struct comparison *comparison = context;
	struct document_budget *budget = comparison->walk->budget;
	unsigned orders = comparison->test->orders;
	struct slice left = comparison->left;

	if (!document_spend(budget, left.size + match->value.size))
		return false;
	if (comparison->test->kind == PATH_MATCHES)
		return !document_regex_matches(
		    comparison->walk->regex, left, match->value);
	if (orders == DOCUMENT_EQUAL &&
	    (document_kind(left) & DOCUMENT_CONTAINER) != 0)
		return !document_equal(left, match->value, budget);
	return (document_order(left, match->value) & orders) == 0;
}

static bool
visit_left(void *context, const struct document_match *match)
{
	struct comparison *comparison = context;

	comparison->left = match->value;
	return !find_in_operand(
	    comparison, &comparison->test->right, visit_right);
}

static bool
passes(const struct walk *walk, const struct path_test *test,
    const struct document_match *current)
{
	struct comparison comparison = {
	    .walk = walk, .test = test, .current = current};
	bool is_or = test->kind == PATH_OR;
	bool holds = !is_or;

	if (!document_spend(walk->budget, 0))
		return false;
	if (test->terms == NULL)
		holds = find_in_operand(&comparison, &test->left,
		    test->kind == PATH_EXISTS ? visit_any : visit_left);
	for (const struct path_test *term = test->terms;
	     term != NULL && holds != is_or; term = term->next)
		holds = passes(walk, term, current);
	return holds != test->is_negated;
}

/* Returns false after the last item, or if the budget is exhausted. */
static inline bool
next_child(const struct walk *walk, struct document_cursor *cursor,
    struct slice *name, struct document_match *child)
{
	struct document_item item;

	if (!document_next(cursor, &item))
		return false;
	*name = item.name;
	child->item = item.name.data;
	child->value = item.value;
	return document_spend(walk->budget, item.name.size + item.value.size);
}

/* As in Redis, an index before the first element selects that element. */
static bool
select_elements(const struct walk *walk, const struct path_selector *selector,
    const struct path_segment *rest, const struct document_match *array)
{
	struct document_cursor cursor = document_items(array->value);
	struct document_match child = {.depth = array->depth + 1};
	int64_t start = selector->start;
	int64_t end = selector->end;
	struct slice name;

	if (start < 0 || end < 0) {
		int64_t count = document_count(array->value);

		(void)document_spend(walk->budget, array->value.size);
		start = document_clamp(start, count, count);
		end = document_clamp(end, count, count);
	}
	if (selector->kind == PATH_INDEX)
		end = start + 1;
	for (int64_t i = 0; i < end && next_child(walk, &cursor, &name, &child);
	     i++) {
		if (i < start)
			continue;
		if (!follow(walk, rest, &child))
			return false;
		start += selector->step;
	}
	return true;
}

static bool
select_items(const struct walk *walk, const struct path_selector *selector,
    const struct path_segment *rest, const struct document_match *node)
{
	struct document_cursor cursor = document_items(node->value);
	struct document_match child = {.depth = node->depth + 1};
	struct slice name;

	if (selector->kind == PATH_INDEX || selector->kind == PATH_SLICE)
		return cursor.has_names ||
		    select_elements(walk, selector, rest, node);
	if (selector->kind == PATH_NAME) {
		while (cursor.has_names &&
		    next_child(walk, &cursor, &name, &child))
			if (slice_equal(name, selector->name))
				return follow(walk, rest, &child);
		return true;
	}
	while (next_child(walk, &cursor, &name, &child))
		if ((selector->kind == PATH_ALL ||
			passes(walk, selector->filter, &child)) &&
		    !follow(walk, rest, &child))
			return false;
	return true;
}

static bool
select_by_index(const struct walk *walk, const struct path_selector *selector,
    const struct path_segment *rest, const struct document_match *node)
{
	struct document_item item;

	return !document_index_find(
		   walk->index, node->value, selector, walk->budget, &item) ||
	    follow(walk, rest,
		&(struct document_match){
		    item.value, item.name.data, node->depth + 1});
}

/* `rank` counts the earlier selectors of a union such as $["a","b"]. */
static bool
apply_selector(const struct walk *walk, const struct path_selector *selector,
    unsigned rank, const struct path_segment *rest,
    const struct document_match *node)
{
	if ((walk->is_index_shared || rank >= DOCUMENT_INDEX_LOOKUPS_MIN) &&
	    node->value.size >= DOCUMENT_INDEX_BYTES_MIN &&
	    document_index_suits(selector))
		return select_by_index(walk, selector, rest, node);
	return select_items(walk, selector, rest, node);
}

static bool
follow(const struct walk *walk, const struct path_segment *segment,
    const struct document_match *node)
{
	struct document_cursor cursor = document_items(node->value);
	struct document_match child = {.depth = node->depth + 1};
	unsigned rank = 0;
	struct slice name;

	if (segment == NULL)
		return document_spend(walk->budget, node->value.size) &&
		    walk->visit(walk->context, node);
	/* Only damaged text is nested more deeply. */
	if (cursor.at == cursor.end || node->depth == DOCUMENT_DEPTH_MAX)
		return true;
	for (const struct path_selector *selector = segment->selectors;
	     selector != NULL; selector = selector->next)
		if ((selector->next != NULL &&
			!document_spend(walk->budget, 0)) ||
		    !apply_selector(
			walk, selector, rank++, segment->next, node))
			return false;
	while (
	    segment->is_recursive && next_child(walk, &cursor, &name, &child))
		if (!follow(walk, segment, &child))
			return false;
	return !document_is_exhausted(walk->budget);
}

void
document_select(struct slice document, const struct document_path *path,
    struct document_budget *budget, document_visitor *visit, void *context)
{
	struct constants constants = {0};
	struct document_index own = {0};
	const struct walk walk = {{document, document.data, 0}, budget,
	    &constants, visit, context,
	    path->index != NULL ? path->index : &own, path->index != NULL,
	    path->has_regex ? document_regex_create(budget) : NULL};

	if (document.size > 0)
		(void)follow(&walk, path->segments, &walk.root);
	document_index_deinit(&own);
	document_regex_close(walk.regex);
}

static bool
keep_first(void *context, const struct document_match *match)
{
	*(struct slice *)context = match->value;
	return false;
}

bool
document_select_first(struct slice document, const struct document_path *path,
    struct document_budget *budget, struct slice *out)
{
	*out = SLICE_EMPTY;
	document_select(document, path, budget, keep_first, out);
	return out->size > 0;
}
