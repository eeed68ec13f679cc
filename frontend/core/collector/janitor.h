/*
 * janitor - collects what large values leave behind (common/types/large.h).
 *
 * A large value is deleted by its metadata entry alone. One worker, on the node
 * that leads, deletes the other entries by ordinary writes, which the store
 * checks again when it applies them. So the worker may be killed at any point.
 *
 * Two passes take turns (garbage_scan.h). One checks the values that are due:
 * DEL and most other commands make a value due at once. The other, a sweep,
 * checks all values (sweep_schedule.h).
 *
 * Both also reclaim the expired fields of hashes (field_scan.h).
 *
 * It also asks again for the rules by which there are large values, where they
 * were refused at first (element_rules.h).
 *
 * Failure    What fails is tried again.
 * Threads    The loop's thread writes. Another thread reads the store, and
 *            waits for the disk.
 */
#ifndef FRONTEND_CORE_COLLECTOR_JANITOR_H
#define FRONTEND_CORE_COLLECTOR_JANITOR_H

struct front;
struct janitor;

struct janitor *janitor_start(struct front *front);

/* Call after the write client is closed. Accepts NULL. */
void janitor_close(struct janitor *janitor);

#endif
