/*
 * trace_line - one line of a node's request trace, in the format of
 * frontend/core/session/trace.h.
 *
 * Ownership  Parsed values are borrowed from the line and from `memory`, until
 *            either is reused.
 */
#ifndef KVCTL_TRACE_TRACE_LINE_H
#define KVCTL_TRACE_TRACE_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define TRACE_LINE_WORDS_MAX 16u

enum trace_line_kind {
	TRACE_LINE_REQUEST,
	TRACE_LINE_WORKER,
	TRACE_LINE_LOST,
	TRACE_LINE_GAP, /* none: there was no connection for a moment */
	TRACE_LINE_OTHER, /* of a later release, perhaps */
};

struct trace_line_word {
	struct slice text;
	bool is_key;
	uint64_t left_out; /* bytes */
};

struct trace_line {
	enum trace_line_kind kind;
	uint64_t time_ms;
	struct slice worker;
	/* A request: */
	struct slice protocol;
	uint64_t elapsed_us;
	uint64_t requests; /* that it stands for; of a worker: in total */
	uint64_t bytes;
	bool is_error;
	struct slice result; /* "ok", or what kind of error */
	struct slice user;
	uint64_t database;
	struct slice client;
	struct trace_line_word words[TRACE_LINE_WORDS_MAX];
	uint32_t word_count; /* at least 1 */
	uint64_t words_left_out;
	/* A worker: */
	uint64_t cpu_us;
	uint64_t delayed_us; /* it waited for a core */
	uint64_t clients;
	uint64_t writes; /* that are due */
	uint64_t oldest_us; /* for how long the oldest has been */
	/* LOST: */
	uint64_t lost;
};

/* Parses a line without its "+" and line end. A malformed line is OTHER. */
void trace_line_parse(
    struct slice line, struct buffer *memory, struct trace_line *out);

#endif
