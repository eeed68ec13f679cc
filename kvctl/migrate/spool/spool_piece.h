/*
 * spool_piece - a piece of the stream in a file of the spool: its checksum, its
 * size, when it came, then the bytes.
 */
#ifndef KVCTL_MIGRATE_SPOOL_SPOOL_PIECE_H
#define KVCTL_MIGRATE_SPOOL_SPOOL_PIECE_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

#define SPOOL_PIECE_HEADER_BYTES 16u
#define SPOOL_PIECE_BYTES_MAX (1u << 20)

struct file;

enum status spool_piece_write(struct file *file, uint64_t offset,
    uint64_t time_ms, struct slice bytes, struct error *err) MUST_CHECK;

/* Appends the bytes of the piece at `offset`; none at the end of the file. */
enum status spool_piece_read(struct file *file, uint64_t offset,
    struct buffer *out, uint64_t *time_ms, struct error *err) MUST_CHECK;

#endif
