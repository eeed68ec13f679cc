/*
 * secret_line - the password or token that a file has: its one line, however an
 * editor saved it.
 */
#ifndef COMMON_CODEC_SECRET_LINE_H
#define COMMON_CODEC_SECRET_LINE_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/* The limit of a file that a node's settings name. */
#define SECRET_LINE_FILE_BYTES_MAX 4096u

/*
 * Appends the only line that is not blank, without byte-order mark and line
 * end, as UTF-8. INVALID if there is none or the file cannot be decoded, and
 * then nothing is appended, or if there are several; `path` is for the message.
 *
 * Blanks around the secret stay, because a stored password may have them. So a
 * login tries the line as it is, and then secret_line_trim() of it.
 */
enum status secret_line_take(const char *path, struct slice file,
    struct buffer *out, struct error *err) MUST_CHECK;

/* Returns the line without the blanks around it. */
struct slice secret_line_trim(struct slice line);

/*
 * Appends secret_line_trim() of a string and a NUL to the empty `out`, and
 * returns that string. Returns NULL if the line has no blanks around it.
 */
const char *secret_line_copy_trimmed(const char *line, struct buffer *out);

#endif
