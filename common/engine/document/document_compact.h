/*
 * document_compact - checks JSON, and converts it to stored text (README.md).
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_COMPACT_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_COMPACT_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

/*
 * Appends the stored text, which is never longer than `text`. A failure appends
 * nothing: LIMITED beyond DOCUMENT_BYTES_MAX, and otherwise INVALID with the
 * line and column.
 */
enum status document_compact(
    struct slice text, struct buffer *out, struct error *err) MUST_CHECK;

/* The error for a document of over `bytes_max`. Returns LIMITED. */
enum status document_too_large(size_t bytes_max, struct error *err);

#endif
