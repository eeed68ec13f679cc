/*
 * redis_reply - parses RESP2 replies in place. An array is followed by its
 * elements, which redis_reply_first() and redis_reply_next() visit.
 *
 * Failure    Malformed input is INVALID, and ends the connection.
 * Ownership  Items and their texts are borrowed until the next call.
 * Limits     Arrays nest up to REDIS_REPLY_DEPTH_MAX deep. Memory grows with
 *            the received bytes, not with the announced sizes.
 */
#ifndef COMMON_CLIENT_REDIS_REDIS_REPLY_H
#define COMMON_CLIENT_REDIS_REDIS_REPLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define REDIS_REPLY_DEPTH_MAX 16u

/* Precedes the error for which a server has refused EXEC. */
#define REDIS_REPLY_EXEC_REFUSED "EXECABORT Transaction discarded because of: "

enum redis_reply_type {
	REDIS_REPLY_NIL,
	REDIS_REPLY_STATUS = '+',
	REDIS_REPLY_ERROR = '-',
	REDIS_REPLY_INTEGER = ':',
	REDIS_REPLY_TEXT = '$',
	REDIS_REPLY_ARRAY = '*',
};

struct redis_reply {
	enum redis_reply_type type;
	uint32_t count; /* ARRAY: elements ... */
	uint32_t span; /* ... and all items, with those in them and itself */
	int64_t integer;
	struct slice text; /* STATUS, ERROR and TEXT */
};

static inline const struct redis_reply *
redis_reply_first(const struct redis_reply *array)
{
	return array + 1;
}

static inline const struct redis_reply *
redis_reply_next(const struct redis_reply *reply)
{
	return reply + reply->span;
}

/* Whether it is a status or a text that says this. */
static inline bool
redis_reply_is(const struct redis_reply *reply, const char *text)
{
	return (reply->type == REDIS_REPLY_STATUS ||
		   reply->type == REDIS_REPLY_TEXT) &&
	    slice_equal(reply->text, slice_of_string(text));
}

/* Finds a value in an array of names and values. Returns a nil if absent. */
const struct redis_reply *
redis_reply_find(const struct redis_reply *map, const char *name);

/* Zeroed: at the beginning of a reply. */
struct redis_reply_reader {
	struct redis_reply *items;
	uint32_t count;
	size_t position; /* of bytes that are done with */
	/* The arrays that are not complete, from the outermost on. */
	uint32_t depth;
	struct redis_reply_array {
		uint32_t item;
		uint32_t left;
	} arrays[REDIS_REPLY_DEPTH_MAX];
};

/*
 * Parses the reply at the start of `bytes`. Pass the same bytes and more until
 * *out is not NULL. Then drop `*size` bytes before the next call.
 */
enum status
redis_reply_read(struct redis_reply_reader *reader, struct slice bytes,
    const struct redis_reply **out, size_t *size, struct error *err) MUST_CHECK;

void redis_reply_reader_deinit(struct redis_reply_reader *reader);

#endif
