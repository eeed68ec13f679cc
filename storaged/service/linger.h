/*
 * linger - makes a group commit wait briefly for the writers of the last one.
 *
 * A frontend has one batch in flight. If the next sync began at once, the
 * frontends that were just answered would miss it, and their clients would wait
 * for up to four syncs instead of two.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_SERVICE_LINGER_H
#define STORAGED_SERVICE_LINGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Further writers of a group are not awaited. */
#define LINGER_WRITERS_MAX 64U

struct linger_writers {
	uint64_t ids[LINGER_WRITERS_MAX];
	size_t count;
};

/* Zeroed at first. */
struct linger {
	struct linger_writers arrived; /* for the next group */
	struct linger_writers awaited;
	uint64_t sync_ns; /* an estimate; 0 before the first group */
	uint64_t end_ns;
};

/* Returns false while syncs are so short that no writer is awaited. */
bool linger_is_active(const struct linger *linger);

/* A batch of this writer has joined the next group. */
void linger_add(struct linger *linger, uint64_t writer);

/* That group is answered. Committing its `commands` took `took_ns`. */
void linger_end_group(struct linger *linger, uint64_t took_ns,
    uint64_t commands, uint64_t now_ns);

/* Returns how much longer the next group should wait. */
uint64_t linger_delay_ns(const struct linger *linger, uint64_t now_ns);

#endif
