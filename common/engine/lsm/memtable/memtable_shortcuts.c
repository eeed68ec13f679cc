/*
 * Remembers places in long version chains. A batch can give one key thousands
 * of versions, with a read after each. Without shortcuts, each of those reads
 * would pass all later versions.
 *
 * A version above a reader's sequence is not recycled while that sequence is
 * readable. If it is no longer readable, memtable_map_part() fails the read.
 */
#include "common/base/mem.h"
#include "common/engine/lsm/memtable/memtable_map.h"
#include "common/engine/lsm/memtable/memtable_reader.h"

#define CHAIN_COUNT 32U
#define PLACES_MAX 512U

/* A shorter chain than this does not displace another. */
#define STEPS_PER_PLACE 16U

struct chain {
	const struct memtable_node *node;
	uint32_t count;
	/* Newest first. */
	uint32_t offsets[PLACES_MAX];
	uint64_t sequences[PLACES_MAX];
};

struct memtable_shortcuts {
	struct chain chains[CHAIN_COUNT];
};

void
memtable_reader_use_shortcuts(struct memtable_reader *reader)
{
	if (reader->shortcuts == NULL)
		reader->shortcuts = mem_new(sizeof(*reader->shortcuts));
}

/* Adds the places between `offset` and `sequence_max`. */
static void
add_places(const struct memtable_reader *map, struct chain *chain,
    const struct memtable_node *node, uint32_t offset, uint64_t sequence_max)
{
	for (uint32_t steps = 0;; steps++) {
		const volatile struct memtable_version *version =
		    memtable_map_at(map, offset);
		uint64_t sequence = version == NULL
		    ? 0
		    : version->tag >> ENTRY_TAG_SEQUENCE_SHIFT;

		if (sequence <= sequence_max)
			return;
		if (steps > 0 && steps % STEPS_PER_PLACE == 0) {
			if (chain->node != node)
				chain->count = 0;
			chain->node = node;
			/* Recycled memory would mislead later reads. */
			if (chain->count == PLACES_MAX ||
			    !memtable_map_is_intact(map, sequence_max))
				return;
			chain->offsets[chain->count] = offset;
			chain->sequences[chain->count++] = sequence;
		}
		offset = version->older;
	}
}

/* Returns the oldest place above `sequence_max`, or else `newest`. */
static uint32_t
find_place(struct chain *chain, const struct memtable_node *node,
    uint32_t newest, uint64_t sequence_max)
{
	if (chain->node != node)
		return newest;
	while (chain->count > 0 &&
	    chain->sequences[chain->count - 1] <= sequence_max)
		chain->count--;
	return chain->count > 0 ? chain->offsets[chain->count - 1] : newest;
}

uint32_t
memtable_shortcuts_start(const struct memtable_reader *map,
    const struct memtable_node *node, uint64_t sequence_max)
{
	struct chain *chain = &map->shortcuts->chains[node->hash % CHAIN_COUNT];
	uint32_t start = memtable_node_start(node);
	uint32_t part = map->is_recycling ? start & MEMTABLE_PART : 0;

	add_places(map, chain, node,
	    find_place(chain, node, start - part, sequence_max), sequence_max);
	return find_place(chain, node, start - part, sequence_max) | part;
}
