/*
 * bucket_order - sorts the elements of a mutation by their buckets.
 *
 * Private to common/engine/apply. Buckets are hashes, so a comparison sort
 * mispredicts every other branch. This is a radix sort.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_BUCKET_ORDER_H
#define COMMON_ENGINE_APPLY_HASHES_BUCKET_ORDER_H

#include <stdint.h>

struct bucket_place {
	uint32_t bucket;
	uint32_t number; /* of the element */
};

/* Places with the same bucket keep their order. */
void bucket_order_sort(struct bucket_place *places, uint32_t count);

#endif
