#include "common/engine/document/document_compare.h"

#include "common/engine/document/document_names.h"
#include "common/engine/document/document_number.h"

static int
compare_strings(struct slice a, struct slice b)
{
	a = document_inside(a);
	b = document_inside(b);
	while (a.size > 0 && b.size > 0) {
		int difference =
		    document_take_byte(&a) - document_take_byte(&b);

		if (difference != 0)
			return difference;
	}
	return (a.size > 0) - (b.size > 0);
}

enum document_order
document_order(struct slice a, struct slice b)
{
	enum document_kind kind = document_kind(a);
	int sign;

	if (kind != document_kind(b) || (kind & DOCUMENT_CONTAINER) != 0)
		return DOCUMENT_UNORDERED;
	if (kind == DOCUMENT_NUMBER)
		sign = document_compare_numbers(a, b);
	else if (kind == DOCUMENT_STRING)
		sign = compare_strings(a, b);
	else
		sign = slice_compare(a, b);
	if (sign == 0)
		return DOCUMENT_EQUAL;
	return sign < 0 ? DOCUMENT_LESS : DOCUMENT_GREATER;
}

static bool are_equal(struct slice a, struct slice b, unsigned depth,
    struct document_budget *budget);

static bool
have_equal_elements(struct slice a, struct slice b, unsigned depth,
    struct document_budget *budget)
{
	struct document_cursor first = document_items(a);
	struct document_cursor second = document_items(b);
	struct document_item x;
	struct document_item y;

	while (document_next(&first, &x))
		if (!document_next(&second, &y) ||
		    !are_equal(x.value, y.value, depth + 1, budget))
			return false;
	return !document_next(&second, &y);
}

static bool
have_equal_members(struct slice a, struct slice b, unsigned depth,
    struct document_budget *budget)
{
	struct document_cursor cursor = document_items(a);
	struct document_names names;
	struct document_item item;
	struct slice other;
	bool is_equal = true;

	if (document_count(a) != document_count(b))
		return false;
	document_names_init(&names, b);
	(void)document_spend(budget, names.count * DOCUMENT_STEP_BYTES);
	while (is_equal && document_next(&cursor, &item))
		is_equal = document_names_take(&names, item.name, &other) &&
		    are_equal(item.value, other, depth + 1, budget);
	document_names_deinit(&names);
	return is_equal;
}

static bool
are_equal(struct slice a, struct slice b, unsigned depth,
    struct document_budget *budget)
{
	enum document_kind kind = document_kind(a);

	if (slice_equal(a, b))
		return true;
	if (kind != document_kind(b) ||
	    (kind & (DOCUMENT_CONTAINER | DOCUMENT_NUMBER)) == 0 ||
	    depth > DOCUMENT_DEPTH_MAX ||
	    !document_spend(budget, a.size + b.size))
		return false;
	if (kind == DOCUMENT_ARRAY)
		return have_equal_elements(a, b, depth, budget);
	if (kind == DOCUMENT_OBJECT)
		return have_equal_members(a, b, depth, budget);
	return document_is_integer(a) == document_is_integer(b) &&
	    document_compare_numbers(a, b) == 0;
}

bool
document_equal(struct slice a, struct slice b, struct document_budget *budget)
{
	return are_equal(a, b, 0, budget);
}
