/*
 * expiry_rebuild - adds to the index of deadlines (expiry_index.h) the writes
 * that expiries.h has not followed in the feed, and reports the keys among them
 * that have expired in the meantime.
 *
 * A rebuild checks the index against the store, and then scans each database.
 * It reads the store as of the last change that was followed. So a missed write
 * is either current when the scan reaches its key, or was replaced by a change
 * that expiry_rebuild_find_replaced() has seen.
 *
 * Failure    A flush drops expired and replaced entries. If that may have hit a
 *            missed write, the rebuild announces a gap when it ends.
 */
#ifndef FRONTEND_CORE_EXPIRY_EXPIRY_REBUILD_H
#define FRONTEND_CORE_EXPIRY_EXPIRY_REBUILD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct change;
struct expiry;
struct expiry_index;
struct slot_set;

struct expiry_rebuild {
	struct expiry_index *index; /* borrowed */
	const struct slot_set *slots; /* borrowed; NULL: all keys */
	/* Writes after the first sequence, up to the second, were missed. */
	uint64_t missed_after;
	uint64_t missed_until;
	uint64_t since_ms; /* no later deadline of theirs was reported */
	uint64_t earliest_ms; /* none of those deadlines is before this */
	uint64_t kept_until_ms; /* until then the store drops none of them */
	bool is_lossy; /* an expired key may go unreported */
	bool is_checked; /* the index has no wrong entry */
	unsigned database;
	struct buffer resume; /* the next key */
	/* Set by the owner before each search of the store: */
	unsigned database_count;
	uint64_t followed_sequence;
	uint64_t followed_ms; /* deadlines up to this time have passed */
};

/* Starts over, for the writes up to `missed_until`. */
void expiry_rebuild_begin(
    struct expiry_rebuild *rebuild, uint64_t missed_until, uint64_t since_ms);

/*
 * Sets *out if the change replaces a missed write whose deadline had passed,
 * and which the scan has not reported. The view must include the change.
 */
enum status expiry_rebuild_find_replaced(struct expiry_rebuild *rebuild,
    const struct change *change, bool *out, struct error *err) MUST_CHECK;

/*
 * Decides whether a due key of the index is reported now. The index may be
 * wrong about the key, or the scan may be about to report it.
 */
enum status expiry_rebuild_should_report(struct expiry_rebuild *rebuild,
    const struct expiry *due, bool *out, struct error *err) MUST_CHECK;

/* Adds the next step to the index's write; sets *is_done after the last. */
enum status expiry_rebuild_continue(struct expiry_rebuild *rebuild,
    bool *is_done, struct error *err) MUST_CHECK;

#endif
