/*
 * save_clients - the saver's socket, and the requests that wait on it.
 *
 * Requests that arrive during a save wait for the next one, because its
 * snapshot may lack their clients' writes. As in Redis, BGSAVE is refused
 * during a background save. A resent request starts no second save (FORMAT.md).
 *
 * Threads  All on the loop's thread.
 * Limits   IPC_REQUESTS_MAX requests; more wait in their connections.
 */
#ifndef WORKERS_SAVER_SAVE_CLIENTS_H
#define WORKERS_SAVER_SAVE_CLIENTS_H

#include <stdbool.h>

#include "common/base/status.h"

struct loop;
struct loop_task;
struct save_clients;

/* Defers `start` whenever a save is wanted and none is running. */
enum status save_clients_create(struct loop *loop,
    const char *runtime_directory, struct loop_task *start,
    struct save_clients **out, struct error *err) MUST_CHECK;

/* Call also if save_clients_create() has failed. Accepts NULL. */
void save_clients_close(struct save_clients *clients);

/* Returns true if no save is running or requested. */
bool save_clients_is_idle(const struct save_clients *clients);

/* Requests a background save for which no client waits. */
void save_clients_schedule(struct save_clients *clients);

/* Call when the snapshot is taken. It serves all requests that have arrived. */
void save_clients_note_start(struct save_clients *clients);

/* Call when a save has ended, or has failed to start. */
void
save_clients_note_end(struct save_clients *clients, const struct error *result);

#endif
