/*
 * key_filter - the prefixes of the keys that the indexer follows.
 *
 * It is a trie whose nodes are hashed into a table, so it may pass other keys,
 * and any content is safe to use. The indexer publishes it as a file in the
 * runtime directory, and `storaged` applies it to the ring INDEX_FEED_NAME.
 */
#ifndef COMMON_ENGINE_FEED_KEY_FILTER_H
#define COMMON_ENGINE_FEED_KEY_FILTER_H

#include "common/base/slice.h"

#define INDEX_FEED_NAME "index-feed"
/* A release that changes the layout must use another name. */
#define KEY_FILTER_PATH "index/filter.1"
#define KEY_FILTER_NODES 16384U
#define KEY_FILTER_DEPTH 24U
#define KEY_FILTER_CONTINUES 1U
#define KEY_FILTER_ENDS 2U

struct key_filter {
	uint64_t sequence; /* at which the definitions were read */
	uint8_t nodes[KEY_FILTER_NODES];
};

static inline unsigned
key_filter_child(unsigned node, uint8_t byte)
{
	return ((node + 1) * 257 + byte) % KEY_FILTER_NODES;
}

static inline void
key_filter_add(struct key_filter *filter, uint8_t database, struct slice prefix)
{
	unsigned node = database;

	for (size_t i = 0; i < prefix.size && i < KEY_FILTER_DEPTH; i++) {
		filter->nodes[node] |= KEY_FILTER_CONTINUES;
		node = key_filter_child(node, prefix.data[i]);
	}
	filter->nodes[node] |= KEY_FILTER_ENDS;
}

static inline bool
key_filter_passes(
    const struct key_filter *filter, uint8_t database, struct slice key)
{
	unsigned node = database;

	for (size_t i = 0;
	     filter->nodes[node] == KEY_FILTER_CONTINUES && i < key.size; i++)
		node = key_filter_child(node, key.data[i]);
	return filter->nodes[node] >= KEY_FILTER_ENDS;
}

#endif
