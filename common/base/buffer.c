#include "common/base/buffer.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/base/check.h"
#include "common/base/mem.h"

#define BUFFER_BYTES_MIN 256

/* Up to this size the capacity doubles. */
#define DOUBLING_BYTES_MAX ((size_t)16 << 20)

/*
 * Doubling and copying would hold three times the content for a moment. The
 * kernel resizes so large an allocation without a copy.
 */
static void
grow_large(struct buffer *buffer, size_t needed)
{
	size_t capacity = buffer->capacity + buffer->capacity / 4;

	if (buffer->start > 0)
		memmove(buffer->data, buffer->data + buffer->start,
		    buffer_size(buffer));
	buffer->capacity = needed > capacity ? needed : capacity;
	buffer->data = mem_resize(buffer->data, buffer->capacity);
}

/* Moves the content to the front of a larger allocation. */
static void
reallocate(struct buffer *buffer, size_t capacity)
{
	size_t content = buffer_size(buffer);
	uint8_t *data;

	/* realloc() may extend it in place, but otherwise copies all of it. */
	if (buffer->start == 0 && content >= buffer->capacity / 2) {
		data = mem_resize(buffer->data, capacity);
	} else {
		data = mem_resize(NULL, capacity);
		memcpy(data, buffer->data + buffer->start, content);
		mem_free(buffer->data);
	}
	buffer->data = data;
	buffer->capacity = capacity;
}

/* Is not inlined, so that buffer_reserve() saves no registers. */
static __attribute__((noinline)) uint8_t *
make_room(struct buffer *buffer, size_t size)
{
	size_t content = buffer_size(buffer);
	size_t capacity = buffer->capacity;

	CHECK(size < SIZE_MAX / 4 && content < SIZE_MAX / 4);
	/*
	 * Moving to the front pays only when at least half is consumed, so
	 * that each byte is moved a bounded number of times.
	 */
	if (buffer->data != NULL && buffer->start >= content &&
	    capacity - content >= size) {
		memmove(buffer->data, buffer->data + buffer->start, content);
	} else if (content + size > DOUBLING_BYTES_MAX) {
		grow_large(buffer, content + size);
	} else {
		if (capacity < BUFFER_BYTES_MIN)
			capacity = BUFFER_BYTES_MIN;
		while (capacity < content + size)
			capacity *= 2;
		reallocate(buffer, capacity);
	}
	buffer->start = 0;
	buffer->end = content;
	return buffer->data + buffer->end;
}

uint8_t *
buffer_reserve(struct buffer *buffer, size_t size)
{
	if (LIKELY(buffer->capacity - buffer->end >= size) &&
	    LIKELY(buffer->data != NULL))
		return buffer->data + buffer->end;
	return make_room(buffer, size);
}

void
buffer_commit(struct buffer *buffer, size_t size)
{
	CHECK(size <= buffer->capacity - buffer->end);
	buffer->end += size;
}

void
buffer_append(struct buffer *buffer, const void *bytes, size_t size)
{
	uint8_t *place = buffer_reserve(buffer, size);

	buffer->end += size;
	if (size > 0)
		memcpy(place, bytes, size);
}

void
buffer_append_slice(struct buffer *buffer, struct slice bytes)
{
	buffer_append(buffer, bytes.data, bytes.size);
}

void
buffer_append_byte(struct buffer *buffer, uint8_t byte)
{
	*buffer_reserve(buffer, 1) = byte;
	buffer->end++;
}

void
buffer_append_prefix_end(struct buffer *buffer, struct slice prefix)
{
	while (prefix.size > 0 && prefix.data[prefix.size - 1] == 0xff)
		prefix.size--;
	buffer_append_slice(buffer, prefix);
	if (prefix.size > 0)
		buffer->data[buffer->end - 1]++;
}

void
buffer_printf(struct buffer *buffer, const char *format, ...)
{
	char *place = (char *)buffer_reserve(buffer, 1);
	size_t room = buffer->capacity - buffer->end;
	va_list arguments;
	size_t size;
	int printed;

	va_start(arguments, format);
	printed = vsnprintf(place, room, format, arguments);
	va_end(arguments);
	CHECK(printed >= 0);
	size = (size_t)printed;
	if (size >= room) {
		va_start(arguments, format);
		vsnprintf((char *)buffer_reserve(buffer, size + 1), size + 1,
		    format, arguments);
		va_end(arguments);
	}
	buffer->end += size;
}

void
buffer_consume(struct buffer *buffer, size_t size)
{
	CHECK(size <= buffer_size(buffer));
	buffer->start += size;
	if (buffer->start == buffer->end)
		buffer->start = buffer->end = 0;
}

void
buffer_clear(struct buffer *buffer, size_t keep_bytes_max)
{
	if (buffer->capacity > keep_bytes_max)
		buffer_deinit(buffer);
	buffer->start = buffer->end = 0;
}

void
buffer_replace(struct buffer *buffer, struct slice bytes)
{
	buffer_clear(buffer, SIZE_MAX);
	buffer_append_slice(buffer, bytes);
}

void
buffer_deinit(struct buffer *buffer)
{
	mem_free(buffer->data);
	*buffer = (struct buffer){0};
}

void
buffer_forget(struct buffer *buffer)
{
	if (buffer->data != NULL)
		explicit_bzero(buffer->data, buffer->capacity);
	buffer_deinit(buffer);
}
