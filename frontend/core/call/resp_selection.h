/*
 * resp_selection - one page of a SCAN in hash order, and its next cursor.
 *
 * This kind of iteration needs no state besides its cursor. SCAN uses it where
 * it cannot store a cursor (frontend/redis/commands/keys/resp_scan.c).
 *
 * The position of a key is the upper 53 bits of its hash, so a client can keep
 * it in a double. A call with cursor C passes over all keys, and selects those
 * with the smallest positions from C on. The next cursor is the smallest
 * position that the pass rejected, or 0 if it rejected none.
 *
 *   - The iteration ends: a position is rejected only if a smaller one is
 *     selected, so the cursors ascend.
 *   - A key that exists throughout is returned exactly once. Its position never
 *     changes, and is in [C, next C) for exactly one call, whose pass meets the
 *     key however many runs it takes.
 *
 * Each pass costs time for every key, so a page covers at least 1/64 of all
 * positions, even if that is more than the client's COUNT. An iteration thus
 * takes at most 64 calls, as long as a page stays within the limits.
 *
 * Limits  RESP_SELECTION_KEYS_MAX keys and RESP_SELECTION_BYTES_MAX bytes of
 *         keys; only keys that share one position may exceed them.
 */
#ifndef FRONTEND_CORE_CALL_RESP_SELECTION_H
#define FRONTEND_CORE_CALL_RESP_SELECTION_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

#define RESP_POSITION_BITS 53
#define RESP_SELECTION_KEYS_MAX (1u << 18)
#define RESP_SELECTION_BYTES_MAX (16u << 20)

struct resp_selection;

/*
 * Begins the pass of a call with this cursor and COUNT, at least 1. Only the
 * upper `position_bits` of positions and cursors are used; the others are 0.
 */
struct resp_selection *resp_selection_create(
    uint64_t cursor, unsigned position_bits, uint64_t count_wanted);

/* Frees; NULL is allowed. */
void resp_selection_close(struct resp_selection *selection);

/* Shows a key to the selection, which copies it or turns it away. */
void resp_selection_offer(struct resp_selection *selection, struct slice key);

/* After the pass: the cursor of the next call, or 0. */
uint64_t resp_selection_cursor(const struct resp_selection *selection);

/* After the pass: how many keys are selected, and each, in no order. */
size_t resp_selection_count(const struct resp_selection *selection);
struct slice
resp_selection_key(const struct resp_selection *selection, size_t index);

#endif
