/*
 * variables - the environment of redis-server, and that of the server which it
 * executes.
 */
#ifndef WORKERS_LAUNCHER_VARIABLES_H
#define WORKERS_LAUNCHER_VARIABLES_H

#include "workers/launcher/translation.h"

/* Returns true if the variable, or the one that ends in _FILE, is set. */
bool variables_is_set(const char *prefix, const char *suffix);

/*
 * Appends the line in the file that NAME_FILE names, or else the value of NAME,
 * and a NUL. Appends nothing if neither is set.
 */
enum status variables_read(
    const char *name, struct buffer *out, struct error *err) MUST_CHECK;

/*
 * Adds the environment to the translation: a password, unless `requirepass` has
 * set one, and the KVSTORE_ settings, which override options. The password is
 * stored in `memory`. Removes the variables that are not for the server.
 */
enum status variables_import(struct translation *translation,
    struct buffer *memory, struct error *err) MUST_CHECK;

/* Sets a variable for each translated setting. */
void variables_export(const struct config *config);

#endif
