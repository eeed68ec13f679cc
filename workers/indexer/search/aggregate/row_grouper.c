#include "workers/indexer/search/aggregate/row_grouper.h"

#include "common/base/array.h"
#include "workers/indexer/search/aggregate/row_sorter.h"

/* Of a name table's arrays, and of malloc(). */
#define GROUP_OVERHEAD_BYTES 48U

struct group_key {
	unsigned slot;
	/* In the current row: */
	struct row_value element;
	struct row_value later_elements;
};

struct row_group {
	struct named named; /* by the values of its keys */
	struct row_position first;
	struct reduction reductions[]; /* followed by key_sources() */
};

/* Returns the sources of the group's keys in its first row. */
static struct value_source *
key_sources(const struct row_grouper *grouper, struct row_group *group)
{
	return (
	    struct value_source *)&group->reductions[grouper->reducer_count];
}

static int
compare_groups(const void *a, const void *b, void *context)
{
	const struct row_group *x = *(struct row_group *const *)a;
	const struct row_group *y = *(struct row_group *const *)b;
	int order = row_position_compare(x->first, y->first);

	/* The elements of one row's list begin several groups. */
	return order != 0 ? order : slice_compare(x->named.name, y->named.name);
}

/* Clients read rows by position, so the keys come first, in their order. */
static void
define_columns(struct row_grouper *grouper, struct row *row)
{
	row->is_grouped = true;
	for (unsigned i = 0; i < row->count; i++)
		row->properties[i].is_visible = false;
	grouper->first_column = row->count;
	for (size_t i = 0; i < grouper->key_count; i++) {
		struct property key = row->properties[grouper->keys[i].slot];
		unsigned slot = row_define(row, key.name);

		key.is_visible = true;
		row->properties[slot] = key;
	}
	for (size_t i = 0; i < grouper->reducer_count; i++)
		(void)row_define(row, grouper->reducers[i].name);
	for (unsigned i = grouper->first_column; i < row->count; i++)
		row->properties[i].is_of_group = true;
}

void
row_grouper_parse(
    struct row_grouper *grouper, struct row *row, struct arguments *args)
{
	struct arguments list = arguments_take_list(args, "GROUPBY");
	struct query_budget *budget = row->query->budget;

	grouper->order = (struct top_list){.budget = budget,
	    .item_bytes = sizeof(struct row_group *),
	    .count_max = SIZE_MAX,
	    .compare = compare_groups};
	grouper->keys = budget_new(budget, list.count * sizeof(*grouper->keys));
	while (arguments_remain(&list))
		grouper->keys[grouper->key_count++].slot =
		    row_refer(row, property_take_name(&list, "GROUPBY"));
	while (grouper->reducer_count <= PROPERTIES_MAX &&
	    arguments_accept(args, "REDUCE")) {
		grouper->reducers = array_grow(grouper->reducers,
		    grouper->reducer_count, sizeof(*grouper->reducers));
		grouper->reducers[grouper->reducer_count++] =
		    reducer_parse(row, args);
	}
	define_columns(grouper, row);
}

void
row_grouper_deinit(struct row_grouper *grouper)
{
	for (size_t i = 0; i < grouper->reducer_count; i++) {
		for (size_t j = 0; j < grouper->groups.count; j++) {
			struct row_group *group = grouper->groups.all[j];

			reduction_deinit(
			    &grouper->reducers[i], &group->reductions[i]);
		}
		reducer_deinit(&grouper->reducers[i]);
	}
	mem_free(grouper->reducers);
	name_table_deinit(&grouper->groups);
	top_list_deinit(&grouper->order);
	buffer_deinit(&grouper->bytes);
}

static struct row_group *
find_group(struct row_grouper *grouper, struct row *row)
{
	struct slice key = buffer_slice(&grouper->bytes);
	struct row_group *group = name_table_find(&grouper->groups, 0, key);
	size_t size = sizeof(*group) +
	    grouper->reducer_count * sizeof(struct reduction) +
	    grouper->key_count * sizeof(struct value_source);

	if (group != NULL)
		return group;
	(void)budget_charge(
	    row->query->budget, size + key.size + GROUP_OVERHEAD_BYTES);
	group = name_table_add(&grouper->groups, 0, key, size);
	group->first = row->position;
	(void)top_list_offer(&grouper->order, &group);
	return group;
}

/* An empty list counts as missing. */
static void
rewind_key(struct group_key *key, struct row *row)
{
	key->later_elements = row_get(row, key->slot);
	(void)row_value_take_element(&key->later_elements, &key->element);
}

/* Returns false after the last combination of the keys' elements. */
static bool
advance_keys(struct row_grouper *grouper, struct row *row)
{
	size_t i = grouper->key_count;

	do {
		if (i-- == 0)
			return false;
	} while (!row_value_take_element(
	    &grouper->keys[i].later_elements, &grouper->keys[i].element));
	while (++i < grouper->key_count)
		rewind_key(&grouper->keys[i], row);
	return true;
}

void
row_grouper_add(struct row_grouper *grouper, struct row *row)
{
	struct row_group *group;

	buffer_clear(&grouper->bytes, SIZE_MAX);
	for (size_t i = 0; i < grouper->key_count; i++) {
		if (!grouper->is_expanding)
			rewind_key(&grouper->keys[i], row);
		row_value_append_identity(
		    &grouper->bytes, grouper->keys[i].element);
	}
	(void)budget_yield(row->query->budget,
	    grouper->reducer_count + buffer_size(&grouper->bytes) / 16);
	group = find_group(grouper, row);
	if (row_position_compare(row->position, group->first) <= 0) {
		group->first = row->position;
		for (size_t i = 0; i < grouper->key_count; i++)
			key_sources(grouper, group)[i] =
			    grouper->keys[i].element.source;
	}
	for (size_t i = 0; i < grouper->reducer_count; i++)
		reduction_add(&grouper->reducers[i], &group->reductions[i],
		    group->named.place, row);
	grouper->is_expanding = advance_keys(grouper, row);
	if (grouper->is_expanding)
		row_refund_copies(row);
}

bool
row_grouper_next(struct row_grouper *grouper, struct row *row)
{
	struct row_group **next = top_list_next(&grouper->order);
	unsigned slot = grouper->first_column;
	struct row_group *group;
	struct slice keys;

	if (next == NULL)
		return false;
	group = *next;
	keys = group->named.name;
	for (size_t i = 0; i < grouper->key_count; i++) {
		struct row_value *key = &row->properties[slot++].value;

		*key = row_value_take(&keys);
		key->source = key_sources(grouper, group)[i];
	}
	for (size_t i = 0; i < grouper->reducer_count; i++)
		row->properties[slot++].value = reduction_result(
		    &grouper->reducers[i], &group->reductions[i], row);
	row->position = (struct row_position){.rank = grouper->order.yielded};
	return true;
}
