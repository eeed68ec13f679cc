/*
 * advice - commands that kvctl suggests. Pasted into a shell, they must reach
 * the node and the database that the user has addressed.
 */
#ifndef KVCTL_CLI_ADVICE_H
#define KVCTL_CLI_ADVICE_H

#include "common/base/attributes.h"

#define ADVICE_BYTES_MAX 1024

struct arguments;

struct advice {
	char text[ADVICE_BYTES_MAX];
};

/*
 * Sets what later advice names. Both are borrowed, and may be NULL. `variable`
 * has the endpoints of the environment if the verb uses them, since they may
 * have been set for this one command.
 */
void advice_set_store(const struct arguments *arguments, const char *variable);

/*
 * Returns "kvctl", the formatted verb and arguments, and those of this run's
 * --endpoint, --data-dir and --db that the verb accepts. If the verb cannot use
 * the endpoint, the text says on which host to run it.
 */
struct advice advice_format(const char *format, ...) PRINTF_LIKE(1, 2);

/* An argument for "%s". It is valid until the end of the full expression. */
#define ADVICE(...) (advice_format(__VA_ARGS__).text)

#endif
