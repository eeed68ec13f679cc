/*
 * cursors - the unread rows of FT.AGGREGATE ... WITHCURSOR.
 *
 * Rows are kept in a form that suits both protocols: the number of pairs and
 * the size as 32-bit integers, and then the names and values in RESP2.
 * A cursor is a copy, so it pins neither a view nor a segment. Many rows go to
 * an unnamed file, as far as the disk has room, and the others stay in memory.
 *
 * Limits  Those of spool_file.h, and the disk's floor.
 */
#ifndef WORKERS_INDEXER_SEARCH_COMMAND_CURSORS_H
#define WORKERS_INDEXER_SEARCH_COMMAND_CURSORS_H

#include "common/codec/name_table.h"
#include "workers/indexer/search/command/search_command.h"

#define CURSOR_IDLE_MS_MAX 300000U
#define CURSOR_COUNT_DEFAULT 1000U
#define CURSOR_ROW_HEADER_BYTES 8U

/* The owner sets the first three members, and zeroes the rest. */
struct cursors {
	size_t bytes_max; /* in memory */
	const char *directory; /* of the file; NULL: there is none */
	uint64_t floor_bytes; /* that must stay free on its disk */
	size_t bytes;
	struct name_table table;
	struct spool_file *spool; /* open while it has rows */
};

/* The rows after the first reply, while they are computed. Begins as zeroes. */
struct cursor_rows {
	struct spool_buffer *spooled;
	struct buffer later; /* these follow the spooled ones */
	bool is_disk_short;
};

struct cursor_options {
	uint64_t count; /* of the rows in a reply */
	uint64_t idle_ms;
};

/*
 * Deletes the cursors that are idle for too long; all at UINT64_MAX. While the
 * disk is below its floor, also deletes those that are in the file.
 */
void cursors_expire(struct cursors *cursors, uint64_t now_ms);

/* Deletes the cursors of an index that was dropped or altered. */
void cursors_remove_index(struct cursors *cursors, uint64_t index_hash);

/* Makes the reply from all these rows. */
void cursors_write_rows(
    struct search_reply *reply, struct slice rows, uint64_t total);

/* Keeps a copy of one row. A failure is in the command's budget. */
void cursor_rows_add(
    struct cursor_rows *rows, struct search_command *command, struct slice row);
void cursor_rows_deinit(struct cursor_rows *rows);

/* Moves the rows, if any, to a new cursor, and adds its ID to the reply. */
void cursors_open(struct search_command *command, struct cursor_rows *rows,
    uint64_t total, const struct cursor_options *options);

#endif
