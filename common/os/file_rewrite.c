#include "common/os/file_rewrite.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/file.h"

#define PIECE_BYTES ((size_t)256 << 10)

enum status
file_rewrite(struct file_system *fs, const char *path, uint64_t bytes_max,
    struct error *err)
{
	enum status status = STATUS_OK;
	size_t got = PIECE_BYTES;
	struct file *file;
	uint8_t *piece;

	if (file_open_writable(fs, path, &file, err) != STATUS_OK)
		return err->code;
	piece = mem_new(PIECE_BYTES);
	for (uint64_t at = 0; status == STATUS_OK && got == PIECE_BYTES;
	     at += got) {
		status = file_read_at(file, at, piece,
		    u64_min(bytes_max - at, PIECE_BYTES), &got, err);
		if (status == STATUS_OK)
			status =
			    file_write_at(file, at, slice_of(piece, got), err);
	}
	if (status == STATUS_OK)
		status = file_sync(file, err);
	mem_free(piece);
	file_close(file);
	return status;
}
