#include "frontend/redis/bulk/recipe_steps.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/stream_groups.h"
#include "common/engine/types/value_parts.h"

/* A chunk usually fits in one mutation. */
#define MUTATION_BYTES (ELEMENTS_BYTES_MAX / 2)

struct recipe_steps {
	const struct recipe *recipe;
	/* First the elements, from an expression or from two ranges. */
	struct set_algebra *algebra;
	struct collection_cursor cursors[2];
	bool has_read_all;
	struct buffer chunk;
	bool has_elements; /* some were returned */
	/* Then the recipe's mutation. */
	struct elements_cut cut;
	struct buffer mutation;
};

struct recipe_steps *
recipe_steps_create(const struct recipe *recipe, uint64_t *loaded_bytes)
{
	const struct value_view *first = &recipe->expression.inputs->view;
	struct recipe_steps *steps = mem_new(sizeof(*steps));

	steps->recipe = recipe;
	if (recipe->mutation.size > 0 &&
	    recipe->kind != RECIPE_WITHOUT_CONSUMER)
		(void)elements_cut(recipe->mutation, &steps->cut);
	switch (recipe->kind) {
	case RECIPE_COPY:
	case RECIPE_WITHOUT_CONSUMER:
		steps->cursors[0] = value_chunks_all(first);
		break;
	case RECIPE_RANGE:
		steps->cursors[0] =
		    (struct collection_cursor){recipe->from, recipe->end};
		break;
	case RECIPE_REMAINDER:
		steps->cursors[0] = (struct collection_cursor){0, recipe->from};
		steps->cursors[1] =
		    (struct collection_cursor){recipe->end, first->count};
		break;
	case RECIPE_EXPRESSION:
		steps->algebra =
		    set_algebra_create(&recipe->expression, loaded_bytes);
		break;
	}
	return steps;
}

void
recipe_steps_close(struct recipe_steps *steps)
{
	if (steps == NULL)
		return;
	set_algebra_close(steps->algebra);
	buffer_deinit(&steps->chunk);
	buffer_deinit(&steps->mutation);
	mem_free(steps);
}

bool
recipe_steps_are_done(const struct recipe_steps *steps)
{
	return steps->has_read_all && steps->cut.rest.elements.size == 0;
}

/* Removes the records of the deleted consumer from the chunk. */
static void
drop_consumer(struct recipe_steps *steps)
{
	struct slice rest = buffer_slice(&steps->chunk);
	struct group_change deletion;
	struct group_record record;
	struct buffer kept = {0};
	struct element element;

	CHECK(recipe_open_deletion(steps->recipe, &deletion));
	while (element_take(&rest, VALUE_STREAM, &element))
		if (!group_record_open(&element, &record) ||
		    record.kind == RECORD_GROUP ||
		    !slice_equal(record.group, deletion.group) ||
		    !slice_equal(record.consumer, deletion.consumer))
			ordered_add(
			    &kept, VALUE_STREAM, element.member, element.value);
	buffer_deinit(&steps->chunk);
	steps->chunk = kept;
}

static enum status
read_chunk(struct recipe_steps *steps, const struct value_view *built,
    struct error *err)
{
	struct collection_cursor *cursors = steps->cursors;

	if (steps->algebra != NULL) {
		buffer_clear(&steps->chunk, ELEMENTS_BYTES_MAX);
		if (set_algebra_next_update(
			steps->algebra, built, &steps->chunk, err) != STATUS_OK)
			return err->code;
		steps->has_read_all =
		    set_algebra_progress(steps->algebra).is_done;
		return STATUS_OK;
	}
	if (value_chunks_read(&steps->recipe->expression.inputs->view,
		&cursors[collection_cursor_is_done(cursors[0])],
		CHUNK_ELEMENTS_MAX, &steps->chunk, err) != STATUS_OK)
		return err->code;
	steps->has_read_all = collection_cursor_is_done(cursors[0]) &&
	    collection_cursor_is_done(cursors[1]);
	if (steps->recipe->kind == RECIPE_WITHOUT_CONSUMER)
		drop_consumer(steps);
	return STATUS_OK;
}

static void
add_mutation(struct recipe_steps *steps, struct recipe_step *step)
{
	sized_append(&step->mutations, buffer_slice(&steps->mutation));
	buffer_clear(&steps->mutation, ELEMENTS_BYTES_MAX);
}

/* Adds a part of the recipe's mutation, and the deletion that it prepares. */
static void
add_part(struct recipe_steps *steps, struct recipe_step *step)
{
	add_mutation(steps, step);
	if (group_change_encode_deletion(
		steps->recipe->mutation, &steps->mutation))
		add_mutation(steps, step);
}

static void
add_chunk(struct recipe_steps *steps, struct recipe_step *step)
{
	const struct packed chunk = {steps->recipe->expression.type, UINT32_MAX,
	    buffer_slice(&steps->chunk)};
	struct value_parts parts;

	value_parts_init_chunk(&parts, chunk, MUTATION_BYTES,
	    !steps->has_elements, steps->has_read_all);
	while (value_parts_next(&parts, &steps->mutation))
		add_mutation(steps, step);
	steps->has_elements = true;
}

/* Returns the size of a mutation with at most a chunk of the next elements. */
static size_t
next_part_bytes(const struct elements_cut *cut)
{
	struct packed rest = cut->rest;
	struct element element;
	size_t bytes = cut->head.size;

	for (uint32_t i = 0; i < CHUNK_ELEMENTS_MAX && bytes < CHUNK_BYTES &&
	     packed_next(&rest, &element);
	     i++)
		bytes += element_size(rest.type, &element);
	return bytes < CHUNK_BYTES ? bytes : CHUNK_BYTES;
}

enum status
recipe_steps_next(struct recipe_steps *steps, const struct value_view *built,
    struct recipe_step *step, struct error *err)
{
	buffer_clear(&step->mutations, ELEMENTS_BYTES_MAX);
	step->is_counted = steps->has_read_all;
	if (steps->has_read_all) {
		if (!elements_cut_next(&steps->cut,
			next_part_bytes(&steps->cut), &steps->mutation))
			return error_set(
			    err, STATUS_INVALID, "the mutation is malformed");
		add_part(steps, step);
		return STATUS_OK;
	}
	if (read_chunk(steps, built, err) != STATUS_OK)
		return err->code;
	if (buffer_size(&steps->chunk) == 0)
		return STATUS_OK;
	add_chunk(steps, step);
	return STATUS_OK;
}
