#include "frontend/search/aggregate/reducer.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/search/aggregate/row_sorter.h"
#include "frontend/search/text/words.h"

/* Of a name table's arrays, and of malloc(). */
#define DISTINCT_OVERHEAD_BYTES 48U

struct distinct_value {
	struct named named;
	struct distinct_value *next;
};

static const char *const reducer_names[] = {"count", "count_distinct", "sum",
    "min", "max", "avg", "tolist", "first_value", NULL};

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

static void
add_distinct(struct reducer *reducer, struct reduction *reduction,
    unsigned group, struct query_budget *budget)
{
	struct slice bytes = buffer_slice(&reducer->bytes);
	struct distinct_value *value;

	if (name_table_find(&reducer->distinct, group, bytes) != NULL ||
	    !budget_charge(
		budget, sizeof(*value) + bytes.size + DISTINCT_OVERHEAD_BYTES))
		return;
	value =
	    name_table_add(&reducer->distinct, group, bytes, sizeof(*value));
	value->next = reduction->values;
	reduction->values = value;
	reduction->count++;
}

static struct slice
skip_value(struct slice bytes)
{
	(void)row_value_take(&bytes);
	return bytes;
}

static void
keep_first(struct reduction *reduction, struct slice bytes,
    struct query_budget *budget)
{
	if (reduction->count++ > 0 &&
	    slice_compare(skip_value(bytes),
		skip_value(slice_of(reduction->first, reduction->first_size))) >
		0)
		return;
	budget_refund(budget, reduction->first_size);
	mem_free(reduction->first);
	(void)budget_charge(budget, bytes.size);
	reduction->first = mem_dup(bytes.data, bytes.size);
	reduction->first_size = bytes.size;
}

void
reduction_add(struct reducer *reducer, struct reduction *reduction,
    unsigned group, struct row *row)
{
	enum reducer_kind kind = reducer->kind;
	struct row_value value;
	double number;

	if (kind == REDUCE_COUNT) {
		reduction->count++;
		return;
	}
	value = row_get(row, reducer->input);
	if (value.kind == ROW_MISSING && kind != REDUCE_FIRST_VALUE)
		return;
	buffer_clear(&reducer->bytes, SIZE_MAX);
	if (kind == REDUCE_COUNT_DISTINCT || kind == REDUCE_TOLIST) {
		row_value_append_identity(&reducer->bytes, value);
		add_distinct(reducer, reduction, group, row->query->budget);
	} else if (kind == REDUCE_FIRST_VALUE) {
		row_value_append(&reducer->bytes, value);
		row_append_order(
		    row, &reducer->by, reducer->has_by, &reducer->bytes);
		keep_first(reduction, buffer_slice(&reducer->bytes),
		    row->query->budget);
	} else if (row_value_to_number(&value, &number)) {
		add_number(kind, reduction, number);
	}
}

static struct row_value
make_list(
    struct reducer *reducer, const struct reduction *reduction, struct row *row)
{
	struct slice *sorted =
	    mem_new_array(reduction->count + 1, sizeof(*sorted));
	size_t count = 0;

	for (const struct distinct_value *value = reduction->values;
	     value != NULL; value = value->next)
		sorted[count++] = value->named.name;
	qsort(sorted, count, sizeof(*sorted), query_compare_keys);
	buffer_clear(&reducer->bytes, SIZE_MAX);
	resp_write_array(&reducer->bytes, count);
	for (size_t i = 0; i < count; i++) {
		struct row_value value = row_value_take(&sorted[i]);

		row_value_write(&reducer->bytes, &value);
	}
	mem_free(sorted);
	return (struct row_value){.kind = ROW_LIST,
	    .text = row_keep(row, buffer_slice(&reducer->bytes))};
}

struct row_value
reduction_result(
    struct reducer *reducer, const struct reduction *reduction, struct row *row)
{
	enum reducer_kind kind = reducer->kind;
	double count = (double)reduction->count;

	if (kind == REDUCE_COUNT || kind == REDUCE_COUNT_DISTINCT)
		return row_value_of_number(count);
	if (kind == REDUCE_TOLIST)
		return make_list(reducer, reduction, row);
	if (count == 0 && kind != REDUCE_SUM)
		return row_value_missing();
	if (kind == REDUCE_FIRST_VALUE)
		return row_value_take(
		    &(struct slice){reduction->first, reduction->first_size});
	return row_value_of_number((reduction->number + reduction->correction) /
	    (kind == REDUCE_AVG ? count : 1));
}

void
reduction_deinit(const struct reducer *reducer, struct reduction *reduction)
{
	if (reducer->kind == REDUCE_FIRST_VALUE)
		mem_free(reduction->first);
}
