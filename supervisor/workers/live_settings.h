/*
 * live_settings - applies changed settings to a running worker.
 *
 * The supervisor sends the worker all of its settings again, and the worker
 * confirms them. A worker that is not ready, or for which a setting changes
 * that is not live (common/worker/schema.def), is restarted instead.
 */
#ifndef SUPERVISOR_WORKERS_LIVE_SETTINGS_H
#define SUPERVISOR_WORKERS_LIVE_SETTINGS_H

#include <stdint.h>

struct child;
struct config;
struct worker_plan;

/* Sends a ready child the settings of its plan. It is killed if that fails. */
void live_settings_send(const struct config *config, struct child *child);

/*
 * Returns a number that changes with the token and CA files that the worker
 * gets as copies, because only root can read them.
 */
uint64_t live_settings_mark_copies(
    const struct config *config, const struct worker_plan *plan);

#endif
