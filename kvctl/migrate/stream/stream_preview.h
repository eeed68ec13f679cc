/*
 * stream_preview - reads a replication stream without applying it, and finds
 * out whether it has writes of clients.
 *
 * A source that refuses writes still expires and evicts keys, and replicates
 * that as deletions. Those do not count as writes.
 */
#ifndef KVCTL_MIGRATE_STREAM_STREAM_PREVIEW_H
#define KVCTL_MIGRATE_STREAM_STREAM_PREVIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct spool_reader;
struct stream_preview;

/*
 * Reads the stream of `reader` from `position`, which is outside a MULTI. With
 * `scripts_can_write`, a deletion within a MULTI counts as a write.
 */
struct stream_preview *stream_preview_create(const struct spool_reader *reader,
    uint64_t position, bool scripts_can_write);

/* NULL is allowed. */
void stream_preview_close(struct stream_preview *preview);

/*
 * Reads the next piece, or waits up to `timeout_ms` for one. Sets *has_write if
 * it has a write. Fails as spool_reader_next() does.
 */
enum status stream_preview_step(struct stream_preview *preview,
    uint64_t timeout_ms, bool *has_write, struct error *err) MUST_CHECK;

/* Returns the offset up to which the stream has no write. */
uint64_t stream_preview_position(const struct stream_preview *preview);

#endif
