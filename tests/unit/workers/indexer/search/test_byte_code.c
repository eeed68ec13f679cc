/* test_byte_code - the kernels agree, and no distance is outside its bounds. */
#include <float.h>
#include <math.h>

#include "common/base/rng.h"
#include "workers/indexer/search/vector/byte_code.h"
#include "workers/indexer/search/vector/vector_value.h"
#include "tests/support/suite.h"

#define DIMENSIONS SEARCH_DIMENSIONS_MAX

static void
the_chosen_kernel_equals_the_plain_one(void)
{
	static int8_t bytes[DIMENSIONS + 1];
	static int16_t levels[DIMENSIONS];
	struct rng rng = rng_seeded(suite_seed());

	for (size_t i = 0; i < DIMENSIONS; i++) {
		bytes[i] = (int8_t)rng_next(&rng);
		levels[i] =
		    (int16_t)((int)rng_below(&rng, 2 * BYTE_KERNEL_LEVEL_MAX) -
			BYTE_KERNEL_LEVEL_MAX);
	}
	for (size_t count = 0; count <= DIMENSIONS; count += BYTE_KERNEL_STEP)
		CU_ASSERT(byte_kernel_pick()(bytes + 1, levels, count) ==
		    byte_kernel_plain(bytes + 1, levels, count));
	for (size_t i = 0; i < DIMENSIONS; i++) {
		bytes[i] = INT8_MIN;
		levels[i] = -BYTE_KERNEL_LEVEL_MAX;
	}
	CU_ASSERT(byte_kernel_pick()(bytes, levels, DIMENSIONS) ==
	    (int64_t)DIMENSIONS * 128 * BYTE_KERNEL_LEVEL_MAX);
}

static double
uniform(struct rng *rng)
{
	return ldexp((double)(rng_next(rng) >> 11), -52) - 1;
}

static double
draw_scale(struct rng *rng)
{
	static const double scales[] = {0, 1, 1, 1, 1, 127, 1e-3, 1e-9, 1e9,
	    1e19, FLT_MAX, 1e-22, 1e-44, 1e-80, 1e-145, 1e-160, 1e-320};

	return scales[rng_below(rng, SUITE_COUNT(scales))];
}

/* Adds dense, sparse, whole or very uneven noise to a multiple of `base`. */
static void
draw_near(struct rng *rng, const struct vector_shape *shape, const double *base,
    double *out)
{
	static const double multiples[] = {0, 1, 1, 1, -1, 0.5, 1e-6, 1e6};
	double multiple = multiples[rng_below(rng, SUITE_COUNT(multiples))];
	uint64_t kind = rng_below(rng, 4);
	double scale = draw_scale(rng);
	double drawn[DIMENSIONS];

	for (unsigned i = 0; i < shape->dimensions; i++) {
		double noise = uniform(rng);

		if (kind == 1)
			noise = noise > 0.9;
		else if (kind == 2)
			noise = i == 0 ? 1 : round(127 * noise) / 127;
		else if (kind == 3)
			noise = i == 0 ? 1 : 0.4999 / 127;
		drawn[i] =
		    fmin(fmax(multiple * base[i] + scale * noise, -FLT_MAX),
			FLT_MAX);
	}
	CU_ASSERT_FATAL(vector_from_blob(shape,
			    slice_of(drawn, shape->dimensions * sizeof(double)),
			    out) == NULL);
}

/* A long double has 64 or 113 bits, and none of these products underflows. */
static long double
reference(const struct vector_shape *shape, const double *x, const double *q)
{
	long double apart = 0;
	long double product = 0;
	long double squares[2] = {0};

	for (unsigned i = 0; i < shape->dimensions; i++) {
		long double a = x[i];
		long double b = q[i];

		apart += (a - b) * (a - b);
		product += a * b;
		squares[0] += a * a;
		squares[1] += b * b;
	}
	if (shape->metric == VECTOR_L2)
		return apart;
	if (shape->metric == VECTOR_COSINE && product != 0)
		product /= sqrtl(squares[0] * squares[1]);
	return 1 - product;
}

/* Checks both bounds, and returns the distance between them. */
static double
check_bounds(const struct vector_shape *shape, const double *x, const double *q,
    const double *c)
{
	static uint8_t code[2 * DIMENSIONS];
	static struct byte_probe probe;
	float distances[] = {
	    (float)reference(shape, x, q), (float)vector_distance(shape, q, x)};
	double prepared[DIMENSIONS];
	float center[DIMENSIONS];
	float least;
	float most;

	vector_prepare(shape, c, prepared);
	for (unsigned i = 0; i < shape->dimensions; i++)
		center[i] = (float)prepared[i];
	vector_prepare(shape, x, prepared);
	byte_code_encode(shape, prepared, (uint8_t *)center, code + 1);
	vector_prepare(shape, q, prepared);
	byte_code_aim(&probe, shape, prepared, (uint8_t *)center);
	CU_ASSERT_FATAL(byte_code_bound(&probe, code + 1, &least, &most));
	for (size_t i = 0; i < SUITE_COUNT(distances); i++) {
		bool is_within = least <= distances[i] && distances[i] <= most;

		if (!is_within)
			printf(
			    "metric %u, size %u: %.9g is not in %.9g, %.9g\n",
			    shape->metric, shape->dimensions, distances[i],
			    least, most);
		CU_ASSERT_FATAL(is_within);
	}
	return (double)most - least;
}

/* In two dimensions all errors are coplanar, and so reach the bounds. */
static void
bounds_hold_for_any_size_and_scale(void)
{
	static const unsigned sizes[] = {1, 2, 2, 3, 16, 17, 385, DIMENSIONS};
	static const double zero[DIMENSIONS];
	static double vectors[3][DIMENSIONS];
	struct rng rng = rng_seeded(suite_seed());

	for (size_t i = 0; i < 3 * SUITE_COUNT(sizes); i++) {
		struct vector_shape shape = {VECTOR_FLOAT64,
		    (enum vector_metric)(i % 3), sizes[i / 3], false};

		for (unsigned j = 0; j < 400000 / (shape.dimensions + 20);
		     j++) {
			draw_near(&rng, &shape, zero, vectors[0]);
			draw_near(&rng, &shape, vectors[0], vectors[1]);
			draw_near(&rng, &shape, vectors[j % 2], vectors[2]);
			(void)check_bounds(&shape, vectors[j % 3],
			    vectors[(j + 1) % 3], vectors[(j + 2) % 3]);
		}
	}
}

/* Wide bounds would hold too, but every document would be read. */
static void
bounds_are_narrow_at_any_scale_of_the_query(void)
{
	static double vectors[3][DIMENSIONS];
	struct rng rng = rng_seeded(suite_seed());
	struct vector_shape shape = {VECTOR_FLOAT64, VECTOR_L2, 768, false};
	double length = sqrt(shape.dimensions / 3.0);

	for (unsigned i = 0; i < shape.dimensions; i++) {
		vectors[0][i] = uniform(&rng) / length;
		vectors[1][i] = vectors[0][i] + uniform(&rng) / length / 100;
		vectors[2][i] = uniform(&rng) / length / 2;
	}
	CU_ASSERT(
	    check_bounds(&shape, vectors[0], vectors[1], vectors[2]) < 1e-3);
	shape.metric = VECTOR_COSINE;
	CU_ASSERT(
	    check_bounds(&shape, vectors[0], vectors[1], vectors[2]) < 1e-3);
	shape.metric = VECTOR_IP;
	for (unsigned i = 0; i < shape.dimensions; i++)
		vectors[1][i] /= 1000;
	CU_ASSERT(
	    check_bounds(&shape, vectors[0], vectors[1], vectors[2]) < 2e-5);
}

static void
a_tiny_vector_has_a_direction(void)
{
	struct vector_shape shape = {VECTOR_FLOAT64, VECTOR_COSINE, 2, false};
	const double tiny[] = {3e-200, 4e-200};
	double x[2];
	double q[2];

	CU_ASSERT(
	    vector_from_blob(&shape, slice_of(tiny, sizeof(tiny)), x) == NULL);
	CU_ASSERT(
	    vector_from_json(&shape, slice_of_string("[1e-200,0]"), q) == NULL);
	CU_ASSERT(fabs(vector_distance(&shape, x, q) - 0.4) < 1e-15);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_chosen_kernel_equals_the_plain_one),
	    SUITE_CASE(bounds_hold_for_any_size_and_scale),
	    SUITE_CASE(bounds_are_narrow_at_any_scale_of_the_query),
	    SUITE_CASE(a_tiny_vector_has_a_direction),
	};

	return suite_run("byte_code", cases, SUITE_COUNT(cases), argc, argv);
}
