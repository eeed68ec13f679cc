/*
 * bitnami - turns the variables and mounted files of Bitnami's Redis and Valkey
 * images into directives. variables.h handles the password.
 *
 * Each variable REDIS_X may also be VALKEY_X, and either may end in _FILE.
 */
#ifndef WORKERS_LAUNCHER_BITNAMI_H
#define WORKERS_LAUNCHER_BITNAMI_H

#include "workers/launcher/directives.h"

/*
 * Like directives_load(), with the directives of the environment around those
 * of the arguments. Appends the value of REDIS_DISABLE_COMMANDS to `disabled`.
 */
enum status bitnami_load(struct directives *directives, char *const *arguments,
    struct buffer *disabled, struct error *err) MUST_CHECK;

#endif
