/*
 * tar_reader - reads the members of a tar archive with libarchive.
 *
 * Paths are normalized, and cannot leave the directory in which the archive is
 * unpacked. TAR_END means that the archive was complete, and that the input was
 * read to its end.
 *
 * Failure  CORRUPT: the archive is damaged or truncated. INVALID: it is not a
 *          tar archive, or has a member that is unsafe or that no backup has.
 */
#ifndef KVCTL_BACKUP_RESTORE_TAR_READER_H
#define KVCTL_BACKUP_RESTORE_TAR_READER_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define TAR_PATH_BYTES_MAX 400

enum tar_kind {
	TAR_END,
	TAR_FILE,
	TAR_DIRECTORY,
	TAR_HARD_LINK,
};

struct tar_member {
	enum tar_kind kind;
	/* Relative, without "." and "..". Only a directory's may be empty. */
	char path[TAR_PATH_BYTES_MAX];
	char link[TAR_PATH_BYTES_MAX]; /* the path of a hard link's file */
	uint64_t size_bytes;
};

/* Reads up to `size` bytes; *got is 0 only at the end of the input. */
typedef enum status tar_read_fn(
    void *context, uint8_t *bytes, size_t size, size_t *got, struct error *err);

struct tar_reader;

/* The caller closes *out whatever the status is. */
enum status tar_reader_open(tar_read_fn *read, void *context,
    struct tar_reader **out, struct error *err) MUST_CHECK;
void tar_reader_close(struct tar_reader *reader);

/* Skips the rest of the previous member. */
enum status tar_reader_next(struct tar_reader *reader, struct tar_member *out,
    struct error *err) MUST_CHECK;

/*
 * Returns the next bytes of a file, borrowed until the next call. They are
 * empty at its end.
 */
enum status tar_reader_content(
    struct tar_reader *reader, struct slice *out, struct error *err) MUST_CHECK;

#endif
