#include "workers/indexer/dissolve_policy.h"

#define GROUP_SIZE 8U
#define TIER_COUNT 6U

/* Returns 0 if eight such segments exceed one, 1 if 64 do, and so on. */
static unsigned
find_tier(
    const struct segment *segment, uint32_t documents_max, size_t bytes_max)
{
	uint64_t documents = (uint64_t)GROUP_SIZE * segment_live_count(segment);
	unsigned tier = 0;

	if (segment->is_open || GROUP_SIZE * segment->memory_bytes > bytes_max)
		return 0;
	for (; documents <= documents_max && tier + 1 < TIER_COUNT;
	     documents *= GROUP_SIZE)
		tier++;
	return tier;
}

struct segment *
dissolve_pick(struct segment *const *segments, size_t count,
    uint32_t documents_max, size_t bytes_max)
{
	struct segment *tiers[TIER_COUNT][GROUP_SIZE];
	unsigned counts[TIER_COUNT] = {0};

	for (size_t i = 0; i < count; i++)
		if (segments[i]->is_dissolving ||
		    (!segments[i]->is_open &&
			2 * segment_live_count(segments[i]) <=
			    segments[i]->document_count))
			return segments[i];
	for (size_t i = 0; i < count; i++) {
		unsigned tier =
		    find_tier(segments[i], documents_max, bytes_max);

		if (tier == 0)
			continue;
		tiers[tier][counts[tier]++] = segments[i];
		if (counts[tier] < GROUP_SIZE)
			continue;
		for (size_t j = 0; j < GROUP_SIZE; j++)
			tiers[tier][j]->is_dissolving = true;
		return tiers[tier][0];
	}
	return NULL;
}
