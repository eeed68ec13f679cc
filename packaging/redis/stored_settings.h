/*
 * stored_settings - applies the options whose equivalents are kept in the
 * store: the password of the user "default", and the keyspace events.
 *
 * They are written before the node serves clients, so a changed password takes
 * effect at once, and the old one is never accepted again.
 */
#ifndef PACKAGING_REDIS_STORED_SETTINGS_H
#define PACKAGING_REDIS_STORED_SETTINGS_H

#include "packaging/redis/translation.h"

/* Creates the store if needed. Does nothing if neither option is set. */
enum status stored_settings_apply(const struct translation *translation,
    const char *store, struct error *err) MUST_CHECK;

#endif
