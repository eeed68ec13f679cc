#include "common/engine/types/chunked_string.h"

#include <string.h>

#include "common/engine/types/large.h"

/* The most chunks that one prefetch requests from the disk. */
#define PREFETCH_CHUNKS_MAX 1024u

enum status
chunked_string_open(
    struct slice metadata, struct chunked_string *out, struct error *err)
{
	struct large large;

	if (!large_open(metadata, &large) || !value_type_is_bytes(large.type))
		return error_set(
		    err, STATUS_CORRUPT, "the metadata of a string is corrupt");
	out->version = large.version;
	out->size = (size_t)large.bytes;
	out->is_detached = large.is_detached;
	return STATUS_OK;
}

static size_t
chunk_bytes(const struct chunked_string *string)
{
	return string->is_detached ? CHUNKED_STRING_BYTES_MAX
				   : STRING_CHUNK_BYTES;
}

/* Finds the chunk that holds the byte at `offset`. It is empty if absent. */
static enum status
get_chunk(const struct chunked_string *string, size_t offset,
    struct slice *chunk, struct error *err)
{
	struct large_key key = large_bucket_key(
	    string->version, (uint32_t)(offset / chunk_bytes(string)));
	bool found;

	if (string->get(string->context, large_key_slice(&key), chunk, &found,
		err) != STATUS_OK)
		return err->code;
	if (!found)
		*chunk = SLICE_EMPTY;
	return STATUS_OK;
}

static size_t
range_end(const struct chunked_string *string, size_t offset, size_t size)
{
	return offset + size < string->size ? offset + size : string->size;
}

void
chunked_string_prefetch(
    const struct chunked_string *string, size_t offset, size_t size)
{
	size_t end = range_end(string, offset, size);
	unsigned miss_count = 0;
	struct error ignored;
	struct slice chunk;

	for (size_t start = offset - offset % chunk_bytes(string);
	     start < end && miss_count < PREFETCH_CHUNKS_MAX;
	     start += chunk_bytes(string))
		miss_count +=
		    get_chunk(string, start, &chunk, &ignored) != STATUS_OK;
}

enum status
chunked_string_read(const struct chunked_string *string, size_t offset,
    size_t size, uint8_t *out, struct error *err)
{
	size_t end = range_end(string, offset, size);
	size_t filled = 0; /* of `out` */

	for (size_t start = offset - offset % chunk_bytes(string); start < end;
	     start += chunk_bytes(string)) {
		size_t from = start > offset ? start : offset;
		struct slice chunk;
		size_t to;

		if (get_chunk(string, start, &chunk, err) != STATUS_OK) {
			if (err->code == STATUS_COLD)
				chunked_string_prefetch(
				    string, start, end - start);
			return err->code;
		}
		to = start + chunk.size < end ? start + chunk.size : end;
		if (from >= to)
			continue;
		if (from - offset > filled)
			memset(out + filled, 0, from - offset - filled);
		memcpy(out + (from - offset), chunk.data + (from - start),
		    to - from);
		filled = to - offset;
	}
	if (size > filled)
		memset(out + filled, 0, size - filled);
	return STATUS_OK;
}

enum status
chunked_string_borrow(
    const struct chunked_string *string, struct slice *out, struct error *err)
{
	if (get_chunk(string, 0, out, err) != STATUS_OK)
		return err->code;
	return out->size == string->size
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT, "the bytes of a string are lost");
}

enum status
chunked_string_append(
    const struct chunked_string *string, struct buffer *out, struct error *err)
{
	if (chunked_string_read(string, 0, string->size,
		buffer_reserve(out, string->size), err) != STATUS_OK)
		return err->code;
	buffer_commit(out, string->size);
	return STATUS_OK;
}
