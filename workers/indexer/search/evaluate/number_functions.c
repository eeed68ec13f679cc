/* The functions of numbers and places. */
#include <math.h>

#include "workers/indexer/search/evaluate/functions.h"

#define DISTANCE_STEPS 64U

struct row_value
function_abs(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(fabs(scope_number(scope, values)));
}

struct row_value
function_floor(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(floor(scope_number(scope, values)));
}

struct row_value
function_ceil(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(ceil(scope_number(scope, values)));
}

struct row_value
function_log(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(log(scope_number(scope, values)));
}

struct row_value
function_log2(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(log2(scope_number(scope, values)));
}

struct row_value
function_exp(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(exp(scope_number(scope, values)));
}

struct row_value
function_sqrt(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	return row_value_of_number(sqrt(scope_number(scope, values)));
}

/* Consumes a place, which is one text or two numbers. */
static bool
take_point(const struct row_value **values, bool is_text, struct geo_point *out)
{
	const struct row_value *first = *values;

	*values += is_text ? 1 : 2;
	return is_text ? field_parse_point(first->text, out)
		       : row_value_to_number(first, &out->longitude) &&
		row_value_to_number(first + 1, &out->latitude);
}

/* As in Redis, the metres have two decimals, and a bad place gives NaN. */
struct row_value
function_geodistance(
    struct scope *scope, const struct row_value *values, unsigned count)
{
	struct geo_point from;
	struct geo_point to;
	bool is_first_text = count == 2 ||
	    (count == 3 && !row_value_to_number(values, &from.longitude));

	if (!scope->spend(scope, DISTANCE_STEPS, 0) ||
	    !take_point(&values, is_first_text, &from) ||
	    !take_point(&values, count == (is_first_text ? 2U : 3U), &to))
		return row_value_of_number(NAN);
	return row_value_of_number(round(geo_distance(from, to) * 100) / 100);
}
