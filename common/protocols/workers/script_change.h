/*
 * script_change - the notes in which a script worker reports what a request
 * really changes. A full database and a short disk admit writes by them
 * (frontend/core/session/drain_credit.h).
 *
 * Both consist of varints: SCRIPT_CHANGE has the fields of struct script_change
 * in their order, and SCRIPT_TAKEN one size.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_SCRIPT_CHANGE_H
#define COMMON_PROTOCOLS_WORKERS_SCRIPT_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

/* Numbers of notes, like SCRIPT_PUBLISHED. */
#define SCRIPT_CHANGE 248
#define SCRIPT_TAKEN 247

/* The writes that queue workers send apart from the removal of their job. */
enum change_shape {
	SHAPE_OTHER,
	SHAPE_PUSH, /* only lists grow */
	SHAPE_CLAIM, /* only hashes and sorted sets grow, and both do */
	/*
	 * A heartbeat in a hash with a deadline, a new member of a set, a lock
	 * with a deadline, or a published result with a deadline.
	 */
	SHAPE_RECORD,
	SHAPE_MEMBER, /* one sorted set gains one member */
};

/*
 * Compares each written key before and after the request. Sizes leave out the
 * metadata of large collections. Zeroed: the request has earned no credit.
 */
struct script_change {
	unsigned database; /* of all written keys */
	enum change_shape shape;
	uint64_t grown_bytes; /* of the keys that have grown */
	uint64_t freed_bytes; /* of the keys that have shrunk */
	uint64_t removed_count; /* elements of lists, sets and sorted sets */
};

void
script_change_add(struct buffer *notes, const struct script_change *change);

/* Returns false if the notes have no valid change. */
bool script_change_find(struct slice notes, struct script_change *out);

/* The size of the members that a script has taken from sorted sets. */
void script_taken_add(struct buffer *notes, uint64_t bytes);
uint64_t script_taken_find(struct slice notes);

#endif
