/*
 * journal_options - the options for opening a journal, and the results of
 * recovery.
 */
#ifndef COMMON_ENGINE_JOURNAL_JOURNAL_OPTIONS_H
#define COMMON_ENGINE_JOURNAL_JOURNAL_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/base/limits.h"
#include "common/os/file_system.h"
#include "common/os/path.h"

/* A batch and what a replicated log may put around it. */
#define JOURNAL_PAYLOAD_BYTES_MAX ((uint32_t)BATCH_BYTES_MAX + 65536)
#define JOURNAL_SEGMENT_BYTES_MIN 4096
#define JOURNAL_SEGMENT_BYTES_MAX ((uint64_t)1 << 30)
#define JOURNAL_STORE_ID_BYTES 16

/* Borrowed by the journal until it is closed. */
struct journal_options {
	struct file_system *fs;
	const char *directory; /* exists */
	const uint8_t *store_id; /* JOURNAL_STORE_ID_BYTES */
	unsigned shard;
	uint64_t segment_bytes; /* a multiple of 4096, within the limits */
	unsigned spares_max; /* segments kept to be used again */
	/*
	 * For commits that are not synced one by one: segments are reserved
	 * and not written ahead, and written through a mapping, so that a
	 * commit needs no system call.
	 */
	bool mapped;
	/* Of mapped ones: threads do what the writer need not wait for. */
	bool helped;
	/*
	 * While the segments are being copied (journal_copy.h), up to this many
	 * bytes of released but uncopied segments are retained. 0 if there is
	 * no copier.
	 */
	uint64_t kept_bytes_max;
};

/* A record's position, by which journal_lookup.h finds it again. */
struct journal_position {
	uint64_t segment; /* its number, from 1 */
	uint32_t offset; /* in its file */
	uint32_t payload_bytes;
};

/* Takes a record that recovery has read; another status ends the opening. */
typedef enum status journal_on_record(void *context, uint64_t first_sequence,
    uint64_t count, struct slice payload, struct error *err);

/* The results of recovery. */
struct journal_recovery {
	uint64_t record_count; /* given to on_record */
	uint64_t segment_count; /* files read */
	/*
	 * During on_record: the record's position in the journal as it will be
	 * once opened, or, for journal_read(), as it is now.
	 */
	struct journal_position position;
	/*
	 * The journal ended in the middle of a write, as after a crash: an
	 * incomplete record followed the last one, at `torn_offset` in
	 * `torn_path`.
	 */
	bool torn;
	uint64_t torn_offset;
	char torn_path[PATH_BYTES_MAX];
};

#endif
