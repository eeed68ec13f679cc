#include "common/engine/lsm/table/table_renumber.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/os/file.h"

#define WINDOW_BYTES ((size_t)1 << 20)

struct renumbering {
	struct file *file;
	uint64_t from;
	uint64_t to;
	struct table_footer footer;
	/* As read, then piece by piece as they are to be. */
	struct buffer tail;
	struct buffer page_sums;
	uint8_t *checksums; /* of sections 1 to 6, in the tail */
	uint8_t *window;
};

static enum status
damaged(const struct renumbering *work, const char *what, struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "%s: %s", file_path(work->file), what);
}

static enum status
read_exactly(struct renumbering *work, uint64_t offset, void *bytes,
    size_t size, struct error *err)
{
	size_t got;

	if (file_read_at(work->file, offset, bytes, size, &got, err) !=
	    STATUS_OK)
		return err->code;
	return got == size ? STATUS_OK
			   : damaged(work, "the file is truncated", err);
}

static enum status
read_extent(struct renumbering *work, struct table_extent extent,
    struct buffer *out, struct error *err)
{
	size_t size = (size_t)extent.size;

	if (read_exactly(work, extent.offset, buffer_reserve(out, size), size,
		err) != STATUS_OK)
		return err->code;
	buffer_commit(out, size);
	return STATUS_OK;
}

static enum status
read_footer(struct renumbering *work, struct error *err)
{
	uint8_t bytes[TABLE_FOOTER_BYTES];
	uint64_t size;

	if (file_size(work->file, &size, err) != STATUS_OK)
		return err->code;
	if (size < sizeof(bytes))
		return damaged(work, "too short for a table", err);
	if (read_exactly(work, size - sizeof(bytes), bytes, sizeof(bytes),
		err) != STATUS_OK)
		return err->code;
	if (table_footer_decode(bytes, size, &work->footer, err) != STATUS_OK)
		return error_wrap(err, "%s", file_path(work->file));
	return STATUS_OK;
}

static enum status
check_owner(const struct renumbering *work, const struct table_owner *from,
    struct error *err)
{
	return work->footer.number == from->number &&
		memcmp(work->footer.store_id, from->store_id,
		    TABLE_STORE_ID_BYTES) == 0
	    ? STATUS_OK
	    : damaged(work, "not the expected table", err);
}

static enum status
read_tail(struct renumbering *work, struct error *err)
{
	struct slice summary;
	struct slice checksums;

	if (read_extent(work, work->footer.tail, &work->tail, err) != STATUS_OK)
		return err->code;
	if (table_tail_decode(&work->footer, buffer_slice(&work->tail),
		&summary, &checksums, err) != STATUS_OK)
		return error_wrap(err, "%s", file_path(work->file));
	work->checksums = work->tail.data + work->tail.end - checksums.size;
	return STATUS_OK;
}

/* Checks pieces of a section from `piece` on, and gives them new checksums. */
static enum status
renew_pieces(struct renumbering *work, unsigned section, uint64_t piece,
    struct slice bytes, uint8_t *checksums, struct error *err)
{
	for (; bytes.size > 0; piece++) {
		uint8_t *checksum = checksums + piece * TABLE_CHECKSUM_BYTES;
		struct slice one = bytes;

		one.size = u64_min(one.size, TABLE_PIECE_BYTES);
		if (checksum32(one, table_seed(work->from, section, piece)) !=
		    u32_load(checksum))
			return damaged(work, "checksum mismatch", err);
		u32_store(checksum,
		    checksum32(one, table_seed(work->to, section, piece)));
		bytes = slice_of(bytes.data + one.size, bytes.size - one.size);
	}
	return STATUS_OK;
}

static enum status
renew_section(struct renumbering *work, unsigned section, uint8_t *checksums,
    struct error *err)
{
	struct table_extent extent = work->footer.sections[section];
	uint64_t done = 0;

	while (done < extent.size) {
		size_t size = WINDOW_BYTES;

		if (size > extent.size - done)
			size = (size_t)(extent.size - done);
		if (read_exactly(work, extent.offset + done, work->window, size,
			err) != STATUS_OK ||
		    renew_pieces(work, section, done / TABLE_PIECE_BYTES,
			slice_of(work->window, size), checksums,
			err) != STATUS_OK)
			return err->code;
		done += size;
	}
	return STATUS_OK;
}

/*
 * The checksums of the blocks' pages are a section themselves, the last one:
 * it is checked as it was, and gets its own as it will be.
 */
static enum status
renew_pages(struct renumbering *work, uint8_t *checksums, struct error *err)
{
	struct table_extent extent =
	    work->footer.sections[TABLE_SECTION_PAGE_SUMS];
	struct slice sums;

	if (read_extent(work, extent, &work->page_sums, err) != STATUS_OK)
		return err->code;
	sums = buffer_slice(&work->page_sums);
	if (renew_pieces(work, TABLE_SECTION_PAGE_SUMS, 0, sums, checksums,
		err) != STATUS_OK ||
	    renew_section(work, TABLE_SECTION_BLOCKS,
		work->page_sums.data + work->page_sums.start, err) != STATUS_OK)
		return err->code;
	for (uint64_t i = 0; i * TABLE_PIECE_BYTES < sums.size; i++) {
		size_t offset = (size_t)i * TABLE_PIECE_BYTES;
		size_t size = sums.size - offset;

		size = u64_min(size, TABLE_PIECE_BYTES);
		u32_store(checksums + i * TABLE_CHECKSUM_BYTES,
		    checksum32(slice_of(sums.data + offset, size),
			table_seed(work->to, TABLE_SECTION_PAGE_SUMS, i)));
	}
	return STATUS_OK;
}

static enum status
renew_all(struct renumbering *work, struct error *err)
{
	uint8_t *checksums = work->checksums;

	for (unsigned i = TABLE_SECTION_RANGES; i < TABLE_SECTION_PAGE_SUMS;
	     i++) {
		if (renew_section(work, i, checksums, err) != STATUS_OK)
			return err->code;
		checksums += TABLE_CHECKSUM_BYTES *
		    table_piece_count(work->footer.sections[i].size);
	}
	return renew_pages(work, checksums, err);
}

static enum status
write_end(
    struct renumbering *work, const struct table_owner *to, struct error *err)
{
	struct table_footer *footer = &work->footer;
	struct slice tail = buffer_slice(&work->tail);
	uint8_t bytes[TABLE_FOOTER_BYTES];

	footer->number = to->number;
	memcpy(footer->store_id, to->store_id, TABLE_STORE_ID_BYTES);
	footer->tail_checksum =
	    checksum64(tail, table_seed(work->to, TABLE_SEED_TAIL, 0));
	table_footer_encode(footer, bytes);
	if (file_write_at(work->file,
		footer->sections[TABLE_SECTION_PAGE_SUMS].offset,
		buffer_slice(&work->page_sums), err) != STATUS_OK ||
	    file_write_at(work->file, footer->tail.offset, tail, err) !=
		STATUS_OK ||
	    file_write_at(work->file, footer->file_size - sizeof(bytes),
		slice_of(bytes, sizeof(bytes)), err) != STATUS_OK)
		return err->code;
	return file_sync(work->file, err);
}

enum status
table_renumber(struct file_system *fs, const char *path,
    const struct table_owner *from, const struct table_owner *to,
    struct error *err)
{
	struct renumbering work = {.from = from->number, .to = to->number};
	enum status status = file_open_writable(fs, path, &work.file, err);

	if (status != STATUS_OK)
		return status;
	work.window = mem_new(WINDOW_BYTES);
	if ((status = read_footer(&work, err)) == STATUS_OK &&
	    (status = check_owner(&work, from, err)) == STATUS_OK &&
	    (status = read_tail(&work, err)) == STATUS_OK &&
	    (status = renew_all(&work, err)) == STATUS_OK)
		status = write_end(&work, to, err);
	mem_free(work.window);
	buffer_deinit(&work.tail);
	buffer_deinit(&work.page_sums);
	file_close(work.file);
	return status;
}

enum status
table_read_seal(
    struct file_system *fs, const char *path, uint64_t *out, struct error *err)
{
	struct renumbering work = {0};
	enum status status = file_open(fs, path, &work.file, err);

	if (status != STATUS_OK)
		return status;
	status = read_footer(&work, err);
	*out = work.footer.seal;
	file_close(work.file);
	return status;
}

void
table_copy_name(char out[TABLE_COPY_NAME_BYTES], uint64_t seal, uint64_t number)
{
	snprintf(out, TABLE_COPY_NAME_BYTES,
	    "%016" PRIx64 "-%016" PRIx64 ".sst", seal, number);
}

bool
table_copy_parse(const char *name, uint64_t *seal, uint64_t *number)
{
	char again[TABLE_COPY_NAME_BYTES];

	if (sscanf(name, "%16" SCNx64 "-%16" SCNx64, seal, number) != 2)
		return false;
	table_copy_name(again, *seal, *number);
	return strcmp(name, again) == 0;
}
