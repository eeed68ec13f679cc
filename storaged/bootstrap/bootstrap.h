/*
 * bootstrap - converts the store of a standalone node, or of a checkpoint, to
 * one that applies a replicated log, before the node joins a cluster.
 *
 * Data that was written without a log is assigned a log position, an index and
 * a term, in the recovery point. The new log has no entries up to there, so any
 * member that joins later has to copy the tables.
 *
 * A store with a journal belongs to a node that may continue standalone. It is
 * converted only if that was requested by the file STORE_BOOTSTRAP_NAME in the
 * data directory, or if it is empty, with neither tables nor client writes. A
 * checkpoint has no journal, and can be opened either way. Its sequence jumps
 * when it founds a cluster (rewound.h).
 *
 * Durability  On STATUS_OK the store can be opened as a replicated one. After a
 *             crash at any point it is either unchanged or converted; call this
 *             again.
 * Failure     INVALID: the store is standalone, and nothing was changed. Other
 *             errors are passed on, with the data intact.
 * Threads     Any; the store must not be open.
 */
#ifndef STORAGED_BOOTSTRAP_BOOTSTRAP_H
#define STORAGED_BOOTSTRAP_BOOTSTRAP_H

#include "common/base/status.h"

struct engine_options;

/* The first index that such a store can have, and its term. */
#define BOOTSTRAP_INDEX 2
#define BOOTSTRAP_TERM 1

/*
 * `options` are those of a replicated store. That of a member is left as it is.
 */
enum status bootstrap_prepare(
    const struct engine_options *options, struct error *err) MUST_CHECK;

#endif
