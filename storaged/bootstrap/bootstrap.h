/*
 * bootstrap - makes the store of a node that stands alone, or of a checkpoint,
 * one that applies a replicated log, before the node is in a cluster.
 *
 * What was written without a log gets a place in one: an index and a term, in
 * the recovery point. The log that is begun for it has nothing up to there, so
 * that whoever joins later has to copy the tables.
 *
 * A store with a journal is a node's that may go on alone. It is changed only
 * where the data directory has the file STORE_BOOTSTRAP_NAME, by which somebody
 * has asked for it; or where it holds nothing: neither tables nor a client's
 * write.
 * A checkpoint has no journal, and opens alone as well as here.
 *
 * Durability  On STATUS_OK the store can be opened as a replicated one. After a
 *             crash at any point it is what it was, or that; then it is to be
 *             called again.
 * Failure     INVALID: the store stands alone, and nothing was changed. Others
 *             as they come, the data intact.
 * Threads     Any; nobody has the store open.
 */
#ifndef STORAGED_BOOTSTRAP_BOOTSTRAP_H
#define STORAGED_BOOTSTRAP_BOOTSTRAP_H

#include <stdbool.h>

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

/*
 * Returns true if a standalone store has tables, or a client's write in its
 * journal. Returns false if the store does not exist or cannot be opened.
 */
bool bootstrap_has_data(const struct engine_options *options);

#endif
