/*
 * stream_json - a stream in JSON, and out of it.
 *
 *     "stream":[{"id":"1-0","fields":{"name":"text"}}]
 *     "stream_state":{"last_id":"1-0","deleted_id":"0-0","added":1}
 *
 * Where a field comes twice, an entry has "pairs":[["name","text"],...]
 * instead. The state is optional on input, and is then derived from the
 * entries. It also has the consumer groups: stream_groups_json.h.
 */
#ifndef COMMON_TYPES_JSON_STREAM_JSON_H
#define COMMON_TYPES_JSON_STREAM_JSON_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

/* Replaces the trailer in the mutation that elements_json_read() encoded. */
enum status stream_json_read_state(
    const json_t *json, struct buffer *mutation, struct error *err) MUST_CHECK;

#endif
