/*
 * changes - reports each batch's changes to the feed
 * (common/engine/feed/feed_writer.h).
 *
 * A write to the store has the sequence of the command that made it, which is
 * how the two are matched. Writes by the store's own commands, and the element
 * entries of large values, are not reported; change.h names the exceptions.
 *
 * Threads  The engine's thread alone.
 */
#ifndef STORAGED_COMMIT_CHANGES_H
#define STORAGED_COMMIT_CHANGES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/command.h"
#include "common/engine/command/event_label.h"
#include "common/log/log.h"

struct clock;
struct entry;
struct feed_writer;
struct key_spaces;
struct range_tombstone;
struct shard_config;
struct tree;

struct changes {
	struct feed_writer *feed; /* owned; NULL: there is no feed */
	const struct clock *clock; /* borrowed */
	struct tree *tree; /* borrowed */
	struct log_limiter log;
	/* The current batch: */
	const struct key_spaces *spaces;
	uint64_t now_ms;
	struct batch_cursor cursor;
	struct command command; /* the last one taken */
	struct command before; /* the one before, if it is of the group */
	uint64_t sequence; /* its own */
	enum event_label label; /* for the next change of the group */
	uint64_t field_time_ms; /* by which the group expires fields */
	bool is_group_end;
	bool is_told; /* what it has written */
	bool is_touched; /* it has written beside its key */
	bool has_handover; /* the batch has reported one */
};

/* Continues after `sequence`, to which the store was recovered. */
void changes_init(struct changes *changes, const struct shard_config *config,
    struct tree *tree, uint64_t sequence);
void changes_deinit(struct changes *changes);

/*
 * Starts the feed after `sequence` without waiting for a listener. A watched
 * store does so before it replays its log, so that those changes are included.
 */
void changes_start(struct changes *changes, uint64_t sequence);

/* Returns true if the feed has a listener. */
bool changes_have_listeners(const struct changes *changes);

/*
 * Sets the batch whose writes come next, starting after `sequence`. Its time is
 * `now_ms`.
 */
void changes_begin(struct changes *changes, const struct batch *batch,
    uint64_t sequence, const struct key_spaces *spaces, uint64_t now_ms);

/*
 * Takes an entry of the system database. Starts the feed if the entry enables
 * keyspace events or marks the store as watched, so that no change after it is
 * missing, and then adds the entry's change. Returns false, and does nothing,
 * for any other entry.
 */
bool changes_put_enabling(struct changes *changes, const struct entry *entry);

/*
 * Takes an entry of the system database, and reports RELEASE or ACQUIRE.
 * Returns the time of RELEASE if it has reported ACQUIRE, and otherwise 0.
 */
uint64_t
changes_put_handover(struct changes *changes, const struct entry *entry);

void changes_put(struct changes *changes, const struct entry *entry);
void changes_delete_range(
    struct changes *changes, const struct range_tombstone *range);
void changes_end(struct changes *changes);

/*
 * The batch at `sequence` has hidden or revealed keys without writing them.
 * That is a gap, unless it was reported as a handover.
 */
void changes_report_gap(struct changes *changes, uint64_t sequence);

/* Readers of the store see all up to `sequence`. */
void changes_show(struct changes *changes, uint64_t sequence);

/* Checks whether the feed has listeners. */
void changes_tick(struct changes *changes, uint64_t now_ms);

#endif
