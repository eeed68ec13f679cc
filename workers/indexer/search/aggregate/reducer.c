#include "workers/indexer/search/aggregate/reducer.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "workers/indexer/search/aggregate/row_sorter.h"
#include "workers/indexer/search/text/words.h"

/* Of malloc(), and of the array or table that holds a value. */
#define VALUE_OVERHEAD_BYTES 48U
#define ELEMENT_STEPS 16U

/* The first row that has a value. Rows come in no fixed order. */
struct first_source {
	struct row_position position;
	struct value_source source;
};

struct distinct_value {
	struct named named;
	struct distinct_value *next;
	struct first_source first[]; /* one, if keeps_sources() */
};

static const char *const reducer_names[] = {"count", "count_distinct", "sum",
    "min", "max", "avg", "tolist", "first_value", "count_distinctish", "stddev",
    "quantile", "random_sample", NULL};

/* Returns the name that Redis gives a reducer without AS. */
static struct slice
generate_name(
    struct reducer *reducer, struct arguments list, struct query_budget *budget)
{
	buffer_printf(&reducer->bytes, "__generated_alias%s",
	    reducer_names[reducer->kind]);
	while (arguments_remain(&list)) {
		words_fold(
		    property_take_name(&list, "REDUCE"), &reducer->bytes);
		if (list.count > 0)
			buffer_append_byte(&reducer->bytes, ',');
	}
	return budget_copy(budget, buffer_slice(&reducer->bytes));
}

struct reducer
reducer_parse(struct row *row, struct arguments *args)
{
	struct reducer reducer = {
	    .kind = arguments_take_choice(args, "REDUCE", reducer_names)};
	struct arguments list = arguments_take_list(args, "REDUCE");

	reducer.name = arguments_accept(args, "AS")
	    ? arguments_take(args, "AS")
	    : generate_name(&reducer, list, row->query->budget);
	if (reducer.kind != REDUCE_COUNT)
		reducer.input =
		    row_refer(row, property_take_name(&list, "REDUCE"));
	reducer.has_by =
	    reducer.kind == REDUCE_FIRST_VALUE && arguments_accept(&list, "BY");
	if (reducer.has_by)
		reducer.by = sort_key_parse(row, &list);
	if (reducer.kind == REDUCE_QUANTILE)
		reducer.quantile = arguments_take_number(&list, "QUANTILE");
	if (reducer.quantile < 0 || reducer.quantile > 1)
		arguments_fail(args, "Percentage must be between 0.0 and 1.0");
	if (reducer.kind == REDUCE_RANDOM_SAMPLE)
		reducer.sample_size = arguments_take_count(
		    &list, "RANDOM_SAMPLE", 0, REDUCER_SAMPLE_MAX);
	reducer.rng = rng_seeded(clock_monotonic_ns(row->query->budget->clock));
	arguments_refuse(&list, NULL);
	return reducer;
}

void
reducer_deinit(struct reducer *reducer)
{
	name_table_deinit(&reducer->distinct);
	buffer_deinit(&reducer->bytes);
}

static void
add_number(enum reducer_kind kind, struct reduction *reduction, double number)
{
	double old = reduction->number;
	double sum = old + number;

	if (reduction->count++ == 0) {
		reduction->number = number;
	} else if (kind == REDUCE_MIN || kind == REDUCE_MAX) {
		reduction->number =
		    (kind == REDUCE_MIN ? fmin : fmax)(old, number);
	} else {
		reduction->number = sum;
		if (isfinite(sum))
			reduction->correction += fabs(old) >= fabs(number)
			    ? old - sum + number
			    : number - sum + old;
	}
}

static bool
keeps_sources(const struct reducer *reducer, const struct row *row)
{
	return reducer->kind == REDUCE_TOLIST && query_loads_arrays(row->query);
}

static void
add_distinct(struct reducer *reducer, struct reduction *reduction,
    unsigned group, struct row_value input, const struct row *row)
{
	const struct first_source first = {row->position, input.source};
	bool has_source = keeps_sources(reducer, row);
	size_t size =
	    sizeof(struct distinct_value) + has_source * sizeof(first);
	struct distinct_value *value;
	struct slice bytes;

	buffer_clear(&reducer->bytes, SIZE_MAX);
	row_value_append_identity(&reducer->bytes, input);
	bytes = buffer_slice(&reducer->bytes);
	value = name_table_find(&reducer->distinct, group, bytes);
	if (value != NULL && has_source &&
	    row_position_compare(first.position, value->first->position) < 0)
		*value->first = first;
	if (value != NULL ||
	    !budget_charge(
		row->query->budget, size + bytes.size + VALUE_OVERHEAD_BYTES))
		return;
	value = name_table_add(&reducer->distinct, group, bytes, size);
	if (has_source)
		*value->first = first;
	value->next = reduction->values;
	reduction->values = value;
	reduction->count++;
}

static void
replace_kept(
    struct kept_value *kept, struct slice bytes, struct query_budget *budget)
{
	budget_refund(budget, kept->size);
	mem_free(kept->bytes);
	(void)budget_charge(budget, bytes.size);
	*kept =
	    (struct kept_value){mem_dup(bytes.data, bytes.size), bytes.size};
}

static struct slice
skip_value(struct slice bytes)
{
	(void)row_value_take(&bytes);
	return bytes;
}

static void
add_first(struct reducer *reducer, struct reduction *reduction,
    struct row_value value, struct row *row)
{
	struct kept_value *first = &reduction->first;
	struct buffer *bytes = &reducer->bytes;

	buffer_clear(bytes, SIZE_MAX);
	row_value_append(bytes, value);
	row_append_order(row, &reducer->by, reducer->has_by, bytes);
	if (reduction->count++ == 0 ||
	    slice_compare(skip_value(buffer_slice(bytes)),
		skip_value(slice_of(first->bytes, first->size))) <= 0)
		replace_kept(first, buffer_slice(bytes), row->query->budget);
}

/* Reservoir sampling. */
static void
add_to_sample(struct reducer *reducer, struct reduction *reduction,
    struct row_value value, struct query_budget *budget)
{
	uint64_t place = reduction->count++;

	if (place < reducer->sample_size) {
		(void)budget_charge(budget, VALUE_OVERHEAD_BYTES);
		reduction->sample = array_grow(
		    reduction->sample, place, sizeof(*reduction->sample));
		reduction->sample[place] = (struct kept_value){0};
	} else {
		place = rng_below(&reducer->rng, reduction->count);
	}
	if (place >= reducer->sample_size)
		return;
	buffer_clear(&reducer->bytes, SIZE_MAX);
	row_value_append(&reducer->bytes, value);
	replace_kept(
	    &reduction->sample[place], buffer_slice(&reducer->bytes), budget);
}

/* Welford's method, which large numbers that are close do not upset. */
static void
add_to_deviation(struct reduction *reduction, double number)
{
	double distance = number - reduction->mean;

	reduction->mean += distance / (double)++reduction->count;
	reduction->squares += distance * (number - reduction->mean);
}

static void
add_to_quantile(
    struct reduction *reduction, double number, struct query_budget *budget)
{
	/* The array doubles. */
	if (isnan(number) ||
	    !budget_charge(budget,
		reduction->count == 0 ? VALUE_OVERHEAD_BYTES
				      : 2 * sizeof(number)))
		return;
	reduction->numbers =
	    array_grow(reduction->numbers, reduction->count, sizeof(number));
	reduction->numbers[reduction->count++] = number;
}

static void
add_element(struct reducer *reducer, struct reduction *reduction,
    unsigned group, struct row_value element, const struct row *row)
{
	struct query_budget *budget = row->query->budget;
	double number;

	if (reducer->kind == REDUCE_TOLIST)
		add_distinct(reducer, reduction, group, element, row);
	else if (reducer->kind == REDUCE_RANDOM_SAMPLE)
		add_to_sample(reducer, reduction, element, budget);
	else if (!row_value_to_number(&element, &number))
		return;
	else if (reducer->kind == REDUCE_STDDEV)
		add_to_deviation(reduction, number);
	else
		add_to_quantile(reduction, number, budget);
}

void
reduction_add(struct reducer *reducer, struct reduction *reduction,
    unsigned group, struct row *row)
{
	struct query_budget *budget = row->query->budget;
	struct row_value value = reducer->kind != REDUCE_COUNT
	    ? row_get(row, reducer->input)
	    : row_value_missing();
	struct row_value element;
	double number;

	switch (reducer->kind) {
	case REDUCE_COUNT:
		reduction->count++;
		break;
	case REDUCE_COUNT_DISTINCT:
	case REDUCE_COUNT_DISTINCTISH:
		if (value.kind != ROW_MISSING)
			add_distinct(reducer, reduction, group, value, row);
		break;
	case REDUCE_SUM:
	case REDUCE_MIN:
	case REDUCE_MAX:
	case REDUCE_AVG:
		if (row_value_to_number(&value, &number))
			add_number(reducer->kind, reduction, number);
		break;
	case REDUCE_FIRST_VALUE:
		add_first(reducer, reduction, value, row);
		break;
	case REDUCE_TOLIST:
	case REDUCE_STDDEV:
	case REDUCE_QUANTILE:
	case REDUCE_RANDOM_SAMPLE:
		while (row_value_take_element(&value, &element) &&
		    budget_yield(budget, ELEMENT_STEPS))
			add_element(reducer, reduction, group, element, row);
		break;
	}
}

static struct row_value
decode_distinct(const struct distinct_value *value)
{
	struct slice encoded = value->named.name;

	return row_value_take(&encoded);
}

/* Numbers come first, and texts by their encoding. `context` is the budget. */
static int
compare_encoded(const void *a, const void *b, void *context)
{
	const struct distinct_value *left = *(struct distinct_value *const *)a;
	const struct distinct_value *right = *(struct distinct_value *const *)b;
	struct row_value x = decode_distinct(left);
	struct row_value y = decode_distinct(right);

	(void)budget_yield(context, ELEMENT_STEPS);
	if (x.kind != ROW_NUMBER || y.kind != ROW_NUMBER)
		return slice_compare(left->named.name, right->named.name);
	return number_to_order(x.number) < number_to_order(y.number) ? -1 : 1;
}

static struct row_value
list_distinct(
    struct reducer *reducer, const struct reduction *reduction, struct row *row)
{
	struct scope *scope = &row->scope;
	const struct distinct_value **sorted =
	    mem_new_array(reduction->count + 1, sizeof(*sorted));
	struct buffer list = {0};
	size_t count = 0;

	for (const struct distinct_value *value = reduction->values;
	     value != NULL; value = value->next)
		sorted[count++] = value;
	qsort_r(sorted, count, sizeof(*sorted), compare_encoded,
	    row->query->budget);
	for (size_t i = 0; i < count; i++) {
		struct row_value value = decode_distinct(sorted[i]);

		if (keeps_sources(reducer, row))
			value.source = sorted[i]->first->source;
		buffer_clear(&reducer->bytes, SIZE_MAX);
		row_value_append(&reducer->bytes, value);
		scope_append(scope, &list, buffer_slice(&reducer->bytes));
	}
	mem_free(sorted);
	return row_value_of_list(scope_finish(scope, &list));
}

static uint64_t
sample_count(const struct reducer *reducer, const struct reduction *reduction)
{
	return u64_min(reduction->count, reducer->sample_size);
}

static struct row_value
list_sample(const struct reducer *reducer, const struct reduction *reduction,
    struct scope *scope)
{
	struct buffer list = {0};

	for (uint64_t i = 0; i < sample_count(reducer, reduction); i++)
		scope_append(scope, &list,
		    slice_of(
			reduction->sample[i].bytes, reduction->sample[i].size));
	return row_value_of_list(scope_finish(scope, &list));
}

static void
swap_numbers(double *a, double *b)
{
	double kept = *a;

	*a = *b;
	*b = kept;
}

/* Quickselect, of the least number that this share of them does not exceed. */
static double
find_quantile(struct reducer *reducer, const struct reduction *reduction,
    struct query_budget *budget)
{
	double rank = ceil(reducer->quantile * (double)reduction->count);
	size_t wanted = (size_t)fmax(rank, 1) - 1;
	double *numbers = reduction->numbers;
	size_t end = reduction->count;
	size_t start = 0;

	while (end - start > 1 && budget_yield(budget, end - start)) {
		double pivot =
		    numbers[start + rng_below(&reducer->rng, end - start)];
		size_t less_end = start;
		size_t greater_start = end;

		for (size_t i = start; i < greater_start;)
			if (numbers[i] < pivot)
				swap_numbers(
				    &numbers[i++], &numbers[less_end++]);
			else if (numbers[i] > pivot)
				swap_numbers(
				    &numbers[i], &numbers[--greater_start]);
			else
				i++;
		if (wanted < less_end)
			end = less_end;
		else if (wanted >= greater_start)
			start = greater_start;
		else
			break;
	}
	return numbers[wanted];
}

struct row_value
reduction_result(
    struct reducer *reducer, const struct reduction *reduction, struct row *row)
{
	enum reducer_kind kind = reducer->kind;
	double count = (double)reduction->count;

	if (kind == REDUCE_COUNT || kind == REDUCE_COUNT_DISTINCT ||
	    kind == REDUCE_COUNT_DISTINCTISH)
		return row_value_of_number(count);
	if (kind == REDUCE_TOLIST)
		return list_distinct(reducer, reduction, row);
	if (kind == REDUCE_RANDOM_SAMPLE)
		return list_sample(reducer, reduction, &row->scope);
	if (kind == REDUCE_STDDEV)
		return row_value_of_number(
		    count > 1 ? sqrt(reduction->squares / (count - 1)) : 0);
	if (count == 0 && kind != REDUCE_SUM)
		return row_value_missing();
	if (kind == REDUCE_FIRST_VALUE)
		return row_value_take(&(struct slice){
		    reduction->first.bytes, reduction->first.size});
	if (kind == REDUCE_QUANTILE)
		return row_value_of_number(
		    find_quantile(reducer, reduction, row->query->budget));
	return row_value_of_number((reduction->number + reduction->correction) /
	    (kind == REDUCE_AVG ? count : 1));
}

void
reduction_deinit(const struct reducer *reducer, struct reduction *reduction)
{
	if (reducer->kind == REDUCE_FIRST_VALUE)
		mem_free(reduction->first.bytes);
	if (reducer->kind == REDUCE_QUANTILE)
		mem_free(reduction->numbers);
	if (reducer->kind != REDUCE_RANDOM_SAMPLE)
		return;
	for (uint64_t i = 0; i < sample_count(reducer, reduction); i++)
		mem_free(reduction->sample[i].bytes);
	mem_free(reduction->sample);
}
