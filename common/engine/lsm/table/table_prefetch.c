#include "common/base/attributes.h"
#include "common/engine/lsm/table/point_index.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_reader_private.h"
#include "common/os/pages.h"

/* Callers extend a range to the start of its first piece. */
#define LOOK_BYTES_MAX (TABLE_READER_LOOK_BYTES + TABLE_PIECE_BYTES)
/* So often nothing is missing before a table counts as warm. */
#define COLD_COUNT 64

bool
table_reader_look(
    struct table_reader *reader, const uint8_t *pages, uint64_t size)
{
	size_t size_bytes =
	    size < LOOK_BYTES_MAX ? (size_t)size : LOOK_BYTES_MAX;
	bool is_there = pages_missing_bytes(pages, size_bytes) == 0;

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
	pages_prefetch(pages, (size_t)(end - start));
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

		/* The point index is for lookups. */
		if (i == TABLE_SECTION_BLOCKS || i == TABLE_SECTION_INDEX ||
		    extent->size == 0)
			continue;
		pages_prefetch(
		    reader->map + extent->offset, (size_t)extent->size);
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
