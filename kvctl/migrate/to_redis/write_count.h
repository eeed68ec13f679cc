/*
 * write_count - the number of commands that have written keys of a Redis since
 * its start, by INFO commandstats.
 *
 * An export knows how many it has sent. Any others are writes of clients, whose
 * data is newer than the node's. The count does not tell which keys they wrote.
 */
#ifndef KVCTL_MIGRATE_TO_REDIS_WRITE_COUNT_H
#define KVCTL_MIGRATE_TO_REDIS_WRITE_COUNT_H

#include <stdint.h>

#include "common/base/slice.h"

/* Takes the reply to INFO commandstats. */
uint64_t write_count_parse(struct slice info);

#endif
