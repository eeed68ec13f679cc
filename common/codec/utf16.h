/*
 * utf16 - converts text that Windows has saved to UTF-8.
 *
 * Threads  Pure.
 */
#ifndef COMMON_CODEC_UTF16_H
#define COMMON_CODEC_UTF16_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/*
 * Whether a text is UTF-16: by its byte-order mark, or by the zero beside its
 * first character where, as in YAML and JSON, that is one of ASCII.
 */
bool utf16_is(struct slice text);

/*
 * Appends UTF-16 text as UTF-8, without its byte-order mark. An unpaired
 * surrogate becomes bytes that are not valid UTF-8.
 */
void utf16_to_utf8(struct slice text, struct buffer *out);

/* Appends a text in UTF-8 or UTF-16 as UTF-8, without a byte-order mark. */
void utf16_append_any(struct slice text, struct buffer *out);

#endif
