/*
 * frame_pending - builds the reply to a binary-protocol write from its result.
 */
#ifndef FRONTEND_BINARY_FRAME_PENDING_H
#define FRONTEND_BINARY_FRAME_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/protocols/binary/frame.h"

struct reply_cursor;
struct reply_group;

/* The state needed to reply to a write; a plain value. */
struct frame_pending {
	uint64_t id;
	uint8_t opcode;
	bool returns_old; /* values that it replaces or deletes */
	bool reads_whole; /* all elements of a hash or set */
};

/* Maps an internal status to the protocol's status. */
enum frame_status frame_pending_status(enum status status);

/*
 * Writes the failure of a group whose result never came: not applied, or (if
 * `is_unknown`) perhaps applied.
 */
void
frame_pending_fail(const struct frame_pending *pending, const struct error *err,
    bool is_unknown, uint32_t retry_after_ms, struct buffer *out);

/*
 * Writes the reply for a group whose result is known; not for
 * GROUP_REPLY_FULL, which is sent again. `cursor` is at the group's commands.
 */
void frame_pending_reply(const struct frame_pending *pending,
    const struct reply_group *group, struct reply_cursor *cursor,
    struct buffer *out);

#endif
