/*
 * returns - undoes the pops made for a blocked client that has disconnected, by
 * pushing the elements back where they were.
 *
 * Failure    A write that was certainly not applied is retried for as long as
 *            the worker lives.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_BLOCKING_RETURNS_H
#define FRONTEND_REDIS_BLOCKING_RETURNS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/types/packed.h"

struct front;
struct returns;

struct returns *returns_create(struct front *front);

/* Call after the write client is closed. Accepts NULL. */
void returns_close(struct returns *returns);

/*
 * Pushes elements back into the list or sorted set. `taken` has them in the
 * order in which they were popped from its end, or its start. All is copied.
 */
void returns_add(struct returns *returns, uint8_t database, struct slice key,
    struct packed taken, bool is_end);

/* An element that was moved from one list to another, and goes back. */
struct returned_move {
	uint8_t database;
	struct slice from; /* the list that has it now */
	struct slice to;
	bool from_end; /* the element is at its right end */
	bool to_end;
	uint64_t sequence; /* of the write that has put it there */
};

/* Moves the element back, unless its list has been written to since. */
void returns_move(struct returns *returns, const struct returned_move *move);

#endif
