/*
 * cursors - the unread rows of FT.AGGREGATE ... WITHCURSOR.
 *
 * Rows are kept in a form that suits both protocols: the number of pairs and
 * the size as 32-bit integers, and then the names and values in RESP2.
 */
#ifndef FRONTEND_SEARCH_COMMAND_CURSORS_H
#define FRONTEND_SEARCH_COMMAND_CURSORS_H

#include "common/codec/name_table.h"
#include "frontend/search/command/search_command.h"

#define CURSOR_IDLE_MS_MAX 300000U
#define CURSOR_COUNT_DEFAULT 1000U
#define CURSOR_ROW_HEADER_BYTES 8U

/* The owner sets `bytes_max`, and zeroes the rest. */
struct cursors {
	size_t bytes_max;
	size_t bytes;
	struct name_table table;
};

struct cursor_options {
	uint64_t count; /* of the rows in a reply */
	uint64_t idle_ms;
};

/* Deletes the cursors that are idle for too long; all at UINT64_MAX. */
void cursors_expire(struct cursors *cursors, uint64_t now_ms);

/* Deletes the cursors of an index that was dropped or altered. */
void cursors_remove_index(struct cursors *cursors, uint64_t index_hash);

/* Consumes up to `count` rows, and makes the reply from them. */
void cursors_write_rows(struct search_reply *reply, struct slice *rows,
    uint64_t count, uint64_t total);

/* Makes the first reply of a cursor, and keeps a copy of the other rows. */
void cursors_open(struct search_command *command, struct slice rows,
    uint64_t total, const struct cursor_options *options);

#endif
