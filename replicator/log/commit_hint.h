/*
 * commit_hint - the last entry that a server knew to be committed: the file
 * "committed" of a data directory.
 *
 * The log does not record which of its entries are committed. The hint may be
 * out of date or missing, but it is never ahead. It counts only while the log
 * has that entry with that term. The bytes are specified in
 * replicator/FORMAT.md, "committed".
 *
 * Failure  A missing or corrupt file, or another server's, is ignored.
 */
#ifndef REPLICATOR_LOG_COMMIT_HINT_H
#define REPLICATOR_LOG_COMMIT_HINT_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "replicator/log/snapshot_file.h"

#define COMMIT_HINT_NAME "committed"

struct commit_hint {
	uint64_t index; /* 0: there is no hint */
	uint64_t term;
};

/* Appends the file's bytes, whose size depends on `self` alone. */
void commit_hint_encode(struct commit_hint hint, const struct server *self,
    const uint8_t owner[SNAPSHOT_OWNER_BYTES], struct buffer *out);

struct commit_hint commit_hint_read(struct file_system *fs,
    const char *directory, const uint8_t owner[SNAPSHOT_OWNER_BYTES]);

#endif
