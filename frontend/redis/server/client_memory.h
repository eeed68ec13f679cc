/*
 * client_memory - bounds what clients make a worker keep between requests:
 * subscriptions, CLIENT TRACKING prefixes, and the keys of blocked commands.
 *
 * Each worker also keeps the channel names of the other workers and nodes, so
 * these count towards its limit too.
 *
 * Threads  All on the loop's thread.
 * Limits   The setting limits.client_memory for a worker, but at most a quarter
 *          of its RLIMIT_DATA; half of that for one connection. A connection
 *          may always use CLIENT_MEMORY_BYTES_FREE, so that greedy clients
 *          cannot lock out ordinary ones. An anonymous client gets no more.
 */
#ifndef FRONTEND_REDIS_SERVER_CLIENT_MEMORY_H
#define FRONTEND_REDIS_SERVER_CLIENT_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

#define CLIENT_MEMORY_BYTES_FREE 4096u

struct resp;
struct resp_call;
struct settings;

struct client_memory {
	size_t bytes_max;
	size_t bytes; /* of all connections */
};

void client_memory_set_limit(
    struct client_memory *memory, const struct settings *settings);

/* Returns what a channel, pattern, prefix or key of this size is charged. */
size_t client_memory_of_name(size_t name_bytes);

/*
 * Returns true if the client of `call` may keep `bytes` more. Otherwise writes
 * the error reply.
 */
bool client_memory_admit(struct resp_call *call, size_t bytes);

void client_memory_add(struct resp *resp, size_t bytes);
void client_memory_remove(struct resp *resp, size_t bytes);

#endif
