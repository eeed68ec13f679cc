/*
 * output - what kvctl prints: bytes as they are, as a line of text, as JSON.
 */
#ifndef KVCTL_CLI_OUTPUT_H
#define KVCTL_CLI_OUTPUT_H

#include <stdio.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/value_type.h"

/* The bytes, and a line feed if a person looks on. */
void output_raw(struct slice bytes);

/*
 * Text that fits in a column: \t, \n, \r, \\ and \xHH stand for bytes that are
 * no printable text; UTF-8 stays as it is, but for what controls a terminal.
 */
void output_escaped(struct slice bytes);
void output_escaped_to(FILE *file, struct slice bytes);
void output_escape(struct buffer *out, struct slice bytes);

/* Like output_escape(), but returns a string that is borrowed from `memory`. */
const char *output_escape_string(struct buffer *memory, struct slice bytes);

/* Writes how that shows the first character, and returns the size of it. */
#define OUTPUT_CHARACTER_BYTES 8
size_t output_character(struct slice bytes, char out[OUTPUT_CHARACTER_BYTES]);

/* Sets `name` to the text, or "<name>_b64" if the bytes are no UTF-8. */
void output_set(json_t *object, const char *name, struct slice bytes);

/*
 * Prints one object with the members of `front`, those that value_json.h has
 * for the value, and those of `back`. Releases both, which must not be empty.
 */
void output_entry(
    json_t *front, enum value_type type, struct slice value, json_t *back);

/*
 * A value as text: a string as it is, elements as JSON, for which `memory` is
 * appended to.
 */
struct slice
output_value(enum value_type type, struct slice value, struct buffer *memory);

void output_set_number(json_t *object, const char *name, uint64_t number);

/* Prints JSON text, and a line feed. */
void output_json_text(struct slice text);

/* Prints the object in one line and releases it. */
void output_json(json_t *object);

#endif
