#include "storaged/manifest/catalog.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_description.h"

void
catalog_deinit(struct catalog *catalog)
{
	for (unsigned i = 0; i < LEVEL_COUNT; i++) {
		struct level *level = &catalog->levels[i];

		for (size_t t = 0; t < level->count; t++)
			table_file_close(level->tables[t]);
		mem_free(level->tables);
	}
	buffer_deinit(&catalog->recovery.writers);
	*catalog = (struct catalog){0};
}

struct table_file *
catalog_next(const struct catalog *catalog, struct catalog_cursor *cursor)
{
	while (cursor->level < LEVEL_COUNT) {
		const struct level *level = &catalog->levels[cursor->level];

		if (cursor->index < level->count)
			return level->tables[cursor->index++];
		cursor->level++;
		cursor->index = 0;
	}
	return NULL;
}

void
catalog_copy(struct catalog *into, const struct catalog *from)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;

	while ((table = catalog_next(from, &cursor)) != NULL) {
		struct table_summary summary;

		table_summary_copy(&summary, &table->summary);
		catalog_add(into,
		    table_file_create(
			&summary, table->compression, table->level));
	}
	into->recovery = from->recovery;
	into->recovery.writers = (struct buffer){0};
	buffer_append_slice(
	    &into->recovery.writers, buffer_slice(&from->recovery.writers));
	into->number_ceiling = from->number_ceiling;
}

/* True if `a` stands before `b`: by age on level 0, by key below. */
static bool
stands_before(const struct table_file *a, const struct table_file *b)
{
	if (a->level == 0)
		return a->summary.sequence_max >= b->summary.sequence_max;
	return slice_compare(
		   table_file_first_key(a), table_file_first_key(b)) <= 0;
}

/* Where `table` belongs, behind its equals. */
static size_t
place_of(const struct level *level, const struct table_file *table)
{
	size_t low = 0;
	size_t high = level->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (stands_before(level->tables[middle], table))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void
catalog_add(struct catalog *catalog, struct table_file *table)
{
	struct level *level;
	size_t place;

	CHECK(table->level < LEVEL_COUNT);
	level = &catalog->levels[table->level];
	place = place_of(level, table);
	level->tables =
	    array_grow(level->tables, level->count, sizeof(*level->tables));
	memmove(level->tables + place + 1, level->tables + place,
	    (level->count - place) * sizeof(*level->tables));
	level->tables[place] = table;
	level->count++;
	level->bytes += table->summary.size_bytes;
}

size_t
level_first_behind(const struct level *level, struct slice key)
{
	size_t low = 0;
	size_t high = level->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (table_summary_ends_before(
			&level->tables[middle]->summary, key))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Leaves the cursor behind the table. */
static struct table_file *
find(const struct catalog *catalog, uint64_t number,
    struct catalog_cursor *cursor)
{
	struct table_file *table;

	do
		table = catalog_next(catalog, cursor);
	while (table != NULL && table->summary.number != number);
	return table;
}

const struct table_file *
catalog_find(const struct catalog *catalog, uint64_t number)
{
	return find(catalog, number, &(struct catalog_cursor){0});
}

struct table_file *
catalog_remove(struct catalog *catalog, uint64_t number)
{
	struct catalog_cursor behind = {0};
	struct table_file *table = find(catalog, number, &behind);
	struct level *level;

	if (table == NULL)
		return NULL;
	level = &catalog->levels[behind.level];
	memmove(level->tables + behind.index - 1, level->tables + behind.index,
	    (level->count - behind.index) * sizeof(*level->tables));
	level->count--;
	level->bytes -= table->summary.size_bytes;
	return table;
}

void
catalog_describe(
    const struct catalog *catalog, struct view_description *description)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *file;

	while ((file = catalog_next(catalog, &cursor)) != NULL) {
		struct view_table table =
		    view_table_of(&file->summary, file->level);

		view_description_add_table(description, &table);
	}
}

size_t
catalog_table_count(const struct catalog *catalog)
{
	size_t count = 0;

	for (unsigned i = 0; i < LEVEL_COUNT; i++)
		count += catalog->levels[i].count;
	return count;
}

size_t
catalog_old_table_count(const struct catalog *catalog)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	size_t count = 0;

	while ((table = catalog_next(catalog, &cursor)) != NULL)
		count += !table->summary.has_entry_checksums;
	return count;
}

uint64_t
catalog_bytes(const struct catalog *catalog)
{
	uint64_t bytes = 0;

	for (unsigned i = 0; i < LEVEL_COUNT; i++)
		bytes += catalog->levels[i].bytes;
	return bytes;
}

static enum status
verify_level(const struct catalog *catalog, unsigned number, struct error *err)
{
	const struct level *level = &catalog->levels[number];

	for (size_t t = 0; t < level->count; t++) {
		const struct table_file *table = level->tables[t];

		if (table->summary.sequence_max > catalog->recovery.sequence)
			return error_set(err, STATUS_CORRUPT,
			    "table %016" PRIx64 " holds sequence %" PRIu64
			    " beyond the recovery point %" PRIu64,
			    table->summary.number, table->summary.sequence_max,
			    catalog->recovery.sequence);
		if (number > 0 && t > 0 &&
		    table_file_overlaps(level->tables[t - 1], table))
			return error_set(err, STATUS_CORRUPT,
			    "tables %016" PRIx64 " and %016" PRIx64
			    " overlap on level %u",
			    level->tables[t - 1]->summary.number,
			    table->summary.number, number);
	}
	return STATUS_OK;
}

enum status
catalog_verify(const struct catalog *catalog, struct error *err)
{
	for (unsigned i = 0; i < LEVEL_COUNT; i++) {
		if (verify_level(catalog, i, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}
