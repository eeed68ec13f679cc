#include "frontend/core/session/held_fields.h"

#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/buckets.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/tree.h"

struct restoration {
	const struct held_fields *hash;
	struct batch_builder *batch;
	struct buffer mutation;
	unsigned count;
	bool has_room;
};

static bool
add_expire(struct restoration *work, struct slice name, uint64_t deadline_ms)
{
	const struct field_change change = {.op = ELEMENTS_EXPIRE_FIELDS,
	    .flags = FIELD_ABSOLUTE,
	    .time_ms = deadline_ms};
	struct command command = {.op = COMMAND_ELEMENTS,
	    .database = work->hash->database,
	    .key = work->hash->key};

	buffer_clear(&work->mutation, SIZE_MAX);
	field_change_begin(&work->mutation, &change);
	elements_add(&work->mutation, name, SLICE_EMPTY);
	command.value = buffer_slice(&work->mutation);
	command.delta = elements_rules(command.value);
	return batch_builder_add(work->batch, &command);
}

static bool
is_selected(const struct held_fields *hash, uint64_t stored_ms)
{
	return stored_ms > FIELD_HOLD_MS &&
	    stored_ms - FIELD_HOLD_MS <= hash->until_ms;
}

/* Returns true if the group takes further fields. */
static bool
add_field(struct restoration *work, struct slice name, uint64_t stored_ms)
{
	work->count++;
	work->has_room =
	    work->has_room && add_expire(work, name, stored_ms - FIELD_HOLD_MS);
	return work->has_room && work->count < HELD_FIELDS_MAX;
}

static bool
visit_deadline(void *context, uint64_t rank, const struct element *field)
{
	struct restoration *work = context;
	uint64_t stored_ms = (uint64_t)score_load(field->value);

	return is_selected(work->hash, stored_ms) &&
	    add_field(work, field->member, stored_ms);
}

/* In the tree of deadlines, the held ones follow all others. */
static void
add_large(struct restoration *work, struct large large)
{
	struct key_reader keys = {.view = work->hash->reader};
	struct table_misses *misses = view_reader_defer(keys.view, NULL);
	struct buckets buckets = {
	    .context = &keys, .get = key_reader_get_elements};
	const struct tree_nodes nodes = {
	    .context = &buckets, .get = buckets_get_node};
	struct tree_range held = {.end = large.deadlines.count};
	struct arena memory = {0};
	struct error ignored;
	struct tree tree;

	/* The root is borrowed only until the next lookup. */
	large.root = arena_dup(&memory, large.root);
	buckets.large = large;
	tree = large_deadline_tree(&large, &nodes);
	if (hash_count_expired(&large, &nodes, FIELD_HOLD_MS, &held.from,
		&ignored) == STATUS_OK &&
	    held.from < held.end)
		(void)!tree_visit(&tree, &held, visit_deadline, work, &ignored);
	(void)view_reader_defer(keys.view, misses);
	key_reader_deinit(&keys);
	arena_deinit(&memory);
}

static void
add_inline(struct restoration *work, struct packed fields)
{
	struct hash_field field;

	while (hash_field_next(&fields, &field))
		if (is_selected(work->hash, field.deadline_ms) &&
		    !add_field(work, field.name, field.deadline_ms))
			return;
}

bool
held_fields_restore(const struct held_fields *hash, struct batch_builder *batch)
{
	const struct command unchanged = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_SEQUENCE,
	    .database = hash->database,
	    .key = hash->key,
	    .sequence = hash->sequence};
	struct restoration work = {.hash = hash,
	    .batch = batch,
	    .has_room = batch != NULL && batch_builder_add(batch, &unchanged)};
	struct packed fields;
	struct large large;

	if (large_open(hash->value, &large))
		add_large(&work, large);
	else if (packed_open(hash->value, &fields))
		add_inline(&work, fields);
	buffer_deinit(&work.mutation);
	if (work.has_room && work.count > 0)
		batch_builder_end_group(batch);
	else if (batch != NULL)
		batch_builder_discard_group(batch);
	return work.count > 0;
}
