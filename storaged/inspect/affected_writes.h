/*
 * affected_writes - lists the commands of skipped batches, and the later
 * commands whose results may differ without them.
 *
 * A transaction is in doubt if it reads a key of a listed write. Its own writes
 * are then listed too. The list may have too many commands, but never too few.
 */
#ifndef STORAGED_INSPECT_AFFECTED_WRITES_H
#define STORAGED_INSPECT_AFFECTED_WRITES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/codec/name_table.h"
#include "common/engine/command/command.h"

struct replay_batch;

struct affected_write {
	bool is_skipped; /* otherwise it is in doubt */
	uint64_t batch_sequence;
	struct command command;
};

/* The caller sets the first two members, and zeroes the others. */
struct affected_writes {
	void (*on_write)(void *context, const struct affected_write *write);
	void *context;
	struct name_table keys; /* whose values may differ */
	bool has_all_keys; /* a listed write does not name its keys */
	bool has_slots; /* a listed write may change which keys are accepted */
};

/* Call for each batch, in order. */
void affected_writes_add(
    struct affected_writes *affected, const struct replay_batch *next);

void affected_writes_deinit(struct affected_writes *affected);

#endif
