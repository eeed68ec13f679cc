/*
 * runtime_watch - notices that the runtime directory was removed under the
 * running server, and has it made again.
 *
 * In /dev/shm that happens: logind removes there what a user has when the user
 * logs out (RemoveIPC). What was in it can be rebuilt, so the workers that have
 * a socket there or memtables begin anew. Frontends go on, with their clients:
 * they look at the paths again (common/engine/lsm/view/view_reader.h).
 */
#ifndef SUPERVISOR_RUNTIME_WATCH_H
#define SUPERVISOR_RUNTIME_WATCH_H

struct supervisor;

/* Looks, and does it. Called in each turn: it costs next to nothing. */
void runtime_watch(struct supervisor *supervisor);

#endif
