/*
 * script_cursors - the cursors of SCAN inside a script or transaction.
 *
 * A new cursor is kept in memory, so a script can iterate without waiting for a
 * write. The script may also return the cursor to its client. So each one goes
 * into the script's notes, and the frontend saves them before it replies
 * (frontend/redis/server/cursor_writer.h).
 *
 * Cursors of earlier calls are read past the overlay. They never change, and
 * are not part of the read set.
 */
#ifndef WORKERS_SCRIPT_SCRIPT_CURSORS_H
#define WORKERS_SCRIPT_SCRIPT_CURSORS_H

struct buffer;
struct cursor_cache;
struct scan_cursor_store;
struct script_cursors;
struct tcp_store;

/* Borrows the store, and the buffer to which it adds its notes. */
struct script_cursors *
script_cursors_create(const struct tcp_store *store, struct buffer *notes);

/* Accepts NULL. */
void script_cursors_close(struct script_cursors *cursors);

/* Sets the node's cache, which is borrowed and may be NULL. */
void script_cursors_set_cache(
    struct script_cursors *cursors, struct cursor_cache *cache);

/* Forgets the last request's cursors, and returns the store for the next. */
const struct scan_cursor_store *
script_cursors_begin(struct script_cursors *cursors);

#endif
