/*
 * live_compare_large - compares a value that is too large for one reply, piece
 * by piece, so that neither server is blocked for long.
 *
 * Each piece is read from the source together with the value's length, and from
 * the node when the replication stream has reached that point. So concurrent
 * writes cause no false difference, but an element that they move into a piece
 * which is already compared is not checked.
 */
#ifndef FRONTEND_KVCTL_LIVE_LIVE_COMPARE_LARGE_H
#define FRONTEND_KVCTL_LIVE_LIVE_COMPARE_LARGE_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "frontend/migration/value_digest.h"

struct comparison;

/* Compares the content of a string or a collection, but not its deadline. */
enum status large_compare(struct comparison *comparison, struct slice key,
    enum value_kind kind, bool *is_equal, struct error *err) MUST_CHECK;

/* Compares the pending piece, if the stream has reached its point. */
enum status large_compare_on_stop(struct comparison *comparison,
    uint64_t position, struct error *err) MUST_CHECK;

#endif
