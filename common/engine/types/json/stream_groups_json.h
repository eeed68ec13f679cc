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
#ifndef COMMON_ENGINE_TYPES_JSON_STREAM_GROUPS_JSON_H
#define COMMON_ENGINE_TYPES_JSON_STREAM_GROUPS_JSON_H

#include <jansson.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/types/group_table.h"
#include "common/engine/types/stream.h"

/* Appends a comma and the member, if there are records among the elements. */
void stream_groups_json_append(struct buffer *out, struct slice elements);

/* Parses "1-0". Returns false for anything else. */
bool stream_json_read_id(const json_t *json, struct stream_id *out);

/* Appends the encoded records. `json` is the array, or NULL. */
enum status stream_groups_json_read(
    const json_t *json, struct buffer *row, struct error *err) MUST_CHECK;

/*
 * The steps of that function, for groups that are too large to parse at once.
 * Each adds records to the table, or returns false if the JSON is invalid.
 * `record` gets the fields of a group, and then those of each of its consumers;
 * its names are borrowed from the JSON or the table.
 */
bool stream_groups_json_add_group(
    const json_t *json, struct group_record *record, struct group_table *table);
bool stream_groups_json_add_consumer(
    const json_t *json, struct group_record *record, struct group_table *table);
bool stream_groups_json_add_pending(const json_t *list,
    const struct group_record *consumer, struct group_table *table);

/* Appends the records if all steps were valid, and frees the table. */
enum status stream_groups_json_finish(struct group_table *table, bool is_valid,
    struct buffer *row, struct error *err) MUST_CHECK;

#endif
