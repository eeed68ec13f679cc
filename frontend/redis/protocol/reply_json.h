/*
 * reply_json - converts a RESP2 reply to JSON, in the form of Upstash's REST
 * API. Strings, integers, arrays and nulls keep their type.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_REDIS_PROTOCOL_REPLY_JSON_H
#define FRONTEND_REDIS_PROTOCOL_REPLY_JSON_H

#include <stdbool.h>

#include "common/base/buffer.h"

/*
 * Appends {"result":...} or {"error":"..."} for one whole reply, such as
 * resp_reply_take() returns. An error inside an array has the second form.
 *
 * With `is_base64` all strings are encoded, except a reply that is the status
 * OK. Otherwise a reply with a string that is not UTF-8 gets an `error`, and
 * the encoded result as `result_b64`: the command has run, so the client must
 * not lose its result.
 */
void reply_json_append(struct buffer *out, struct slice reply, bool is_base64);

#endif
