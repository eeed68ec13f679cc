/*
 * pending_writes - the pending replies of one session, oldest first.
 *
 * A request that cannot be answered at once gets a pending reply. These are
 * numbered, and are filled strictly in that order. A reply that is ready while
 * earlier ones are pending is stored with the newest, and sent after it.
 */
#ifndef FRONTEND_CORE_SESSION_PENDING_WRITES_H
#define FRONTEND_CORE_SESSION_PENDING_WRITES_H

#include "common/base/attributes.h"
#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/slice.h"
#include "frontend/core/worker/request.h"

/* Zeroed: none. */
struct pending_writes {
	struct pending_write *items;
	uint32_t capacity; /* a power of two, or 0 */
	uint32_t first;
	uint32_t count;
	uint32_t
	    oldest_reply; /* the number of the first one; it wraps around */
	/*
	 * The size and bytes of each ready reply and of each queued read, in
	 * the order of their requests.
	 */
	struct buffer replies;
};

/* What such replies may take; with more, reads wait. */
#define PENDING_REPLIES_BYTES_MAX (1u << 20)

/* Whether there is room for a reply that stands behind the newest write. */
bool pending_writes_has_room(const struct pending_writes *writes, size_t size);

/* Keeps a ready reply, which follows the newest write. It must have room. */
void
pending_writes_add_reply(struct pending_writes *writes, struct slice reply);

/* Takes the oldest entry of `replies`, borrowed until the next is added. */
struct slice pending_writes_take_bytes(struct pending_writes *writes);

/* There must be one. */
static inline struct pending_write *
pending_writes_newest(const struct pending_writes *writes)
{
	return &writes->items[(writes->first + writes->count - 1) &
	    (writes->capacity - 1)];
}

void pending_writes_grow(struct pending_writes *writes);

/* None is due: gives back what is more than a few need. */
void pending_writes_shrink(struct pending_writes *writes);

static inline void
pending_writes_push(
    struct pending_writes *writes, const struct pending_write *write)
{
	if (UNLIKELY(writes->count == writes->capacity))
		pending_writes_grow(writes);
	writes->items[(writes->first + writes->count++) &
	    (writes->capacity - 1)] = *write;
}

/* Returns true if the oldest had arrived by that time. */
static inline bool
pending_writes_has_older(const struct pending_writes *writes, uint64_t time_ns)
{
	return writes->count > 0 &&
	    writes->items[writes->first].arrived_ns <= time_ns;
}

/* Takes the oldest; there is one. */
static inline struct pending_write
pending_writes_pop(struct pending_writes *writes)
{
	struct pending_write write = writes->items[writes->first];

	CHECK(writes->count > 0);
	writes->first = (writes->first + 1) & (writes->capacity - 1);
	writes->oldest_reply++;
	if (--writes->count == 0)
		pending_writes_shrink(writes);
	return write;
}

/* The time of the only one counts from now on: until then it had nothing. */
static inline void
pending_writes_restart(struct pending_writes *writes, uint64_t now_ns)
{
	CHECK(writes->count == 1);
	writes->items[writes->first].arrived_ns = now_ns;
}

void pending_writes_deinit(struct pending_writes *writes);

#endif
