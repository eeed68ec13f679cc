#include "common/codec/geo.h"

#include <math.h>

#include "common/codec/real.h"

#define EARTH_RADIUS 6372797.560856
#define BITS 26u

/* Half of the way around the world, on the map. */
#define MAP_MAX 20037726.37

/* More than the error of geo_distance(). */
#define ROUNDING_METRES_MAX 1

static double
radians(double degrees)
{
	return degrees * (M_PI / 180);
}

static double
degrees(double radians)
{
	return radians / (M_PI / 180);
}

/* Cells */

/* One cell of the map, divided into a grid of 2^bits by 2^bits. */
struct cell {
	uint32_t x;
	uint32_t y;
	unsigned bits;
};

static uint32_t
cut(double value, double value_max, unsigned bits)
{
	double share = (value + value_max) / (2 * value_max);

	return (uint32_t)(share * (double)((uint64_t)1 << bits));
}

static struct cell
cell_of(struct geo_point place, double latitude_max, unsigned bits)
{
	return (struct cell){cut(place.longitude, GEO_LONGITUDE_MAX, bits),
	    cut(place.latitude, latitude_max, bits), bits};
}

/* Mask i alternates runs of 2^i ones and zeroes. */
#define MASK_COUNT 6
static const uint64_t masks[MASK_COUNT] = {0x5555555555555555,
    0x3333333333333333, 0x0f0f0f0f0f0f0f0f, 0x00ff00ff00ff00ff,
    0x0000ffff0000ffff, 0x00000000ffffffff};

/* Moves bit i to position 2 i. */
static uint64_t
spread_bits(uint64_t bits)
{
	for (unsigned i = MASK_COUNT - 1; i-- > 0;)
		bits = (bits | bits << (1u << i)) & masks[i];
	return bits;
}

/* The inverse of spread_bits(). Ignores the odd positions. */
static uint32_t
gather_bits(uint64_t bits)
{
	bits &= masks[0];
	for (unsigned i = 0; i < MASK_COUNT - 1; i++)
		bits = (bits | bits >> (1u << i)) & masks[i + 1];
	return (uint32_t)bits;
}

/* The bits of both in turn, that of the longitude first. */
static uint64_t
cell_number(const struct cell *cell)
{
	return spread_bits(cell->x) << 1 | spread_bits(cell->y);
}

static double
edge(uint32_t number, double value_max, unsigned bits)
{
	return -value_max +
	    (double)number / (double)((uint64_t)1 << bits) * (2 * value_max);
}

struct bounds {
	struct geo_point least;
	struct geo_point most;
};

static struct bounds
cell_bounds(const struct cell *cell)
{
	return (struct bounds){{edge(cell->x, GEO_LONGITUDE_MAX, cell->bits),
				   edge(cell->y, GEO_LATITUDE_MAX, cell->bits)},
	    {edge(cell->x + 1, GEO_LONGITUDE_MAX, cell->bits),
		edge(cell->y + 1, GEO_LATITUDE_MAX, cell->bits)}};
}

double
geo_score(struct geo_point place)
{
	struct cell cell = cell_of(place, GEO_LATITUDE_MAX, BITS);

	return (double)cell_number(&cell);
}

static double
clamp(double value, double value_max)
{
	return value > value_max ? value_max
	    : value < -value_max ? -value_max
				 : value;
}

struct geo_point
geo_point_of(double score)
{
	uint64_t number = real_to_u64(score);
	const struct cell cell = {
	    gather_bits(number >> 1), gather_bits(number), BITS};
	const struct bounds bounds = cell_bounds(&cell);

	return (struct geo_point){
	    clamp((bounds.least.longitude + bounds.most.longitude) / 2,
		GEO_LONGITUDE_MAX),
	    clamp((bounds.least.latitude + bounds.most.latitude) / 2,
		GEO_LATITUDE_MAX)};
}

void
geo_hash(struct geo_point place, char text[GEO_HASH_BYTES])
{
	static const char digits[] = "0123456789bcdefghjkmnpqrstuvwxyz";
	/*
	 * A standard geohash covers latitudes up to the poles, unlike a score.
	 */
	struct cell cell = cell_of(place, 90, BITS);
	uint64_t number = cell_number(&cell);

	for (unsigned i = 0; i < 10; i++)
		text[i] = digits[number >> (2 * BITS - 5 * (i + 1)) & 31];
	/* The last two bits are too few for a digit. */
	text[10] = '0';
	text[11] = '\0';
}

/* Distances */

static double
distance_north(double a, double b)
{
	return EARTH_RADIUS * fabs(radians(b) - radians(a));
}

double
geo_distance(struct geo_point a, struct geo_point b)
{
	double v = sin((radians(b.longitude) - radians(a.longitude)) / 2);
	double u;

	if (v == 0)
		return distance_north(a.latitude, b.latitude);
	u = sin((radians(b.latitude) - radians(a.latitude)) / 2);
	return 2 * EARTH_RADIUS *
	    asin(sqrt(u * u +
		cos(radians(a.latitude)) * cos(radians(b.latitude)) * v * v));
}

bool
geo_area_has(
    const struct geo_area *area, struct geo_point place, double *distance)
{
	struct geo_point beside = {area->middle.longitude, place.latitude};

	if (area->is_box &&
	    (distance_north(place.latitude, area->middle.latitude) >
		    area->height / 2 ||
		geo_distance(place, beside) > area->width / 2))
		return false;
	/* Spares the trigonometry for about half of the candidates. */
	if (!area->is_box &&
	    distance_north(place.latitude, area->middle.latitude) >
		area->radius + ROUNDING_METRES_MAX)
		return false;
	*distance = geo_distance(area->middle, place);
	return area->is_box || *distance <= area->radius;
}

/* Areas */

static struct bounds
area_bounds(const struct geo_area *area)
{
	struct geo_point middle = area->middle;
	double height = area->is_box ? area->height / 2 : area->radius;
	double width = area->is_box ? area->width / 2 : area->radius;
	double north = degrees(height / EARTH_RADIUS);
	/* Meridians come together towards the nearer pole. */
	double widest = middle.latitude < 0 ? middle.latitude - north
					    : middle.latitude + north;
	double east = degrees(width / EARTH_RADIUS / cos(radians(widest)));

	return (struct bounds){
	    {middle.longitude - east, middle.latitude - north},
	    {middle.longitude + east, middle.latitude + north}};
}

/* Into how many bits the map is cut for a cell to be about as large. */
static unsigned
bits_for(double radius, double latitude)
{
	int bits = 1;

	if (radius == 0)
		return BITS;
	for (; radius < MAP_MAX; radius *= 2)
		bits++;
	bits -= 2;
	bits -= (fabs(latitude) > 66) + (fabs(latitude) > 80);
	return bits < 1 ? 1 : bits > (int)BITS ? BITS : (unsigned)bits;
}

/*
 * Returns a neighbouring cell, wrapping around at the edges of the map. As in
 * Redis, a point exactly on the eastern edge is in a cell past the last one.
 */
static struct cell
neighbour(const struct cell *cell, int x, int y)
{
	uint32_t mask = ((uint32_t)1 << cell->bits) - 1;
	struct cell next = *cell;

	if (x != 0)
		next.x = (cell->x + (uint32_t)x) & mask;
	if (y != 0)
		next.y = (cell->y + (uint32_t)y) & mask;
	return next;
}

/* Whether the area ends within the cells around that of its middle. */
static bool
is_covered(const struct cell *cell, const struct bounds *bounds)
{
	struct cell north = neighbour(cell, 0, 1);
	struct cell south = neighbour(cell, 0, -1);
	struct cell east = neighbour(cell, 1, 0);
	struct cell west = neighbour(cell, -1, 0);

	return cell_bounds(&north).most.latitude >= bounds->most.latitude &&
	    cell_bounds(&south).least.latitude <= bounds->least.latitude &&
	    cell_bounds(&east).most.longitude >= bounds->most.longitude &&
	    cell_bounds(&west).least.longitude <= bounds->least.longitude;
}

/* Whether the area does not go so far in that direction. */
static bool
is_beyond(const struct cell *cell, const struct bounds *bounds, int x, int y)
{
	struct bounds here = cell_bounds(cell);

	return cell->bits >= 2 &&
	    ((y < 0 && here.least.latitude < bounds->least.latitude) ||
		(y > 0 && here.most.latitude > bounds->most.latitude) ||
		(x < 0 && here.least.longitude < bounds->least.longitude) ||
		(x > 0 && here.most.longitude > bounds->most.longitude));
}

unsigned
geo_area_cover(const struct geo_area *area, struct geo_range *ranges)
{
	static const int around[GEO_RANGES_MAX][2] = {{0, 0}, {0, 1}, {0, -1},
	    {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
	const struct bounds bounds = area_bounds(area);
	double radius = area->is_box
	    ? sqrt(area->width / 2 * (area->width / 2) +
		  area->height / 2 * (area->height / 2))
	    : area->radius;
	unsigned bits = bits_for(radius, area->middle.latitude);
	struct cell cell = cell_of(area->middle, GEO_LATITUDE_MAX, bits);
	unsigned count = 0;

	if (bits > 1 && !is_covered(&cell, &bounds))
		cell = cell_of(area->middle, GEO_LATITUDE_MAX, --bits);
	for (unsigned i = 0; i < GEO_RANGES_MAX; i++) {
		struct cell next = neighbour(&cell, around[i][0], around[i][1]);
		unsigned shift = 2 * (BITS - bits);
		uint64_t number = cell_number(&next);
		struct geo_range range = {
		    (double)(number << shift), (double)((number + 1) << shift)};

		/* Of a few cells some are the same. */
		if (is_beyond(&cell, &bounds, around[i][0], around[i][1]) ||
		    (count > 0 && ranges[count - 1].from == range.from))
			continue;
		ranges[count++] = range;
	}
	return count;
}
