/*
 * http_problem - why a request gets no good answer (RFC 9457).
 *
 * A plain value that parsers and handlers fill in and http_reply writes.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_PROBLEM_H
#define FRONTEND_HTTP_MESSAGE_HTTP_PROBLEM_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/shard/shard_info.h"

#define HTTP_DETAIL_BYTES_MAX 320
/* When a client may try again what failed for a while. */
#define HTTP_RETRY_AFTER_S 1
/* A full disk is not emptied in a moment. */
#define HTTP_RETRY_FULL_S 5

/* What became of a write that got no good answer. */
enum http_outcome {
	HTTP_OUTCOME_NONE, /* it was no write, or one that was refused */
	HTTP_OUTCOME_NOT_APPLIED,
	HTTP_OUTCOME_UNKNOWN,
	HTTP_OUTCOME_APPLIED, /* but its result is too large to send */
};

#define HTTP_ORIGIN_BYTES (sizeof("https://") + SHARD_ADDRESS_BYTES)

/* The shard that serves a request's keys. */
struct http_redirect {
	unsigned shard;
	char origin[HTTP_ORIGIN_BYTES]; /* "http://host:port" */
	struct slice target; /* the path and the query, as they came */
};

struct http_problem {
	unsigned status;
	const char *allow; /* 405: the methods; else NULL */
	const char *field; /* the part that is wrong; NULL: not told */
	const struct http_redirect *redirect; /* borrowed; or NULL */
	uint64_t limit; /* the limit that was exceeded; 0: none */
	enum http_outcome outcome;
	unsigned retry_after_s; /* 0: not told */
	bool hides_prompt; /* 401: a browser must not ask for a password */
	struct slice error; /* of a command, uncut; borrowed; or no data */
	char detail[HTTP_DETAIL_BYTES_MAX];
};

/*
 * Fills in status, detail and which part of the request it is about, for 503
 * and 507 when to try again, and clears all else. Always false, for whoever
 * tells by it that there is a problem.
 */
bool http_problem_set_field(struct http_problem *problem, unsigned status,
    const char *field, const char *format, ...) PRINTF_LIKE(4, 5);

/* The same, about no part. */
#define http_problem_set(problem, status, ...) \
	http_problem_set_field(problem, status, NULL, __VA_ARGS__)

/* 413, 414 or 431: `what` takes more than `limit` bytes. */
bool http_problem_set_limit(struct http_problem *problem, unsigned status,
    const char *field, const char *what, uint64_t limit);

/* Refuses the member "key" of a body if it is empty or too long. */
bool http_problem_check_key(
    struct slice key, size_t key_bytes_max, struct http_problem *problem);

/* Appends to the detail. */
void http_problem_add(struct http_problem *problem, const char *text);

/* "Not Found" for 404; "" for a status that we do not use. */
const char *http_status_title(unsigned status);

/* Sets the problem of a request that the node could not serve. */
void
http_problem_set_error(struct http_problem *problem, const struct error *err);

#endif
