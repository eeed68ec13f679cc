/*
 * old_watch - visits the addresses that `kvctl shard rejoin` has recorded
 * (old_instance.h), each by a short-lived thread, until its record expires.
 *
 * Ownership  The state and the settings are borrowed.
 * Threads    One caller. Only closing waits for the visits.
 */
#ifndef WORKERS_SHARDER_OLD_WATCH_H
#define WORKERS_SHARDER_OLD_WATCH_H

#include <stdint.h>

#include "common/base/slice.h"

struct old_watch;
struct settings;
struct sharder_state;

struct old_watch *
old_watch_create(struct sharder_state *state, const struct settings *settings);

void old_watch_close(struct old_watch *watch);

/* Watches the address for `ttl_ms` from now, at least. */
void
old_watch_add(struct old_watch *watch, struct slice address, uint64_t ttl_ms);

/* Collects results, and starts the visits that are due. */
void old_watch_run(struct old_watch *watch);

#endif
