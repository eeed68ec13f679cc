/*
 * value_json - a value as a member of a JSON object, in all that shows values.
 *
 *     "value":"text"           a string
 *     "hash":{"field":"text"}  a hash; its deadlines: hash_json.c
 *     "set":["member"]         a set
 *     "list":["element"]       a list
 *     "zset":[{"member":"text","score":1.5}]  a sorted set, the least first
 *
 *     "stream":[...]           a stream: stream_json.c
 *     "member":...             an opaque value, as its module writes it
 *
 * An infinite score is the text "inf" or "-inf", which JSON has no number for.
 * Where not all of it is UTF-8, or a field has a zero byte, the name ends in
 * _b64 and all texts are base64.
 * A value of a type that this release does not know is "type":"unknown".
 */
#ifndef COMMON_ENGINE_TYPES_JSON_VALUE_JSON_H
#define COMMON_ENGINE_TYPES_JSON_VALUE_JSON_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"

void
value_json_append(struct buffer *out, enum value_type type, struct slice value);

/* Returns true if no element needs base64. */
bool value_json_is_text(struct packed packed);

/* Writes a collection in parts, for one that may not fit in memory. */
struct value_json_writer {
	enum value_type type;
	bool is_text; /* value_json_is_text() holds for all parts */
	bool has_elements;
	struct buffer extra;
};

/* Appends the name of the member and the opening bracket. */
struct value_json_writer
value_json_begin(struct buffer *out, enum value_type type, bool is_text);
void value_json_add(
    struct value_json_writer *writer, struct buffer *out, struct packed part);

/* Appends the closing bracket and the extra member, and frees the writer. */
void value_json_finish(struct value_json_writer *writer, struct buffer *out);

/* Returns the records and the trailer with which `packed` ends, if any. */
struct slice value_json_hidden(struct packed packed);

/* Appends a member with a string value. */
void value_json_append_text(
    struct buffer *out, const char *name, struct slice bytes);

#endif
