/*
 * value_json - a value as a member of a JSON object, in all that shows values.
 *
 *     "value":"text"           a string
 *     "hash":{"field":"text"}  a hash; its deadlines: hash_json.h
 *     "set":["member"]         a set
 *     "list":["element"]       a list
 *     "zset":[{"member":"text","score":1.5}]  a sorted set, the least first
 *
 *     "stream":[...]           a stream: stream_json.h
 *
 * An infinite score is the text "inf" or "-inf", which JSON has no number for.
 * Where not all of it is UTF-8, or a field has a zero byte, the name ends in
 * _b64 and all texts are base64.
 * A value of a type that this release does not know is "type":"unknown".
 */
#ifndef COMMON_TYPES_JSON_VALUE_JSON_H
#define COMMON_TYPES_JSON_VALUE_JSON_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/types/packed.h"
#include "common/types/value_type.h"

void
value_json_append(struct buffer *out, enum value_type type, struct slice value);

/* Returns true if no element needs base64. */
bool value_json_is_text(struct packed packed);

/*
 * Appends the elements, without brackets or trailer. `is_first`: no element
 * precedes them.
 */
void value_json_append_elements(
    struct buffer *out, struct packed packed, bool is_text, bool is_first);

/* Returns the records and the trailer with which `packed` ends, if any. */
struct slice value_json_hidden(struct packed packed);

/*
 * Appends a comma and the trailer with its records, if `packed` ends with one.
 * That follows the closing bracket.
 */
void value_json_append_rest(struct buffer *out, struct packed packed);

/* Appends a member with a string value. */
void value_json_append_text(
    struct buffer *out, const char *name, struct slice bytes);

#endif
