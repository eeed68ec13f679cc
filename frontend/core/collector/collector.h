/*
 * collector - frees the space of deleted large values
 * (common/engine/types/large.h).
 *
 * Deleting a large value deletes only its metadata entry. One worker on the
 * leader deletes the other entries with ordinary writes, which the store checks
 * again when it applies them. So the worker may be killed at any point.
 *
 * Two passes alternate (garbage_scan.h). One checks the values that are due:
 * DEL and most other commands make a value due at once. The other, a sweep,
 * checks all values (sweep_schedule.h).
 *
 * Both also reclaim the expired fields of hashes (field_scan.h), except those
 * of a key that a transaction has reserved (reservations.h).
 *
 * Failure    Failed steps are retried.
 * Threads    The loop's thread writes. Another thread reads the store, and
 *            waits for the disk.
 */
#ifndef FRONTEND_CORE_COLLECTOR_COLLECTOR_H
#define FRONTEND_CORE_COLLECTOR_COLLECTOR_H

struct front;
struct collector;

struct collector *collector_start(struct front *front);

/* Call after the write client is closed. Accepts NULL. */
void collector_close(struct collector *collector);

#endif
