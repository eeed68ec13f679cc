/*
 * chunked_string - a long string that is stored in chunks of a fixed size, so
 * that APPEND, SETRANGE and SETBIT rewrite only the chunks that they change.
 *
 * The string is a large value (large.h): `bytes` is its length, and `count` the
 * number of stored chunks. A chunk may be short or absent, and the missing
 * bytes are zeroes. Bytes: FORMAT.md, "Chunked strings".
 *
 * A detached string has all its bytes in one chunk. EXPIRE and RENAME rewrite
 * only its metadata, and GET needs one more lookup than for an inline string.
 * These functions also read a detached opaque value (opaque.h).
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_TYPES_CHUNKED_STRING_H
#define COMMON_ENGINE_TYPES_CHUNKED_STRING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* These three are part of the format. */
#define STRING_CHUNK_BYTES 2048u
/* An edit that leaves a longer string stores it in chunks; APPLY_V5 sooner. */
#define STRING_INLINE_BYTES_MAX 16384u
#define CHUNKED_STRING_BYTES_MAX (8192u * STRING_CHUNK_BYTES)

struct chunked_string {
	uint64_t version;
	size_t size;
	bool is_detached;
	void *context;
	/* Looks up a key of ELEMENTS_DATABASE. */
	enum status (*get)(void *context, struct slice key, struct slice *value,
	    bool *found, struct error *err);
};

/* Sets all but `context` and `get`. CORRUPT if the metadata is malformed. */
enum status chunked_string_open(struct slice metadata,
    struct chunked_string *out, struct error *err) MUST_CHECK;

/* Looks up the chunks of a range, so that those on the disk are requested. */
void chunked_string_prefetch(
    const struct chunked_string *string, size_t offset, size_t size);

/*
 * Copies `size` bytes from `offset` on. Bytes after the end of the string are
 * zeroes. Fails as get() does; after STATUS_COLD the following chunks have been
 * requested too.
 */
enum status chunked_string_read(const struct chunked_string *string,
    size_t offset, size_t size, uint8_t *out, struct error *err) MUST_CHECK;

/*
 * Finds the bytes of a detached string, which are borrowed as from get().
 * CORRUPT if they are missing.
 */
enum status chunked_string_borrow(const struct chunked_string *string,
    struct slice *out, struct error *err) MUST_CHECK;

/* Appends the whole string. Fails as chunked_string_read() does. */
enum status chunked_string_append(const struct chunked_string *string,
    struct buffer *out, struct error *err) MUST_CHECK;

#endif
