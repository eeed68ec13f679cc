/*
 * large_check - checks that large values are complete, and tracked for garbage
 * collection (common/engine/types/large.h).
 *
 * If tables were lost, elements are missing, or older buckets and nodes
 * reappear from before a split or merge. The entries beside the buckets may be
 * lost too: the owner entry, without which the buckets would be collected, and
 * the due entry, without which they never are.
 *
 * Failure  The store's errors. Earlier findings remain valid.
 */
#ifndef STORAGED_INSPECT_LARGE_CHECK_H
#define STORAGED_INSPECT_LARGE_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/large.h"
#include "common/engine/types/packed.h"

struct offline_store;

enum large_fault {
	LARGE_ELEMENTS, /* they are not as the head and the nodes have them */
	LARGE_UNOWNED, /* its key is not noted: it passes for garbage */
	LARGE_UNLISTED, /* its expiry will never be checked */
	LARGE_GARBAGE, /* buckets without a key, never to be collected */
	LARGE_UNSCHEDULED, /* a hash, of any size, that no RECLAIM will visit */
};

/* Borrowed for the length of the call. */
struct large_finding {
	enum large_fault fault;
	unsigned database;
	struct slice key; /* garbage: whose it was last, or empty */
	struct entry entry; /* that has the head */
	struct large head; /* garbage: its version alone */
	uint64_t count; /* what the buckets have; garbage: how many they are */
	uint64_t bytes;
	uint64_t stray_count; /* elements in buckets that are never read */
	/* Of a tree. A mismatch with the sorted set's hash counts, too. */
	uint64_t damaged_nodes;
	bool has_deadlines; /* of fields, in the metadata or in a bucket */
};

typedef void
large_check_callback(void *context, const struct large_finding *finding);

enum status large_check_run(const struct offline_store *store,
    large_check_callback *on_finding, void *context,
    struct error *err) MUST_CHECK;

/* Whether the element is looked for in that bucket. */
bool large_belongs(
    const struct large *large, uint32_t bucket, const struct element *element);

/* Whether it loses or falsifies data, or may. */
static inline bool
large_finding_is_damage(const struct large_finding *finding)
{
	return finding->fault <= LARGE_UNOWNED;
}

/* Says it in a line. */
#define LARGE_FINDING_BYTES 480
void large_finding_text(
    const struct large_finding *finding, char out[LARGE_FINDING_BYTES]);

#endif
