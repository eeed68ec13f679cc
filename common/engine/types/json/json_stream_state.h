/*
 * json_stream_state - reads the "stream_state" of a large stream.
 *
 * Parsed JSON takes about ten times the memory of its text, so the pending
 * entries are parsed in batches. Only their encoded records accumulate.
 */
#ifndef COMMON_ENGINE_TYPES_JSON_JSON_STREAM_STATE_H
#define COMMON_ENGINE_TYPES_JSON_JSON_STREAM_STATE_H

#include "common/base/buffer.h"
#include "common/base/status.h"

/* As elements_json_read_extra(), from the text of the value. */
enum status json_stream_state_read(struct slice text, size_t batch_bytes,
    struct buffer *mutation, struct error *err) MUST_CHECK;

#endif
