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

struct block_scan {
	struct segment *segment;
	const struct doc_set *within;
	struct vector_scan *scan;
	struct error *err;
	unsigned center; /* of the probe */
	struct vector_probe probe;
};

static bool
has_size(const struct block_scan *state, struct slice list, size_t size)
{
	if (list.size != size)
		segment_fail(state->segment,
		    "an entry of vectors has a wrong size", state->err);
	return list.size == size;
}

/* Returns false if no vector has this document's center. */
static bool
aim_probe(struct block_scan *state, uint32_t doc)
{
	const struct index_field *field = state->scan->field;
	struct slice center;

	if (state->center == center_of(doc))
		return true;
	center = segment_get_numbered(state->segment, SEGMENT_CENTER,
	    field->number, center_of(doc), state->err);
	if (center.size == 0 ||
	    !has_size(state, center, field->vector.dimensions * sizeof(float)))
		return false;
	state->center = center_of(doc);
	vector_probe_init(
	    &state->probe, &field->vector, state->scan->query, center.data);
	return true;
}

/* The block is empty if none of its documents has the field. */
static void
scan_block(const struct block_scan *state, struct slice block, uint32_t first)
{
	uint32_t near =
	    (uint32_t)(state->within->words[first / 64] >> (first % 64));
	struct vector_scan *scan = state->scan;
	struct vector_bounds bounds;

	if (block.size == 0 ||
	    !has_size(state, block, vector_block_bytes(&scan->field->vector)))
		return;
	near &=
	    vector_probe_block(&state->probe, block.data, scan->limit, &bounds);
	for (; near != 0; near &= near - 1) {
		unsigned lane = (unsigned)__builtin_ctz(near);

		scan->visit(
		    scan, first + lane, bounds.least[lane], bounds.most[lane]);
	}
}

static bool
visit_block(void *context, struct slice suffix, struct slice block)
{
	struct block_scan *state = context;
	uint32_t first;

	if (!has_size(state, suffix, sizeof(uint16_t)))
		return false;
	first = (256U * suffix.data[0] + suffix.data[1]) * VECTOR_LANES;
	if (first / 64 >= state->within->word_count)
		return false;
	if (aim_probe(state, first))
		scan_block(state, block, first);
	return true;
}

void
segment_scan_vectors(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err)
{
	struct block_scan state = {.segment = segment,
	    .within = within,
	    .scan = scan,
	    .err = err,
	    .center = UINT_MAX};
	struct entry_name name = {
	    .kind = SEGMENT_CODES, .field = scan->field->number};

	/* A lookup costs about twice as much as a block in a scan. */
	if (segment->file_bytes > 0 &&
	    doc_set_count(within) > segment->document_count / VECTOR_LANES) {
		segment_scan_in_place(segment, &name, visit_block, &state, err);
		return;
	}
	for (uint32_t first = 0; doc_set_find(within, &first);
	     first += VECTOR_LANES) {
		first -= first % VECTOR_LANES;
		if (aim_probe(&state, first))
			scan_block(&state,
			    segment_get_numbered(segment, name.kind, name.field,
				first / VECTOR_LANES, err),
			    first);
	}
}
