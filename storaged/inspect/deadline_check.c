#include "storaged/inspect/deadline_check.h"

#include "common/engine/types/hash_fields.h"
#include "common/engine/types/ordered_change.h"
#include "storaged/inspect/large_check.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/inspect/offline_tree.h"

/* The deadlines that the buckets have. */
struct survey {
	const struct large *hash;
	struct large_deadlines found;
	uint64_t digest;
	struct buffer *elements; /* of a sorted set; NULL: not collected */
};

static void
add_deadline(struct survey *survey, const struct hash_field *field)
{
	struct large_deadlines *found = &survey->found;
	uint8_t score[SCORE_BYTES];
	const struct element element = {
	    field->name, slice_of(score, sizeof(score))};

	if (field->deadline_ms == 0)
		return;
	score_store(score, (double)field->deadline_ms);
	survey->digest += offline_tree_digest(&element);
	if (found->count++ == 0 || field->deadline_ms < found->first_ms)
		found->first_ms = field->deadline_ms;
	if (field->deadline_ms > found->last_ms)
		found->last_ms = field->deadline_ms;
	if (survey->elements != NULL)
		ordered_add(survey->elements, VALUE_SORTED_SET, element.member,
		    element.value);
}

static bool
on_bucket(void *context, const struct offline_part *bucket)
{
	struct survey *survey = context;
	struct packed rest = bucket->elements;
	struct hash_field field;

	while (rest.type == VALUE_TIMED_HASH && hash_field_next(&rest, &field))
		if (large_belongs(survey->hash, bucket->number,
			&(struct element){.member = field.name}))
			add_deadline(survey, &field);
	return true;
}

enum status
deadline_check_run(const struct offline_store *store, const struct large *hash,
    uint64_t *damaged, struct error *err)
{
	const struct large_deadlines *stored = &hash->deadlines;
	struct survey survey = {.hash = hash};
	struct offline_tree tree = {0};
	struct large set = *hash;

	set.type = VALUE_SORTED_SET;
	if (offline_store_buckets(store, hash, on_bucket, &survey, err) !=
		STATUS_OK ||
	    offline_tree_read(store, &set, NULL, NULL, &tree, err) != STATUS_OK)
		return err->code;
	*damaged += tree.damaged_nodes +
	    (tree.digest != survey.digest ||
		stored->count != survey.found.count ||
		stored->first_ms != survey.found.first_ms ||
		stored->last_ms != survey.found.last_ms);
	return STATUS_OK;
}

enum status
deadline_check_rebuild(const struct offline_store *store,
    const struct large *hash, struct arena *memory, struct rebuilt *out,
    struct error *err)
{
	struct buffer elements = {0};
	struct survey survey = {.hash = hash, .elements = &elements};
	enum status status =
	    offline_store_buckets(store, hash, on_bucket, &survey, err);

	*out = (struct rebuilt){0};
	if (status == STATUS_OK)
		status = large_rebuild_tree(store, hash,
		    (struct packed){
			VALUE_SORTED_SET, UINT32_MAX, buffer_slice(&elements)},
		    memory, out, err);
	out->head.deadlines = survey.found;
	buffer_deinit(&elements);
	return status;
}
