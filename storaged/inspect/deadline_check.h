/*
 * deadline_check - compares the tree of field deadlines of a large hash with
 * its buckets, and rebuilds the tree from them
 * (common/engine/types/hash_fields.h).
 *
 * The buckets are authoritative: a field is never without its own deadline.
 */
#ifndef STORAGED_INSPECT_DEADLINE_CHECK_H
#define STORAGED_INSPECT_DEADLINE_CHECK_H

#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/status.h"
#include "common/engine/types/large.h"
#include "storaged/inspect/large_rebuild.h"

struct offline_store;

/* Adds the number of damaged nodes to *damaged, and 1 for a mismatch. */
enum status deadline_check_run(const struct offline_store *store,
    const struct large *hash, uint64_t *damaged, struct error *err) MUST_CHECK;

/* As large_rebuild(), but only the tree and its part of the metadata. */
enum status deadline_check_rebuild(const struct offline_store *store,
    const struct large *hash, struct arena *memory, struct rebuilt *out,
    struct error *err) MUST_CHECK;

#endif
