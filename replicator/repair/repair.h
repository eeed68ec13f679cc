/*
 * repair - has this node replace its store, by a copy of another member's,
 * when its tables are damaged or the majority holds other data.
 *
 *   SOUND --fault--> UNSOUND --follows, rested--> WAITING --turn--> HEALING
 *     ^                ^ |                          |                  |
 *     |                | +-- leads, and hands over  +-- leads          |
 *     +-- no fault ----+-------------------------------- ended --------+
 *
 * The states are those of enum store_health, which all members hear. The
 * leader lets one node after another do so (repair_turn.h).
 *
 * Failure    Logged, and tried again, later each time.
 * Ownership  The options are borrowed.
 * Threads    All on the loop's thread.
 */
#ifndef REPLICATOR_REPAIR_REPAIR_H
#define REPLICATOR_REPAIR_REPAIR_H

struct audit;
struct applier;
struct repair;
struct loop;
struct replicator;
struct fetcher;

struct repair_options {
	struct replicator *replicator;
	const struct applier *applier;
	const struct audit *audit;
	struct fetcher *fetcher;
};

struct repair *
repair_create(struct loop *loop, const struct repair_options *options);

/* Before all that it was created with. NULL is allowed. */
void repair_close(struct repair *repair);

#endif
