/*
 * frame_slots - the hash slots that a request is for, and the text of the
 * status `moved`. Server and client route by the same rules: PROTOCOL.md,
 * "Shards".
 */
#ifndef COMMON_PROTOCOLS_BINARY_FRAME_SLOTS_H
#define COMMON_PROTOCOLS_BINARY_FRAME_SLOTS_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/shard/slot.h"

struct frame_request;

/* The limit of a redirect's addresses: those of 64 nodes, and a contact. */
#define FRAME_REDIRECT_ADDRESSES_BYTES_MAX (32u << 10)

/* Iterates over the keys and ranges of a request, which it borrows. */
struct frame_slots {
	const struct frame_request *request;
	struct slice list;
	bool is_done;
	struct slice key; /* the current key, or the start of the range */
};

struct frame_slots frame_slots_begin(const struct frame_request *request);

/* Gets the next slot, as in slot.h. Returns false at the end. */
bool frame_slots_next(struct frame_slots *slots, int *slot);

struct frame_redirect {
	int slot; /* a hash slot, or SLOT_OTHER_DATABASES */
	/* The shard serves this run of slots, which includes `slot`. */
	int first;
	int last;
	unsigned shard;
	struct slice addresses; /* "host:port", separated by commas */
};

void frame_redirect_append(
    struct buffer *text, const struct frame_redirect *redirect);

/*
 * Returns false if the text is malformed, or has the path of a UNIX socket
 * among its addresses. *out borrows from the text.
 */
bool frame_redirect_parse(struct slice text, struct frame_redirect *out);

#endif
