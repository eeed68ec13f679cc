/*
 * size_scan - measures databases by reading their keys.
 *
 * One run reads a snapshot of the store for a bounded time, so that it does not
 * keep replaced tables on the disk for long. A large database takes several
 * runs. A run opens a reader of its own and waits for the disk.
 *
 * Threads  One thread at a time.
 */
#ifndef STORAGED_USAGE_SIZE_SCAN_H
#define STORAGED_USAGE_SIZE_SCAN_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/quota/size_limit.h"
#include "storaged/usage/cold_writes.h"
#include "storaged/usage/live_size.h"

enum scan_outcome {
	SCAN_NOT_BEGUN, /* the time was up */
	SCAN_PARTIAL,
	SCAN_COMPLETE,
	SCAN_FAILED,
};

/* The part of one database that a run reads. */
struct scan_part {
	unsigned database;
	bool keeps_deadlines; /* else `found` gets only the sum */
	struct buffer cursor; /* owned; a stored key, or empty for the start */
	struct live_size found; /* owned; the caller sets its time */
	/* Results; zeroed by the caller: */
	enum scan_outcome outcome;
	uint64_t first_deadline_ms; /* UINT64_MAX: there is none */
	uint64_t elapsed_ms;
};

struct size_scan {
	struct view_reader_options reader;
	const atomic_bool *stop;
	uint64_t sequence; /* of the snapshot that is wanted */
	uint64_t duration_ms;
	struct scan_part parts[SHARED_LIMIT];
	size_t part_count;
	struct cold_writes cold; /* up to `sequence` */
	bool is_snapshot_newer; /* result: a flush has dropped the wanted one */
};

void scan_part_deinit(struct scan_part *part);

/* Looks up the old values of the cold writes, and then reads the parts. */
void size_scan_run(struct size_scan *scan);

#endif
