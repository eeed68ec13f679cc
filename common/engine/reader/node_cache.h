/*
 * node_cache - decoded nodes of large trees, which spare a search its lookups
 * and its linear scans (README.md, "Decoded nodes").
 *
 * Failure    Errors of the store pass through, and nothing is kept of them.
 * Ownership  An opened node is borrowed until the next call.
 * Threads    None inside: a cache belongs to one thread.
 * Limits     NODE_CACHE_BYTES_MAX, scaled down by the memory budget.
 */
#ifndef COMMON_ENGINE_READER_NODE_CACHE_H
#define COMMON_ENGINE_READER_NODE_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/types/tree.h"

/* The inner nodes of about 5 million members. */
#define NODE_CACHE_BYTES_MAX (8U << 20U)

struct large;
struct node_cache;
struct tcp_store;

/* One committed state of a list, a sorted set or a stream. */
struct cached_tree {
	struct node_cache *cache;
	const struct tcp_store *store;
	const struct large *large;
	uint64_t sequence; /* of its metadata */
};

struct node_cache *node_cache_create(void);

/* Accepts NULL. */
void node_cache_close(struct node_cache *cache);

/* Drops all nodes, and sets the limit of their memory. */
void node_cache_resize(struct node_cache *cache, size_t bytes_max);

/* Returns the memory that the nodes and their table use. */
size_t node_cache_bytes(const struct node_cache *cache);

/*
 * Sequences identify data only within one epoch. A later epoch drops all nodes.
 * Returns false for an earlier one, whose reader must not use the cache.
 */
bool node_cache_enter(struct node_cache *cache, uint64_t epoch);

/* Counts searches of the state. Returns true if they should use the cache. */
bool node_cache_admits(const struct cached_tree *tree, unsigned search_count);

/* The open() of struct tree_cache, with a cached_tree as its context. */
enum status node_cache_open(void *context, uint32_t number, uint32_t level,
    struct tree_node *out, struct error *err) MUST_CHECK;

#endif
