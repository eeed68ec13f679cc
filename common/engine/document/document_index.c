#include "common/engine/document/document_index.h"

#include <stdlib.h>

#include "common/base/mem.h"
#include "common/engine/document/document_names.h"

struct indexed_container {
	struct indexed_container *next;
	struct document_names names; /* of an object */
	/* Where each item begins, and where one more would; uint32_t each. */
	struct buffer offsets;
	int64_t count;
};

struct address_entry {
	uint64_t key;
	struct indexed_container *container;
};

static struct indexed_container *
index_container(struct slice value, struct document_budget *budget)
{
	struct indexed_container *container = mem_new(sizeof(*container));
	struct document_cursor cursor = document_items(value);
	struct document_item item;
	uint32_t offset = 1;

	buffer_append(&container->offsets, &offset, sizeof(offset));
	for (; document_next(&cursor, &item); container->count++) {
		offset = (uint32_t)(document_end(item.value) + 1 - value.data);
		buffer_append(&container->offsets, &offset, sizeof(offset));
		(void)document_spend(budget, item.name.size + item.value.size);
	}
	if (cursor.has_names) {
		document_names_init(&container->names, value);
		(void)document_spend(budget, 2 * value.size);
	}
	return container;
}

static const struct indexed_container *
find_container(struct document_index *index, struct slice value,
    struct document_budget *budget)
{
	struct address_entry *entry = hash_table_add(
	    &index->by_address, document_address_key(value), sizeof(*entry));

	if (entry->container == NULL) {
		entry->container = index_container(value, budget);
		entry->container->next = index->containers;
		index->containers = entry->container;
	}
	return entry->container;
}

static int
compare_offsets(const void *left, const void *right)
{
	uint32_t first = *(const uint32_t *)left;
	uint32_t second = *(const uint32_t *)right;

	return (first > second) - (first < second);
}

/* Returns the selected item's entry in `offsets`, or NULL. */
static const uint32_t *
find_offset(const struct indexed_container *container,
    const struct path_selector *selector)
{
	const uint32_t *offsets = (const void *)container->offsets.data;
	int64_t count = container->count;
	uint32_t offset;

	if (selector->kind == PATH_INDEX) {
		int64_t number = document_clamp(selector->start, count, count);

		return number < count ? &offsets[number] : NULL;
	}
	offset = document_names_offset(&container->names, selector->name);
	return bsearch(
	    &offset, offsets, (size_t)count, sizeof(offset), compare_offsets);
}

static bool
scan_container(struct slice value, const struct path_selector *selector,
    struct document_budget *budget, struct document_item *out)
{
	struct document_cursor cursor = document_items(value);

	(void)document_spend(budget, value.size);
	if (selector->kind == PATH_INDEX) {
		int64_t count = document_count(value);

		budget->steps -= count;
		(void)document_advance(
		    &cursor, document_clamp(selector->start, count, count));
		return document_next(&cursor, out);
	}
	while (document_next(&cursor, out) && document_spend(budget, 0))
		if (slice_equal(out->name, selector->name))
			return true;
	return false;
}

bool
document_index_find(struct document_index *index, struct slice value,
    const struct path_selector *selector, struct document_budget *budget,
    struct document_item *out)
{
	bool is_name = selector->kind == PATH_NAME;
	const uint32_t *offset;
	const uint8_t *start;
	const uint8_t *end;

	if (document_kind(value) !=
		(is_name ? DOCUMENT_OBJECT : DOCUMENT_ARRAY) ||
	    !document_spend(budget, is_name ? selector->name.size : 0))
		return false;
	if (value.size < DOCUMENT_INDEX_BYTES_MIN)
		return scan_container(value, selector, budget, out);
	offset = find_offset(find_container(index, value, budget), selector);
	if (offset == NULL)
		return false;
	start = value.data + offset[0];
	end = value.data + offset[1] - 1;
	out->name =
	    is_name ? document_value_at(start, end) : slice_of(start, 0);
	out->value = document_between(document_end(out->name) + is_name, end);
	return true;
}

void
document_index_deinit(struct document_index *index)
{
	while (index->containers != NULL) {
		struct indexed_container *container = index->containers;

		index->containers = container->next;
		document_names_deinit(&container->names);
		buffer_deinit(&container->offsets);
		mem_free(container);
	}
	hash_table_deinit(&index->by_address);
}
