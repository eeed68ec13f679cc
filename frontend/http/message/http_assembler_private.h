/* The state that http_assembler.c and http_replay.c share. */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_ASSEMBLER_PRIVATE_H
#define FRONTEND_HTTP_MESSAGE_HTTP_ASSEMBLER_PRIVATE_H

#include <http_parser.h>

#include "common/net/spool_file.h"
#include "frontend/http/message/http_assembler.h"
#include "frontend/http/message/http_chunks.h"

/*
 *   HEAD -> SIZED or CHUNKED -> DONE -> HEAD -> ...
 *     \________________________/
 *
 * Any phase can change to BROKEN, which is final.
 */
enum phase {
	PHASE_HEAD,
	PHASE_SIZED,
	PHASE_CHUNKED,
	PHASE_DONE,
	PHASE_BROKEN,
};

struct span {
	size_t start; /* from the start of the request */
	size_t size;
};

struct http_assembler {
	const struct http_limits *limits; /* borrowed */
	enum phase phase;
	http_parser parser;
	const uint8_t *base; /* what the parser reads: the request's start */
	size_t parsed_bytes; /* of the head */
	struct buffer head; /* the head, unless it is in the input */
	struct buffer body; /* the body, unless it is in the input */
	struct spool_buffer *spooled_body; /* in place of `body`; or NULL */
	struct http_chunks chunks;
	uint64_t body_left; /* SIZED */
	uint64_t body_bytes; /* that came */
	uint64_t body_bytes_max;
	bool is_skipping; /* the body is of no use */
	bool is_refused; /* the problem is the answer */
	bool awaits_continue;
	/* Fields of the head, while it is parsed. */
	struct span target;
	struct span name;
	struct span value;
	bool has_value;
	unsigned field_count;
	unsigned seen; /* bit set of enum http_field */
	struct span fields[HTTP_FIELD_COUNT];
	struct http_request request;
	struct http_problem problem;
};

static inline struct slice
body_of(const struct http_assembler *assembler)
{
	return assembler->spooled_body != NULL
	    ? spool_buffer_slice(assembler->spooled_body)
	    : buffer_slice(&assembler->body);
}

static inline bool
is_in_body(const struct http_assembler *assembler)
{
	return assembler->phase == PHASE_SIZED ||
	    assembler->phase == PHASE_CHUNKED;
}

/* Takes `body`, which has `body_bytes`, or drops it if that is too much. */
void http_assembler_replace_body(
    struct http_assembler *assembler, struct spool_buffer *body);

#endif
