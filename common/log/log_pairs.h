/*
 * log_pairs - formats and escapes the key=value pairs of a log line.
 *
 * A value is quoted if the format quotes it, or if it contains a space, a quote
 * or a backslash. In quotes, a backslash precedes each quote and backslash.
 * Control characters become spaces. So no value can end its pair or its line.
 *
 * Threads  Safe in any thread, and allocates no memory.
 */
#ifndef COMMON_LOG_LOG_PAIRS_H
#define COMMON_LOG_LOG_PAIRS_H

#include <stdarg.h>
#include <stddef.h>

#define LOG_LINE_BYTES_MAX 1024

/*
 * Writes each pair after a space, and returns their size. Output that exceeds
 * `size` is truncated, but its last quote is closed. No NUL is added.
 */
size_t
log_pairs_format(char *out, size_t size, const char *format, va_list arguments);

#endif
