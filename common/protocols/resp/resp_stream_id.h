/*
 * resp_stream_id - a stream ID as the text of a command or a reply.
 */
#ifndef COMMON_PROTOCOLS_RESP_RESP_STREAM_ID_H
#define COMMON_PROTOCOLS_RESP_RESP_STREAM_ID_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/types/stream.h"

/* An ID that is only a time gets the sequence `number`. False: invalid. */
bool
resp_parse_stream_id(struct slice text, uint64_t number, struct stream_id *out);

#endif
