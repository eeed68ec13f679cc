/*
 * json_token - finds the boundaries of JSON tokens, without decoding or
 * validating them.
 */
#ifndef COMMON_TYPES_JSON_JSON_TOKEN_H
#define COMMON_TYPES_JSON_JSON_TOKEN_H

#include <stddef.h>

#include "common/base/slice.h"

/*
 * Consumes blanks and the next token, and returns the token. It is empty if the
 * text does not have its end. A string also ends with its line.
 */
struct slice json_token_next(struct slice *text);

/*
 * The text is the rest of an array or an object. Consumes whole items until
 * they exceed `bytes`, and the comma or closing bracket after them. Returns the
 * items. The text is empty after the closing bracket.
 */
struct slice json_token_items(struct slice *text, size_t bytes);

#endif
