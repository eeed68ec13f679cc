/*
 * spool_reader - reads the stream of a spool while it grows.
 */
#ifndef KVCTL_MIGRATE_SPOOL_SPOOL_READER_H
#define KVCTL_MIGRATE_SPOOL_SPOOL_READER_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "kvctl/migrate/spool/spool.h"

struct spool_reader {
	struct spool *spool;
	struct copy_name copy; /* the copy that the stream follows */
	uint64_t position;
	struct file *file; /* NULL: to be found */
	uint64_t file_position; /* of the next piece ... */
	uint64_t piece_position; /* ... whose first byte is at that one */
};

/* Starts after `position`, which must be in the spool. */
void spool_reader_init(struct spool_reader *reader, struct spool *spool,
    const struct copy_name *copy, uint64_t position);
void spool_reader_deinit(struct spool_reader *reader);

/*
 * Appends the next piece, none if there is none yet; *time_ms is when it came.
 * CONFLICT: another copy has begun. CORRUPT: the disk has changed the stream.
 */
enum status spool_reader_next(struct spool_reader *reader, struct buffer *out,
    uint64_t *time_ms, struct error *err) MUST_CHECK;

#endif
