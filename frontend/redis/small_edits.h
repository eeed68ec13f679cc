/*
 * small_edits - recognizes a transaction that is too small to need the estimate
 * of tcp_copies.h, at a quarter of that estimate's cost.
 */
#ifndef FRONTEND_REDIS_SMALL_EDITS_H
#define FRONTEND_REDIS_SMALL_EDITS_H

#include <stdbool.h>

#include "common/engine/command/batch.h"

struct tcp_store;

#define SMALL_EDITS_COUNT_MAX 16u
#define SMALL_EDIT_BYTES_MAX 1024u
#define SMALL_EDITS_VALUE_BYTES_MAX (32u << 10)

/* An edit is estimated to rewrite at most about 20 times its value. */
#define SMALL_EDITS_REWRITTEN_BYTES_MAX (SMALL_EDITS_COUNT_MAX << 20)

/*
 * Returns true if the commands are few and short, and rewrite only small
 * values. Their estimate then has no `returned` bytes, no `reads_chunks`, and
 * at most SMALL_EDITS_REWRITTEN_BYTES_MAX. Returns false if a lookup fails.
 */
bool
small_edits_match(struct batch_cursor commands, const struct tcp_store *store);

#endif
