/*
 * import_rows - builds values from commands that add elements, as in Redis's
 * AOF, where all those of a key are consecutive: a row.
 *
 * A row becomes one write of the whole value, which is idempotent. So are
 * further additions to a hash, set or sorted set. A second row for a list or a
 * stream is refused.
 *
 * Ownership  Results are borrowed until the next row begins.
 */
#ifndef KVCTL_MIGRATE_FORMATS_IMPORT_ROWS_H
#define KVCTL_MIGRATE_FORMATS_IMPORT_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/codec/hash_table.h"
#include "common/engine/types/stream.h"
#include "common/engine/types/value_type.h"

struct frame_request;

struct import_rows {
	bool is_under_way;
	bool has_any; /* something was right in it */
	enum value_type type;
	uint8_t database;
	struct buffer key;
	struct buffer list;
	struct stream_state state; /* of a stream */
	struct hash_table seen; /* the keys that have had a row */
};

void import_rows_deinit(struct import_rows *rows);

/* Returns the type that the command adds elements to; STRING if none. */
enum value_type import_rows_type(struct slice command);

/* Whether the command is one of the row under way. */
bool import_rows_continues(const struct import_rows *rows, uint8_t database,
    const struct slice *arguments, uint32_t count);

/* Adds the elements of a command; INVALID if it is not as an AOF has it. */
enum status import_rows_add(struct import_rows *rows, uint8_t database,
    const struct slice *arguments, uint32_t count,
    struct error *err) MUST_CHECK;

/* Ends the row; false if none is under way. */
bool import_rows_take(struct import_rows *rows, struct frame_request *out);

#endif
