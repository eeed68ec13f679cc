#include "kvctl/migrate/spool/spool_piece.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/os/file.h"

/* Offsets in the header. */
#define CHECKSUM 0
#define SIZE 4
#define TIME 8

/* An old piece in a reused block of the disk does not pass for another one. */
static uint32_t
checksum_of(const uint8_t *header, struct slice bytes)
{
	uint64_t seed = u32_load(header + SIZE) ^ u64_load(header + TIME);

	return checksum32(bytes, seed);
}

enum status
spool_piece_write(struct file *file, uint64_t offset, uint64_t time_ms,
    struct slice bytes, struct error *err)
{
	uint8_t header[SPOOL_PIECE_HEADER_BYTES];

	CHECK(bytes.size > 0 && bytes.size <= SPOOL_PIECE_BYTES_MAX);
	u32_store(header + SIZE, (uint32_t)bytes.size);
	u64_store(header + TIME, time_ms);
	u32_store(header + CHECKSUM, checksum_of(header, bytes));
	if (file_write_at(file, offset, slice_of(header, sizeof(header)),
		err) != STATUS_OK)
		return err->code;
	return file_write_at(file, offset + sizeof(header), bytes, err);
}

static enum status
damaged(struct file *file, uint64_t offset, struct error *err)
{
	return error_set(err, STATUS_CORRUPT, "%s is damaged at %" PRIu64,
	    file_path(file), offset);
}

enum status
spool_piece_read(struct file *file, uint64_t offset, struct buffer *out,
    uint64_t *time_ms, struct error *err)
{
	uint8_t header[SPOOL_PIECE_HEADER_BYTES];
	uint8_t *bytes;
	size_t size;
	size_t got;

	if (file_read_at(file, offset, header, sizeof(header), &got, err) !=
	    STATUS_OK)
		return err->code;
	if (got == 0)
		return STATUS_OK;
	size = got == sizeof(header) ? u32_load(header + SIZE) : 0;
	if (size == 0 || size > SPOOL_PIECE_BYTES_MAX)
		return damaged(file, offset, err);
	bytes = buffer_reserve(out, size);
	if (file_read_at(file, offset + sizeof(header), bytes, size, &got,
		err) != STATUS_OK)
		return err->code;
	if (got != size ||
	    checksum_of(header, slice_of(bytes, size)) !=
		u32_load(header + CHECKSUM))
		return damaged(file, offset, err);
	buffer_commit(out, size);
	*time_ms = u64_load(header + TIME);
	return STATUS_OK;
}
