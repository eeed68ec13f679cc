#include "common/codec/checksum.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/codec/checksum_wide.h"

#define SHORT_BYTES_MAX 16
#define NARROW_BYTES_MAX 512

/* Not inlined, so that hash64() saves no registers for a short key. */
static __attribute__((noinline)) uint64_t
hash_long(struct slice bytes)
{
	if (bytes.size <= SHORT_BYTES_MAX)
		__builtin_unreachable();
#if defined(__x86_64__)
	if (bytes.size > NARROW_BYTES_MAX && __builtin_cpu_supports("avx2"))
		return hash64_wide(bytes);
#endif
	return XXH3_64bits(bytes.data, bytes.size);
}

uint64_t
hash64(struct slice bytes)
{
	return bytes.size <= SHORT_BYTES_MAX
	    ? XXH3_64bits(bytes.data, bytes.size)
	    : hash_long(bytes);
}

uint32_t
checksum32(struct slice bytes, uint64_t seed)
{
	return (uint32_t)checksum64(bytes, seed);
}

uint64_t
checksum64(struct slice bytes, uint64_t seed)
{
#if defined(__x86_64__)
	if (bytes.size > NARROW_BYTES_MAX && __builtin_cpu_supports("avx2"))
		return checksum64_wide(bytes, seed);
#endif
	return XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}
