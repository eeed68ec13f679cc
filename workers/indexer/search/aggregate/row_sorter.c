#include "workers/indexer/search/aggregate/row_sorter.h"

#include "common/base/mem.h"
#include "common/base/text.h"

/* Its sort key and then its values follow. */
struct kept_row {
	struct hit hit;
	size_t key_size;
	size_t size;
	uint8_t bytes[];
};

static struct slice
key_of(const void *item)
{
	const struct kept_row *kept = *(struct kept_row *const *)item;

	return slice_of(kept->bytes, kept->key_size);
}

static int
compare_rows(const void *a, const void *b, void *context)
{
	return slice_compare(key_of(a), key_of(b));
}

struct slice
property_take_name(struct arguments *args, const char *option)
{
	struct slice name = arguments_take(args, option);

	(void)text_take(&name, "@");
	return name;
}

struct sort_key
sort_key_parse(struct row *row, struct arguments *args)
{
	struct sort_key key = {
	    .slot = row_refer(row, property_take_name(args, "SORTBY"))};

	key.is_descending =
	    !arguments_accept(args, "ASC") && arguments_accept(args, "DESC");
	return key;
}

void
row_sorter_parse(
    struct row_sorter *sorter, struct row *row, struct arguments *args)
{
	struct arguments list = arguments_take_list(args, "SORTBY");

	sorter->rows = (struct top_list){.budget = row->query->budget,
	    .item_bytes = sizeof(struct kept_row *),
	    .count_max = SIZE_MAX,
	    .compare = compare_rows};
	sorter->keys =
	    budget_new(row->query->budget, list.count * sizeof(*sorter->keys));
	while (arguments_remain(&list))
		sorter->keys[sorter->key_count++] = sort_key_parse(row, &list);
}

void
row_sorter_deinit(struct row_sorter *sorter)
{
	for (size_t i = 0; i < sorter->rows.count; i++)
		mem_free(*(struct kept_row **)top_list_at(&sorter->rows, i));
	top_list_deinit(&sorter->rows);
	buffer_deinit(&sorter->bytes);
}

void
row_sorter_add(struct row_sorter *sorter, struct row *row)
{
	struct query_budget *budget = row->query->budget;
	const void *last = top_list_last(&sorter->rows);
	struct buffer *bytes = &sorter->bytes;
	struct kept_row *kept;
	size_t key_size;

	/* Under DESC, the later of two equal writes comes first. */
	if (sorter->key_count > 0 &&
	    sorter->keys[sorter->key_count - 1].is_descending)
		row->position.sequence = ~row->position.sequence;
	buffer_clear(bytes, SIZE_MAX);
	row_append_order(row, sorter->keys, sorter->key_count, bytes);
	if (last != NULL &&
	    slice_compare(buffer_slice(bytes), key_of(last)) > 0)
		return;
	key_size = buffer_size(bytes);
	for (unsigned i = 0; i < row->count; i++)
		row_value_append(bytes, row->properties[i].value);
	if (!budget_charge(budget, sizeof(*kept) + buffer_size(bytes)))
		return;
	kept = mem_new(sizeof(*kept) + buffer_size(bytes));
	*kept = (struct kept_row){row->hit, key_size, buffer_size(bytes)};
	memcpy(kept->bytes, buffer_slice(bytes).data, kept->size);
	if (top_list_offer(&sorter->rows, &kept)) {
		budget_refund(budget, sizeof(*kept) + kept->size);
		mem_free(kept);
	}
}

bool
row_sorter_next(struct row_sorter *sorter, struct row *row)
{
	struct kept_row **next = top_list_next(&sorter->rows);
	const struct kept_row *kept;
	struct slice values;

	if (next == NULL)
		return false;
	kept = *next;
	values = text_behind(slice_of(kept->bytes, kept->size), kept->key_size);
	for (unsigned i = 0; i < row->count; i++)
		row->properties[i].value = row_value_take(&values);
	row->hit = kept->hit;
	row->position = (struct row_position){.rank = sorter->rows.yielded};
	return true;
}
