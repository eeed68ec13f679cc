/*
 * resp_writer - replies of the Redis protocol, version 2 or 3, into a buffer.
 *
 * Where the versions differ the function takes the protocol (2 or 3).
 */
#ifndef COMMON_PROTOCOLS_RESP_RESP_WRITER_H
#define COMMON_PROTOCOLS_RESP_RESP_WRITER_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"

/* A simple string; `text` has no line ends. */
void resp_write_simple(struct buffer *out, const char *text);

/*
 * An error: "-", the formatted text, of which line ends become blanks. It
 * begins with its code ("ERR ...").
 */
void
resp_write_error(struct buffer *out, const char *format, ...) PRINTF_LIKE(2, 3);

/* By RESP2 it is a text. */
void resp_write_double(struct buffer *out, unsigned protocol, double value);

void resp_write_integer(struct buffer *out, int64_t value);
void resp_write_bulk(struct buffer *out, struct slice bytes);
void resp_write_bulk_string(struct buffer *out, const char *text);

/* Two of them, for a map. */
void resp_write_pair(struct buffer *out, const char *name, const char *text);

/* Appends a bulk string, and returns its bytes for the caller to fill. */
uint8_t *resp_reserve_bulk(struct buffer *out, size_t size);

/* Text for people, of which RESP3 says so. */
void
resp_write_verbatim(struct buffer *out, unsigned protocol, struct slice text);
void resp_write_null(struct buffer *out, unsigned protocol);

/* The same in place of an array. */
void resp_write_null_array(struct buffer *out, unsigned protocol);

/* Headers; the items follow. A map counts pairs. */
void resp_write_array(struct buffer *out, size_t count);
void resp_write_map(struct buffer *out, unsigned protocol, size_t pairs);
void resp_write_set(struct buffer *out, unsigned protocol, size_t count);
/* What is no reply: by RESP2 an array. */
void resp_write_push(struct buffer *out, unsigned protocol, size_t count);

/*
 * For many items with one reservation. Each function writes at `to`, and
 * returns the end. It needs RESP_PUT_BYTES_MAX, besides the bytes of a string.
 */
#define RESP_PUT_BYTES_MAX 40U
uint8_t *resp_put_array(uint8_t *to, size_t count);
uint8_t *resp_put_bulk(uint8_t *to, struct slice bytes);
uint8_t *resp_put_double(uint8_t *to, unsigned protocol, double value);

/* What a client sends: an array of texts. */
void
resp_write_command(struct buffer *out, const struct slice *words, size_t count);

#endif
