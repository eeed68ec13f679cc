/*
 * held_value - a collection, node or bucket that stays in the write set after
 * its batch, like a dirty page in a write-back cache.
 *
 * Each command of a script is a batch. If the store has apply_store.hold, it
 * gets a reference in place of the bytes. The next batch edits the same buffer,
 * and metadata is encoded only when a reader needs it.
 *
 * Ownership  A reference is valid until the store gets another version of the
 *            key, or the write set is reset. Its bytes are valid until the next
 *            batch. The store must copy them before a reset.
 */
#ifndef COMMON_ENGINE_APPLY_HELD_VALUE_H
#define COMMON_ENGINE_APPLY_HELD_VALUE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/slice.h"

struct apply_store;
struct large;
struct cell;
struct write_set;

/* Returns the value, which is empty if it is metadata that is not encoded. */
struct slice held_value_bytes(const struct cell *cell);

/* Returns such metadata, and NULL for any other value. */
const struct large *held_value_head(const struct cell *cell);

/* Encodes such metadata. Must not be called during a batch. */
void held_value_encode(struct write_set *set, struct cell *cell);

/* Commits the writes of a finished set, and gives them to the store. */
void held_values_emit(struct write_set *set, const struct apply_store *store);

/* Returns true if the set must be reset before its next batch. */
bool held_values_are_full(const struct write_set *set, size_t bytes_max);

#endif
