/*
 * redis_connect - connects to a Redis. If Sentinel or a Redis Cluster decides
 * which server is the master, each connection looks that up again.
 */
#ifndef KVCTL_MIGRATE_SOURCE_REDIS_CONNECT_H
#define KVCTL_MIGRATE_SOURCE_REDIS_CONNECT_H

#include <stdint.h>

#include "common/base/status.h"

struct redis_address;
struct redis_client;

/*
 * Connects and logs in; `timeout_ms` is for that, and then for each reply. A
 * refused login is INVALID. The caller selects the database.
 */
enum status
redis_connect(const struct redis_address *address, uint64_t timeout_ms,
    struct redis_client **out, struct error *err) MUST_CHECK;

/* Copies the address, with the endpoint of the current master and no lookup. */
enum status redis_connect_resolve(const struct redis_address *address,
    struct redis_address *out, struct error *err) MUST_CHECK;

#endif
