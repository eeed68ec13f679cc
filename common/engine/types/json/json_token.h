/*
 * json_token - finds the boundaries of JSON tokens, without decoding them.
 */
#ifndef COMMON_ENGINE_TYPES_JSON_JSON_TOKEN_H
#define COMMON_ENGINE_TYPES_JSON_JSON_TOKEN_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/slice.h"

/*
 * Consumes blanks and the next token, and returns the token. It is empty if the
 * text does not have its end. A string also ends with its line. The token is
 * not validated.
 */
struct slice json_token_next(struct slice *text);

/*
 * The text is the rest of an array or an object. Consumes whole items until
 * they exceed `bytes`, and the comma or closing bracket after them. Returns the
 * items. The text is empty after the closing bracket.
 */
struct slice json_token_items(struct slice *text, size_t bytes);

/* Consumes a number. Returns false if the text begins with no valid one. */
bool json_token_consume_number(struct slice *text);

#endif
