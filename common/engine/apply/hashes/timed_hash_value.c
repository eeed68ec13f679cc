/*
 * timed_hash_value - applies mutations to hashes that have, or get, field
 * deadlines (common/engine/types/hash_fields.h).
 *
 * The inline value, or each bucket that the mutation touches, is decoded into a
 * table of states. The named fields are edited there in the order of the
 * mutation (field_edit.h), and those that have changed are encoded as one edit.
 * The whole table is encoded if it gets its first deadline or loses its last. A
 * large hash also updates its tree (deadline_index.h). When its last deadline
 * is gone, a hash is again one for hash_value.c.
 */
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/types/members.h"
#include "common/engine/apply/hashes/bucket_resize.h"
#include "common/engine/apply/hashes/deadline_index.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/hashes/field_edit.h"
#include "common/engine/apply/collections/field_schedule.h"
#include "common/engine/apply/collections/inline_value.h"
#include "common/engine/apply/hashes/large_buckets.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/large_value.h"
#include "common/engine/apply/collections/open_head.h"
#include "common/engine/apply/hashes/sparse_hash.h"
#include "common/engine/apply/type_apply.h"

struct hash {
	struct field_edit edit;
	struct step *step;
	enum group_result result;
	struct slice value; /* of the key, even if all fields have expired */
	uint64_t deadline_ms; /* of the key, after the command */
	struct buffer requests; /* an array of struct field_request */
	struct arena scratch; /* of one table of states */
	struct buffer encoded; /* its changed fields */
	bool is_large;
	struct bucket_change buckets;
	struct deadline_index index;
	bool is_changed;
};

/* The fields of an inline value or a bucket, while they are edited. */
struct field_states {
	struct members names;
	struct field_state *all;
	struct field_state *before; /* the first `old_count` of them */
	uint32_t old_count;
	struct packed old;
	bool is_changed;
	/* The result: */
	struct row_edit edit;
	struct inline_value value;
	uint64_t first_deadline_ms;
};

static void
refuse(struct hash *hash, enum elements_reason reason)
{
	hash->step->reply = (struct reply_command){.reason = (uint8_t)reason};
	hash->result = GROUP_REFUSED;
}

/* Requests */

static struct field_request *
requests_of(const struct hash *hash, uint32_t *count)
{
	*count = (uint32_t)(buffer_size(&hash->requests) /
	    sizeof(struct field_request));
	return (void *)hash->requests.data;
}

static void
add_request(struct hash *hash, const struct hash_field *field)
{
	struct field_request request = {.named = *field};

	(void)requests_of(hash, &request.number);
	buffer_append(&hash->requests, &request, sizeof(request));
}

static void
add_requests(struct hash *hash, struct packed fields)
{
	struct hash_field field;

	while (hash_field_next(&fields, &field))
		add_request(hash, &field);
}

static int
compare_requests(const void *a, const void *b)
{
	const struct field_request *x = a;
	const struct field_request *y = b;

	if (x->bucket != y->bucket)
		return x->bucket < y->bucket ? -1 : 1;
	return x->number < y->number ? -1 : x->number > y->number;
}

/* Sorts by the buckets of `large`; NULL: into the order of the mutation. */
static void
sort_requests(
    struct field_request *requests, uint32_t count, const struct large *large)
{
	for (uint32_t i = 0; i < count; i++)
		requests[i].bucket = large == NULL
		    ? 0
		    : large_bucket_of(large, requests[i].named.name);
	if (count > 1)
		qsort(requests, count, sizeof(*requests), compare_requests);
}

/* States */

static bool
decode_states(struct hash *hash, struct slice value, uint32_t more,
    struct field_states *out)
{
	struct packed fields = {.type = VALUE_HASH};
	struct hash_field field;
	bool is_new = true;

	if (value.size > 0 &&
	    (!packed_open(value, &fields) ||
		value_type_stored(fields.type) != VALUE_HASH))
		return false;
	*out = (struct field_states){.old_count = fields.count, .old = fields};
	members_init(&out->names, &hash->scratch, fields.count + more);
	out->all = arena_new(&hash->scratch,
	    (2 * (size_t)fields.count + more + 1) * sizeof(*out->all));
	out->before = out->all + fields.count + more;
	for (uint32_t i = 0; i < out->old_count; i++) {
		if (!hash_field_next(&fields, &field))
			return false;
		(void)members_add(&out->names, field.name, &is_new);
		if (!is_new)
			return false;
		out->all[i] = (struct field_state){field, true, false};
		out->before[i] = out->all[i];
	}
	return true;
}

/* Returns the offset of a field in the old elements, or of their end. */
static size_t
old_offset(const struct field_states *states, uint32_t number)
{
	struct slice previous;

	number = (uint32_t)u64_min(number, states->old_count);
	if (number == 0)
		return 0;
	previous = states->before[number - 1].field.value;
	return (size_t)(previous.data - states->old.elements.data) +
	    previous.size;
}

/* Sets the result of the states. */
static void
encode_states(struct hash *hash, struct field_states *states)
{
	struct inline_value *value = &states->value;
	uint32_t first = states->names.count;
	uint64_t due_ms = UINT64_MAX;
	uint32_t end = 0;

	for (uint32_t i = 0; i < states->names.count; i++) {
		const struct field_state *state = &states->all[i];

		if (state->is_changed) {
			first = (uint32_t)u64_min(first, i);
			end = i + 1;
		}
		value->count += state->is_stored;
		if (state->is_stored && state->field.deadline_ms != 0)
			due_ms = u64_min(due_ms, state->field.deadline_ms);
	}
	states->first_deadline_ms = due_ms == UINT64_MAX ? 0 : due_ms;
	value->encoding = due_ms == UINT64_MAX ? VALUE_HASH : VALUE_TIMED_HASH;
	value->edit = &states->edit;
	states->edit.row = states->old.elements;
	/* A damaged value may have bytes after its last field. */
	if (value->encoding != states->old.type ||
	    old_offset(states, states->old_count) != states->edit.row.size) {
		first = 0;
		end = states->names.count;
		states->edit.removed = states->edit.row.size;
	} else {
		states->edit.offset = old_offset(states, first);
		states->edit.removed =
		    old_offset(states, end) - states->edit.offset;
	}
	buffer_clear(&hash->encoded, SIZE_MAX);
	for (uint32_t i = first; i < end; i++)
		if (states->all[i].is_stored)
			hash_field_append(&hash->encoded, value->encoding,
			    &states->all[i].field);
	states->edit.inserted = buffer_slice(&hash->encoded);
}

/* Applies the requests, and sets the result of the states if they change. */
static void
edit_states(struct hash *hash, struct slice value,
    struct field_request *requests, uint32_t count, struct field_states *states)
{
	arena_clear(&hash->scratch);
	if (!decode_states(hash, value, count, states)) {
		refuse(hash, ELEMENTS_UNKNOWN_FORM);
		return;
	}
	for (uint32_t i = 0; i < count && hash->result == GROUP_APPLIED; i++) {
		struct slice name = requests[i].named.name;
		bool is_new;
		struct field_state *state =
		    &states->all[members_add(&states->names, name, &is_new)];

		if (is_new)
			*state = (struct field_state){.field.name = name};
		hash->result =
		    field_edit_apply(&hash->edit, &requests[i], state);
		states->is_changed |= state->is_changed;
	}
	if (hash->result == GROUP_APPLIED && states->is_changed)
		encode_states(hash, states);
}

/* Large hashes */

/* `bytes` counts a field without its deadline. */
static size_t
counted_bytes(const struct field_state *state)
{
	const struct element element = {state->field.name, state->field.value};

	return state->is_stored ? element_size(VALUE_HASH, &element) : 0;
}

static void
account_states(struct hash *hash, const struct field_states *states)
{
	static const struct field_state absent;
	struct large *large = &hash->buckets.large;

	for (uint32_t i = 0; i < states->names.count; i++) {
		const struct field_state *after = &states->all[i];
		const struct field_state *before =
		    i < states->old_count ? &states->before[i] : &absent;

		if (!after->is_changed)
			continue;
		large->count += (uint64_t)after->is_stored - before->is_stored;
		hash->buckets.removed_count +=
		    before->is_stored && !after->is_stored;
		large->bytes += counted_bytes(after) - counted_bytes(before);
		deadline_index_move(&hash->index, after->field.name,
		    before->field.deadline_ms,
		    after->is_stored ? after->field.deadline_ms : 0);
	}
}

/* *is_done is false if the bucket has no room, and the table was doubled. */
static enum status
edit_bucket(struct hash *hash, struct field_request *requests, uint32_t count,
    bool *is_done, struct error *err)
{
	struct field_states states = {0};
	struct slice old;

	*is_done = true;
	if (large_buckets_read(&hash->buckets, requests->bucket, &old, err) !=
	    STATUS_OK)
		return err->code;
	edit_states(hash, old, requests, count, &states);
	if (hash->result == GROUP_APPLIED)
		hash->result = step_expand(hash->step,
		    large_buckets_edit_cost(&hash->buckets, requests->bucket,
			old, states.is_changed ? &states.value : NULL));
	if (hash->result != GROUP_APPLIED || !states.is_changed)
		return STATUS_OK;
	if (inline_value_size(&states.value) <= VALUE_BYTES_MAX ||
	    hash->step->evaluation->has_v4_limits) {
		hash->is_changed = true;
		account_states(hash, &states);
		large_buckets_edit(
		    &hash->buckets, requests->bucket, &states.value);
		return STATUS_OK;
	}
	refuse(hash, ELEMENTS_TOO_LARGE);
	if (!bucket_resize_may_double(&hash->buckets, hash->result))
		return STATUS_OK;
	hash->step->reply = (struct reply_command){0};
	hash->result = GROUP_APPLIED;
	*is_done = false;
	return bucket_resize_double(&hash->buckets, err);
}

static enum status
edit_buckets(struct hash *hash, struct error *err)
{
	const struct large *large = &hash->buckets.large;
	uint32_t count;
	struct field_request *all = requests_of(hash, &count);
	uint32_t next = 0;

	sort_requests(all, count, large);
	while (next < count && hash->result == GROUP_APPLIED) {
		uint32_t end = next + 1;
		bool is_done;

		while (end < count && all[end].bucket == all[next].bucket)
			end++;
		if (edit_bucket(hash, all + next, end - next, &is_done, err) !=
		    STATUS_OK)
			return err->code;
		if (is_done)
			next = end;
		else
			sort_requests(all + next, count - next, large);
	}
	sort_requests(all, count, NULL);
	return STATUS_OK;
}

/* A damaged tree refuses the command. A failure of the store is returned. */
static enum status
check_tree(struct hash *hash, enum status status)
{
	if (status == STATUS_OK || hash->index.tree.has_failed)
		return status;
	refuse(hash, ELEMENTS_UNKNOWN_FORM);
	return STATUS_OK;
}

static void
reschedule(const struct step *step, uint64_t due_ms)
{
	if (due_ms == step->field_due_ms)
		return;
	field_schedule_remove(step, step->field_due_ms);
	field_schedule_add(step, due_ms);
}

static enum status
write_large(struct hash *hash, struct error *err)
{
	struct large *large = &hash->buckets.large;

	if (large->count == 0) {
		step_write_tombstone(hash->step);
		return STATUS_OK;
	}
	if (check_tree(hash,
		deadline_index_commit(&hash->index, &hash->result, err)) !=
	    STATUS_OK)
		return err->code;
	if (hash->result != GROUP_APPLIED)
		return STATUS_OK;
	if (sparse_hash_convert(&hash->buckets, err) != STATUS_OK ||
	    bucket_resize_fit(&hash->buckets, err) != STATUS_OK)
		return err->code;
	if (!large_nodes_fit(&hash->index.tree))
		hash->result = GROUP_TOO_LARGE;
	reschedule(hash->step, large->deadlines.first_ms);
	open_head_write(hash->step, large, hash->deadline_ms);
	return STATUS_OK;
}

static enum status
change_large(struct hash *hash, struct error *err)
{
	uint32_t count;
	const struct field_request *requests = requests_of(hash, &count);

	if (edit_buckets(hash, err) != STATUS_OK)
		return err->code;
	if (hash->result != GROUP_APPLIED)
		return STATUS_OK;
	field_edit_reply(&hash->edit, requests, count);
	return hash->is_changed ? write_large(hash, err) : STATUS_OK;
}

/* Inline hashes */

/* Puts all fields of an inline value into an empty large hash. */
static enum status
convert_to_buckets(
    struct hash *hash, const struct inline_value *value, struct error *err)
{
	struct step *step = hash->step;
	struct packed fields = {0};

	(void)packed_open(row_edit_pack(value->edit, value->encoding,
			      value->count, step->memory),
	    &fields);
	hash->buckets.large = (struct large){.type = VALUE_HASH,
	    .version = step->sequence,
	    .seed = step->evaluation->seed,
	    .buckets = large_buckets(fields.count, fields.elements.size)};
	hash->edit.change = (struct field_change){.op = ELEMENTS_PUT};
	buffer_clear(&hash->requests, SIZE_MAX);
	add_requests(hash, fields);
	if (edit_buckets(hash, err) != STATUS_OK)
		return err->code;
	if (hash->result != GROUP_APPLIED)
		return STATUS_OK;
	(void)large_entry_put_new(step);
	return write_large(hash, err);
}

static enum status
change_inline(struct hash *hash, struct error *err)
{
	struct step *step = hash->step;
	uint32_t count;
	struct field_request *requests = requests_of(hash, &count);
	struct field_states states = {0};

	edit_states(hash, hash->value, requests, count, &states);
	if (hash->result == GROUP_APPLIED)
		hash->result = step_expand(step,
		    states.is_changed ? inline_value_size(&states.value)
				      : hash->value.size);
	if (hash->result != GROUP_APPLIED)
		return STATUS_OK;
	field_edit_reply(&hash->edit, requests, count);
	hash->is_changed |= states.is_changed;
	if (!hash->is_changed)
		return STATUS_OK;
	if (inline_value_size(&states.value) > SMALL_BYTES_MAX)
		return convert_to_buckets(hash, &states.value, err);
	if (states.value.count == 0) {
		step_write_tombstone(step);
		return STATUS_OK;
	}
	reschedule(step, states.first_deadline_ms);
	inline_value_write(step, &states.value, hash->deadline_ms);
	return STATUS_OK;
}

/* Operations on the whole hash */

/* Returns the live fields, or metadata that counts them and names the time. */
static enum status
read_all(struct hash *hash, struct error *err)
{
	struct step *step = hash->step;
	uint64_t now_ms = hash->edit.now_ms;
	struct large large = hash->buckets.large;
	struct packed fields = {0};
	uint64_t expired = 0;

	step->reply.has_old = true;
	if (!hash->is_large) {
		if (!packed_open(hash->value, &fields))
			refuse(hash, ELEMENTS_UNKNOWN_FORM);
		else
			step->reply.old = hash_fields_convert(
			    fields, VALUE_HASH, now_ms, step->memory);
		return STATUS_OK;
	}
	if (check_tree(hash,
		hash_count_expired(&large, &hash->index.tree.nodes, now_ms,
		    &expired, err)) != STATUS_OK)
		return err->code;
	if (hash->result != GROUP_APPLIED || expired == large.count)
		return STATUS_OK;
	large.count -= expired;
	large.deadlines = (struct large_deadlines){.counted_ms = now_ms};
	large.root = SLICE_EMPTY;
	step->reply.old = large_head(
	    &large, arena_new(step->memory, large_head_bytes_max(&large)));
	return STATUS_OK;
}

static bool
request_expired(void *context, uint64_t rank, const struct element *element)
{
	struct hash *hash = context;
	const struct large *large = &hash->buckets.large;
	struct hash_field field = {0};

	if (score_load(element->value) > (double)hash->edit.now_ms)
		return false;
	field.name = arena_dup(hash->step->memory, element->member);
	add_request(hash, &field);
	return (rank + 1) * (large->bytes / large->count) < RECLAIM_BYTES_MAX;
}

/* For a RECLAIM, fields expire at its cutoff, which may be held back. */
static enum status
reclaim(struct hash *hash, struct error *err)
{
	const struct field_change *change = &hash->edit.change;
	struct step *step = hash->step;
	struct tree tree =
	    large_deadline_tree(&hash->buckets.large, &hash->index.tree.nodes);
	const struct tree_range first = {
	    .end = u64_min(tree.count, RECLAIM_FIELDS_MAX)};
	struct packed fields = {0};

	hash->edit.now_ms = u64_min(hash->edit.now_ms, change->time_ms);
	if (change->due_ms != step->field_due_ms)
		field_schedule_remove(step, change->due_ms);
	if (step->field_due_ms == 0 || step->field_due_ms > hash->edit.now_ms)
		return STATUS_OK;
	if (hash_is_expired(hash->value, hash->edit.now_ms)) {
		hash->is_changed = true;
		step_write_tombstone(step);
		return STATUS_OK;
	}
	if (!hash->is_large) {
		(void)packed_open(hash->value, &fields);
		add_requests(hash, fields);
		return change_inline(hash, err);
	}
	if (check_tree(
		hash, tree_visit(&tree, &first, request_expired, hash, err)) !=
	    STATUS_OK)
		return err->code;
	return hash->result == GROUP_APPLIED ? change_large(hash, err)
					     : STATUS_OK;
}

/* Returns false if the deadline of the key has passed. */
static bool
begin_replacement(struct hash *hash)
{
	struct step *step = hash->step;
	const struct entry put = entry_of_put(
	    &step->command, step->sequence, step->evaluation->now_ms);

	large_value_leave(step);
	step->version = 0;
	step->field_due_ms = 0;
	hash->deadline_ms = put.deadline_ms;
	hash->is_changed = true;
	return put.kind == ENTRY_PUT;
}

static enum status
open_hash(struct hash *hash, struct error *err)
{
	struct step *step = hash->step;
	struct entry entry = step->entry;
	bool is_stored = step->present;
	bool is_lost = false;

	if (!is_stored && step->field_due_ms != 0 &&
	    step_find(step->evaluation, step->command.key, &entry, &is_stored,
		err) != STATUS_OK)
		return err->code;
	if (!is_stored || entry.type != VALUE_HASH)
		return STATUS_OK;
	/* Later lookups invalidate the borrowed value. */
	hash->value = step->cell != NULL ? entry.value
					 : arena_dup(step->memory, entry.value);
	/* To a client, a write to an expired hash creates a new key. */
	if (step->present || hash->edit.change.op == ELEMENTS_RECLAIM ||
	    elements_list_type(step->command.value) == VALUE_TIMED_HASH)
		hash->deadline_ms = entry.deadline_ms;
	hash->is_large = step->head != NULL
	    ? open_head_read(step, &hash->buckets.large)
	    : large_open(hash->value, &hash->buckets.large);
	/* FLUSHALL may have deleted the elements of a staged value. */
	if (hash->is_large && step->command.database == SYSTEM_DATABASE &&
	    large_entry_find_loss(
		step, hash->buckets.large.version, &is_lost, err) != STATUS_OK)
		return err->code;
	if (is_lost)
		hash->result = GROUP_CONDITION_FAILED;
	return STATUS_OK;
}

static enum status
run(struct hash *hash, struct error *err)
{
	enum elements_op op = hash->edit.change.op;
	struct packed named = elements_named(hash->step->command.value);

	if (op != ELEMENTS_REPLACE && open_hash(hash, err) != STATUS_OK)
		return err->code;
	if (op == ELEMENTS_POP)
		refuse(hash, ELEMENTS_UNKNOWN_FORM);
	if (hash->result != GROUP_APPLIED)
		return STATUS_OK;
	if (op == ELEMENTS_RECLAIM)
		return reclaim(hash, err);
	if (op == ELEMENTS_READ && named.elements.size == 0)
		return read_all(hash, err);
	if (op != ELEMENTS_REPLACE || begin_replacement(hash))
		add_requests(hash, named);
	return hash->is_large ? change_large(hash, err)
			      : change_inline(hash, err);
}

static enum status
apply_mutation(struct step *step, enum group_result *result, struct error *err)
{
	struct hash hash = {.step = step,
	    .edit = {.step = step, .now_ms = step_field_time(step)},
	    .result = GROUP_APPLIED,
	    .buckets.step = step};
	enum status status;

	(void)field_change_open(step->command.value, &hash.edit.change);
	if (hash.edit.change.op == ELEMENTS_FIELD_CLOCK) {
		step->taken->field_clock_ms = hash.edit.change.time_ms;
		return STATUS_OK;
	}
	deadline_index_init(&hash.index, step, &hash.buckets.large);
	status = run(&hash, err);
	*result = hash.result;
	step->reply.affected = hash.is_changed && *result == GROUP_APPLIED;
	deadline_index_deinit(&hash.index);
	buffer_deinit(&hash.requests);
	buffer_deinit(&hash.encoded);
	arena_deinit(&hash.scratch);
	return status;
}

const struct type_apply timed_hash_apply = {.apply = apply_mutation};
