/*
 * script_system_writes - the writes to the system database that commit together
 * with a script or MULTI.
 *
 * A worker may write only the data of clients. So the frontend adds the texts
 * of new scripts to the worker's group, and also the effects of SCRIPT FLUSH
 * and CONFIG SET in a MULTI.
 *
 * Private to script_commit.c.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_SYSTEM_WRITES_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_SYSTEM_WRITES_H

#include <stdbool.h>

struct batch_builder;
struct script_call;

/* Returns true if a call that has run has such writes. */
bool script_system_writes_exist(const struct script_call *call);

/*
 * Returns true if the client has asked for one of them. Otherwise they only
 * keep the texts of EVAL for a later EVALSHA, and may be left out.
 */
bool script_system_writes_are_required(const struct script_call *call);

/* Adds them to the open group. Returns false if the batch is full. */
bool script_system_writes_add(
    const struct script_call *call, struct batch_builder *batch);

#endif
