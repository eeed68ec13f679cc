/*
 * The table is direct-mapped, and each node is one allocation. While memory is
 * short, a hand goes around the table and drops whatever it finds.
 */
#include "common/engine/reader/node_cache.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/engine/command/key_space.h"
#include "common/engine/reader/tcp_store.h"
#include "common/engine/types/large.h"

/* Nodes are split at about 1 KiB. Only very long members make larger ones. */
#define ROW_BYTES_MAX 2048U
#define ITEMS_MAX (ROW_BYTES_MAX / (1 + SCORE_BYTES))

/* A node takes about 1.3 KiB, so a full cache uses a fifth of its slots. */
#define BYTES_PER_SLOT 256U

/* Decoding a path costs about as much as two searches without the cache. */
#define UNCACHED_SEARCHES 2U
#define STATE_SLOTS 256U

struct node {
	uint64_t version; /* of its collection */
	uint64_t valid_sequence; /* of metadata with which it is current */
	uint64_t sequence; /* of its own entry */
	uint32_t number;
	uint32_t level;
	struct tree_node opened;
	struct tree_item items[]; /* followed by the row */
};

/* A state that was read recently. */
struct state {
	uint64_t sequence;
	unsigned search_count;
};

struct node_cache {
	struct node **slots;
	size_t slot_count;
	size_t hand;
	size_t bytes;
	size_t bytes_max;
	uint64_t epoch;
	struct state states[STATE_SLOTS];
};

static size_t
node_bytes(const struct tree_node *opened)
{
	return sizeof(struct node) + opened->count * sizeof(struct tree_item) +
	    opened->row.size;
}

static void
drop(struct node_cache *cache, struct node **slot)
{
	if (*slot == NULL)
		return;
	cache->bytes -= node_bytes(&(*slot)->opened);
	mem_free(*slot);
	*slot = NULL;
}

static void
clear(struct node_cache *cache)
{
	for (size_t i = 0; i < cache->slot_count; i++)
		drop(cache, &cache->slots[i]);
	mem_free(cache->slots);
	cache->slots = NULL;
	cache->slot_count = cache->hand = cache->bytes = 0;
}

struct node_cache *
node_cache_create(void)
{
	return mem_new(sizeof(struct node_cache));
}

void
node_cache_close(struct node_cache *cache)
{
	if (cache == NULL)
		return;
	clear(cache);
	mem_free(cache);
}

void
node_cache_resize(struct node_cache *cache, size_t bytes_max)
{
	clear(cache);
	cache->bytes_max = bytes_max;
}

size_t
node_cache_bytes(const struct node_cache *cache)
{
	return cache->bytes;
}

bool
node_cache_enter(struct node_cache *cache, uint64_t epoch)
{
	if (UNLIKELY(epoch > cache->epoch)) {
		clear(cache);
		cache->epoch = epoch;
	}
	return epoch == cache->epoch;
}

/* Maps a number to one below `count`, which has at most 32 bits. */
static size_t
spread(uint64_t number, size_t count)
{
	return (size_t)((number * UINT64_C(0x9e3779b97f4a7c15) >> 32) * count >>
	    32);
}

bool
node_cache_admits(const struct cached_tree *tree, unsigned search_count)
{
	struct node_cache *cache = tree->cache;
	struct state *state =
	    &cache->states[spread(tree->large->version, STATE_SLOTS)];

	if (tree->sequence == 0 || tree->large->level == 0 ||
	    cache->bytes_max < BYTES_PER_SLOT)
		return false;
	if (state->sequence != tree->sequence)
		*state = (struct state){.sequence = tree->sequence};
	if (state->search_count <= UNCACHED_SEARCHES)
		state->search_count += search_count;
	if (state->search_count <= UNCACHED_SEARCHES)
		return false;
	if (UNLIKELY(cache->slots == NULL)) {
		cache->slot_count = cache->bytes_max / BYTES_PER_SLOT;
		cache->slots =
		    mem_new_array(cache->slot_count, sizeof(struct node *));
		cache->bytes = cache->slot_count * sizeof(struct node *);
	}
	return true;
}

/* Returns a node without its identity; NULL if the row cannot be kept. */
static struct node *
decode(const struct cached_tree *tree, struct slice row, uint32_t level)
{
	struct node_cache *cache = tree->cache;
	struct tree_item items[ITEMS_MAX];
	struct tree_node opened = {.row = row};
	struct node *node;
	size_t size;

	if (row.size <= ROW_BYTES_MAX)
		opened.count = tree_node_decode(
		    tree->large->type, row, level, items, ITEMS_MAX);
	size = node_bytes(&opened);
	/* The table takes less than the other half. */
	if (opened.count == 0 || size > cache->bytes_max / 2)
		return NULL;
	while (cache->bytes + size > cache->bytes_max) {
		cache->hand = (cache->hand + 1) % cache->slot_count;
		drop(cache, &cache->slots[cache->hand]);
	}
	cache->bytes += size;
	node = mem_resize(NULL, size);
	opened.items =
	    memcpy(node->items, items, opened.count * sizeof(*items));
	opened.row.data =
	    memcpy(node->items + opened.count, row.data, row.size);
	node->opened = opened;
	return node;
}

/* Finds the encoded items of a node in the store, and their sequence. */
static enum status
read_node(const struct cached_tree *tree, const struct node *wanted,
    struct slice *row, uint64_t *sequence, struct error *err)
{
	const struct tcp_store *store = tree->store;
	struct tcp_entry entry;
	struct large_key key;
	bool found;

	*row = tree->large->root;
	*sequence = tree->sequence;
	if (wanted->number == TREE_ROOT_NUMBER)
		return STATUS_OK;
	key = large_node_key(wanted->version, wanted->number);
	if (store->ask(store->context, ELEMENTS_DATABASE, large_key_slice(&key),
		&entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found)
		return error_set(
		    err, STATUS_CORRUPT, "some elements of the value are lost");
	*sequence = entry.sequence;
	return tree_node_open(
	    entry.value, tree->large->type, wanted->level, row, err);
}

static bool
is_same(const struct node *node, const struct node *wanted)
{
	return node != NULL && node->version == wanted->version &&
	    node->number == wanted->number && node->level == wanted->level;
}

/* Revalidates or replaces the node in a slot. */
static __attribute__((noinline)) enum status
load(const struct cached_tree *tree, const struct node *wanted,
    struct node **slot, struct tree_node *out, struct error *err)
{
	uint64_t sequence;

	out->items = NULL;
	if (read_node(tree, wanted, &out->row, &sequence, err) != STATUS_OK)
		return err->code;
	if (!is_same(*slot, wanted) || (*slot)->sequence != sequence) {
		struct node *node;

		drop(tree->cache, slot);
		node = decode(tree, out->row, wanted->level);
		if (node == NULL)
			return STATUS_OK;
		node->version = wanted->version;
		node->sequence = sequence;
		node->number = wanted->number;
		node->level = wanted->level;
		*slot = node;
	}
	(*slot)->valid_sequence = tree->sequence;
	*out = (*slot)->opened;
	return STATUS_OK;
}

enum status
node_cache_open(void *context, uint32_t number, uint32_t level,
    struct tree_node *out, struct error *err)
{
	const struct cached_tree *tree = context;
	const struct node wanted = {
	    .version = tree->large->version, .number = number, .level = level};
	struct node **slot = &tree->cache->slots[spread(
	    (wanted.version << 20U) + number, tree->cache->slot_count)];

	/* Every change of a node also writes the metadata. */
	if (!is_same(*slot, &wanted) ||
	    (*slot)->valid_sequence != tree->sequence)
		return load(tree, &wanted, slot, out, err);
	*out = (*slot)->opened;
	return STATUS_OK;
}
