/*
 * leaks - the buckets of deleted hashes that no command can delete.
 *
 * The collector of release 0.4.0 overlooks a bucket in which all fields have
 * expired, and deletes the rest of the hash, with the entries that a COLLECT
 * needs. No command reads such a bucket, and the audit skips it as expired. So
 * each replica may drop it by itself, as it drops an expired key.
 *
 * Threads  Any, while the list does not change.
 */
#ifndef STORAGED_COMPACTION_LEAKS_H
#define STORAGED_COMPACTION_LEAKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/command/key_space.h"
#include "common/engine/lsm/record/entry.h"

struct table_file;

/* The versions of large hashes that have buckets, but no owner entry. */
struct leaks {
	struct key_spaces spaces;
	uint64_t *versions; /* owned; ascending */
	size_t count;
};

/* Empties the list. */
void leaks_deinit(struct leaks *leaks);

/* Returns true if the entry is a bucket whose fields have all expired. */
bool leaks_is_expired_bucket(const struct key_spaces *spaces,
    const struct entry *entry, uint64_t clock_ms);

/* Returns true if the entry is such a bucket, of a listed version. */
bool leaks_contain(
    const struct leaks *leaks, const struct entry *entry, uint64_t clock_ms);

/* Returns true if a listed version has keys within the table's bounds. */
bool leaks_overlap(const struct leaks *leaks, const struct table_file *table);

#endif
