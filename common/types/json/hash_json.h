/*
 * hash_json - the deadlines of a hash's fields in JSON.
 *
 *     "hash":{"a":"1","b":"2"},"field_deadlines_ms":{"a":1798761600000}
 *
 * The second member is present only if a field has a deadline. Its names are in
 * base64 if those of the hash are.
 */
#ifndef COMMON_TYPES_JSON_HASH_JSON_H
#define COMMON_TYPES_JSON_HASH_JSON_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/types/packed.h"

#define HASH_JSON_DEADLINES "field_deadlines_ms"

/* Collects the deadlines of some elements of any type. */
void hash_json_append_deadlines(
    struct buffer *members, struct packed fields, bool is_text);

/* Appends a comma and the member, unless no deadline was collected. */
void hash_json_finish_deadlines(struct buffer *out, struct slice members);

/* Adds the deadlines to the mutation that elements_json_read() encoded. */
enum status hash_json_read_deadlines(const json_t *deadlines, bool is_b64,
    struct buffer *mutation, struct error *err) MUST_CHECK;

#endif
