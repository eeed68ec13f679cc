/*
 * live_settings - the settings that a running worker takes without a restart.
 *
 * The supervisor sends the worker all of its settings again, and the worker
 * confirms them. A worker that is not ready, or for which any other setting
 * changes, is restarted instead.
 */
#ifndef SUPERVISOR_WORKERS_LIVE_SETTINGS_H
#define SUPERVISOR_WORKERS_LIVE_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

struct child;
struct config;
struct worker_plan;

/* Returns true if a running worker can change from one plan to the other. */
bool live_settings_suffice(
    const struct worker_plan *before, const struct worker_plan *after);

/* Sends a ready child the settings of its plan. It is killed if that fails. */
void live_settings_send(const struct config *config, struct child *child);

/*
 * Returns a number that changes with the token and CA files that the worker
 * gets as copies, because only root can read them.
 */
uint64_t live_settings_mark_copies(
    const struct config *config, const struct worker_plan *plan);

#endif
