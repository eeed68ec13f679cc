#include "common/base/arithmetic.h"
#include "common/engine/lsm/table/table_block.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_reader_private.h"
#include "common/os/file.h"
#include "common/os/file_system.h"
#include "common/os/pages.h"

/*
 * Where a table does not fit into memory, its mapping is dear: a fault maps all
 * pages around that are there, and before the kernel can take one back, it has
 * to look for whoever has it mapped. So what is cold is read as from any file.
 */

/* In a cold table so many reads go by before it is seen whether it still is. */
#define LOOK_EVERY 8

/* A table with misses is taken to be cold for so many more lookups. */
#define COLD_LOOKUPS 1024

/*
 * The elements of a large collection are read by lookups of adjacent entries.
 * After RUN_COUNT_MIN misses, each at most RUN_GAP_BYTES from the ones before
 * it, a miss also reads ahead. Larger misses are those of iterators, which read
 * ahead themselves.
 */
#define RUN_COUNT_MIN 8
#define RUN_GAP_BYTES (32u << 10)
#define RUN_AHEAD_BYTES_MAX (512u << 10)

void
table_reader_leave_file(struct table_reader *reader)
{
	table_file_release(reader->file);
	reader->file = NULL;
}

static bool
open_file(struct table_reader *reader)
{
	if (reader->file == NULL)
		reader->file = table_file_open(reader->path, reader->map_size);
	return reader->file != NULL;
}

/* Adds bytes from the start of a piece, and their checksums. */
static void
add_miss(struct table_reader *reader, struct table_misses *misses,
    uint64_t start, uint64_t size)
{
	uint64_t sums = reader->footer.sections[TABLE_SECTION_PAGE_SUMS].offset;

	if (size == 0)
		return;
	table_misses_add(misses, reader->file, start, size);
	if (start < reader->sections[TABLE_SECTION_BLOCKS].size)
		table_misses_add(misses, reader->file,
		    sums + start / TABLE_PIECE_BYTES * TABLE_CHECKSUM_BYTES,
		    table_piece_count(size) * TABLE_CHECKSUM_BYTES);
	else
		misses->has_index_page = true;
}

/* Reads ahead, forwards or backwards, if a miss continues the run. */
static void
extend_run(struct table_reader *reader, struct table_misses *misses,
    uint64_t start, uint64_t size)
{
	uint64_t limit = reader->sections[TABLE_SECTION_BLOCKS].size;
	uint64_t end = start + table_piece_count(size) * TABLE_PIECE_BYTES;
	struct table_miss_run *run = &reader->file->run;
	uint64_t ahead;

	if (start >= limit || size > RUN_GAP_BYTES)
		return;
	if (start > run->end + RUN_GAP_BYTES ||
	    end + RUN_GAP_BYTES < run->start)
		*run = (struct table_miss_run){.start = start, .end = end};
	if (start >= run->start && end <= run->end)
		return;
	ahead = ++run->count < RUN_COUNT_MIN
	    ? 0
	    : u64_min(run->end - run->start, RUN_AHEAD_BYTES_MAX);
	if (end > run->end) {
		add_miss(reader, misses, end,
		    u64_min(ahead, u64_excess(limit, end)));
		run->end = end + ahead;
		run->start = u64_max(run->start,
		    u64_excess(run->end, 2 * (uint64_t)RUN_AHEAD_BYTES_MAX));
	} else {
		run->start = u64_excess(start, ahead);
		add_miss(reader, misses, run->start, start - run->start);
		run->end = u64_min(
		    run->end, run->start + 2 * (uint64_t)RUN_AHEAD_BYTES_MAX);
	}
}

enum status
table_reader_expect(struct table_reader *reader, struct table_pin *pin,
    uint64_t offset, uint64_t size, struct error *err)
{
	uint64_t start = offset - offset % TABLE_PIECE_BYTES;
	uint64_t whole = pages_round_down(reader->map_size);

	if (pin->misses == NULL) {
		table_reader_bring(reader, offset, size);
		return STATUS_OK;
	}
	/*
	 * Where the file system's blocks are smaller than a page, mincore() can
	 * deny a file's last, partial page however often that is read.
	 */
	if (start >= whole)
		return STATUS_OK;
	size += offset - start;
	size = u64_min(size, whole - start);
	if (table_reader_look(reader, reader->map + start, size) ||
	    !open_file(reader))
		return STATUS_OK;
	reader->cold_left = COLD_LOOKUPS;
	add_miss(reader, pin->misses, start, size);
	extend_run(reader, pin->misses, start, size);
	return error_set(err, STATUS_COLD, "the data is not in memory");
}

enum status
table_reader_expect_section(struct table_reader *reader, struct table_pin *pin,
    enum table_section_id id, uint64_t offset, uint64_t size, bool is_due,
    struct error *err)
{
	struct table_section *section = &reader->sections[id];

	size = u64_min(size, u64_excess(section->size, offset));
	if (size == 0 ||
	    (!is_due && table_section_is_touched(section, offset) &&
		table_section_is_touched(section, offset + size - 1)))
		return STATUS_OK;
	if ((is_due || pin->misses != NULL) &&
	    table_reader_expect(
		reader, pin, section->offset + offset, size, err) != STATUS_OK)
		return err->code;
	table_section_touch(section, offset, size);
	return STATUS_OK;
}

/* The kernel may have read some blocks ahead, but not their checksums. */
static enum status
expect_checksums(struct table_reader *reader, struct table_pin *pin,
    uint64_t start, struct error *err)
{
	uint64_t offset = start / TABLE_PIECE_BYTES * TABLE_CHECKSUM_BYTES;

	/* A whole piece counts as read, and may span two pages. */
	return table_reader_expect_section(reader, pin, TABLE_SECTION_PAGE_SUMS,
	    offset - offset % TABLE_PIECE_BYTES, TABLE_PIECE_BYTES, false, err);
}

enum status
table_reader_expect_index(
    struct table_reader *reader, struct table_pin *pin, struct error *err)
{
	enum status status = STATUS_OK;

	if (LIKELY(reader->has_index || pin->misses == NULL))
		return STATUS_OK;
	for (unsigned i = TABLE_SECTION_KEYS; i <= TABLE_SECTION_BLOCK_TABLE;
	     i++) {
		uint64_t offset = reader->footer.sections[i].offset;
		uint64_t left = reader->footer.sections[i].size;

		while (left > 0) {
			uint64_t size = u64_min(left, TABLE_READER_LOOK_BYTES);

			if (table_reader_expect(
				reader, pin, offset, size, err) != STATUS_OK)
				status = err->code;
			offset += size;
			left -= size;
		}
	}
	reader->has_index = status == STATUS_OK;
	return status;
}

/* Whether it is still cold, as far as that is known without asking often. */
static bool
is_cold(struct table_reader *reader, uint64_t start, uint64_t size)
{
	if (reader->cold_left == 0)
		return false;
	if (reader->visits++ % LOOK_EVERY == 0)
		(void)table_reader_look(reader, reader->map + start, size);
	return reader->cold_left > 0;
}

enum status
table_reader_get_cold(struct table_reader *reader, uint64_t offset,
    struct table_pin *pin, struct entry *out, bool *is_read, struct error *err)
{
	struct table_section *blocks = &reader->sections[TABLE_SECTION_BLOCKS];
	uint64_t start = offset - offset % TABLE_PIECE_BYTES;
	uint64_t end = offset + reader->entry_bytes;
	uint8_t *bytes;
	size_t size;
	size_t got;
	uint32_t next;
	struct error ignored;

	end += -end % TABLE_PIECE_BYTES;
	end = u64_min(end, blocks->size);
	size = (size_t)(end - start);
	*is_read = false;
	if (pin->misses != NULL &&
	    (table_reader_expect(reader, pin, start, size, err) != STATUS_OK ||
		expect_checksums(reader, pin, start, err) != STATUS_OK))
		return err->code;
	if (!is_cold(reader, start, size) || !open_file(reader))
		return STATUS_OK;
	bytes = table_pin_room(pin, size);
	if (file_read_at(reader->file->file, blocks->offset + start, bytes,
		size, &got, &ignored) == STATUS_OK &&
	    got == size &&
	    table_section_check_copy(blocks, start, slice_of(bytes, size)) &&
	    block_entry_read(bytes + (offset - start), (uint32_t)(end - offset),
		0, out, &next)) {
		*is_read = true;
		return STATUS_OK;
	}
	/* An entry larger than most, or something is wrong. */
	table_pin_release(pin);
	return STATUS_OK;
}
