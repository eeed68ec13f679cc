/*
 * source_replicas - makes the replicas of a source refuse writes after a
 * promotion, and undoes that. Redis does not replicate settings, so a failover
 * would otherwise reopen a source that the cutover has closed.
 *
 * Failure    A replica that is down, or refuses the master's login or CONFIG,
 *            is reported with the remedy. It does not stop the cutover.
 * Ownership  The master and its login are borrowed.
 */
#ifndef KVCTL_MIGRATE_SOURCE_SOURCE_REPLICAS_H
#define KVCTL_MIGRATE_SOURCE_SOURCE_REPLICAS_H

#include "kvctl/migrate/source/redis_source.h"

struct source_replica;

/* Zeroed, except for the first two fields. */
struct source_replicas {
	struct redis_source *master;
	void (*report)(const char *format, ...) PRINTF_LIKE(1, 2);
	struct source_replica **all;
	unsigned count;
};

void source_replicas_deinit(struct source_replicas *replicas);

/*
 * Connects to the master's replicas, to theirs, and to the disconnected ones
 * that a Redis Cluster lists. Warns of each one that cannot be closed.
 */
void source_replicas_check(struct source_replicas *replicas);

/* Returns the next address that a warning has named, or NULL. Start at 0. */
const char *source_replicas_next_open(
    const struct source_replicas *replicas, unsigned *index);

/* Finds the replicas, and calls redis_source_refuse_writes() for each. */
void source_replicas_refuse_writes(struct source_replicas *replicas);

/* Finds the replicas, and restores the settings that a cutover has changed. */
void source_replicas_allow_writes(struct source_replicas *replicas);

#endif
