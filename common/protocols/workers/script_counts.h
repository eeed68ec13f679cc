/*
 * script_counts - what a script adds to the statistics of INFO, as notes in the
 * reply to SCRIPT (script_message.h).
 *
 * A note is u8 SCRIPT_COUNTS, u32 size, and that many bytes: u8 enum
 * script_count_kind, three varints, and a name. Commands go by name, because
 * their numbers differ between releases.
 *
 * Ownership  A decoded name borrows the bytes.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_SCRIPT_COUNTS_H
#define COMMON_PROTOCOLS_WORKERS_SCRIPT_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"

#define SCRIPT_COUNTS 251

enum script_count_kind {
	SCRIPT_COUNT_CALLS = 0, /* of the named command */
	SCRIPT_COUNT_REJECTIONS = 1, /* of calls of it, before they ran */
	SCRIPT_COUNT_ERRORS = 2, /* with the named code */
	SCRIPT_COUNT_LOOKUPS = 3, /* of keys; those that failed are misses */
	/* Calls of write commands that only read, such as SORT. */
	SCRIPT_COUNT_READ_FORMS = 4,
	/* Calls of the named command that used several hash slots. */
	SCRIPT_COUNT_CROSS_SLOT = 5,
	/* Flushes or prefix deletions by that command, also in a MULTI. */
	SCRIPT_COUNT_RANGE_DELETIONS = 6,
};

struct script_count {
	enum script_count_kind kind;
	struct slice name;
	uint64_t count;
	uint64_t failed; /* of `count` */
	uint64_t elapsed_ns; /* for each call */
};

void script_count_add(struct buffer *notes, const struct script_count *count);

/* Decodes the next one, and skips other notes. Returns false at the end. */
bool script_count_next(struct slice *notes, struct script_count *out);

#endif
