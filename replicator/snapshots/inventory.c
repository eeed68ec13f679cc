#include "replicator/snapshots/inventory.h"

#include "common/base/mem.h"
#include "common/engine/lsm/table/table_renumber.h"
#include "common/store/store_files.h"

void
inventory_init(struct inventory *inventory, const struct listing *listing)
{
	*inventory = (struct inventory){
	    .listing = listing,
	    .tables =
		mem_new_array(listing->count + 1, sizeof(*inventory->tables)),
	};
}

void
inventory_deinit(struct inventory *inventory)
{
	mem_free(inventory->tables);
	*inventory = (struct inventory){0};
}

/* The place of the table with this seal; the count if there is none. */
static size_t
find_seal(const struct inventory *inventory, uint64_t seal)
{
	const struct listing *listing = inventory->listing;
	size_t place = 0;

	while (place < listing->count && listing->tables[place].seal != seal)
		place++;
	return place;
}

bool
inventory_lacks(const struct inventory *inventory, uint64_t seal)
{
	size_t place = find_seal(inventory, seal);

	return place < inventory->listing->count &&
	    inventory->tables[place].number == 0;
}

bool
inventory_note_copy(struct inventory *inventory, uint64_t seal, uint64_t number)
{
	if (number == 0 || !inventory_lacks(inventory, seal))
		return false;
	inventory->tables[find_seal(inventory, seal)].number = number;
	return true;
}

static bool
note_part(struct inventory *inventory, const char *name, uint64_t size_bytes)
{
	uint64_t seal;
	size_t place;

	if (!store_file_is(name, STORE_COPY_PART, &seal))
		return false;
	place = find_seal(inventory, seal);
	if (place == inventory->listing->count ||
	    size_bytes > inventory->listing->tables[place].size)
		return false;
	inventory->tables[place].size = size_bytes;
	return true;
}

bool
inventory_note(
    struct inventory *inventory, const char *name, uint64_t size_bytes)
{
	uint64_t seal;
	uint64_t number;

	return table_copy_parse(name, &seal, &number)
	    ? inventory_note_copy(inventory, seal, number)
	    : note_part(inventory, name, size_bytes);
}

size_t
inventory_next(struct inventory *inventory)
{
	while (inventory->next < inventory->listing->count &&
	    inventory->tables[inventory->next].number != 0)
		inventory->next++;
	return inventory->next;
}

size_t
inventory_missing(const struct inventory *inventory)
{
	size_t missing = 0;

	for (size_t i = 0; i < inventory->listing->count; i++)
		missing += inventory->tables[i].number == 0;
	return missing;
}

uint64_t
inventory_bytes_here(const struct inventory *inventory)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < inventory->listing->count; i++)
		bytes += inventory->tables[i].number != 0
		    ? inventory->listing->tables[i].size
		    : inventory->tables[i].size;
	return bytes;
}
