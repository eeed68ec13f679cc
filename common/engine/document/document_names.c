#include "common/engine/document/document_names.h"

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"

#define CELL_TAKEN (1U << 31)

/* Returns the cell with that name, or the free cell for it. */
static uint32_t *
find_cell(const struct document_names *names, struct slice name)
{
	size_t index =
	    (uint64_t)checksum32(name, names->seed) * names->capacity >> 32;

	/* A name includes its closing quote, so it is no prefix of another. */
	while (names->cells[index] != 0 &&
	    !slice_starts_with(
		text_behind(names->object, names->cells[index] & ~CELL_TAKEN),
		name))
		index = index + 1 < names->capacity ? index + 1 : 0;
	return &names->cells[index];
}

void
document_names_init(struct document_names *names, struct slice object)
{
	struct document_cursor cursor = document_items(object);
	struct document_item item;

	/* The seed depends on all names, so none can be chosen to collide. */
	*names = (struct document_names){.object = object,
	    .capacity = (size_t)document_count(object) * 3 / 2 + 1,
	    .seed = hash64(object)};
	names->cells = mem_new_array(names->capacity, sizeof(*names->cells));
	while (document_next(&cursor, &item)) {
		uint32_t *cell = find_cell(names, item.name);

		names->has_repeats |= *cell != 0;
		names->count += *cell == 0;
		*cell = (uint32_t)(item.name.data - object.data);
	}
}

void
document_names_deinit(struct document_names *names)
{
	mem_free(names->cells);
}

uint32_t
document_names_offset(const struct document_names *names, struct slice name)
{
	return *find_cell(names, name) & ~CELL_TAKEN;
}

bool
document_names_take(
    struct document_names *names, struct slice name, struct slice *value)
{
	struct document_cursor cursor = document_items(names->object);
	uint32_t *cell = find_cell(names, name);
	struct document_item item;

	if (*cell == 0 || (*cell & CELL_TAKEN) != 0)
		return false;
	cursor.at = names->object.data + *cell;
	*cell |= CELL_TAKEN;
	if (!document_next(&cursor, &item))
		return false;
	*value = item.value;
	return true;
}
