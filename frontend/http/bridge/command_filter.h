/*
 * command_filter - the commands that a client may send over HTTP.
 *
 * The filter only narrows: the TCP worker checks the user's rights as usual.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_HTTP_BRIDGE_COMMAND_FILTER_H
#define FRONTEND_HTTP_BRIDGE_COMMAND_FILTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"

/*
 * Returns false, and appends a RESP error, for a command that is unknown, or
 * that blocks, subscribes, changes the connection or administers the node.
 */
bool command_filter_allows(
    const struct slice *words, uint32_t count, struct buffer *error);

/* Returns true if a known command changes nothing, and so may run twice. */
bool command_filter_only_reads(const struct slice *words, uint32_t count);

/* Returns true if a known command runs a script or a function. */
bool command_filter_runs_script(const struct slice *words, uint32_t count);

#endif
