/*
 * write_load - observes how quickly writes fill memtables.
 *
 * Under a heavy load, memtables grow and their files are reused. Each flush
 * then writes fewer versions of the same entries, and lookups and compactions
 * have fewer tables to visit.
 *
 * If much of that load rewrites the parts of collections, memtables also
 * recycle them, and fill up only with distinct parts. If those still fill a
 * grown memtable quickly, the next ones are large.
 *
 * Threads  Pure. Times are monotonic.
 */
#ifndef STORAGED_SCHEDULER_WRITE_LOAD_H
#define STORAGED_SCHEDULER_WRITE_LOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A heavy load ends when no memtable has become full for this long. */
#define WRITE_LOAD_END_MS 10000

/* Zeroes and the first two fields make a light load. */
struct write_load {
	uint64_t memtable_bytes; /* the size before growth */
	uint64_t grown_bytes;
	bool is_heavy;
	bool is_rewriting; /* only if it is heavy */
	bool needs_large; /* only if it is rewriting */
	uint64_t full_ms; /* when the last memtable became full */
	uint64_t next_full_ms; /* a flush may wait until then */
};

/* The writes in a memtable that is being frozen. */
struct write_load_sample {
	/* These four are those of struct memtable_stats. */
	uint64_t used_bytes;
	uint64_t rewritten_bytes;
	uint64_t recyclable_bytes;
	uint64_t recycled_bytes;
	uint64_t log_bytes;
	uint64_t begun_ms;
	uint64_t now_ms;
	bool is_full;
};

void write_load_note_freeze(
    struct write_load *load, const struct write_load_sample *sample);

/* Makes the load a light one. */
void write_load_end(struct write_load *load);

void write_load_note_time(struct write_load *load, uint64_t now_ms);

/* Returns true if a flush should wait for another full memtable. */
bool write_load_delays_flush(
    const struct write_load *load, size_t frozen_count, uint64_t now_ms);

#endif
