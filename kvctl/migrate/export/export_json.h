/*
 * export_json - encodes an export as JSON lines: those of kvctl db dump,
 * without the sequence.
 *
 * A large collection takes up to three passes over its parts. The first decides
 * whether it needs base64, the second writes its elements, and the third the
 * deadlines of a hash's fields.
 *
 * A line is closed only when the next one begins, or the export ends, because
 * the first and the last have marks (kvctl/migrate/formats/import_json.h).
 */
#ifndef KVCTL_MIGRATE_EXPORT_EXPORT_JSON_H
#define KVCTL_MIGRATE_EXPORT_EXPORT_JSON_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/engine/types/json/value_json.h"

struct frame_export_item;
struct function_library;
struct listed_index;

/* Initially zeroed. */
struct export_json {
	bool has_open_line;
	bool has_closed_line; /* also from an interrupted run */
	/* Of a large collection: */
	bool needs_base64;
	bool has_deadlines; /* their member is open */
	struct value_json_writer writer;
};

void export_json_deinit(struct export_json *json);

void export_json_add_library(struct export_json *json,
    const struct function_library *library, struct buffer *out);

/* Appends the line of a key with a whole value. */
void export_json_add_value(struct export_json *json,
    const struct frame_export_item *item, struct buffer *out);

/* Passes count from 0. The item's type is the encoding of the parts. */
void export_json_add_part(struct export_json *json, unsigned pass,
    struct packed part, struct buffer *out);
void export_json_end_pass(struct export_json *json, unsigned pass,
    const struct frame_export_item *item, struct buffer *out);

/*
 * Replaces the beginning of a key's line by a whole line that has the same key
 * and database.
 */
void export_json_shorten_line(struct buffer *line);

void export_json_add_index(struct export_json *json,
    const struct listed_index *index, struct buffer *out);

/* Closes the last line. */
void export_json_finish(
    struct export_json *json, bool is_whole_store, struct buffer *out);

#endif
