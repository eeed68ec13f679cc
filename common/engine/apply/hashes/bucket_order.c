#include "common/engine/apply/hashes/bucket_order.h"

#include <string.h>

#include "common/base/mem.h"

#define INSERTION_COUNT_MAX 48u
#define DIGIT_BITS 8u
#define DIGIT_MAX 0xffu

static void
sort_by_insertion(struct bucket_place *places, uint32_t count)
{
	for (uint32_t i = 1; i < count; i++) {
		const struct bucket_place place = places[i];
		uint32_t to = i;

		for (; to > 0 && places[to - 1].bucket > place.bucket; to--)
			places[to] = places[to - 1];
		places[to] = place;
	}
}

static void
sort_by_digit(const struct bucket_place *from, uint32_t count, unsigned shift,
    struct bucket_place *to)
{
	uint32_t starts[DIGIT_MAX + 2] = {0};

	for (uint32_t i = 0; i < count; i++)
		starts[(from[i].bucket >> shift & DIGIT_MAX) + 1]++;
	for (unsigned digit = 1; digit <= DIGIT_MAX; digit++)
		starts[digit] += starts[digit - 1];
	for (uint32_t i = 0; i < count; i++)
		to[starts[from[i].bucket >> shift & DIGIT_MAX]++] = from[i];
}

void
bucket_order_sort(struct bucket_place *places, uint32_t count)
{
	struct bucket_place *sorted;
	uint32_t used_bits = 0;

	if (count <= INSERTION_COUNT_MAX) {
		sort_by_insertion(places, count);
		return;
	}
	for (uint32_t i = 0; i < count; i++)
		used_bits |= places[i].bucket;
	sorted = mem_resize(NULL, count * sizeof(*sorted));
	/* Most buckets have only their upper bits set. */
	for (unsigned shift = 0; shift < 32; shift += DIGIT_BITS) {
		if ((used_bits >> shift & DIGIT_MAX) == 0)
			continue;
		sort_by_digit(places, count, shift, sorted);
		memcpy(places, sorted, count * sizeof(*sorted));
	}
	mem_free(sorted);
}
