/* watch_cursor - the cursor from which a watch resumes, and its text form. */
#ifndef FRONTEND_CORE_WATCH_WATCH_CURSOR_H
#define FRONTEND_CORE_WATCH_WATCH_CURSOR_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/*
 * The position after a change. In a cluster it is valid on every node. On a
 * standalone node it is valid until the node is stopped.
 */
struct watch_cursor {
	uint64_t history; /* identifies the history that it refers to */
	uint64_t sequence;
	/* The client still lacks the present keys from `next_key` on. */
	bool is_loading;
	struct slice next_key; /* without the watched prefix; borrowed */
};

/*
 * Appends "HISTORY-SEQUENCE", as 16 hexadecimal digits and a decimal number.
 * While loading, "-" and `next_key` in hexadecimal follow.
 */
void watch_cursor_append(struct buffer *out, const struct watch_cursor *cursor);

/*
 * Also accepts "0", which loads all keys in no known history. `next_key` is
 * stored in `memory`.
 */
bool watch_cursor_parse(
    struct slice text, struct watch_cursor *out, struct buffer *memory);

#endif
