#include "workers/indexer/search/vector/vector_code.h"

#include <math.h>

#include "common/base/arithmetic.h"
#include "common/base/rng.h"

/* Fewer bits give bounds that exclude too few vectors. */
#define CODE_BITS_MIN 384U
#define CODE_BITS_STEP ((size_t)8 * VECTOR_ROWS_STEP)
#define ROTATION_ROUNDS 4
#define ROTATION_SEED 1
#define DEVIATIONS 3.0F
/* Covers the rounding of the tables, if the signs describe a vector exactly. */
#define UNEXPLAINED_MIN 0.05F
/* The relative error of the calculations in floats, generously. */
#define ROUNDING 4e-6F
/* Below this, squares lose their precision. */
#define UNDERFLOW 1e-30F

/* SSE2 and NEON both have registers of this size. */
typedef float quad __attribute__((vector_size(16)));

/* The start of a block. The rows of vector_kernel.h follow. */
struct block_factors {
	float term[VECTOR_LANES];
	float scale[VECTOR_LANES];
	float deviation[VECTOR_LANES];
	uint32_t present;
};

/* A vector minus a center, rotated. */
struct residual {
	union {
		quad quads[SEARCH_DIMENSIONS_MAX / 4];
		float numbers[SEARCH_DIMENSIONS_MAX];
	};
	size_t size;
	float square;
	float center_square;
	float center_product;
};

static const quad sign_patterns[16] = {{-1, -1, -1, -1}, {1, -1, -1, -1},
    {-1, 1, -1, -1}, {1, 1, -1, -1}, {-1, -1, 1, -1}, {1, -1, 1, -1},
    {-1, 1, 1, -1}, {1, 1, 1, -1}, {-1, -1, -1, 1}, {1, -1, -1, 1},
    {-1, 1, -1, 1}, {1, 1, -1, 1}, {-1, -1, 1, 1}, {1, -1, 1, 1}, {-1, 1, 1, 1},
    {1, 1, 1, 1}};

static size_t
count_bits(const struct vector_shape *shape)
{
	return u64_max(CODE_BITS_MIN,
	    (size_t)(shape->dimensions + CODE_BITS_STEP - 1) / CODE_BITS_STEP *
		CODE_BITS_STEP);
}

size_t
vector_block_bytes(const struct vector_shape *shape)
{
	return sizeof(struct block_factors) +
	    count_bits(shape) / 8 * VECTOR_LANES;
}

static float
sum_of(quad value)
{
	return value[0] + value[1] + value[2] + value[3];
}

static inline void
butterfly(quad *a, quad *b, size_t count, float factor)
{
	for (size_t i = 0; i < count; i++) {
		quad sum = (a[i] + b[i]) * factor;

		b[i] = (a[i] - b[i]) * factor;
		a[i] = sum;
	}
}

/* Flips random signs, and applies the Hadamard transform to a power of two. */
static void
scramble(quad *quads, size_t count, struct rng *rng)
{
	float factor = 1 / sqrtf((float)(4 * count));
	uint64_t signs = 0;

	for (size_t i = 0; i < count; i++, signs >>= 4) {
		quad x;

		if (i % 16 == 0)
			signs = rng_next(rng);
		x = quads[i] * sign_patterns[signs % 16] * factor;
		x = (quad){x[1], x[0], x[3], x[2]} + x * (quad){1, -1, 1, -1};
		quads[i] =
		    (quad){x[2], x[3], x[0], x[1]} + x * (quad){1, 1, -1, -1};
	}
	for (size_t i = 0; i < count; i += 4) {
		butterfly(quads + i, quads + i + 1, 1, 1);
		butterfly(quads + i + 2, quads + i + 3, 1, 1);
		butterfly(quads + i, quads + i + 2, 2, 1);
	}
	for (size_t half = 4; half < count; half *= 2)
		for (size_t i = 0; i < count; i += 2 * half)
			butterfly(quads + i, quads + i + half, half, 1);
}

/* A size that is no power of two takes windows at both ends, in turn. */
static void
rotate(quad *quads, size_t count)
{
	size_t window = (size_t)1 << (63 - __builtin_clzll(count));
	struct rng rng = rng_seeded(ROTATION_SEED);

	for (int round = 0; round < ROTATION_ROUNDS; round++) {
		/* The windows may hardly overlap. */
		if (round == ROTATION_ROUNDS / 2 && window < count)
			butterfly(quads, quads + count / 2, count / 2,
			    (float)M_SQRT1_2);
		scramble(quads + (round % 2 == 0 ? 0 : count - window), window,
		    &rng);
	}
}

static void
find_residual(const struct vector_shape *shape, const double *vector,
    const uint8_t *center, struct residual *out)
{
	size_t bytes = shape->dimensions * sizeof(float);
	quad square = {0};
	quad center_square = {0};
	quad product = {0};

	out->size = count_bits(shape);
	memset(out->numbers, 0, out->size * sizeof(float));
	for (size_t i = 0; i < shape->dimensions; i++)
		out->numbers[i] = (float)vector[i];
	for (size_t at = 0; at < bytes; at += sizeof(quad)) {
		quad *part = &out->quads[at / sizeof(quad)];
		quad origin = {0};

		if (bytes - at >= sizeof(quad))
			memcpy(&origin, center + at, sizeof(quad));
		else
			memcpy(&origin, center + at, bytes - at);
		*part -= origin;
		square += *part * *part;
		center_square += origin * origin;
		product += *part * origin;
	}
	out->square = sum_of(square);
	out->center_square = sum_of(center_square);
	out->center_product = sum_of(product);
	rotate(out->quads, out->size / 4);
}

static unsigned
signs_of(quad value)
{
	return (unsigned)((value[0] > 0) | (value[1] > 0) << 1 |
	    (value[2] > 0) << 2 | (value[3] > 0) << 3);
}

void
vector_encode(const struct vector_shape *shape, const double *vector,
    const uint8_t *center, uint8_t *block, unsigned lane)
{
	uint8_t *codes = block + sizeof(struct block_factors) + lane;
	bool is_l2 = shape->metric == VECTOR_L2;
	float multiple = is_l2 ? 2 : 1;
	struct block_factors factors;
	struct residual residual;
	quad sizes = {0};

	find_residual(shape, vector, center, &residual);
	for (size_t row = 0; row < residual.size / 8; row++) {
		const quad *pair = &residual.quads[2 * row];
		unsigned low = signs_of(pair[0]);
		unsigned high = signs_of(pair[1]);

		codes[row * VECTOR_LANES] = (uint8_t)(low | high << 4);
		sizes += pair[0] * sign_patterns[low] +
		    pair[1] * sign_patterns[high];
	}
	memcpy(&factors, block, sizeof(factors));
	factors.present |= 1U << lane;
	factors.term[lane] = is_l2 ? residual.square : -residual.center_product;
	/* A vector at the center has no direction, and needs no estimate. */
	if (residual.square != 0) {
		float length = sqrtf(residual.square);
		float fit =
		    sum_of(sizes) / length / sqrtf((float)residual.size);

		factors.scale[lane] =
		    multiple * residual.square / sum_of(sizes);
		factors.deviation[lane] = multiple * length / fit *
		    sqrtf(fmaxf(1 - fit * fit, UNEXPLAINED_MIN) /
			(float)(residual.size - 1));
	}
	memcpy(block, &factors, sizeof(factors));
}

static float
sum_sizes(quad value)
{
	return fabsf(value[0]) + fabsf(value[1]) + fabsf(value[2]) +
	    fabsf(value[3]);
}

/* Tabulates the product of each four dimensions with each pattern of signs. */
static void
fill_tables(struct vector_probe *probe, const struct residual *residual)
{
	size_t groups = residual->size / 4;
	float levels = (float)u64_min(INT8_MAX, UINT16_MAX / groups);
	float widest = UNDERFLOW;

	probe->bias = 0;
	for (size_t i = 0; i < groups; i++) {
		float width = sum_sizes(residual->quads[i]);

		probe->bias += width;
		widest = width > widest ? width : widest;
	}
	probe->step = 2 * widest / levels;
	/*
	 * After an overflow the bounds are infinite, whatever the tables say.
	 */
	if (!isfinite(residual->square)) {
		memset(probe->tables, 0, 16 * groups);
		return;
	}
	for (size_t i = 0; i < groups; i++) {
		quad x = residual->quads[i] / probe->step;
		quad low = (quad){-1, 1, -1, 1} * x[0] +
		    (quad){-1, -1, 1, 1} * x[1] + sum_sizes(x) + 0.5F;
		quad high =
		    (quad){-1, 1, -1, 1} * x[2] + (quad){-1, -1, 1, 1} * x[3];

		for (size_t signs = 0; signs < 16; signs++)
			probe->tables[16 * i + signs] =
			    (uint8_t)(low[signs % 4] + high[signs / 4]);
	}
}

void
vector_probe_init(struct vector_probe *probe, const struct vector_shape *shape,
    const double *query, const uint8_t *center)
{
	struct residual residual;
	float center_length;
	float length;

	find_residual(shape, query, center, &residual);
	length = sqrtf(residual.square);
	center_length = sqrtf(residual.center_square);
	probe->kernel = vector_kernel_pick();
	probe->rows = residual.size / 8;
	probe->reach = DEVIATIONS * length +
	    ROUNDING * center_length * sqrtf((float)residual.size);
	probe->slack = ROUNDING * (center_length + length);
	if (shape->metric == VECTOR_L2) {
		probe->base = residual.square;
		probe->slack =
		    probe->slack * (length + probe->slack) + UNDERFLOW;
	} else {
		probe->base =
		    1 - residual.center_square - residual.center_product;
		probe->slack = probe->slack * center_length + ROUNDING;
	}
	fill_tables(probe, &residual);
}

uint32_t
vector_probe_block(const struct vector_probe *probe, const uint8_t *block,
    float limit, struct vector_bounds *restrict out)
{
	uint16_t sums[VECTOR_LANES];
	struct block_factors factors;
	unsigned far_count = 0;
	uint32_t near = 0;

	memcpy(&factors, block, sizeof(factors));
	probe->kernel(
	    block + sizeof(factors), probe->tables, probe->rows, sums);
	for (size_t i = 0; i < VECTOR_LANES; i++) {
		float estimate = probe->base + factors.term[i] -
		    factors.scale[i] *
			((float)sums[i] * probe->step - probe->bias);
		float margin = probe->reach * factors.deviation[i] +
		    probe->slack + ROUNDING * fabsf(estimate);

		out->least[i] = estimate - margin;
		out->most[i] = estimate + margin;
		far_count += out->least[i] > limit;
	}
	if (far_count == VECTOR_LANES)
		return 0;
	for (unsigned i = 0; i < VECTOR_LANES; i++) {
		if (out->least[i] > limit)
			continue;
		near |= 1U << i;
		/* Components near the largest float overflow the estimate. */
		if (!isfinite(out->least[i])) {
			out->least[i] = -INFINITY;
			out->most[i] = INFINITY;
		}
	}
	return near & factors.present;
}
