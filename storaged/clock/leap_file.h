/*
 * leap_file - how far time has leapt ahead lately, kept over restarts.
 *
 * The clock may have been wrong: what expired by the leap stays on disk for a
 * while (common/engine/command/TIME.md). The file is `leap` in the shard's
 * folder, and there only for that while. Its bytes: storaged/FORMAT.md, "Leap".
 *
 * Threads  Any.
 */
#ifndef STORAGED_CLOCK_LEAP_FILE_H
#define STORAGED_CLOCK_LEAP_FILE_H

#include <stdint.h>

#include "common/base/status.h"
#include "common/os/file_system.h"

struct leap {
	uint64_t ahead_ms; /* 0: there was none; else all are set */
	uint64_t sequence; /* of the last write before it */
	uint64_t until_ms; /* the time at which it is no longer in doubt */
};

/* Zeroes where there is no file; CORRUPT for one that nobody has written so. */
enum status leap_file_load(struct file_system *fs, const char *shard_directory,
    struct leap *out, struct error *err) MUST_CHECK;

/* Makes it durable; removes the file where there is no leap. */
enum status leap_file_save(struct file_system *fs, const char *shard_directory,
    const struct leap *leap, struct error *err) MUST_CHECK;

#endif
