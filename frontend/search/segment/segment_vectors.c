#include "frontend/search/segment/segment_vectors.h"

#include <limits.h>

#include "frontend/search/vector/vector_code.h"

/* Too large to be stored beside its name, and therefore aligned. */
struct vector_sum {
	double count;
	double components[];
};
#define SUM_COMPONENTS_MIN 8U

static unsigned
center_of(uint32_t doc)
{
	unsigned number = 0;

	for (; doc >= VECTOR_LANES; doc /= VECTOR_LANES)
		number++;
	return number;
}

/* Returns the list of an entry that never grows. */
static void *
find_or_add(struct entry_map *map, const struct entry_name *name, size_t size)
{
	struct map_entry *entry = entry_map_find(map, name);

	return (entry != NULL ? entry : entry_map_extend(map, name, size))
	    ->data;
}

static const uint8_t *
update_center(struct segment *segment, const struct index_field *field,
    const float *vector)
{
	struct entry_name name = {
	    .kind = SEGMENT_CENTER, .field = field->number};
	size_t count = field->vector.dimensions;
	struct vector_sum *sum = find_or_add(&segment->scratch, &name,
	    sizeof(*sum) + (count + SUM_COMPONENTS_MIN) * sizeof(double));
	const struct map_entry *entry;
	uint8_t suffix[2];
	uint8_t *center;

	sum->count++;
	for (size_t i = 0; i < count; i++)
		sum->components[i] += vector[i];
	name.suffix =
	    entry_number_suffix(suffix, center_of(segment->document_count - 1));
	entry = entry_map_find(&segment->entries, &name);
	if (entry != NULL)
		return entry->data;
	center = segment_append(segment, &name, count * sizeof(float));
	for (size_t i = 0; i < count; i++) {
		float mean = (float)(sum->components[i] / sum->count);

		memcpy(center + i * sizeof(mean), &mean, sizeof(mean));
	}
	return center;
}

void
segment_add_vector(struct segment *segment, const struct index_field *field,
    const double *vector)
{
	const struct vector_shape *shape = &field->vector;
	uint32_t doc = segment->document_count - 1;
	float prepared[SEARCH_DIMENSIONS_MAX];
	uint8_t suffix[2];
	struct entry_name name = {SEGMENT_CODES, field->number,
	    entry_number_suffix(suffix, doc / VECTOR_LANES)};

	vector_prepare(shape, vector, prepared);
	vector_encode(shape, prepared, update_center(segment, field, prepared),
	    find_or_add(&segment->entries, &name, vector_block_bytes(shape)),
	    doc % VECTOR_LANES);
}

/* Returns NULL if the entry is absent, because its documents lack the field. */
static const uint8_t *
check_size(
    struct segment *segment, struct slice list, size_t size, struct error *err)
{
	if (list.size != 0 && list.size != size)
		segment_fail(
		    segment, "an entry of vectors has a wrong size", err);
	return list.size == size ? list.data : NULL;
}

static void
scan_block(struct vector_scan *scan, const struct vector_probe *probe,
    const uint8_t *block, uint32_t first, const struct doc_set *within)
{
	struct vector_bounds bounds;
	uint32_t near = vector_probe_block(probe, block, scan->limit, &bounds) &
	    (uint32_t)(within->words[first / 64] >> (first % 64));

	for (; near != 0; near &= near - 1) {
		unsigned lane = (unsigned)__builtin_ctz(near);

		scan->visit(
		    scan, first + lane, bounds.least[lane], bounds.most[lane]);
	}
}

void
segment_scan_vectors(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err)
{
	const struct vector_shape *shape = &scan->field->vector;
	unsigned field = scan->field->number;
	unsigned center = UINT_MAX;
	struct vector_probe probe;

	for (uint32_t first = 0; doc_set_find(within, &first);
	     first += VECTOR_LANES) {
		const uint8_t *bytes;

		first -= first % VECTOR_LANES;
		if (center != center_of(first)) {
			bytes = check_size(segment,
			    segment_get_numbered(segment, SEGMENT_CENTER, field,
				center_of(first), err),
			    shape->dimensions * sizeof(float), err);
			if (bytes == NULL)
				continue;
			center = center_of(first);
			vector_probe_init(&probe, shape, scan->query, bytes);
		}
		bytes = check_size(segment,
		    segment_get_numbered(segment, SEGMENT_CODES, field,
			first / VECTOR_LANES, err),
		    vector_block_bytes(shape), err);
		if (bytes != NULL)
			scan_block(scan, &probe, bytes, first, within);
	}
}
