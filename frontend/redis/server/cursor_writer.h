/*
 * cursor_writer - stores the cursors of SCAN for the clients of a frontend.
 *
 * A cursor is written through the frontend's write client, and shares its sync
 * with other writes. The SCAN waits meanwhile, and runs again when the result
 * has come. SCAN must stay available while writes are not, so after a refusal,
 * a lost leader or a timeout the cursor goes to the node's cache instead
 * (frontend/redis/commands/keys/cursor_cache.h).
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SERVER_CURSOR_WRITER_H
#define FRONTEND_REDIS_SERVER_CURSOR_WRITER_H

#include <stdbool.h>

#include "common/base/slice.h"

struct cursor_writer;
struct resp;
struct scan_cursor_store;
struct tcp_shared;

struct cursor_writer *cursor_writer_create(struct tcp_shared *tcp);

/* Call after the sessions are closed. Accepts NULL. */
void cursor_writer_close(struct cursor_writer *writer);

/* Returns the cursor store for the calls of all sessions; borrowed. */
const struct scan_cursor_store *
cursor_writer_store(const struct cursor_writer *writer);

/*
 * Returns true if the connection's read-only MULTI has a SCAN whose cursor can
 * be stored. That takes a script worker: in the frontend a transaction cannot
 * wait, and its cursors only go to the cache.
 */
bool cursor_writer_would_store(struct resp *resp);

/* Detaches a closing connection from the write that it waits for. */
void cursor_writer_forget(struct resp *resp);

/*
 * Caches and submits the cursors in a script's notes (script_message.h).
 * Their write has ended when a later write of this worker has its result.
 * Returns false if there are none, or if they cannot be written now.
 */
bool cursor_writer_save_notes(struct cursor_writer *writer, struct slice notes);

#endif
