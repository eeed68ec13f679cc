/*
 * stream_groups_json - the consumer groups of a stream, as a member of its
 * "stream_state". A stream without groups has no such member.
 *
 *     "groups":[{"name":"g","last_id":"1-0","entries_read":1,"consumers":[
 *         {"name":"c","seen_ms":5,"active_ms":5,"pending":[
 *             {"id":"1-0","delivered_ms":5,"deliveries":1}]}]}]
 *
 * A name that is not UTF-8 is "name_b64". An unknown "entries_read" is -1, and
 * "active_ms" is 0 for a consumer that has received nothing.
 */
#ifndef COMMON_TYPES_JSON_STREAM_GROUPS_JSON_H
#define COMMON_TYPES_JSON_STREAM_GROUPS_JSON_H

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/types/stream.h"

/* Appends a comma and the member, if there are records among the elements. */
void stream_groups_json_append(struct buffer *out, struct slice elements);

/* Parses "1-0". Returns false for anything else. */
bool stream_json_read_id(const json_t *json, struct stream_id *out);

/* Appends the encoded records. `json` is the array, or NULL. */
enum status stream_groups_json_read(
    const json_t *json, struct buffer *row, struct error *err) MUST_CHECK;

#endif
