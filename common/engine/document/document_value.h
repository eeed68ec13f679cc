/*
 * document_value - reads values in the stored text of a document (README.md).
 *
 * A value is a slice of that text. Bytes that are not JSON give meaningless
 * results, but every function ends, and stays inside its slice.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_VALUE_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* A stored value has at most 16 MiB, including one byte for its type. */
#define DOCUMENT_BYTES_MAX ((16U << 20) - 1)

/* The most arrays and objects that may enclose each other. */
#define DOCUMENT_DEPTH_MAX 128U
#define DOCUMENT_ERROR_DEPTH "recursion limit exceeded (128 levels)"

/* Each kind is a bit, so that a mask can describe several. */
enum document_kind {
	DOCUMENT_NULL = 1 << 0,
	DOCUMENT_BOOLEAN = 1 << 1,
	DOCUMENT_NUMBER = 1 << 2,
	DOCUMENT_STRING = 1 << 3,
	DOCUMENT_ARRAY = 1 << 4,
	DOCUMENT_OBJECT = 1 << 5,
	DOCUMENT_CONTAINER = DOCUMENT_ARRAY | DOCUMENT_OBJECT,
	DOCUMENT_ANY = (1 << 6) - 1,
};

/* An element of an array, or a member of an object. */
struct document_item {
	struct slice name; /* with quotes; empty, at the value, in an array */
	struct slice value;
};

struct document_cursor {
	const uint8_t *at;
	const uint8_t *end;
	bool has_names;
};

static inline struct slice
document_between(const uint8_t *start, const uint8_t *end)
{
	return slice_of(start, (size_t)(end - start));
}

static inline const uint8_t *
document_end(struct slice value)
{
	return value.data + value.size;
}

/* Returns a string without its quotes, or a container without its brackets. */
static inline struct slice
document_inside(struct slice value)
{
	return slice_of(value.data + 1, value.size - 2);
}

/* A string or a container has at least two bytes. */
enum document_kind document_kind(struct slice value);

/* Returns the value that begins at `at`. It is empty only at `end`. */
struct slice document_value_at(const uint8_t *at, const uint8_t *end);

/* Returns a cursor before the first item. A scalar has no items. */
struct document_cursor document_items(struct slice value);

/* Returns false after the last item. */
bool document_next(struct document_cursor *cursor, struct document_item *out);

/* Passes over `count` items, or over all that remain. Returns their number. */
int64_t document_advance(struct document_cursor *cursor, int64_t count);

int64_t document_count(struct slice value);

/*
 * Resolves an index that counts from the end if it is negative. The result is
 * at least 0, and otherwise at most `highest`.
 */
int64_t document_clamp(int64_t index, int64_t count, int64_t highest);

/* Returns the deepest nesting in one value or several; 0 for scalars. */
unsigned document_depth(struct slice values);

/* Takes one unescaped byte from the inside of a string, which is not empty. */
uint8_t document_take_byte(struct slice *inside);

/* Returns the number of bytes in a string after unescaping. */
size_t document_string_size(struct slice string);

/* Appends those bytes. */
void document_unescape(struct slice string, struct buffer *out);

#endif
