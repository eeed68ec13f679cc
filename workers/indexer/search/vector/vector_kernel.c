#include "workers/indexer/search/vector/vector_kernel.h"

#if defined(__x86_64__)
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#include <sys/auxv.h>
#endif

/*
 * The next block follows in the file, and hardware prefetches only within a
 * page. The kernels advance a quarter faster, to cover its factors too.
 */
#define PREFETCH_BYTES 4096
#define CACHE_LINE_BYTES 64U

void
vector_kernel_plain(const uint8_t *codes, const uint8_t *tables, size_t rows,
    uint16_t sums[VECTOR_LANES])
{
	for (size_t lane = 0; lane < VECTOR_LANES; lane++) {
		unsigned sum = 0;

		for (size_t at = 0; at < rows * VECTOR_LANES;
		     at += VECTOR_LANES) {
			uint8_t code = codes[at + lane];

			sum += tables[at + code % 16];
			sum += tables[at + 16 + code / 16];
		}
		sums[lane] = (uint16_t)sum;
	}
}

int32_t
byte_kernel_plain(const int8_t *bytes, const int16_t *levels, size_t count)
{
	int32_t sum = 0;

	for (size_t i = 0; i < count; i++)
		sum += bytes[i] * levels[i];
	return sum;
}

#if defined(__x86_64__)

#define STEP_BYTES ((size_t)VECTOR_ROWS_STEP * VECTOR_LANES)

static inline __attribute__((always_inline)) void
prefetch_step(const uint8_t *codes, size_t first)
{
	const uint8_t *ahead = codes + PREFETCH_BYTES + first + first / 4;

	for (size_t i = 0; i < STEP_BYTES + STEP_BYTES / 4;
	     i += CACHE_LINE_BYTES)
		__builtin_prefetch(ahead + i, 0, 2);
}

static __attribute__((target("avx2"))) __m256i
look_up_avx2(const uint8_t *table, __m256i halves)
{
	return _mm256_shuffle_epi8(
	    _mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)table)),
	    _mm256_and_si256(halves, _mm256_set1_epi8(15)));
}

/* Adds pairs of lanes as 16-bit numbers, and separates them at the end. */
static __attribute__((target("avx2"))) void
sum_avx2(const uint8_t *codes, const uint8_t *tables, size_t rows,
    uint16_t sums[VECTOR_LANES])
{
	__m256i pairs = _mm256_setzero_si256();
	__m256i odd = pairs;
	__m256i even;
	__m256i low;
	__m256i high;

	for (size_t first = 0; first < rows * VECTOR_LANES;
	     first += STEP_BYTES) {
		prefetch_step(codes, first);
		for (size_t i = 0; i < STEP_BYTES; i += VECTOR_LANES) {
			const uint8_t *table = tables + first + i;
			__m256i row = _mm256_loadu_si256(
			    (const void *)(codes + first + i));
			__m256i found =
			    _mm256_add_epi8(look_up_avx2(table, row),
				look_up_avx2(
				    table + 16, _mm256_srli_epi16(row, 4)));

			pairs = _mm256_add_epi16(pairs, found);
			odd =
			    _mm256_add_epi16(odd, _mm256_srli_epi16(found, 8));
		}
	}
	even = _mm256_sub_epi16(pairs, _mm256_slli_epi16(odd, 8));
	low = _mm256_unpacklo_epi16(even, odd);
	high = _mm256_unpackhi_epi16(even, odd);
	_mm256_storeu_si256(
	    (void *)sums, _mm256_permute2x128_si256(low, high, 0x20));
	_mm256_storeu_si256(
	    (void *)(sums + 16), _mm256_permute2x128_si256(low, high, 0x31));
}

static __attribute__((target("avx2"))) __m256i
multiply_avx2(const int8_t *bytes, const int16_t *levels)
{
	return _mm256_madd_epi16(
	    _mm256_cvtepi8_epi16(_mm_loadu_si128((const void *)bytes)),
	    _mm256_loadu_si256((const void *)levels));
}

static __attribute__((target("avx2"))) int32_t
dot_avx2(const int8_t *bytes, const int16_t *levels, size_t count)
{
	__m256i sums = _mm256_setzero_si256();
	size_t at = 0;
	__m128i half;

	for (; at + CACHE_LINE_BYTES <= count; at += CACHE_LINE_BYTES) {
		__builtin_prefetch(bytes + at + PREFETCH_BYTES, 0, 2);
		for (size_t i = 0; i < CACHE_LINE_BYTES; i += BYTE_KERNEL_STEP)
			sums = _mm256_add_epi32(sums,
			    multiply_avx2(bytes + at + i, levels + at + i));
	}
	for (; at < count; at += BYTE_KERNEL_STEP)
		sums = _mm256_add_epi32(
		    sums, multiply_avx2(bytes + at, levels + at));
	half = _mm_add_epi32(
	    _mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
	half = _mm_hadd_epi32(half, half);
	return _mm_cvtsi128_si32(_mm_hadd_epi32(half, half));
}

#elif defined(__aarch64__)

static void
sum_neon(const uint8_t *codes, const uint8_t *tables, size_t rows,
    uint16_t sums[VECTOR_LANES])
{
	uint16x8_t totals[4] = {0};

	for (size_t at = 0; at < rows * VECTOR_LANES; at += VECTOR_LANES) {
		uint8x16_t low = vld1q_u8(tables + at);
		uint8x16_t high = vld1q_u8(tables + at + 16);

		__builtin_prefetch(codes + PREFETCH_BYTES + at + at / 4);
		for (size_t i = 0; i < 4; i += 2) {
			uint8x16_t row = vld1q_u8(codes + at + 8 * i);
			uint8x16_t found = vaddq_u8(
			    vqtbl1q_u8(low, vandq_u8(row, vdupq_n_u8(15))),
			    vqtbl1q_u8(high, vshrq_n_u8(row, 4)));

			totals[i] = vaddw_u8(totals[i], vget_low_u8(found));
			totals[i + 1] = vaddw_high_u8(totals[i + 1], found);
		}
	}
	for (size_t i = 0; i < 4; i++)
		vst1q_u16(sums + 8 * i, totals[i]);
}

static int32_t
dot_neon(const int8_t *bytes, const int16_t *levels, size_t count)
{
	int32x4_t sums[4] = {0};

	for (size_t at = 0; at < count; at += BYTE_KERNEL_STEP) {
		if (at % CACHE_LINE_BYTES == 0)
			__builtin_prefetch(bytes + at + PREFETCH_BYTES);
		for (size_t i = 0; i < 4; i += 2) {
			int16x8_t x = vmovl_s8(vld1_s8(bytes + at + 4 * i));
			int16x8_t y = vld1q_s16(levels + at + 4 * i);

			sums[i] = vmlal_s16(
			    sums[i], vget_low_s16(x), vget_low_s16(y));
			sums[i + 1] = vmlal_high_s16(sums[i + 1], x, y);
		}
	}
	return vaddvq_s32(vaddq_s32(
	    vaddq_s32(sums[0], sums[1]), vaddq_s32(sums[2], sums[3])));
}

#endif

vector_kernel *
vector_kernel_pick(void)
{
#if defined(__x86_64__)
	if (__builtin_cpu_supports("avx2"))
		return sum_avx2;
#elif defined(__aarch64__)
	if ((getauxval(AT_HWCAP) & HWCAP_ASIMD) != 0)
		return sum_neon;
#endif
	return vector_kernel_plain;
}

byte_kernel *
byte_kernel_pick(void)
{
#if defined(__x86_64__)
	if (__builtin_cpu_supports("avx2"))
		return dot_avx2;
#elif defined(__aarch64__)
	if ((getauxval(AT_HWCAP) & HWCAP_ASIMD) != 0)
		return dot_neon;
#endif
	return byte_kernel_plain;
}
