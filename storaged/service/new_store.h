/*
 * new_store - adds FEATURE_APPLY_V2 to a standalone store that this release
 * created, just before the first write of a client.
 *
 * The store stays empty until then, so that the node can still join a cluster.
 * A marker file keeps the intent across restarts. Clusters:
 * replicator/apply/table_format.h.
 */
#ifndef STORAGED_SERVICE_NEW_STORE_H
#define STORAGED_SERVICE_NEW_STORE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/status.h"
#include "common/os/path.h"

struct engine;
struct engine_options;
struct engine_request;

struct new_store {
	char directory[PATH_BYTES_MAX];
	bool awaits_write;
};

/* Call before the engine is opened. Sets options->first_features. */
enum status new_store_init(struct new_store *store,
    struct engine_options *options, struct error *err) MUST_CHECK;

/*
 * Call while `awaits_write`, or if the requests need the feature first, before
 * the engine gets them. If the disk refuses the upgrade, the next call retries
 * it. Fails only if the engine has.
 */
enum status new_store_upgrade(struct new_store *store, struct engine *engine,
    const struct engine_request *requests, size_t count,
    struct error *err) MUST_CHECK;

#endif
