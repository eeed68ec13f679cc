#include "workers/indexer/search/match/snapshot.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "workers/indexer/search/source/field_values.h"
#include "workers/indexer/search/vector/vector_value.h"

/* A read of the store may wait for the disk. */
#define READ_STEPS (16 * (size_t)BUDGET_LOOKUP_STEPS)

void
snapshot_take(
    struct snapshot *snapshot, struct segment *const *segments, size_t count)
{
	snapshot->keys.kind = SEGMENT_DOCUMENT_KEYS;
	snapshot->sequences.kind = SEGMENT_NUMBER_COLUMN;
	snapshot->sequences.field = SEGMENT_OWN_FIELD;
	snapshot->parts =
	    budget_new(snapshot->budget, count * sizeof(*snapshot->parts));
	for (size_t i = 0; i < count; i++) {
		struct segment *segment = segments[i];

		if (segment->indexed_count == 0)
			continue;
		snapshot->parts[snapshot->part_count++] =
		    (struct snapshot_part){segment_retain(segment),
			doc_set_retain(segment->indexed)};
		snapshot->document_count += segment->indexed_count;
		snapshot->word_count += segment->word_count;
	}
}

void
snapshot_release(struct snapshot *snapshot)
{
	for (uint32_t i = 0; i < snapshot->part_count; i++) {
		doc_set_release(snapshot->parts[i].live);
		segment_release(snapshot->parts[i].segment);
	}
	column_deinit(&snapshot->keys);
	column_deinit(&snapshot->sequences);
	buffer_deinit(&snapshot->value);
}

struct scratch_array {
	void *data;
	size_t size;
};

#define SCRATCH_ARRAY_COUNT 4U

/*
 * Lists the used parts of the scratch but `counts` and `listed`, which are
 * sparse. Returns their total size.
 */
static size_t
list_arrays(const struct snapshot *snapshot,
    struct scratch_array out[SCRATCH_ARRAY_COUNT])
{
	struct match_scratch *scratch = snapshot->scratch;
	size_t counted = snapshot->counted_count;
	size_t scored = snapshot->scored_end;

	out[0] = (struct scratch_array){
	    scratch->docs, u64_max(counted, scored) * sizeof(uint16_t)};
	out[1] = (struct scratch_array){
	    scratch->typed_counts, counted * sizeof(float)};
	out[2] =
	    (struct scratch_array){scratch->scores, scored * sizeof(float)};
	out[3] =
	    (struct scratch_array){scratch->lengths, scored * sizeof(uint16_t)};
	return out[0].size + out[1].size + out[2].size + out[3].size;
}

size_t
snapshot_saved_bytes(const struct snapshot *snapshot)
{
	struct scratch_array arrays[SCRATCH_ARRAY_COUNT];

	return snapshot->counted_count * sizeof(float) +
	    list_arrays(snapshot, arrays);
}

void *
snapshot_save(struct snapshot *snapshot)
{
	struct match_scratch *scratch = snapshot->scratch;
	struct scratch_array arrays[SCRATCH_ARRAY_COUNT];
	float *counts = mem_resize(NULL, snapshot_saved_bytes(snapshot) + 1);
	uint8_t *next = (uint8_t *)(counts + snapshot->counted_count);

	for (uint32_t i = 0; i < snapshot->counted_count; i++) {
		uint16_t doc = scratch->docs[i];

		counts[i] = scratch->counts[doc];
		scratch->counts[doc] = 0;
		scratch->listed[doc / 64] = 0;
	}
	(void)list_arrays(snapshot, arrays);
	for (size_t i = 0; i < SCRATCH_ARRAY_COUNT; next += arrays[i++].size)
		memcpy(next, arrays[i].data, arrays[i].size);
	return counts;
}

void
snapshot_restore(struct snapshot *snapshot, void *saved)
{
	struct match_scratch *scratch = snapshot->scratch;
	struct scratch_array arrays[SCRATCH_ARRAY_COUNT];
	const float *counts = saved;
	const uint8_t *next =
	    (const uint8_t *)(counts + snapshot->counted_count);

	(void)list_arrays(snapshot, arrays);
	for (size_t i = 0; i < SCRATCH_ARRAY_COUNT; next += arrays[i++].size)
		memcpy(arrays[i].data, next, arrays[i].size);
	for (uint32_t i = 0; i < snapshot->counted_count; i++) {
		uint16_t doc = scratch->docs[i];

		scratch->counts[doc] = counts[i];
		scratch->listed[doc / 64] |= UINT64_C(1) << (doc % 64);
	}
	mem_free(saved);
	/* Another query may have read the store. */
	snapshot->is_open = false;
}

bool
snapshot_is_damaged(const struct snapshot *snapshot)
{
	for (uint32_t i = 0; i < snapshot->part_count; i++)
		if (snapshot->parts[i].segment->is_damaged)
			return true;
	return false;
}

struct slice
snapshot_key(struct snapshot *snapshot, struct doc_ref ref)
{
	return column_get_key(&snapshot->keys, snapshot_segment(snapshot, ref),
	    ref.doc, &snapshot->budget->error);
}

uint64_t
snapshot_sequence(struct snapshot *snapshot, struct doc_ref ref)
{
	return column_get_integer(&snapshot->sequences,
	    snapshot_segment(snapshot, ref), ref.doc, &snapshot->budget->error);
}

bool
snapshot_open(struct snapshot *snapshot, struct doc_ref ref)
{
	struct query_budget *budget = snapshot->budget;
	struct source *source = snapshot->source;

	(void)budget_yield(budget, 0);
	if (!snapshot->is_open || snapshot->open.part != ref.part ||
	    snapshot->open.doc != ref.doc) {
		struct slice key = snapshot_key(snapshot, ref);

		snapshot->open = ref;
		snapshot->is_open = budget_is_ok(budget) &&
		    source->open(source, key, &budget->error) &&
		    source->version.sequence ==
			snapshot_sequence(snapshot, ref);
		if (!snapshot->is_open && budget_is_ok(budget))
			error_set(&budget->error, STATUS_CONFLICT,
			    "the index differs from the store, and is rebuilt");
	}
	return budget_spend(budget, READ_STEPS + source->json.size / 16);
}

enum loaded
snapshot_load(struct snapshot *snapshot, struct doc_ref ref,
    const struct index_field *field, bool as_array, struct slice *out)
{
	struct query_budget *budget = snapshot->budget;
	enum loaded found;

	if (!snapshot_open(snapshot, ref))
		return LOADED_NOTHING;
	budget_refund(budget, buffer_size(&snapshot->value));
	found = field_load(snapshot->source, field, as_array,
	    budget_room(budget), &snapshot->value, &budget->error);

	*out = buffer_slice(&snapshot->value);
	return budget_charge(budget, out->size) &&
		budget_spend(budget, out->size / 16)
	    ? found
	    : LOADED_NOTHING;
}

bool
snapshot_measure(struct snapshot *snapshot, struct doc_ref ref,
    const struct query_vector *vector, double *distance)
{
	double stored[SEARCH_DIMENSIONS_MAX];
	bool is_found;

	if (!snapshot_open(snapshot, ref) ||
	    field_read_vector(snapshot->source, vector->field, stored,
		&is_found, &snapshot->budget->error) != NULL ||
	    !is_found)
		return false;
	*distance =
	    vector_distance(&vector->field->vector, vector->exact, stored);
	return *distance <= vector->radius;
}
