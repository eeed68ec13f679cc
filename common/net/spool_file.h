/*
 * spool_file - a temporary file for the bytes of slow connections.
 *
 * A slow client needs its buffer for a long time. Moved to the spool, the
 * buffer is in the page cache, which the kernel can write out and reclaim, and
 * the process can use its memory for other clients.
 *
 * The file has no name, so it disappears with the process. It is sparse: each
 * spool_buffer has a region of its own, and returns its blocks as it is
 * consumed. Nothing is synced.
 *
 * Failure    A buffer refuses bytes that exceed the limit or cannot be written,
 *            and stays as it was.
 * Ownership  All buffers are closed before their spool.
 * Threads    All on one thread, which waits for the disk if the page cache is
 *            short.
 * Limits     SPOOL_BYTES_MAX, and 1/SPOOL_DISK_DIVISOR of the free disk space.
 *            SPOOL_BUFFERS_MAX buffers, each for SPOOL_REGION_BYTES in total.
 */
#ifndef COMMON_NET_SPOOL_FILE_H
#define COMMON_NET_SPOOL_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define SPOOL_BYTES_MAX (UINT64_C(4) << 30)
#define SPOOL_DISK_DIVISOR 8u
#define SPOOL_BUFFERS_MAX 4096u
#define SPOOL_REGION_BYTES (UINT64_C(2) << 30)

struct spool_file;
struct spool_buffer;

/* Where the bytes of a buffer are. */
struct spool_range {
	int fd;
	uint64_t offset;
	uint64_t size;
};

/* The bytes that a mapped buffer has reserved, and to which it can grow. */
struct spool_room {
	uint64_t reserved;
	uint64_t capacity;
};

/* Creates the file in `directory`. Call before the sandbox is entered. */
enum status spool_file_open(const char *directory, struct spool_file **out,
    struct error *err) MUST_CHECK;

/* Accepts NULL. */
void spool_file_close(struct spool_file *spool);

/* Returns the bytes that count towards the limit; 0 for NULL. */
uint64_t spool_file_bytes(const struct spool_file *spool);

/*
 * Returns an empty queue of bytes, for spool_buffer_read(). Returns NULL if
 * `spool` is NULL or full.
 */
struct spool_buffer *spool_buffer_create(struct spool_file *spool);

/*
 * Returns a buffer for spool_buffer_slice() that begins with `bytes`. At once,
 * `expected_bytes` count towards the limit, so that other buffers cannot take
 * that room. It can grow to `bytes_max`. Returns NULL as spool_buffer_create().
 */
struct spool_buffer *spool_buffer_create_mapped(struct spool_file *spool,
    struct slice bytes, size_t expected_bytes, size_t bytes_max);

/* Accepts NULL. */
void spool_buffer_close(struct spool_buffer *buffer);

/* Returns the range of the bytes that are not consumed; empty for NULL. */
struct spool_range spool_buffer_range(const struct spool_buffer *buffer);

/*
 * Another process now owns the buffer's range: closing the buffer will neither
 * free nor reuse it. Accepts NULL.
 */
void spool_buffer_mark_passed(struct spool_buffer *buffer);

struct spool_room spool_buffer_room(const struct spool_buffer *buffer);

/*
 * Continues another process's mapped buffer in that process's file, and takes
 * the descriptor. Its room counts towards the limit of `spool`, even beyond it.
 * Returns NULL if `spool` is NULL, or the range is not such a buffer's.
 */
struct spool_buffer *spool_buffer_inherit(struct spool_file *spool,
    const struct spool_range *range, struct spool_room room);

/* The same for a queue. */
struct spool_buffer *spool_buffer_inherit_queue(
    struct spool_file *spool, const struct spool_range *range);

/* Returns the bytes that are not consumed; 0 for NULL. */
size_t spool_buffer_size(const struct spool_buffer *buffer);

bool
spool_buffer_append(struct spool_buffer *buffer, struct slice bytes) MUST_CHECK;

/* Returns the contents of a mapped buffer. They stay until it is closed. */
struct slice spool_buffer_slice(const struct spool_buffer *buffer);

/*
 * Returns the first bytes of a queue that is not empty, borrowed until the next
 * read from the spool. The result is empty if the file cannot be read.
 */
struct slice spool_buffer_read(struct spool_buffer *buffer);

void spool_buffer_consume(struct spool_buffer *buffer, size_t size);

/* The same, but a mapped buffer too returns the blocks, and loses the bytes. */
void spool_buffer_discard(struct spool_buffer *buffer, size_t size);

#endif
