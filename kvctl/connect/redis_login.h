/*
 * redis_login - how a verb that takes the URL of a Redis connects there.
 */
#ifndef KVCTL_CONNECT_REDIS_LOGIN_H
#define KVCTL_CONNECT_REDIS_LOGIN_H

#include "common/base/status.h"

struct arguments;
struct redis_address;

/*
 * Takes the URL and the options --redis-*, which `out` borrows. The password is
 * that of --redis-password-file, else of the URL, else of REDISCLI_AUTH in the
 * environment, as for redis-cli.
 */
enum status redis_login_take(const struct arguments *arguments, const char *url,
    struct redis_address *out, struct error *err) MUST_CHECK;

#endif
