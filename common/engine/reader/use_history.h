/*
 * use_history - what a node knows about the uses of keys, in memory that its
 * workers share. The evictor records it, and OBJECT IDLETIME and FREQ read it.
 *
 * It consists of the table of reads (read_times.h), and the part of the access
 * log that is not in that table yet. It outlives a worker, but not the node.
 *
 * Failure    If the memory cannot be shared, a warning is logged. Eviction then
 *            works as usual, but the other workers know of no use.
 * Threads    The writer's loop, but use_history_record() may run on another
 *            thread while the loop calls only use_history_find(). All times are
 *            monotonic.
 */
#ifndef COMMON_ENGINE_READER_USE_HISTORY_H
#define COMMON_ENGINE_READER_USE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

struct access_log;
struct read_times;
struct use_history;

/* Call before the worker enters its sandbox. It borrows `log`. */
struct use_history *use_history_open(
    struct access_log *log, const char *runtime_directory, bool is_writer);

/* Accepts NULL. */
void use_history_close(struct use_history *history);

/* Reading */

struct known_use {
	/* Both are lower bounds, and 0 if the database is not tracked. */
	uint64_t idle_ms;
	uint64_t unwritten_ms;
	unsigned level; /* read_times.h */
};

/* `hash` is the key's access_hash(), and `sequence` that of its last write. */
struct known_use use_history_find(const struct use_history *history,
    unsigned database, uint32_t hash, uint64_t sequence, uint64_t now_ms);

/* Writing */

/*
 * Takes or renews the lease that the following functions need. Returns false
 * while the evictor of the previous worker holds it.
 */
bool use_history_claim(struct use_history *history, uint64_t now_ms);
void use_history_release(struct use_history *history);

/* Declares whether all uses of a database's keys now reach this node. */
void use_history_track(struct use_history *history, unsigned database,
    bool is_tracked, uint64_t now_ms);

/* Forgets all uses, and returns their memory to the system. */
void use_history_clear(struct use_history *history);

struct use_recording {
	struct access_log *received; /* the uses on other nodes */
	uint64_t received_position; /* use_history_record() advances it */
	uint64_t sequence; /* the store's current one */
	uint64_t key_count; /* of all evicting databases */
	bool counts_uses; /* a database needs their levels */
};

/* Returns the number of uses that wait for use_history_record(). */
uint64_t use_history_backlog(
    const struct use_history *history, const struct use_recording *recording);

/* Returns true if the time of every write up to `sequence` is recorded. */
bool
use_history_has_dated(const struct use_history *history, uint64_t sequence);

/* Moves those uses into the table, and dates the sequence. */
void use_history_record(struct use_history *history,
    struct use_recording *recording, uint64_t now_ms);

/* The table is borrowed. Eviction may use it without the lease. */
struct read_times *use_history_reads(struct use_history *history);

#endif
