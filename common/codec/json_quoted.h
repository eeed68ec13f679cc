/*
 * json_quoted - decodes JSON strings. The text begins after the opening quote.
 * It is consumed up to the closing quote, or up to the first invalid byte.
 */
#ifndef COMMON_CODEC_JSON_QUOTED_H
#define COMMON_CODEC_JSON_QUOTED_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/*
 * Returns false unless the string is valid UTF-8. *out is a part of the text,
 * or, if the string has escapes, the new content of `scratch`.
 */
bool json_quoted_decode(
    struct slice *text, struct buffer *scratch, struct slice *out);

/* Only checks the syntax, which allows an unpaired surrogate. */
bool json_quoted_skip(struct slice *text);

#endif
