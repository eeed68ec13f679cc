#include "workers/indexer/search/segment/segment_vectors.h"

#include <float.h>
#include <limits.h>
#include <math.h>

#include "workers/indexer/search/vector/byte_code.h"
#include "workers/indexer/search/vector/vector_code.h"
#include "workers/indexer/search/vector/vector_value.h"

/*
 * A read verifies a whole entry. FLAT scans its byte codes, so they share the
 * cost of an entry. HNSW looks up single ones.
 */
#define FLAT_ENTRY_BYTES_MAX 16384U
#define HNSW_ENTRY_BYTES_MAX 512U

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

/* Returns the number of byte codes in an entry, which divides VECTOR_LANES. */
static unsigned
count_group(const struct vector_shape *shape)
{
	size_t bytes_max =
	    shape->is_hnsw ? HNSW_ENTRY_BYTES_MAX : FLAT_ENTRY_BYTES_MAX;
	unsigned count = VECTOR_LANES;

	while (count > 1 && count * byte_code_size(shape) > bytes_max)
		count /= 2;
	return count;
}

double
segment_vector_bytes(const struct vector_shape *shape)
{
	size_t bits = shape->is_hnsw ? vector_block_bytes(shape) : 0;

	return (double)byte_code_size(shape) + (double)bits / VECTOR_LANES;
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
    const double *vector)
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
		/* A BFLOAT16 in JSON may be rounded up beyond FLT_MAX. */
		float mean = (float)fmin(
		    fmax(sum->components[i] / sum->count, -FLT_MAX), FLT_MAX);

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
	unsigned group = count_group(shape);
	size_t code_bytes = byte_code_size(shape);
	double prepared[SEARCH_DIMENSIONS_MAX];
	uint8_t suffix[2];
	struct entry_name name = {SEGMENT_BYTE_CODES, field->number,
	    entry_number_suffix(suffix, doc / group)};
	const uint8_t *center;
	uint8_t *codes;

	vector_prepare(shape, vector, prepared);
	center = update_center(segment, field, prepared);
	codes = find_or_add(&segment->entries, &name, group * code_bytes);
	byte_code_encode(
	    shape, prepared, center, codes + doc % group * code_bytes);
	if (!shape->is_hnsw)
		return;
	name.kind = SEGMENT_BIT_CODES;
	name.suffix = entry_number_suffix(suffix, doc / VECTOR_LANES);
	vector_encode(shape, prepared, center,
	    find_or_add(&segment->entries, &name, vector_block_bytes(shape)),
	    doc % VECTOR_LANES);
}

/* A block is an entry with the codes of `group` documents. */
struct block_scan {
	struct segment *segment;
	const struct doc_set *within;
	struct vector_scan *scan;
	struct error *err;
	enum segment_entry_kind kind;
	unsigned group;
	size_t block_bytes;
	unsigned center; /* of the probe */
	union {
		struct vector_probe *bits;
		struct byte_probe *bytes;
	};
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
	const double *query = state->scan->query;
	struct slice center;

	if (state->center == center_of(doc))
		return true;
	center = segment_get_numbered(state->segment, SEGMENT_CENTER,
	    field->number, center_of(doc), state->err);
	if (center.size == 0 ||
	    !has_size(state, center, field->vector.dimensions * sizeof(float)))
		return false;
	state->center = center_of(doc);
	if (state->kind == SEGMENT_BIT_CODES)
		vector_probe_init(
		    state->bits, &field->vector, query, center.data);
	else
		byte_code_aim(state->bytes, &field->vector, query, center.data);
	return true;
}

static void
scan_bits(const struct block_scan *state, const uint8_t *block, uint32_t first,
    uint32_t lanes)
{
	struct vector_scan *scan = state->scan;
	struct vector_bounds bounds;

	lanes &= vector_probe_block(state->bits, block, scan->limit, &bounds);
	for (; lanes != 0; lanes &= lanes - 1) {
		unsigned lane = (unsigned)__builtin_ctz(lanes);

		scan->visit(
		    scan, first + lane, bounds.least[lane], bounds.most[lane]);
	}
}

static void
scan_bytes(const struct block_scan *state, const uint8_t *block, uint32_t first,
    uint32_t lanes)
{
	size_t code_bytes = state->block_bytes / state->group;
	struct vector_scan *scan = state->scan;

	for (; lanes != 0; lanes &= lanes - 1) {
		unsigned lane = (unsigned)__builtin_ctz(lanes);
		float least;
		float most;

		if (byte_code_bound(state->bytes, block + lane * code_bytes,
			&least, &most) &&
		    least <= scan->limit)
			scan->visit(scan, first + lane, least, most);
	}
}

/* The block is empty if none of its documents has the field. */
static void
scan_block(const struct block_scan *state, struct slice block, uint32_t first)
{
	uint32_t lanes =
	    (uint32_t)(state->within->words[first / 64] >> (first % 64)) &
	    UINT32_MAX >> (VECTOR_LANES - state->group);

	if (block.size == 0 || !has_size(state, block, state->block_bytes))
		return;
	if (state->kind == SEGMENT_BIT_CODES)
		scan_bits(state, block.data, first, lanes);
	else
		scan_bytes(state, block.data, first, lanes);
}

static bool
visit_block(void *context, struct slice suffix, struct slice block)
{
	struct block_scan *state = context;
	uint32_t first;

	if (!has_size(state, suffix, sizeof(uint16_t)))
		return false;
	first = (256U * suffix.data[0] + suffix.data[1]) * state->group;
	if (first / 64 >= state->within->word_count)
		return false;
	if (aim_probe(state, first))
		scan_block(state, block, first);
	return true;
}

static void
scan_blocks(struct block_scan *state)
{
	struct segment *segment = state->segment;
	struct entry_name name = {
	    .kind = state->kind, .field = state->scan->field->number};

	state->center = UINT_MAX;
	/* A lookup costs about twice as much as a block in a scan. */
	if (segment->file_bytes > 0 &&
	    2 * doc_set_count(state->within) >
		segment->document_count / state->group) {
		segment_scan_in_place(
		    segment, &name, visit_block, state, state->err);
		return;
	}
	for (uint32_t first = 0; doc_set_find(state->within, &first);
	     first += state->group) {
		first -= first % state->group;
		if (aim_probe(state, first))
			scan_block(state,
			    segment_get_numbered(segment, name.kind, name.field,
				first / state->group, state->err),
			    first);
	}
}

void
segment_scan_bytes(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err)
{
	const struct vector_shape *shape = &scan->field->vector;
	struct byte_probe probe;

	scan_blocks(&(struct block_scan){segment, within, scan, err,
	    .kind = SEGMENT_BYTE_CODES, .group = count_group(shape),
	    .block_bytes = count_group(shape) * byte_code_size(shape),
	    .bytes = &probe});
}

void
segment_scan_bits(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err)
{
	struct vector_probe probe;

	scan_blocks(&(struct block_scan){segment, within, scan, err,
	    .kind = SEGMENT_BIT_CODES, .group = VECTOR_LANES,
	    .block_bytes = vector_block_bytes(&scan->field->vector),
	    .bits = &probe});
}

struct bit_filter {
	struct vector_scan scan;
	struct doc_set *near;
};

static void
note_near(struct vector_scan *scan, uint32_t doc, float least, float most)
{
	doc_set_put(&((struct bit_filter *)scan)->near, doc, true);
}

void
segment_scan_vectors(struct segment *segment, const struct doc_set *within,
    struct vector_scan *scan, struct error *err)
{
	struct bit_filter filter = {.scan = *scan};

	if (!scan->field->vector.is_hnsw) {
		segment_scan_bytes(segment, within, scan, err);
		return;
	}
	filter.scan.visit = note_near;
	filter.near = doc_set_create_like(within);
	segment_scan_bits(segment, within, &filter.scan, err);
	segment_scan_bytes(segment, filter.near, scan, err);
	doc_set_release(filter.near);
}
