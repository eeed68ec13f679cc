/*
 * encoding - turns the bytes of a file into UTF-8 text.
 *
 * Only a byte-order mark selects an encoding. Bytes without one are not changed
 * or validated, because a stored password may be any bytes.
 *
 * Threads  Pure.
 */
#ifndef COMMON_CODEC_ENCODING_H
#define COMMON_CODEC_ENCODING_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/base/text.h"

#define ENCODING_UTF8_MARK "\ufeff"

/*
 * Removes the byte-order mark from `bytes`, and returns the name that iconv has
 * for its encoding. Returns NULL if there is no mark.
 */
const char *encoding_remove_mark(struct slice *bytes);

/*
 * Appends a whole file in UTF-8, or in UTF-16 with a byte-order mark, without
 * the mark. After INVALID nothing was appended.
 */
enum status encoding_decode(
    struct slice bytes, struct buffer *out, struct error *err) MUST_CHECK;

/* Only for the reason of a refusal: it is a guess unless there is a mark. */
bool encoding_resembles_utf16(struct slice bytes);

/* For text that must be UTF-8, such as JSON. */
static inline struct slice
encoding_skip_utf8_mark(struct slice text)
{
	(void)text_take(&text, ENCODING_UTF8_MARK);
	return text;
}

#endif
