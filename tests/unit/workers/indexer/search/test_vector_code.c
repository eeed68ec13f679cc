/*
 * test_vector_code - the kernels agree, and the bounds hold for odd data too.
 */
#include <math.h>

#include "common/base/mem.h"
#include "common/base/rng.h"
#include "workers/indexer/search/vector/vector_code.h"
#include "workers/indexer/search/vector/vector_value.h"
#include "tests/support/suite.h"

#define BLOCKS 8U
/* Of their 256 bounds, 0.7 are expected to fail at three deviations. */
#define MISSES_MAX 4U

static void
the_chosen_kernel_equals_the_plain_one(void)
{
	static uint8_t codes[4 * SEARCH_DIMENSIONS_MAX];
	static uint8_t tables[sizeof(codes)];
	struct rng rng = rng_seeded(suite_seed());

	for (size_t rows = VECTOR_ROWS_STEP;
	     rows <= sizeof(codes) / VECTOR_LANES; rows *= 2) {
		uint16_t plain[VECTOR_LANES];
		uint16_t chosen[VECTOR_LANES];

		for (size_t i = 0; i < sizeof(codes); i++) {
			codes[i] = (uint8_t)rng_next(&rng);
			tables[i] =
			    (uint8_t)rng_below(&rng, rows > 256 ? 64 : 128);
		}
		vector_kernel_plain(codes, tables, rows, plain);
		vector_kernel_pick()(codes, tables, rows, chosen);
		CU_ASSERT(memcmp(plain, chosen, sizeof(plain)) == 0);
	}
}

struct spread {
	double offset;
	double width;
	unsigned used_max; /* the other dimensions are constant */
};

static void
draw(struct rng *rng, const struct vector_shape *shape,
    const struct spread *spread, double *exact, double *prepared)
{
	for (unsigned i = 0; i < shape->dimensions; i++)
		exact[i] = spread->offset +
		    (i < spread->used_max ? spread->width *
				((double)rng_below(rng, 2001) / 1000 - 1)
					  : 0);
	vector_prepare(shape, exact, prepared);
}

/* Returns how many distances are outside their bounds, and the widest bound. */
static unsigned
count_misses(struct rng *rng, const struct vector_shape *shape,
    const struct spread *spread, float *widest)
{
	static double query[SEARCH_DIMENSIONS_MAX];
	static double exact[SEARCH_DIMENSIONS_MAX];
	static float center[SEARCH_DIMENSIONS_MAX];
	static double prepared[SEARCH_DIMENSIONS_MAX];
	uint8_t *block = mem_new(vector_block_bytes(shape));
	double distances[VECTOR_LANES];
	struct vector_bounds bounds;
	struct vector_probe probe;
	unsigned misses = 0;

	draw(rng, shape, spread, exact, prepared);
	for (unsigned i = 0; i < shape->dimensions; i++)
		center[i] = (float)prepared[i];
	draw(rng, shape, spread, query, prepared);
	vector_probe_init(&probe, shape, prepared, (uint8_t *)center);
	for (unsigned i = 0; i < VECTOR_LANES; i++) {
		draw(rng, shape, spread, exact, prepared);
		vector_encode(shape, prepared, (uint8_t *)center, block, i);
		distances[i] = vector_distance(shape, query, exact);
	}
	CU_ASSERT(
	    vector_probe_block(&probe, block, INFINITY, &bounds) == UINT32_MAX);
	for (unsigned i = 0; i < VECTOR_LANES; i++) {
		misses += !(bounds.least[i] <= distances[i] &&
		    distances[i] <= bounds.most[i]);
		*widest = fmaxf(*widest, bounds.most[i] - bounds.least[i]);
	}
	mem_free(block);
	return misses;
}

/* The seed is fixed, because a bound may fail by chance. */
static void
bounds_hold_for_any_size_and_scale(void)
{
	static const unsigned sizes[] = {
	    1, 3, 385, 1984, SEARCH_DIMENSIONS_MAX};
	static const struct spread spreads[] = {{0, 1, UINT32_MAX}, {0, 1, 2},
	    {1, 0, 0}, {0, 0, 0}, {1e9, 100, UINT32_MAX},
	    {0, 1e-22, UINT32_MAX}, {0, 1e18, UINT32_MAX},
	    {0, 3e38, UINT32_MAX}};
	struct rng rng = rng_seeded(1);

	for (size_t i = 0; i < 3 * SUITE_COUNT(sizes); i++)
		for (size_t j = 0; j < SUITE_COUNT(spreads); j++) {
			struct vector_shape shape = {VECTOR_FLOAT64,
			    (enum vector_metric)(i % 3), sizes[i / 3], true};
			unsigned misses = 0;
			float widest = 0;

			for (unsigned k = 0; k < BLOCKS; k++)
				misses += count_misses(
				    &rng, &shape, &spreads[j], &widest);
			if (misses > MISSES_MAX)
				printf("metric %u, size %u, spread %zu: %u "
				       "misses\n",
				    shape.metric, shape.dimensions, j, misses);
			CU_ASSERT(misses <= MISSES_MAX);
			if (j == 0 && shape.metric == VECTOR_COSINE &&
			    shape.dimensions > 1000)
				CU_ASSERT(widest < 0.27F);
		}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_chosen_kernel_equals_the_plain_one),
	    SUITE_CASE(bounds_hold_for_any_size_and_scale),
	};

	return suite_run("vector_code", cases, SUITE_COUNT(cases), argc, argv);
}
