#include "common/types/chunked_string.h"

#include <string.h>

#include "common/types/large.h"

/* The most chunks that one prefetch requests from the disk. */
#define PREFETCH_CHUNKS_MAX 1024u

enum status
chunked_string_open(
    struct slice metadata, struct chunked_string *out, struct error *err)
{
	struct large large;

	if (!large_open(metadata, &large) || large.type != VALUE_CHUNKED_STRING)
		return error_set(
		    err, STATUS_CORRUPT, "the metadata of a string is corrupt");
	out->version = large.version;
	out->size = (size_t)large.bytes;
	return STATUS_OK;
}

/* Finds the chunk that holds the byte at `offset`. It is empty if absent. */
static enum status
get_chunk(const struct chunked_string *string, size_t offset,
    struct slice *chunk, struct error *err)
{
	struct large_key key = large_bucket_key(
	    string->version, (uint32_t)(offset / STRING_CHUNK_BYTES));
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

	for (size_t start = offset - offset % STRING_CHUNK_BYTES;
	     start < end && miss_count < PREFETCH_CHUNKS_MAX;
	     start += STRING_CHUNK_BYTES)
		miss_count +=
		    get_chunk(string, start, &chunk, &ignored) != STATUS_OK;
}

enum status
chunked_string_read(const struct chunked_string *string, size_t offset,
    size_t size, uint8_t *out, struct error *err)
{
	size_t end = range_end(string, offset, size);

	if (size > 0)
		memset(out, 0, size);
	for (size_t start = offset - offset % STRING_CHUNK_BYTES; start < end;
	     start += STRING_CHUNK_BYTES) {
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
		if (from < to)
			memcpy(out + (from - offset),
			    chunk.data + (from - start), to - from);
	}
	return STATUS_OK;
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
