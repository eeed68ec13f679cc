#include "common/engine/lsm/table/table_scrub.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/slice.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/os/file.h"

#define WINDOW_BYTES ((uint64_t)256 << 10)

struct table_scrub {
	struct file_system *fs;
	char *path;
	uint64_t number;
	uint8_t store_id[TABLE_STORE_ID_BYTES];
	uint64_t size_bytes;
	bool reads_page_cache;
	struct file *file; /* NULL: not begun */
	struct table_footer footer;
	/* Of all pieces but the blocks', by section; then of those. */
	struct buffer checksums;
	uint8_t *window;
	uint64_t window_capacity;
	uint64_t window_offset;
	uint64_t window_size;
	uint64_t read_bytes;
	unsigned next_section;
	uint64_t next_piece;
};

struct table_scrub *
table_scrub_create(const struct table_scrub_options *options)
{
	struct table_scrub *scrub = mem_new(sizeof(*scrub));

	scrub->fs = options->fs;
	scrub->path = mem_dup_string(options->path);
	scrub->number = options->number;
	memcpy(scrub->store_id, options->store_id, TABLE_STORE_ID_BYTES);
	scrub->size_bytes = options->size_bytes;
	scrub->reads_page_cache = options->reads_page_cache;
	return scrub;
}

void
table_scrub_close(struct table_scrub *scrub)
{
	if (scrub == NULL)
		return;
	file_close(scrub->file);
	mem_free(scrub->window);
	buffer_deinit(&scrub->checksums);
	mem_free(scrub->path);
	mem_free(scrub);
}

uint64_t
table_scrub_bytes(const struct table_scrub *scrub)
{
	return scrub->read_bytes;
}

static enum status
damaged(const struct table_scrub *scrub, uint64_t offset, const char *what,
    struct error *err)
{
	return error_set(err, STATUS_CORRUPT,
	    "table %s: damaged at offset %" PRIu64 ": %s", scrub->path, offset,
	    what);
}

/* The bytes from `offset`, which must be there; borrowed until the next. */
static enum status
look(struct table_scrub *scrub, uint64_t offset, uint64_t size,
    struct slice *out, struct error *err)
{
	uint64_t first = offset / FILE_DIRECT_ALIGN * FILE_DIRECT_ALIGN;
	uint64_t wanted = offset + size - first;
	size_t got;

	if (offset < scrub->window_offset ||
	    offset + size > scrub->window_offset + scrub->window_size) {
		wanted = u64_max(wanted, WINDOW_BYTES);
		wanted = (wanted + FILE_DIRECT_ALIGN - 1) / FILE_DIRECT_ALIGN *
		    FILE_DIRECT_ALIGN;
		if (wanted > scrub->window_capacity) {
			mem_free(scrub->window);
			scrub->window = file_direct_memory((size_t)wanted);
			scrub->window_capacity = wanted;
		}
		scrub->window_size = 0;
		if ((scrub->reads_page_cache ? file_read_at : file_read_direct)(
			scrub->file, first, scrub->window, (size_t)wanted, &got,
			err) != STATUS_OK)
			return err->code;
		scrub->window_offset = first;
		scrub->window_size = got;
		scrub->read_bytes += got;
		if (offset + size > first + got)
			return damaged(
			    scrub, first + got, "unexpected end of file", err);
	}
	*out = slice_of(
	    scrub->window + (offset - scrub->window_offset), (size_t)size);
	return STATUS_OK;
}

static enum status
read_footer(struct table_scrub *scrub, struct error *err)
{
	uint64_t offset = scrub->size_bytes - TABLE_FOOTER_BYTES;
	struct error cause;
	struct slice bytes = SLICE_EMPTY;

	if (scrub->size_bytes < TABLE_FOOTER_BYTES)
		return damaged(scrub, 0, "too short for a table", err);
	if (look(scrub, offset, TABLE_FOOTER_BYTES, &bytes, err) != STATUS_OK)
		return err->code;
	if (table_footer_decode(bytes.data, scrub->size_bytes, &scrub->footer,
		&cause) != STATUS_OK)
		return damaged(scrub, offset, cause.text, err);
	if (scrub->footer.number != scrub->number ||
	    memcmp(scrub->footer.store_id, scrub->store_id,
		TABLE_STORE_ID_BYTES) != 0)
		return damaged(scrub, offset, "belongs to another table", err);
	return STATUS_OK;
}

/* Reads the tail and keeps the checksums of the pieces. */
static enum status
read_tail(struct table_scrub *scrub, struct error *err)
{
	const struct table_footer *footer = &scrub->footer;
	uint64_t offset = footer->tail.offset;
	struct slice tail;
	struct slice summary;
	struct slice checksums;
	struct error cause;

	if (look(scrub, offset, footer->tail.size, &tail, err) != STATUS_OK)
		return err->code;
	if (table_tail_decode(footer, tail, &summary, &checksums, &cause) !=
	    STATUS_OK)
		return damaged(scrub, offset, cause.text, err);
	buffer_append_slice(&scrub->checksums, checksums);
	return STATUS_OK;
}

/* Where the checksums of a section's pieces begin, in checksums. */
static uint64_t
checksums_before(const struct table_scrub *scrub, unsigned section)
{
	uint64_t count = 0;

	if (section == TABLE_SECTION_BLOCKS)
		return table_tail_piece_count(&scrub->footer);
	for (unsigned i = TABLE_SECTION_BLOCKS + 1; i < section; i++)
		count += table_piece_count(scrub->footer.sections[i].size);
	return count;
}

static enum status
check_piece(struct table_scrub *scrub, unsigned section, uint64_t piece,
    struct slice *bytes, struct error *err)
{
	struct table_extent extent = scrub->footer.sections[section];
	uint64_t index = checksums_before(scrub, section) + piece;
	uint64_t offset = piece * TABLE_PIECE_BYTES;
	uint64_t size = extent.size - offset;

	size = u64_min(size, TABLE_PIECE_BYTES);
	if (look(scrub, extent.offset + offset, size, bytes, err) != STATUS_OK)
		return err->code;
	if (checksum32(*bytes, table_seed(scrub->number, section, piece)) !=
	    u32_load(buffer_slice(&scrub->checksums).data +
		TABLE_CHECKSUM_BYTES * index))
		return damaged(scrub, extent.offset + offset,
		    section == TABLE_SECTION_BLOCKS
			? "blocks: checksum mismatch"
			: "index: checksum mismatch",
		    err);
	return STATUS_OK;
}

/* Keeps the checksums of the blocks' pages, too. */
static enum status
read_page_sums(struct table_scrub *scrub, struct error *err)
{
	uint64_t pieces = table_piece_count(
	    scrub->footer.sections[TABLE_SECTION_PAGE_SUMS].size);

	for (uint64_t i = 0; i < pieces; i++) {
		struct slice bytes;

		if (check_piece(scrub, TABLE_SECTION_PAGE_SUMS, i, &bytes,
			err) != STATUS_OK)
			return err->code;
		buffer_append_slice(&scrub->checksums, bytes);
	}
	return STATUS_OK;
}

static enum status
begin(struct table_scrub *scrub, struct error *err)
{
	if (file_open(scrub->fs, scrub->path, &scrub->file, err) != STATUS_OK ||
	    read_footer(scrub, err) != STATUS_OK ||
	    read_tail(scrub, err) != STATUS_OK)
		return err->code;
	return read_page_sums(scrub, err);
}

/* The next piece of the next section; false in *more behind the last. */
static enum status
check_next(struct table_scrub *scrub, bool *more, struct error *err)
{
	struct slice bytes;

	for (; scrub->next_section < TABLE_SECTION_COUNT;
	     scrub->next_section++) {
		const struct table_extent *extent =
		    &scrub->footer.sections[scrub->next_section];

		if (scrub->next_piece < table_piece_count(extent->size))
			return check_piece(scrub, scrub->next_section,
			    scrub->next_piece++, &bytes, err);
		scrub->next_piece = 0;
	}
	*more = false;
	return STATUS_OK;
}

enum status
table_scrub_step(struct table_scrub *scrub, size_t bytes_max, bool *is_done,
    struct error *err)
{
	uint64_t until = scrub->read_bytes + bytes_max;
	bool more = true;

	*is_done = false;
	if (scrub->file == NULL && begin(scrub, err) != STATUS_OK)
		return err->code;
	do {
		if (check_next(scrub, &more, err) != STATUS_OK)
			return err->code;
	} while (more && scrub->read_bytes < until);
	*is_done = !more;
	return STATUS_OK;
}
