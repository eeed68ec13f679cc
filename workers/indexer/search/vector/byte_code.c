#include "workers/indexer/search/vector/byte_code.h"

#include <math.h>

#include "workers/indexer/search/vector/vector_value.h"

/* A sum of 4,096 products of doubles errs by less than 1e-12 of their sizes. */
#define ROUNDING 1e-11
/* Covers the rounding of a sine near 0, and marks a code as present. */
#define ANGLE_MIN 1e-6
/* A shorter residual counts as zero, because its squares could underflow. */
#define LENGTH_MIN 1e-145
/* Covers that length, times the greatest length of another vector. */
#define UNDERFLOW 1e-100
#define LANES 8U

/* The start of a code. The levels follow. */
struct code_head {
	double term;
	double length; /* of the residual */
	double inverse; /* of the length of the levels */
	double angle; /* between the residual and the levels, at most */
};

static size_t
count_levels(const struct vector_shape *shape)
{
	return shape->dimensions + -shape->dimensions % BYTE_KERNEL_STEP;
}

size_t
byte_code_size(const struct vector_shape *shape)
{
	return sizeof(struct code_head) + count_levels(shape);
}

static void
load_center(const uint8_t *center, size_t count, double *out)
{
	for (size_t i = 0; i < count; i++) {
		float component;

		memcpy(&component, center + i * sizeof(float), sizeof(float));
		out[i] = component;
	}
}

/* Subtracts a multiple of the center, and pads the result with zeroes. */
static void
find_residual(const struct vector_shape *shape, const double *vector,
    const double *center, double multiple, double *restrict out)
{
	size_t count = shape->dimensions;

	for (size_t i = 0; i < count; i++)
		out[i] = vector[i] - multiple * center[i];
	memset(out + count, 0, (count_levels(shape) - count) * sizeof(*out));
}

/* Separate maxima do not wait for each other. */
static double
find_widest(const double *numbers, size_t count)
{
	double lanes[LANES] = {0};
	double widest = 0;

	for (size_t at = 0; at < count; at += LANES)
		for (size_t i = 0; i < LANES; i++) {
			double size = fabs(numbers[at + i]);

			lanes[i] = size > lanes[i] ? size : lanes[i];
		}
	for (size_t i = 0; i < LANES; i++)
		widest = fmax(widest, lanes[i]);
	return widest;
}

/* Returns a head without its term. Overwrites the residual. */
static struct code_head
round_direction(
    double *residual, size_t count, int level_max, int16_t *restrict levels)
{
	double length = sqrt(vector_dot(residual, residual, count));
	int64_t square = 0;
	double factor;
	double error;

	if (length < LENGTH_MIN) {
		memset(levels, 0, count * sizeof(*levels));
		return (struct code_head){.angle = ANGLE_MIN};
	}
	factor = level_max / find_widest(residual, count);
	for (size_t i = 0; i < count; i++) {
		double scaled = residual[i] * factor;
		int level = (int)(scaled + (level_max + 0.5)) - level_max;

		levels[i] = (int16_t)level;
		residual[i] = scaled - level;
	}
	for (size_t i = 0; i < count; i++)
		square += (int32_t)(levels[i] * levels[i]);
	error = sqrt(vector_dot(residual, residual, count));
	return (struct code_head){.length = length,
	    .inverse = 1 / sqrt((double)square),
	    .angle = asin(error / (length * factor)) + ANGLE_MIN};
}

void
byte_code_encode(const struct vector_shape *shape, const double *vector,
    const uint8_t *center, uint8_t *code)
{
	size_t count = count_levels(shape);
	double residual[SEARCH_DIMENSIONS_MAX];
	double origin[SEARCH_DIMENSIONS_MAX];
	int16_t levels[SEARCH_DIMENSIONS_MAX];
	struct code_head head;
	double term;

	load_center(center, shape->dimensions, origin);
	find_residual(shape, vector, origin, 1, residual);
	term = vector_dot(residual,
	    shape->metric == VECTOR_L2 ? residual : origin, shape->dimensions);
	head = round_direction(residual, count, INT8_MAX, levels);
	head.term = term;
	memcpy(code, &head, sizeof(head));
	for (size_t i = 0; i < count; i++)
		code[sizeof(head) + i] = (uint8_t)levels[i];
}

/*
 * With the center c, the residual r = x - c, and s = q - m c for any m:
 *
 *     |x - q|^2 = s.s     +   r.r - 2 r.s    if m is 1
 *     1 - x.q   = 1 - c.q - m c.r -   r.s
 */
void
byte_code_aim(struct byte_probe *probe, const struct vector_shape *shape,
    const double *query, const uint8_t *center)
{
	size_t count = shape->dimensions;
	double residual[SEARCH_DIMENSIONS_MAX];
	double origin[SEARCH_DIMENSIONS_MAX];
	struct code_head head;
	double multiple = 1;
	double product;
	double square;

	load_center(center, count, origin);
	product = vector_dot(origin, query, count);
	square = vector_dot(origin, origin, count);
	/* IP's query may have any scale. This m gives the shortest s. */
	if (shape->metric == VECTOR_IP && square > 0)
		multiple = product / square;
	find_residual(shape, query, origin, multiple, residual);
	probe->kernel = byte_kernel_pick();
	probe->count = count_levels(shape);
	head = round_direction(
	    residual, probe->count, BYTE_KERNEL_LEVEL_MAX, probe->levels);
	probe->inverse = head.inverse;
	probe->angle = head.angle;
	if (shape->metric == VECTOR_L2) {
		probe->base = head.length * head.length;
		probe->weight = 1;
		probe->scale = 2 * head.length;
		probe->length_slack = 0;
		probe->slack = ROUNDING * probe->base + UNDERFLOW;
	} else {
		probe->base = 1 - product;
		probe->weight = -multiple;
		probe->scale = head.length;
		probe->length_slack =
		    ROUNDING * (head.length + fabs(multiple) * sqrt(square));
		probe->slack = probe->length_slack * sqrt(square) + ROUNDING;
	}
}

bool
byte_code_bound(const struct byte_probe *probe, const uint8_t *code,
    float *least, float *most)
{
	struct code_head head;
	double cosine;
	double square; /* of the sine */
	double angle;
	double estimate;
	double margin;

	memcpy(&head, code, sizeof(head));
	if (head.angle == 0)
		return false;
	cosine = head.inverse * probe->inverse *
	    probe->kernel((const int8_t *)code + sizeof(head), probe->levels,
		probe->count);
	square = fabs(1 - cosine * cosine);
	angle = head.angle + probe->angle;
	head.term *= probe->weight;
	estimate =
	    probe->base + head.term - probe->scale * head.length * cosine;
	/* Taylor's theorem bounds the change of the cosine over that angle. */
	margin =
	    probe->scale * head.length * angle * (sqrt(square) + angle / 2) +
	    probe->length_slack * head.length + probe->slack +
	    ROUNDING * fabs(head.term);
	/* Rounding keeps the order, so it need not go outwards. */
	*least = (float)(estimate - margin);
	*most = (float)(estimate + margin);
	return true;
}
