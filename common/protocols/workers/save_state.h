/*
 * save_state - what the frontends and the saver share: the saver's socket, the
 * requests on it, and the state of the last save.
 * workers/saver/FORMAT.md has the bytes.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_SAVE_STATE_H
#define COMMON_PROTOCOLS_WORKERS_SAVE_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define SAVE_SOCKET_NAME "saver.sock" /* in the runtime directory */

/* The first byte of the payload of IPC_SAVE. */
enum save_kind {
	SAVE_FOREGROUND, /* answered when the file is complete */
	SAVE_BACKGROUND, /* answered when the snapshot is taken */
	SAVE_SCHEDULED, /* answered at once; follows a running save */
};

#define SAVE_STATE_BYTES 72

enum save_phase {
	SAVE_SUCCEEDED, /* or there was none */
	SAVE_RUNNING,
	SAVE_RUNNING_AFTER_FAILURE,
	SAVE_FAILED,
};

/* Times are since 1970. */
struct save_state {
	uint64_t phase; /* enum save_phase */
	uint64_t started_ms; /* of the last save */
	uint64_t previous_s; /* save_time_s() when it started */
	/* The last file that was completed: */
	uint64_t file_ms; /* its modification time */
	uint64_t sequence; /* of the last write in it */
	uint64_t created_s; /* its field ctime, which each save increases */
	uint64_t duration_ms;
	uint64_t save_count; /* completed files, including that one */
	uint64_t
	    is_for_valkey; /* 1: it has Valkey's format, where they differ */
};

static inline bool
save_is_running(const struct save_state *state)
{
	return state->phase == SAVE_RUNNING ||
	    state->phase == SAVE_RUNNING_AFTER_FAILURE;
}

void save_state_encode(
    const struct save_state *state, uint8_t out[SAVE_STATE_BYTES]);

/* Returns false, and leaves `out` unchanged, if the bytes are not a state. */
bool save_state_decode(struct slice bytes, struct save_state *out);

/* Returns zeroes if no state is stored. */
struct save_state
save_state_read(const char *runtime_directory, const char *data_directory);

/* Fails if the frontends cannot see the state. The disk's copy is optional. */
enum status
save_state_write(const char *runtime_directory, const char *data_directory,
    const struct save_state *state, struct error *err) MUST_CHECK;

/* Returns the modification time of a file, or 0 if there is none. */
uint64_t save_file_ms(const char *path);

/* Returns how many writes up to `sequence` the file at `path` may lack. */
uint64_t save_count_changes(
    const struct save_state *state, const char *path, uint64_t sequence);

/*
 * Returns the time of the RDB file, for LASTSAVE. If there is no file, or
 * `path` is NULL, returns the time at which the store was created.
 */
uint64_t save_time_s(const char *path, const char *data_directory);

#endif
