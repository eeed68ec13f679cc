/*
 * frame_event - the change events that a watching client receives: the items in
 * the replies to a WATCH.
 *
 * Each event carries its length, so that later versions can extend it. Older
 * clients decode the fields that they know.
 *
 * Ownership  A decoded event borrows every slice from the frame.
 */
#ifndef COMMON_PROTOCOLS_BINARY_FRAME_EVENT_H
#define COMMON_PROTOCOLS_BINARY_FRAME_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

struct frame_event {
	uint8_t kind; /* FRAME_EVENT_... */
	uint8_t database; /* of the keys, or FRAME_EVERY_DATABASE */
	uint8_t type; /* PUT: enum value_type */
	bool has_value; /* PUT; else it has to be asked for */
	uint64_t sequence; /* PUT: as GET has it; 0 without the value */
	uint64_t ttl_ms; /* PUT: that remain; 0: it never expires */
	struct slice place; /* cursor after it; empty within a group */
	struct slice cause; /* the command that did it */
	struct slice key; /* DELETE_RANGE: the first; empty: no bound */
	struct slice
	    value; /* DELETE_RANGE: the exclusive end; empty: no bound */
};

void frame_event_append(struct buffer *out, const struct frame_event *event);

/* Takes the next one off a list; false at its end, or if it is cut short. */
bool frame_event_next(struct slice *list, struct frame_event *out);

#endif
