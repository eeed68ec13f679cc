/*
 * stored_settings - applies the options whose equivalents are kept in the
 * store: the users, the password of "default", and the keyspace events.
 *
 * They are written before the node serves clients, so a changed password takes
 * effect at once, and the old one is never accepted again. The store's record
 * lists the events and denials, so that they are removed with their option.
 */
#ifndef WORKERS_LAUNCHER_STORED_SETTINGS_H
#define WORKERS_LAUNCHER_STORED_SETTINGS_H

#include "workers/launcher/store_record.h"
#include "workers/launcher/users.h"

/* Starts no server if there is nothing to apply or to remove. */
enum status stored_settings_apply(const struct translation *translation,
    const struct users *users, const char *store, struct store_record *record,
    struct error *err) MUST_CHECK;

#endif
