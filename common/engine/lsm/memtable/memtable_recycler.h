/*
 * memtable_recycler - the writer's lists of superseded versions, and of the
 * free memory that they become.
 *
 * A block is used again only for a version of exactly its size. The parts of a
 * collection keep about the same distribution of sizes, so few blocks are left.
 *
 * Ownership  Uses the writer's private memory, which grows with the lists.
 * Threads    The writer's.
 */
#ifndef COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_RECYCLER_H
#define COMMON_ENGINE_LSM_MEMTABLE_MEMTABLE_RECYCLER_H

#include <stddef.h>
#include <stdint.h>

struct memtable_recycler;

/* `base` and `size_bytes` are those of the memtable's mapping. */
struct memtable_recycler *
memtable_recycler_create(uint8_t *base, size_t size_bytes);

/* Accepts NULL. */
void memtable_recycler_close(struct memtable_recycler *recycler);

/*
 * Notes that a write with this sequence has replaced the version at `offset`.
 * Sequences never fall.
 */
void memtable_recycler_supersede(
    struct memtable_recycler *recycler, uint32_t offset, uint64_t sequence);

/* Frees the versions that were superseded at or before `sequence`. */
void
memtable_recycler_free(struct memtable_recycler *recycler, uint64_t sequence);

/* Returns the offset of a free block for `size` bytes, or 0. */
uint32_t
memtable_recycler_take(struct memtable_recycler *recycler, size_t size);

#endif
