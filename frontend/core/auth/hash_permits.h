/*
 * hash_permits - limits how many passwords the workers of a node hash at a
 * time, because each hash takes 16 or 128 MiB.
 *
 * A permit is a locked byte of a file in the runtime directory, so a worker
 * that dies releases its permit. The first byte is a turnstile: only its holder
 * takes a permit, so a busy worker cannot starve the others.
 *
 * Failure    Without the file there is no limit. A stuck worker holds its
 *            permit until the supervisor kills it for its missing heartbeat.
 * Threads    One struct hash_permits for each thread that hashes.
 */
#ifndef FRONTEND_CORE_AUTH_HASH_PERMITS_H
#define FRONTEND_CORE_AUTH_HASH_PERMITS_H

#include <stdbool.h>

struct hash_permits {
	int fd; /* -1: no limit */
	unsigned count;
};

/* Call before the sandbox is entered. A `count` of 0 means no limit. */
void hash_permits_open(
    struct hash_permits *permits, const char *directory, unsigned count);

void hash_permits_close(struct hash_permits *permits);

/*
 * Waits for one permit, or for all if the hash is larger than a permit. Returns
 * false if the caller may not hash after `wait_ms`.
 */
bool hash_permits_acquire(
    const struct hash_permits *permits, bool needs_all, unsigned wait_ms);

void hash_permits_release(const struct hash_permits *permits);

#endif
