/*
 * secret_file - reads passwords and tokens, which never appear on a command
 * line: from a file, from standard input, or from a terminal without echo.
 */
#ifndef KVCTL_CLI_SECRET_FILE_H
#define KVCTL_CLI_SECRET_FILE_H

#include "common/base/buffer.h"
#include "common/base/status.h"

/*
 * Appends the file's single line, however an editor saved it, and a NUL. `path`
 * "-" is standard input. `what` is the prompt at a terminal.
 */
enum status secret_file_read(const char *path, const char *what,
    struct buffer *out, struct error *err) MUST_CHECK;

#endif
