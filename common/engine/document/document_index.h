/*
 * document_index - finds items of large containers without scanning them again,
 * for a command that names many. A container is indexed at its first lookup.
 *
 * Ownership  Containers are known by their addresses, so the text must neither
 *            move nor change. An element takes 4 bytes, and a member 10.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_INDEX_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_INDEX_H

#include "common/codec/hash_table.h"
#include "common/engine/document/document_budget.h"
#include "common/engine/document/document_path.h"
#include "common/engine/document/document_value.h"

/* Indexing takes up to three passes, and a scan half a pass on average. */
#define DOCUMENT_INDEX_LOOKUPS_MIN 6U

/* A smaller container is scanned: its index could be larger than its text. */
#define DOCUMENT_INDEX_BYTES_MIN 1024U

/* A zeroed index is empty. */
struct document_index {
	struct hash_table by_address;
	struct indexed_container *containers;
};

/* Returns a key for a hash_table that no other address has. */
static inline uint64_t
document_address_key(struct slice value)
{
	return __builtin_bswap64(
	    (uintptr_t)value.data * UINT64_C(0x9e3779b97f4a7c15));
}

/* Returns true for the selectors that document_index_find() takes. */
static inline bool
document_index_suits(const struct path_selector *selector)
{
	return selector->kind == PATH_NAME || selector->kind == PATH_INDEX;
}

/* Returns false if `value` has no such item, or the budget is exhausted. */
bool document_index_find(struct document_index *index, struct slice value,
    const struct path_selector *selector, struct document_budget *budget,
    struct document_item *out);

/* The index is then empty. */
void document_index_deinit(struct document_index *index);

#endif
