/*
 * reply_json - converts a node's reply to JSON. Strings, integers, arrays and
 * nulls keep their type. Of RESP3 it also takes doubles, and maps whose names
 * are strings.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_RESP_REPLY_JSON_H
#define COMMON_PROTOCOLS_RESP_REPLY_JSON_H

#include <stdbool.h>

#include "common/base/buffer.h"

/*
 * Appends {"result":...} or {"error":"..."} for one whole reply, as Upstash's
 * REST API does. An error inside an array has the second form.
 *
 * With `is_base64` all strings are encoded, except a reply that is the status
 * OK. Otherwise a reply with a string that is not UTF-8 gets an `error`, and
 * the encoded result as `result_b64`: the command has run, so the client must
 * not lose its result.
 */
void reply_json_append(struct buffer *out, struct slice reply, bool is_base64);

/*
 * Returns true if the JSON of a reply takes at most about `room` bytes, in any
 * of these forms. Escapes can make it six times as large as the reply.
 */
bool reply_json_fits(struct slice reply, bool is_base64, size_t room);

/* Appends {"NAME":...}, or {"NAME_b64":...} with all strings encoded. */
void
reply_json_append_as(struct buffer *out, const char *name, struct slice reply);

/* Appends the bare value for people to read, as json_text_append() does. */
void reply_json_append_readable(struct buffer *out, struct slice reply);

#endif
