#include "common/codec/checksum_wide.h"

/* xxHash chooses its instructions for the whole file. */
#if defined(__x86_64__) && !defined(__clang__)
#pragma GCC target("avx2")
#endif
#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t
hash64_wide(struct slice bytes)
{
	return XXH3_64bits(bytes.data, bytes.size);
}

uint64_t
checksum64_wide(struct slice bytes, uint64_t seed)
{
	return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}
