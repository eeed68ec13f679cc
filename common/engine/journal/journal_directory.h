/*
 * journal_directory - the files of a journal: names, and which they are.
 *
 * Inside common/engine/journal only. "<number>.log" is a segment, "<any>.spare"
 * a file written ahead, "<number>.log.new" a tail being written afresh, and
 * "<number>.next" a segment that was begun before the last one was on disk.
 * "<number>.synced" is an empty file: its name says that something in that
 * segment was synced, so that one missing at the end is missed. "<number>.kept"
 * is a segment that was given up and is still to be copied (journal_kept.h).
 * "<sequence>.stopped" is empty too: all records up to there were on disk.
 *
 * Ownership  A zeroed struct journal_directory is an empty one; deinit frees.
 * Threads    One.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_DIRECTORY_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_DIRECTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/journal/journal_format.h"
#include "common/engine/journal/journal_options.h"
#include "common/store/store_files.h"

struct journal_file {
	uint64_t number; /* of its name */
	bool intact; /* it has a segment header of that number */
	struct journal_segment_header header;
	uint64_t seed;
	uint64_t size_bytes; /* of the file */
};

struct journal_directory {
	struct journal_file *files; /* "*.log" in the order of numbers */
	size_t file_count;
	/* The "*.next" that follows the last of them; number 0: none does. */
	struct journal_file next;
	uint64_t synced; /* the newest segment noted so; 0: none */
	uint64_t stopped_sequence; /* at the last clean stop; 0: not known */
};

/*
 * Lists the folder and reads the header of each segment. STATUS_VERSION for
 * one of a newer format, STATUS_INVALID for one of another store or shard.
 */
enum status journal_directory_read(struct journal_directory *directory,
    const struct journal_options *options, struct error *err) MUST_CHECK;
void journal_directory_deinit(struct journal_directory *directory);

/* Removes all files of that kind. */
enum status journal_directory_clear(const struct journal_options *options,
    enum store_file kind, struct error *err) MUST_CHECK;

/*
 * The size of a segment that holds all records of two, one after the other:
 * what they say of their sequences may get longer by a quarter of the least.
 */
uint64_t journal_joined_bytes(uint64_t size_bytes, uint64_t next_bytes);

/*
 * Notes that something in segment `number` is on disk, where `before` was noted
 * (0: nothing). It needs no space and no sync: the note may lag behind, and is
 * never ahead. One that cannot be made is left out.
 */
void journal_synced_note(
    const struct journal_options *options, uint64_t before, uint64_t number);

#endif
