/*
 * collection_sweep - deletes the elements of large collections that no key owns
 * any more, as after FLUSHDB.
 *
 * The leader's collector does that in its own time. `kvctl compact` cannot wait
 * for it, so it runs the same scan on the local store. The store checks each
 * deletion again when it applies it, so both may run at once.
 */
#ifndef KVCTL_NODE_COLLECTION_SWEEP_H
#define KVCTL_NODE_COLLECTION_SWEEP_H

#include "common/base/status.h"

struct kvctl;

/* On success, the local node has applied all deletions. */
enum status
collection_sweep(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

#endif
