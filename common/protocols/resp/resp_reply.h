/*
 * resp_reply - the tokenizer of RESP2 and RESP3 replies. The input may come
 * from an untrusted server.
 *
 * Failure    A call that fails leaves the input unchanged.
 * Ownership  Tokens and replies are borrowed from the input.
 */
#ifndef COMMON_PROTOCOLS_RESP_RESP_REPLY_H
#define COMMON_PROTOCOLS_RESP_RESP_REPLY_H

#include "common/base/slice.h"

/* A line that is still incomplete beyond this size is malformed. */
#define RESP_REPLY_LINE_BYTES_MAX (64u << 10)

/* A scalar, or the header of an aggregate, whose elements follow it. */
struct resp_token {
	uint8_t type; /* the first byte, such as '$' */
	/* An integer, a size, or a count up to UINT32_MAX; -1 for a null. */
	int64_t number;
	struct slice text; /* of a string, an error, a double or a boolean */
};

enum resp_read {
	RESP_READ_OK,
	RESP_READ_INCOMPLETE,
	RESP_READ_MALFORMED
};

/* Returns the number of replies that follow as the elements of this token. */
static inline uint64_t
resp_token_elements(const struct resp_token *token)
{
	uint64_t count = token->number > 0 ? (uint64_t)token->number : 0;

	if (token->type == '%')
		return 2 * count;
	return token->type == '*' || token->type == '~' || token->type == '>'
	    ? count
	    : 0;
}

/* Consumes the next token. */
enum resp_read resp_reply_next(struct slice *input, struct resp_token *out);

/* Consumes the next token if it has this type and is not null or negative. */
bool resp_reply_expect(struct slice *input, char type, struct resp_token *out);

/* Moves the first reply of `input`, with its nested elements, to `reply`. */
bool resp_reply_take(struct slice *input, struct slice *reply);

/* Removes the header of an array. Returns false for any other reply or null. */
static inline bool
resp_reply_open_array(struct slice *input)
{
	return resp_reply_expect(input, '*', &(struct resp_token){0});
}

#endif
