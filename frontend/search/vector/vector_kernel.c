#include "frontend/search/vector/vector_kernel.h"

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

#if defined(__x86_64__)

#define STEP_BYTES ((size_t)VECTOR_ROWS_STEP * VECTOR_LANES)
#define CACHE_LINE_BYTES 64U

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
