/*
 * script_history - remembers which scripts have lately only read, or returned
 * large replies.
 *
 * The sequencer logs the reply of each script that it runs, and needs a quorum.
 * Such scripts are therefore better run by their frontend.
 *
 * Private to this directory.
 *
 * Limits  The size is fixed. A script that is not remembered counts as a writer
 *         with small replies.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_HISTORY_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_HISTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SCRIPT_HISTORY_SLOTS 1024U

struct script_record {
	uint64_t script; /* a hash of its text, digest or name */
	/* Of its last runs in a row: */
	uint8_t read_count;
	uint8_t large_count;
};

/* All zeroes at first. */
struct script_history {
	struct script_record records[SCRIPT_HISTORY_SLOTS];
};

void script_history_add_run(struct script_history *history, uint64_t script,
    bool has_written, size_t reply_bytes);

bool script_history_only_reads(
    const struct script_history *history, uint64_t script);

bool script_history_has_large_replies(
    const struct script_history *history, uint64_t script);

#endif
