#include "frontend/redis/commands/summary_cache.h"

#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/key_reader.h"

#define SLOT_COUNT 8192u

struct summary_slot {
	uint64_t hash; /* of the view, and all of the key but its sequence */
	uint64_t sequence;
	uint64_t number;
};

struct summary_cache {
	const struct key_reader *reader;
	struct summary_slot slots[SLOT_COUNT];
};

struct summary_cache *
summary_cache_create(const struct key_reader *reader)
{
	struct summary_cache *cache = mem_new(sizeof(*cache));

	cache->reader = reader;
	return cache;
}

void
summary_cache_close(struct summary_cache *cache)
{
	mem_free(cache);
}

static uint64_t
hash_key(const struct summary_cache *cache, const struct summary_key *key)
{
	uint64_t view = view_reader_adopted_count(cache->reader->view);

	return checksum64(key->key,
		   view << 16 | (uint64_t)key->kind << 8 | key->database) ^
	    key->arguments_hash;
}

bool
summary_cache_find(const struct summary_cache *cache,
    const struct summary_key *key, uint64_t *number)
{
	const struct summary_slot *slot;
	uint64_t hash;

	if (cache == NULL)
		return false;
	hash = hash_key(cache, key);
	slot = &cache->slots[hash % SLOT_COUNT];
	*number = slot->number;
	return slot->hash == hash && slot->sequence == key->sequence;
}

void
summary_cache_add(
    struct summary_cache *cache, const struct summary_key *key, uint64_t number)
{
	uint64_t hash;

	if (cache == NULL)
		return;
	hash = hash_key(cache, key);
	cache->slots[hash % SLOT_COUNT] =
	    (struct summary_slot){hash, key->sequence, number};
}
