/*
 * large_rebuild - rebuilds a large list, sorted set or stream from its
 * surviving elements, in order.
 *
 * A sorted set keeps the members that survive in either its tree or its hash.
 * If their scores differ, the hash wins.
 */
#ifndef STORAGED_INSPECT_LARGE_REBUILD_H
#define STORAGED_INSPECT_LARGE_REBUILD_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/status.h"
#include "common/engine/types/large.h"

struct offline_store;

/* A node or a bucket. */
struct rebuilt_entry {
	struct large_key key; /* in ELEMENTS_DATABASE */
	uint64_t sequence; /* of what is there; 0: there is nothing */
	enum value_type type;
	struct slice value; /* empty: it goes */
};

struct rebuilt {
	struct large head; /* without elements: the key goes, too */
	struct rebuilt_entry *entries; /* in any order */
	size_t count;
};

/* The result is allocated in `memory`. Always free out->entries. */
enum status
large_rebuild(const struct offline_store *store, const struct large *head,
    struct arena *memory, struct rebuilt *out, struct error *err) MUST_CHECK;

/* Replaces only the nodes of a value, by a tree of these unsorted elements. */
enum status large_rebuild_tree(const struct offline_store *store,
    const struct large *head, struct packed elements, struct arena *memory,
    struct rebuilt *out, struct error *err) MUST_CHECK;

#endif
