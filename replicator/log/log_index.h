/*
 * log_index - where each entry of the log is: in memory, on disk, or both.
 *
 * Inside replicator/log only. An entry has a position in the journal once its
 * record is written, 16 bytes in memory. The newest ones are held as blocks,
 * those without a position always. An entry's record has a sequence in the
 * journal, which grows while indexes go back when the log is cut.
 *
 * Ownership  The index has a reference to each block that it holds.
 * Threads    Pure.
 */
#ifndef REPLICATOR_LOG_LOG_INDEX_H
#define REPLICATOR_LOG_LOG_INDEX_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/journal/journal.h"
#include "replicator/log/log_block.h"

/* To be initialised; deinit frees. */
struct log_index {
	uint64_t first; /* index of the first entry */
	uint64_t last; /* first - 1: there are none */
	uint64_t next_sequence; /* of the next record */
	/* struct journal_position of first to last; segment 0: not written */
	struct buffer positions;
	/* struct log_block * of the newest, up to last */
	struct buffer blocks;
	size_t held_bytes; /* of those */
	uint64_t newest_segment; /* that a position is in */
	struct buffer runs; /* see log_index.c */
};

void
log_index_init(struct log_index *index, uint64_t first, uint64_t next_sequence);
void log_index_deinit(struct log_index *index);

/* Drops the entries from `from` on, which is at most last + 1. */
void log_index_cut(struct log_index *index, uint64_t from);

/* Drops the entries before `first`, which is at most last + 1. */
void log_index_drop_before(struct log_index *index, uint64_t first);

/* Drops all; the next entry is `first`. */
void log_index_clear(struct log_index *index, uint64_t first);

/*
 * Adds the entry behind the last one, whose record is the next; the reference
 * is taken. The position is NULL as long as it is not written.
 */
void log_index_push(struct log_index *index, struct log_block *block,
    const struct journal_position *position);

/* The record of this block is written; it may have been cut off since. */
void log_index_place(struct log_index *index, const struct log_block *block,
    const struct journal_position *position);

/* Gives up the oldest blocks with a position while over `bytes_max`. */
void log_index_trim(struct log_index *index, size_t bytes_max);

/* Of an entry of the log: its block, NULL if it is only on disk. */
struct log_block *log_index_block(const struct log_index *index, uint64_t at);

/* Its position, borrowed until the index changes. */
const struct journal_position *
log_index_position(const struct log_index *index, uint64_t at);

/*
 * The first entry in a segment from `segment` on, or that is not written yet;
 * last + 1 if there is none.
 */
uint64_t
log_index_find_segment(const struct log_index *index, uint64_t segment);

/* The sequence of its record; of last + 1, that of the next record. */
uint64_t log_index_sequence(const struct log_index *index, uint64_t at);

#endif
