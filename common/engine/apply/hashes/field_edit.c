#include "common/engine/apply/hashes/field_edit.h"

#include "common/codec/append.h"
#include "common/engine/types/members.h"

static enum group_result
refuse(const struct field_edit *edit, uint8_t reason)
{
	edit->step->reply = (struct reply_command){.reason = reason};
	return GROUP_REFUSED;
}

static void
store(struct field_state *state, struct slice value, uint64_t deadline_ms)
{
	state->field.value = value;
	state->field.deadline_ms = deadline_ms;
	state->is_stored = true;
	state->is_changed = true;
}

static void
delete_field(struct field_state *state)
{
	state->is_stored = false;
	state->is_changed = true;
}

/* No deadline counts as later than any. */
static bool
meets_condition(unsigned flags, uint64_t old_ms, uint64_t new_ms)
{
	if ((flags & FIELD_IF_NONE) != 0)
		return old_ms == 0;
	if ((flags & FIELD_IF_SOME) != 0)
		return old_ms != 0;
	if ((flags & FIELD_IF_GREATER) != 0)
		return old_ms != 0 && new_ms > old_ms;
	return (flags & FIELD_IF_LESS) == 0 || old_ms == 0 || new_ms < old_ms;
}

/* Changes the deadline of a live field as the flags say. */
static enum field_result
set_deadline(const struct field_edit *edit, struct field_state *state)
{
	const struct field_change *change = &edit->change;
	uint64_t old_ms = state->field.deadline_ms;
	uint64_t new_ms = 0;

	if (change->flags == 0)
		return FIELD_UNCHANGED;
	if (change->flags == FIELD_PERSIST && old_ms == 0)
		return FIELD_HAS_NO_DEADLINE;
	if (change->flags != FIELD_PERSIST) {
		new_ms = field_change_deadline(change, edit->now_ms);
		if (!meets_condition(change->flags, old_ms, new_ms))
			return FIELD_UNCHANGED;
		if (new_ms <= edit->now_ms) {
			delete_field(state);
			return FIELD_DELETED;
		}
	}
	store(state, state->field.value, new_ms);
	return FIELD_CHANGED;
}

/* HINCRBY and HINCRBYFLOAT run on a hash that has only this field. */
static enum group_result
add_number(const struct field_edit *edit, struct field_request *request,
    struct field_state *state, bool is_live)
{
	struct arena *memory = edit->step->memory;
	struct elements_edit sum;
	struct buffer row = {0};
	struct slice old;

	if (is_live)
		hash_field_append(&row, VALUE_HASH, &state->field);
	old = packed_make(VALUE_HASH, is_live, buffer_slice(&row), memory);
	buffer_deinit(&row);
	if (elements_apply_any(edit->step->command.value, VALUE_HASH,
		is_live ? &old : NULL, memory, &sum) != ELEMENTS_APPLIED)
		return refuse(edit, sum.reason);
	request->value = sum.reply;
	store(state, sum.reply, is_live ? state->field.deadline_ms : 0);
	return GROUP_APPLIED;
}

/* A field may be named many times, so each copy counts as expansion. */
static enum group_result
read_value(const struct field_edit *edit, struct field_request *request,
    struct field_state *state)
{
	enum group_result result =
	    step_expand(edit->step, state->field.value.size);

	if (result != GROUP_APPLIED)
		return result;
	request->value = arena_dup(edit->step->memory, state->field.value);
	request->result = set_deadline(edit, state);
	return GROUP_APPLIED;
}

/* The operations that do nothing to an absent field. */
static enum group_result
apply_to_live(const struct field_edit *edit, struct field_request *request,
    struct field_state *state)
{
	switch (edit->change.op) {
	case ELEMENTS_REMOVE:
	case ELEMENTS_TAKE:
		delete_field(state);
		request->result = FIELD_CHANGED;
		break;
	case ELEMENTS_EXPIRE_FIELDS:
		request->result = set_deadline(edit, state);
		break;
	case ELEMENTS_READ:
	case ELEMENTS_GET_FIELDS:
		return read_value(edit, request, state);
	default:
		break;
	}
	return GROUP_APPLIED;
}

enum group_result
field_edit_apply(const struct field_edit *edit, struct field_request *request,
    struct field_state *state)
{
	const struct hash_field *named = &request->named;
	enum elements_op op = edit->change.op;
	bool is_live = state->is_stored &&
	    !hash_field_is_expired(&state->field, edit->now_ms);

	request->result = FIELD_ABSENT;
	switch (op) {
	case ELEMENTS_PUT:
	case ELEMENTS_PUT_NEW:
	case ELEMENTS_REPLACE:
		request->result = is_live ? FIELD_UNCHANGED : FIELD_CHANGED;
		if (!is_live || op != ELEMENTS_PUT_NEW)
			store(state, named->value, named->deadline_ms);
		return GROUP_APPLIED;
	case ELEMENTS_SET_FIELDS:
		store(state, named->value,
		    is_live ? state->field.deadline_ms : 0);
		(void)set_deadline(edit, state);
		return GROUP_APPLIED;
	case ELEMENTS_ADD:
	case ELEMENTS_ADD_FLOAT:
		return add_number(edit, request, state, is_live);
	case ELEMENTS_REQUIRE_FIELDS:
		return is_live == (edit->change.flags == FIELD_IF_SOME)
		    ? GROUP_APPLIED
		    : refuse(edit, ELEMENTS_ABSENT);
	case ELEMENTS_RECLAIM:
		if (state->is_stored && !is_live)
			delete_field(state);
		return GROUP_APPLIED;
	default:
		if (op == ELEMENTS_TAKE && !is_live)
			return refuse(edit, ELEMENTS_ABSENT);
		return is_live ? apply_to_live(edit, request, state)
			       : GROUP_APPLIED;
	}
}

/* READ returns each field that exists once, as an inline value. */
static struct slice
encode_read(
    const struct field_request *requests, uint32_t count, struct arena *memory)
{
	struct buffer row = {0};
	struct members seen;
	struct slice reply;

	members_init(&seen, memory, count);
	for (uint32_t i = 0; i < count; i++) {
		const struct hash_field field = {
		    requests[i].named.name, requests[i].value, 0};
		bool is_new = false;

		if (requests[i].result != FIELD_ABSENT)
			(void)members_add(&seen, field.name, &is_new);
		if (is_new)
			hash_field_append(&row, VALUE_HASH, &field);
	}
	reply = packed_make(VALUE_HASH, seen.count, buffer_slice(&row), memory);
	buffer_deinit(&row);
	return reply;
}

static void
append_result(enum elements_op op, const struct field_request *request,
    struct buffer *out)
{
	bool is_absent = request->result == FIELD_ABSENT;

	if (op == ELEMENTS_EXPIRE_FIELDS) {
		buffer_append_byte(out, (uint8_t)request->result);
		return;
	}
	if (op == ELEMENTS_GET_FIELDS)
		varint_append(out, is_absent ? 0 : request->value.size + 1);
	if (!is_absent || op != ELEMENTS_GET_FIELDS)
		buffer_append_slice(out, request->value);
}

void
field_edit_reply(const struct field_edit *edit,
    const struct field_request *requests, uint32_t count)
{
	struct step *step = edit->step;
	enum elements_op op = edit->change.op;
	bool is_count = op <= ELEMENTS_TAKE || op == ELEMENTS_REPLACE;
	struct buffer reply = {0};
	uint64_t changed = 0;

	step->reply.has_old = true;
	if (op == ELEMENTS_READ) {
		step->reply.old = encode_read(requests, count, step->memory);
		return;
	}
	for (uint32_t i = 0; i < count; i++) {
		changed += requests[i].result == FIELD_CHANGED;
		append_result(op, &requests[i], &reply);
	}
	if (is_count)
		varint_append(&reply, changed);
	step->reply.old = arena_dup(step->memory, buffer_slice(&reply));
	buffer_deinit(&reply);
}
