#include <sys/mman.h>

#include "common/base/attributes.h"
#include "common/lsm/table/point_index.h"
#include "common/lsm/table/table_reader.h"
#include "common/lsm/table/table_reader_private.h"

/* They may begin in the middle of one. */
#define LOOK_PAGES_MAX (TABLE_READER_LOOK_BYTES / TABLE_PIECE_BYTES + 1)
/* So often nothing is missing before a table counts as warm. */
#define COLD_COUNT 64

/* Whether the first of `size` bytes from the start of a page are in memory. */
static bool
are_in_memory(const uint8_t *pages, uint64_t size)
{
	unsigned char present[LOOK_PAGES_MAX];
	size_t count = (size_t)table_piece_count(size);

	if (count > LOOK_PAGES_MAX)
		count = LOOK_PAGES_MAX;
	if (mincore((void *)(uintptr_t)pages, count * TABLE_PIECE_BYTES,
		present) != 0)
		return true;
	for (size_t i = 0; i < count; i++)
		if ((present[i] & 1) == 0)
			return false;
	return true;
}

bool
table_reader_look(
    struct table_reader *reader, const uint8_t *pages, uint64_t size)
{
	bool is_there = are_in_memory(pages, size);

	if (!is_there)
		reader->cold_left = COLD_COUNT;
	else if (reader->cold_left > 0 && --reader->cold_left == 0)
		table_reader_leave_file(reader);
	return is_there;
}

void
table_reader_bring(struct table_reader *reader, uint64_t offset, uint64_t size)
{
	uint64_t end = reader->sections[TABLE_SECTION_BLOCKS].size;
	uint64_t start = offset - offset % TABLE_PIECE_BYTES;
	const uint8_t *pages;

	if (offset >= end)
		return;
	pages = reader->map + start;
	if (size < end - offset)
		end = offset + size;
	if (table_reader_look(reader, pages, end - start))
		return;
	/* Advice: where it fails, there is a wait for each page. */
	(void)madvise(
	    (void *)(uintptr_t)pages, (size_t)(end - start), MADV_WILLNEED);
}

void
table_reader_read_through(
    struct table_reader *reader, struct table_reader *before)
{
	table_stream_begin(&reader->stream, reader->path, reader->map,
	    reader->sections[TABLE_SECTION_BLOCKS].size);
	if (before != NULL)
		before->stream.next = &reader->stream;
	for (unsigned i = 0; i < TABLE_SECTION_COUNT; i++) {
		const struct table_extent *extent = &reader->footer.sections[i];
		uint64_t in_page = extent->offset % TABLE_PIECE_BYTES;

		/* The point index is for lookups. */
		if (i == TABLE_SECTION_BLOCKS || i == TABLE_SECTION_INDEX ||
		    extent->size == 0)
			continue;
		(void)madvise(
		    (void *)(uintptr_t)(reader->map + extent->offset - in_page),
		    (size_t)(in_page + extent->size), MADV_WILLNEED);
	}
}

void
table_reader_prefetch(const struct table_reader *reader, uint64_t hash)
{
	__builtin_prefetch(reader->sections[TABLE_SECTION_INDEX].data +
	    point_index_home(hash, reader->line_count) * TABLE_LINE_BYTES);
}

bool
table_reader_prefetch_entry(const struct table_reader *reader, uint64_t hash)
{
	const uint8_t *line = reader->sections[TABLE_SECTION_INDEX].data +
	    point_index_home(hash, reader->line_count) * TABLE_LINE_BYTES;
	struct point_matches matches;
	bool may_hold = false;
	unsigned slot;

	/* Elsewhere the way to an entry leads through its block. */
	if (!table_reader_in_place(reader) || reader->line_count == 0)
		return false;
	matches = point_index_match(line, point_index_fingerprint(hash));
	while (point_index_next(&matches, &slot)) {
		uint64_t offset = (uint64_t)point_index_locator(line, slot) *
		    TABLE_ENTRY_ALIGN;

		if (offset >= reader->sections[TABLE_SECTION_BLOCKS].size)
			return false;
		table_reader_fetch(reader, reader->map + offset);
		may_hold = true;
	}
	return may_hold;
}
