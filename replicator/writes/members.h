/*
 * members - whether all members of the cluster take a batch: what one of them
 * cannot apply must not get into the log.
 */
#ifndef REPLICATOR_WRITES_MEMBERS_H
#define REPLICATOR_WRITES_MEMBERS_H

#include <stdint.h>

#include "common/base/status.h"

struct batch;
struct replicator;

/*
 * Checks a batch for a log that has `used` some features.
 * VERSION names a member that keeps the log below the floor, or is not known to
 * support a feature above it. NOT_LEADER: this node was removed, or
 * members_check_voters() fails.
 */
enum status members_check(struct replicator *replicator, uint32_t used,
    const struct batch *batch, struct error *err) MUST_CHECK;

/*
 * Returns NOT_LEADER while a new cluster lacks the voters for its quorum.
 * Registrations and the raise to the floor pass: they hold no client's data.
 */
enum status members_check_voters(struct replicator *replicator, uint32_t used,
    const struct batch *batch, struct error *err) MUST_CHECK;

/* VERSION names a member that is up, with a release that is too old. */
enum status members_check_releases(
    struct replicator *replicator, struct error *err) MUST_CHECK;

#endif
