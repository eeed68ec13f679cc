/*
 * resp_number - a double as the text that Redis gives it, in replies and in the
 * arguments that a script passes to a command.
 *
 * Applying a write never depends on this text.
 */
#ifndef COMMON_PROTOCOLS_RESP_RESP_NUMBER_H
#define COMMON_PROTOCOLS_RESP_RESP_NUMBER_H

#include <stddef.h>

#define RESP_NUMBER_BYTES_MAX 32

/*
 * Sets the format for this process, by a value of tcp.number_format. "legacy"
 * is that of Redis 7.0: 17 significant digits. Any other value, and the
 * default, is that of Redis 7.4: the shortest text. Call before starting
 * threads.
 */
void resp_number_set_format(const char *name);

/* Both return the size of the text, which is not terminated. */
size_t
resp_number_format_reply(double number, char text[RESP_NUMBER_BYTES_MAX]);
size_t
resp_number_format_argument(double number, char text[RESP_NUMBER_BYTES_MAX]);

#endif
