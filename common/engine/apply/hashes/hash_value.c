/*
 * hash_value - applies mutations to hashes and sets.
 *
 * A small value is stored inline in its key's entry, like a listpack of Redis,
 * and each mutation is one edit of it (common/engine/types/elements.h). Above
 * SMALL_BYTES_MAX it is converted to a linear hash table: the key's entry holds
 * the metadata, and each bucket is an entry with a small inline value. The same
 * mutation is then applied to each bucket that it touches (large_buckets.h).
 * A set is a hash whose fields have no values. Hashes with field deadlines are
 * in timed_hash_value.c.
 */
#include "common/base/arena_mark.h"
#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/apply/hashes/bucket_resize.h"
#include "common/engine/apply/hashes/bucket_search.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/collections/inline_value.h"
#include "common/engine/apply/hashes/large_buckets.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/large_value.h"
#include "common/engine/apply/collections/open_head.h"
#include "common/engine/apply/hashes/sparse_hash.h"
#include "common/engine/apply/type_apply.h"

/* This many consecutive empty buckets mean that elements were lost. */
#define POP_LOOKS_MAX 1024

/* The inline encoding */

/* Moves the elements of an inline value into buckets. */
static enum group_result
convert_to_buckets(struct step *step, struct slice packed, uint64_t deadline_ms)
{
	const struct evaluation *evaluation = step->evaluation;
	struct bucket_change change = {.step = step,
	    .large = {.version = step->sequence, .seed = evaluation->seed}};
	struct packed value = {0};
	enum group_result result = step_expand(step, packed.size);

	if (result != GROUP_APPLIED)
		return result;
	(void)packed_open(packed, &value);
	change.large.type = value.type;
	large_buckets_make(&change, value);
	large_entry_put_new(step);
	open_head_write(step, &change.large, deadline_ms);
	return GROUP_APPLIED;
}

/*
 * Writes the new value, which keeps its deadline unless it is replaced. A value
 * without elements is deleted.
 */
static enum group_result
write_elements(struct step *step, const struct inline_value *value)
{
	bool is_new =
	    elements_mutation_op(step->command.value) == ELEMENTS_REPLACE;
	struct entry put = entry_of_put(
	    &step->command, step->sequence, step->evaluation->now_ms);
	uint64_t deadline_ms = is_new || !step->present
	    ? put.deadline_ms
	    : step->entry.deadline_ms;

	if (value->count == 0 || put.kind == ENTRY_TOMBSTONE) {
		step_write_tombstone(step);
		return GROUP_APPLIED;
	}
	if (is_new)
		large_value_leave(step);
	if (step->evaluation->rules > ELEMENTS_RULES &&
	    inline_value_size(value) > SMALL_BYTES_MAX)
		return convert_to_buckets(step,
		    row_edit_pack(value->edit, value->encoding, value->count,
			step->memory),
		    deadline_ms);
	inline_value_write(step, value, deadline_ms);
	return GROUP_APPLIED;
}

/* Applies a mutation to an inline or absent value. */
static enum group_result
change_packed(struct step *step)
{
	struct slice old = step->entry.value;
	struct elements_edit edit;
	struct inline_value value;
	enum group_result result =
	    step_expand(step, command_result_bytes(&step->command, old.size));

	if (result != GROUP_APPLIED)
		return result;
	if ((step->evaluation->rules > ELEMENTS_RULES
		    ? elements_plan
		    : elements_apply)(step->command.value, step->entry.type,
		step->present ? &old : NULL, step->memory,
		&edit) == ELEMENTS_REFUSED) {
		step->reply.reason = edit.reason;
		return GROUP_REFUSED;
	}
	value = (struct inline_value){edit.type, edit.count, &edit.change};
	step->reply.affected = edit.is_change;
	step->reply.has_old = true;
	step->reply.old = edit.reply;
	return edit.is_change ? write_elements(step, &value) : GROUP_APPLIED;
}

/* The bucketed encoding */

/* Applies an operation that has a single element. */
static enum status
change_one(struct bucket_change *change, struct slice mutation,
    enum group_result *result, struct error *err)
{
	struct packed named = elements_named(mutation);
	struct elements_edit edit;
	struct element element;

	CHECK(packed_next(&named, &element));
	for (;;) {
		uint32_t bucket =
		    large_bucket_of(&change->large, element.member);

		if (large_buckets_change_one(change, bucket, mutation, &edit,
			result, err) != STATUS_OK)
			return err->code;
		if (!bucket_resize_may_double(change, *result))
			break;
		if (bucket_resize_double(change, err) != STATUS_OK)
			return err->code;
	}
	if (*result == GROUP_APPLIED) {
		change->step->reply.affected = edit.is_change;
		change->step->reply.old = edit.reply;
	}
	return STATUS_OK;
}

/*
 * Pops from the first non-empty bucket at or after a random hash. At least
 * about one bucket in four has elements.
 */
static enum status
pop_one(struct bucket_change *change, struct rng *rng,
    struct bucket_replies *replies, enum group_result *result,
    struct error *err)
{
	uint32_t bucket =
	    large_bucket_at(&change->large, (uint32_t)(rng_next(rng) >> 32));
	struct buffer mutation = {0};
	struct elements_edit edit = {0};
	enum status status = STATUS_OK;

	elements_pop(&mutation, change->large.type, 1, rng_next(rng));
	for (unsigned looks = 0;
	     status == STATUS_OK && *result == GROUP_APPLIED && !edit.is_change;
	     looks++) {
		if (looks == POP_LOOKS_MAX) {
			change->step->reply.reason = ELEMENTS_UNKNOWN_FORM;
			*result = GROUP_REFUSED;
			break;
		}
		status = large_buckets_change_one(change, bucket,
		    buffer_slice(&mutation), &edit, result, err);
		bucket = (uint32_t)large_bucket_after(&change->large, bucket);
	}
	if (status == STATUS_OK && *result == GROUP_APPLIED)
		large_buckets_reply(replies, true, edit.reply);
	buffer_deinit(&mutation);
	return status;
}

/* Pops from the buckets that the search finds, until the reply has `count`. */
static enum status
pop_found(struct bucket_change *change, struct bucket_search *search,
    uint32_t count, struct bucket_replies *replies, enum group_result *result,
    struct error *err)
{
	const struct arena_mark mark = arena_mark(change->step->memory);
	struct buffer mutation = {0};
	enum status status = STATUS_OK;

	while (status == STATUS_OK && *result == GROUP_APPLIED &&
	    replies->element_count < count) {
		struct elements_edit edit;
		uint64_t bucket;

		status = bucket_search_next(search, &bucket, err);
		if (status != STATUS_OK || bucket == search->end)
			break;
		buffer_clear(&mutation, SIZE_MAX);
		elements_pop(&mutation, change->large.type,
		    count - replies->element_count, bucket);
		status = large_buckets_change_one(change, (uint32_t)bucket,
		    buffer_slice(&mutation), &edit, result, err);
		if (status == STATUS_OK && *result == GROUP_APPLIED)
			large_buckets_reply(replies, true, edit.reply);
		arena_rewind(change->step->memory, &mark);
	}
	buffer_deinit(&mutation);
	return status;
}

/* Pops the fields of a sparse hash that follow `hash`, and wraps around. */
static enum status
pop_sparse(struct bucket_change *change, uint32_t hash, uint32_t count,
    struct bucket_replies *replies, enum group_result *result,
    struct error *err)
{
	uint32_t first = large_bucket_at(&change->large, hash);
	const uint64_t ranges[2][2] = {{first, UINT64_C(1) << 32}, {0, first}};
	enum status status = STATUS_OK;

	for (int i = 0;
	     i < 2 && status == STATUS_OK && replies->element_count < count;
	     i++) {
		struct bucket_search search;

		bucket_search_init(
		    &search, change, ranges[i][0], ranges[i][1], 0);
		status =
		    pop_found(change, &search, count, replies, result, err);
		bucket_search_deinit(&search);
	}
	if (*result == GROUP_APPLIED && replies->element_count < count) {
		change->step->reply.reason = ELEMENTS_UNKNOWN_FORM;
		*result = GROUP_REFUSED;
	}
	return status;
}

static enum status
pop(struct bucket_change *change, struct slice mutation,
    enum group_result *result, struct error *err)
{
	const struct arena_mark mark = arena_mark(change->step->memory);
	struct bucket_replies replies = {0};
	enum status status = STATUS_OK;
	struct rng rng;
	uint64_t left;

	left = elements_popped(mutation, &rng.state);
	if (left > change->large.count)
		left = change->large.count;
	if (left > ELEMENTS_BYTES_MAX / 2 ||
	    change->large.bytes / change->large.count * left >
		ELEMENTS_BYTES_MAX) {
		change->step->reply.reason = ELEMENTS_TOO_MANY;
		*result = GROUP_REFUSED;
		return STATUS_OK;
	}
	if (change->large.sparse_buckets > 0)
		status = pop_sparse(change, (uint32_t)(rng_next(&rng) >> 32),
		    (uint32_t)left, &replies, result, err);
	else
		for (; left > 0 && status == STATUS_OK &&
		     *result == GROUP_APPLIED;
		     left--) {
			status = pop_one(change, &rng, &replies, result, err);
			arena_rewind(change->step->memory, &mark);
		}
	change->step->reply.affected = replies.element_count > 0;
	change->step->reply.old = large_buckets_finish(change, &replies, true);
	buffer_deinit(&replies.elements);
	return status;
}

static enum status
change_elements(struct bucket_change *change, struct slice mutation,
    enum group_result *result, struct error *err)
{
	switch (elements_mutation_op(mutation)) {
	case ELEMENTS_PUT:
	case ELEMENTS_REMOVE:
		return large_buckets_change(change, mutation, result, err);
	case ELEMENTS_READ:
		/* Returns the metadata: the reader iterates the buckets. */
		if (elements_named(mutation).elements.size > 0)
			return large_buckets_change(
			    change, mutation, result, err);
		change->step->reply.old =
		    arena_dup(change->step->memory, change->step->entry.value);
		return STATUS_OK;
	case ELEMENTS_POP:
		return pop(change, mutation, result, err);
	default:
		return change_one(change, mutation, result, err);
	}
}

static enum status
change_bucketed(
    struct bucket_change *change, enum group_result *result, struct error *err)
{
	struct step *step = change->step;
	uint64_t deadline_ms = step->entry.deadline_ms;
	bool is_lost = false;

	/* FLUSHALL may have deleted the elements of a staged value. */
	if (step->command.database == SYSTEM_DATABASE &&
	    large_entry_find_loss(step, change->large.version, &is_lost, err) !=
		STATUS_OK)
		return err->code;
	*result = is_lost ? GROUP_CONDITION_FAILED : GROUP_APPLIED;
	if (is_lost)
		return STATUS_OK;
	step->reply.has_old = true;
	if (change_elements(change, step->command.value, result, err) !=
	    STATUS_OK)
		return err->code;
	if (*result != GROUP_APPLIED || !step->reply.affected)
		return STATUS_OK;
	if (change->large.count > 0) {
		if (sparse_hash_convert(change, err) != STATUS_OK ||
		    bucket_resize_fit(change, err) != STATUS_OK)
			return err->code;
		open_head_write(step, &change->large, deadline_ms);
		return STATUS_OK;
	}
	large_value_leave(step);
	large_entry_delete(step, step->command.key);
	return STATUS_OK;
}

static enum status
apply_mutation(struct step *step, enum group_result *result, struct error *err)
{
	enum elements_op op = elements_mutation_op(step->command.value);
	struct bucket_change change;

	if (UNLIKELY(step->field_due_ms != 0 || op >= ELEMENTS_SET_FIELDS) &&
	    op != ELEMENTS_REPLACE &&
	    elements_list_type(step->command.value) == VALUE_HASH)
		return timed_hash_apply.apply(step, result, err);
	change.step = step;
	change.splits = 0;
	change.removed_count = 0;
	if (step->present && op != ELEMENTS_REPLACE &&
	    open_head_read(step, &change.large))
		return change_bucketed(&change, result, err);
	*result = change_packed(step);
	return STATUS_OK;
}

/* HINCRBY may lengthen a field beyond what COPY or an import can carry. */
static bool
is_sum_too_long(const struct step *step)
{
	enum elements_op op = elements_mutation_op(step->command.value);
	struct packed named = elements_named(step->command.value);
	struct element field;

	return (op == ELEMENTS_ADD || op == ELEMENTS_ADD_FLOAT) &&
	    step->evaluation->has_v4_limits && packed_next(&named, &field) &&
	    field.member.size + step->reply.old.size > ELEMENT_BYTES_MAX;
}

static enum status
apply_to_hash(struct step *step, enum group_result *result, struct error *err)
{
	if (LIKELY(step->command.value.size <= ELEMENTS_BYTES_MAX))
		return apply_mutation(step, result, err);
	if (apply_mutation(step, result, err) != STATUS_OK)
		return err->code;
	if (*result == GROUP_APPLIED && is_sum_too_long(step)) {
		step->reply =
		    (struct reply_command){.reason = ELEMENTS_TOO_LARGE};
		*result = GROUP_REFUSED;
	}
	return STATUS_OK;
}

const struct type_apply hash_apply = {.apply = apply_to_hash};
const struct type_apply set_apply = {.apply = apply_mutation};
