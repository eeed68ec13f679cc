/*
 * access_log - which keys of evicting databases were used recently, and the
 * hits and misses of all databases, in memory that a node's workers share.
 *
 * The keys are a ring of hashes with many writers. The evictor consumes it.
 * The ring is only a hint. A reader that falls behind loses hashes, and one
 * that overtakes a writer misses that writer's hashes.
 *
 * The log is the file `accesses.1` in the runtime directory. A release that
 * changes the layout must use another name. Nodes exchange hashes, so
 * access_hash() never changes.
 *
 * Threads  Any.
 */
#ifndef COMMON_ENGINE_QUOTA_ACCESS_LOG_H
#define COMMON_ENGINE_QUOTA_ACCESS_LOG_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/quota/disk_signals.h"
#include "common/engine/quota/size_limit.h"

#define ACCESS_LOG_HASHES 65536u

struct access_counts {
	_Atomic uint64_t hits;
	_Atomic uint64_t misses;
};

struct access_log {
	struct access_counts databases[SHARED_LIMIT];
	/* Set on the leader, where `storaged` adds the keys it rewrites. */
	_Atomic uint8_t is_leader;
	/* The cluster waits for the compaction of a member's short disk. */
	_Atomic uint8_t holds_caches;
	_Alignas(64) _Atomic uint64_t end; /* hashes that were ever added */
	_Alignas(64) _Atomic uint32_t hashes[ACCESS_LOG_HASHES];
	struct disk_signals disk;
	_Atomic uint64_t history_locator; /* of the uses: shared_segment.h */
};

/*
 * Call before the worker enters its sandbox. If the file cannot be mapped, the
 * result is a private log, and this worker's accesses are not counted.
 */
struct access_log *access_log_open(const char *runtime_directory);

/* Returns an empty log that no other worker shares. */
struct access_log *access_log_create(void);

/* Accepts NULL. */
void access_log_close(struct access_log *log);

/* `key_hash` is hash64() of the client's key. */
static inline uint32_t
access_hash(unsigned database, uint64_t key_hash)
{
	return (uint32_t)key_hash + database * 0x9e3779b9u;
}

void
access_log_add(struct access_log *log, const uint32_t *hashes, size_t count);

/*
 * Reads up to `count_max` hashes from *position on, and advances it. A read
 * stops where the ring wraps around. Returns 0 only if no hash is left.
 */
size_t access_log_read(struct access_log *log, uint64_t *position,
    uint32_t *hashes, size_t count_max);

#endif
