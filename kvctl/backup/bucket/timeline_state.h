/*
 * timeline_state - decodes the object "state" of a timeline, which lists the
 * segments that release 0.5.0 has uploaded (FORMAT.md).
 *
 * Ownership  A state owns its buffers and segments. A zeroed state is empty.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_STATE_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/journal/journal_copy.h"
#include "kvctl/backup/s3/s3_payload.h"

#define TIMELINE_STATE_NAME "state"
#define TIMELINE_STATE_BYTES_MAX ((size_t)256 << 20)
/* 16 hexadecimal digits, and a dot or the NUL. */
#define CHUNK_FIELD_BYTES ((size_t)17)
#define CHUNK_NAME_BYTES (3 * CHUNK_FIELD_BYTES)

struct uploaded_segment {
	uint64_t number;
	uint64_t generation;
	uint64_t bytes;
	/* The sequence or log index of the first record; 0: not known. */
	uint64_t first;
	/* No later segment has a write from before this time. */
	uint64_t archived_s;
	bool is_after_gap;
	char sha256[S3_SHA256_TEXT_BYTES];
	struct journal_mark last; /* of the uploaded records */
};

struct timeline_state {
	bool is_log; /* a replicated log, not the store's own journal */
	struct buffer writer; /* the timeline's files of these names */
	struct buffer gaps;
	struct uploaded_segment *segments; /* ascending */
	size_t count;
};

/*
 * A decoded state has at least one segment. After CORRUPT or VERSION, `out` is
 * empty.
 */
enum status timeline_state_decode(struct slice bytes,
    struct timeline_state *out, struct error *err) MUST_CHECK;

void timeline_state_deinit(struct timeline_state *state);

/* Returns the index of the first segment that a backup at `position` needs. */
size_t timeline_state_first_needed(
    const struct timeline_state *state, uint64_t position);

/* Writes the name of the object that holds the segment from `offset` on. */
void timeline_state_chunk_name(const struct uploaded_segment *segment,
    uint64_t offset, char out[CHUNK_NAME_BYTES]);

/* Returns false if the name is not that of a chunk. */
bool timeline_state_parse_chunk(
    const char *name, uint64_t *number, uint64_t *generation);

#endif
