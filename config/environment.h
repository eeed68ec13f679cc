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

/*
 * Takes what is set in `environment` (environ); an empty value is none. Calls
 * environment_check_names() first.
 */
enum status config_load_environment(struct config *config,
    char *const *environment, struct error *err) MUST_CHECK;

/*
 * Refuses a variable with a value whose name is nearly that of a setting of the
 * server, of kvctl or of the Redis image. The variables that Kubernetes creates
 * for services pass.
 */
enum status
environment_check_names(char *const *environment, struct error *err) MUST_CHECK;

/*
 * Appends a line for each variable that does not name such a setting, and is
 * not Kubernetes's. It may belong to another program.
 */
void environment_list_ignored(char *const *environment, struct buffer *out);

#endif
