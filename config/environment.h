/*
 * environment - settings in environment variables, KVSTORE_*.
 *
 * Failure  STATUS_INVALID; the text names the variable.
 */
#ifndef CONFIG_ENVIRONMENT_H
#define CONFIG_ENVIRONMENT_H

#include "common/base/buffer.h"
#include "common/base/status.h"

struct config;

/* Takes what is set in `environment` (environ); an empty value is none. */
enum status config_load_environment(struct config *config,
    char *const *environment, struct error *err) MUST_CHECK;

/*
 * Appends a line for each variable that does not name a setting. These are not
 * errors. The variables that Kubernetes creates for a service called kvstore
 * are omitted.
 */
void environment_list_ignored(char *const *environment, struct buffer *out);

#endif
