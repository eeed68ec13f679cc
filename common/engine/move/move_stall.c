#include "common/engine/move/move_stall.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/small_file.h"

#define FILE_NAME "sharder.stall"
/* The size never changes, so a full file system cannot refuse an update. */
#define FILE_BYTES (MOVE_STALL_TEXT_BYTES + 16)

#define NEEDS_REPAIR 1u

struct move_stall
move_stall_of(struct slice cause, bool needs_repair)
{
	struct move_stall stall = {.needs_repair = needs_repair};
	size_t size = u64_min(cause.size, sizeof(stall.cause) - 1);

	for (size_t i = 0; i < size; i++) {
		uint8_t byte = cause.data[i];

		stall.cause[i] =
		    (char)(byte >= ' ' && byte <= '~' ? byte : '?');
	}
	return stall;
}

void
move_stall_encode(const struct move_stall *stall, struct buffer *out)
{
	varint_append(out, stall->needs_repair ? NEEDS_REPAIR : 0);
	varint_sized_append(out, slice_of_string(stall->cause));
}

struct move_stall
move_stall_decode(struct slice *bytes)
{
	struct slice cause;
	uint64_t flags;

	if (!varint_take(bytes, &flags) || !varint_sized_take(bytes, &cause))
		return (struct move_stall){0};
	return move_stall_of(cause, (flags & NEEDS_REPAIR) != 0);
}

struct file *
move_stall_create_file(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;
	struct file *file;

	path_join(path, runtime_directory, FILE_NAME);
	if (file_create(file_system_real(), path, &file, &ignored) != STATUS_OK)
		return NULL;
	move_stall_publish(file, &(struct move_stall){0});
	return file;
}

void
move_stall_publish(struct file *file, const struct move_stall *stall)
{
	uint8_t padded[FILE_BYTES] = {0};
	struct buffer bytes = {0};
	struct error ignored;

	if (file == NULL)
		return;
	move_stall_encode(stall, &bytes);
	memcpy(padded, buffer_slice(&bytes).data, buffer_size(&bytes));
	buffer_deinit(&bytes);
	(void)!file_write_at(
	    file, 0, slice_of(padded, sizeof(padded)), &ignored);
}

struct move_stall
move_stall_read(const char *runtime_directory)
{
	struct move_stall stall = {0};
	struct buffer bytes = {0};
	struct error ignored;

	if (small_file_read(file_system_real(), runtime_directory, FILE_NAME,
		FILE_BYTES, &bytes, &ignored) == STATUS_OK) {
		struct slice rest = buffer_slice(&bytes);

		stall = move_stall_decode(&rest);
	}
	buffer_deinit(&bytes);
	return stall;
}
