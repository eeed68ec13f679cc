/*
 * backup_stream - writes a tar archive.
 *
 * The format is POSIX.1-1988 (ustar), with sizes above 8 GiB encoded as by GNU
 * tar and libarchive. All members are in a directory of the given name.
 *
 * Failure  STATUS_UNAVAILABLE: the reader has closed the stream.
 */
#ifndef STORAGED_BACKUP_BACKUP_STREAM_H
#define STORAGED_BACKUP_BACKUP_STREAM_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct backup_stream {
	const char *name;
	uint64_t time_s; /* since 1970, of all files */
	int fd; /* where it is written */
};

/* As tar calls them. */
enum backup_stream_type {
	BACKUP_STREAM_FILE = '0',
	BACKUP_STREAM_FOLDER = '5', /* of size 0 */
};

/* Of a file `size` bytes are to be written next, and then it ends. */
enum status backup_stream_begin(const struct backup_stream *stream,
    enum backup_stream_type type, const char *name, uint64_t size,
    struct error *err) MUST_CHECK;
enum status backup_stream_write(const struct backup_stream *stream,
    struct slice bytes, struct error *err) MUST_CHECK;
enum status backup_stream_end_file(const struct backup_stream *stream,
    uint64_t size, struct error *err) MUST_CHECK;

/* Ends the archive, and syncs it if it is a file. */
enum status backup_stream_end(
    const struct backup_stream *stream, struct error *err) MUST_CHECK;

#endif
