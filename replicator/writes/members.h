/*
 * members - whether all members of the cluster take a batch: what one of them
 * cannot apply must not get into the log.
 */
#ifndef REPLICATOR_WRITES_MEMBERS_H
#define REPLICATOR_WRITES_MEMBERS_H

#include <stdint.h>

#include "common/base/status.h"

struct replicator;

/*
 * Checks a write that needs some features, in a log that has used others.
 * VERSION names a member that keeps the log below the floor, or is not known to
 * support a feature above it.
 */
enum status members_check(struct replicator *replicator, uint32_t used,
    uint32_t needed, struct error *err) MUST_CHECK;

/* VERSION names a member that is up, with a release that is too old. */
enum status members_check_releases(
    struct replicator *replicator, struct error *err) MUST_CHECK;

#endif
