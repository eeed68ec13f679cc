/*
 * replay - reads the batches after a recovery point, from the journal and from
 * the replicated log, with the sequences that storaged gives them.
 *
 * A batch that the data folder lists as skipped is replaced by one that writes
 * nothing. The replacement has the same writer, number and count of sequences,
 * so later batches keep their sequences, and their writer has no gap.
 */
#ifndef STORAGED_INSPECT_REPLAY_H
#define STORAGED_INSPECT_REPLAY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/command/batch_text.h"

struct data_folder;
struct recovery_point;

/* Borrowed for one call. */
struct replay_batch {
	const struct batch *batch;
	const struct batch *skipped; /* that `batch` replaces; or NULL */
	struct batch_position position;
	uint64_t sequence_count;
};

struct replay {
	const struct data_folder *folder;
	const struct recovery_point *point;
	/* A failure ends the replay. */
	enum status (*on_batch)(
	    void *context, const struct replay_batch *next, struct error *err);
	void *context;
	bool has_reached_log; /* output: the journal was read without failure */
};

enum status replay_run(struct replay *replay, struct error *err) MUST_CHECK;

#endif
