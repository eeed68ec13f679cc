/*
 * file_copy - copies the bytes of a file in chunks.
 *
 * Failure  The first failure is reported. STATUS_CORRUPT if the file is too
 *          short.
 */
#ifndef COMMON_OS_FILE_COPY_H
#define COMMON_OS_FILE_COPY_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct file;

/* Receives the bytes at `offset`. */
typedef enum status file_on_piece(
    void *context, uint64_t offset, struct slice bytes, struct error *err);

/* Hands over all from `start` to `end`. */
enum status file_pass(struct file *from, uint64_t start, uint64_t end,
    file_on_piece *on_piece, void *context, struct error *err) MUST_CHECK;

/* Writes them to the same place in `to`, and syncs that. */
enum status file_copy(struct file *from, uint64_t start, uint64_t end,
    struct file *to, struct error *err) MUST_CHECK;

#endif
