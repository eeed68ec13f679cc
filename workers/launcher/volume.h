/*
 * volume - decides whose data a node serves: the store's, the RDB file's or the
 * AOF's. docs/start/redis-image.md has the rules.
 *
 * Failure  STATUS_INVALID: the operator must choose; the choices are logged.
 *          STATUS_CORRUPT: the store is damaged; the remedies are logged.
 *          Others as in first_import.h.
 */
#ifndef WORKERS_LAUNCHER_VOLUME_H
#define WORKERS_LAUNCHER_VOLUME_H

#include "workers/launcher/store_record.h"

/* Afterwards `store` exists in the working directory. Fills a zeroed record. */
enum status
volume_prepare(const struct translation *translation, const char *store,
    struct store_record *record, struct error *err) MUST_CHECK;

#endif
