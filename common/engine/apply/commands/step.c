/*
 * step - evaluates one command: looks up its key, checks its conditions, and
 * adds its writes to the write set. Mutations of collections go to the table of
 * their type (type_apply.h). common/engine/command/FORMAT.md, "What they mean",
 * specifies each command.
 */
#include "common/base/arena_mark.h"
#include "common/codec/checksum.h"
#include "common/codec/decimal.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/opaque.h"
#include "common/engine/apply/apply.h"
#include "common/engine/apply/commands/step_query.h"
#include "common/engine/apply/strings/chunked_value.h"
#include "common/engine/apply/hashes/deadline_index.h"
#include "common/engine/apply/strings/edits.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/collections/field_schedule.h"
#include "common/engine/apply/collections/large_value.h"
#include "common/engine/apply/moves/move_apply.h"
#include "common/engine/apply/collections/open_head.h"
#include "common/engine/apply/type_apply.h"
#include "common/engine/apply/write_set.h"

static inline enum status
find_in_store(const struct evaluation *evaluation, const struct apply_key *key,
    struct entry *out, bool *present, struct error *err)
{
	if (evaluation->store->get(evaluation->store->context, key, out,
		present, err) != STATUS_OK)
		return err->code;
	/* Compaction may have dropped an expired entry, so ignore it all. */
	if (!*present)
		*out = (struct entry){0};
	else if (out->deadline_ms > TIME_MS_MAX)
		out->deadline_ms = TIME_MS_MAX;
	return STATUS_OK;
}

/* Looks up a key. *lasts: the entry is not borrowed from the store. */
static inline enum status
find(const struct evaluation *evaluation, const struct apply_key *key,
    struct entry *out, bool *present, bool *lasts, struct error *err)
{
	if (write_set_find(evaluation->writes, key->key, key->hash, out) !=
	    LOOKUP_FOUND)
		return find_in_store(evaluation, key, out, present, err);
	*lasts = true;
	*present = out->kind == ENTRY_PUT;
	return STATUS_OK;
}

enum status
step_find(const struct evaluation *evaluation, struct slice key,
    struct entry *out, bool *present, struct error *err)
{
	const struct apply_key wanted = {key, hash64(key), evaluation->now_ms};
	bool lasts;

	return find(evaluation, &wanted, out, present, &lasts, err);
}

enum status
step_find_hashed(const struct evaluation *evaluation, struct slice key,
    uint64_t hash, struct entry *out, bool *present, bool *lasts,
    struct error *err)
{
	const struct apply_key wanted = {key, hash, evaluation->now_ms};

	*lasts = false;
	return find(evaluation, &wanted, out, present, lasts, err);
}

uint64_t
step_field_time(const struct step *step)
{
	return step->taken->field_clock_ms != 0 ? step->taken->field_clock_ms
						: step->evaluation->now_ms;
}

/* A hash whose fields have all expired is absent, unless it is staged. */
static __attribute__((noinline)) void
check_fields(struct step *step)
{
	uint64_t now_ms = step_field_time(step);
	bool is_expired;

	if (step->head != NULL) {
		step->field_due_ms = step->head->large.deadlines.first_ms;
		is_expired =
		    large_fields_are_expired(&step->head->large, now_ms);
	} else {
		step->field_due_ms = hash_first_deadline(step->entry.value);
		is_expired = hash_is_expired(step->entry.value, now_ms);
	}
	if (step->command.database == SYSTEM_DATABASE || !is_expired)
		return;
	step->present = false;
	step->entry = (struct entry){0};
	step->head = NULL;
	step->cell = NULL;
}

/* Returns true if the command needs a large value only in its decoded form. */
static inline bool
opens_collection(const struct command *command)
{
	enum elements_op op;

	if (command_is_query(command))
		return true;
	if (command->op != COMMAND_ELEMENTS ||
	    command->sequence >= SEQUENCE_IS_TAG)
		return false;
	op = elements_mutation_op(command->value);
	return op != ELEMENTS_READ && op != ELEMENTS_REPLACE &&
	    op != ELEMENTS_RECLAIM;
}

/* Looks up the command's key as of this point in the batch. */
static enum status
look_up(struct step *step, struct error *err)
{
	const struct evaluation *evaluation = step->evaluation;
	const struct apply_key key = {
	    step->command.key, step->hash, evaluation->now_ms};
	struct open_value open = {0};

	step->lasts = write_set_find_open(evaluation->writes, key.key, key.hash,
			  &step->entry,
			  opens_collection(&step->command) ? &open : NULL) ==
	    LOOKUP_FOUND;
	if (step->lasts)
		step->present = step->entry.kind == ENTRY_PUT;
	else if (find_in_store(evaluation, &key, &step->entry, &step->present,
		     err) != STATUS_OK)
		return err->code;
	if (step->entry.type == VALUE_STRING)
		return STATUS_OK;
	step->head = open.head;
	step->cell = open.cell;
	step->lasts |= open.cell != NULL;
	step->version = step->head != NULL ? step->head->large.version
					   : large_version(step->entry.value);
	if (UNLIKELY(step->head != NULL
		    ? large_has_deadlines(&step->head->large)
		    : hash_has_deadlines(step->entry.type, step->entry.value)))
		check_fields(step);
	return STATUS_OK;
}

/* Replaces the tag of an IF_SEQUENCE by the key's sequence if it is current. */
static __attribute__((noinline)) enum status
resolve_tag(struct step *step, struct error *err)
{
	uint64_t tag = step->entry.sequence;

	if (!step->evaluation->is_apply_v2 || !step->present)
		return STATUS_OK;
	if (step->field_due_ms != 0 &&
	    deadline_index_find_tag(step, &tag, err) != STATUS_OK)
		return err->code;
	if (tag != 0 && step->command.sequence == (tag | SEQUENCE_IS_TAG))
		step->command.sequence = step->entry.sequence;
	return STATUS_OK;
}

static bool
condition_holds(const struct step *step)
{
	uint32_t flags = step->command.flags;

	if ((flags & COMMAND_IF_ABSENT) != 0)
		return !step->present;
	if ((flags & COMMAND_IF_PRESENT) != 0)
		return step->present;
	if ((flags & COMMAND_IF_SEQUENCE) != 0)
		return step->present &&
		    step->entry.sequence == step->command.sequence;
	return true;
}

void
step_write_value(const struct step *step, enum value_type type,
    struct slice value, uint64_t deadline_ms)
{
	struct entry entry = {
	    .key = step->command.key,
	    .value = value,
	    .sequence = step->sequence,
	    .deadline_ms = deadline_ms,
	    .kind = ENTRY_PUT,
	    .type = type,
	};

	write_set_add(step->evaluation->writes, &entry, step->hash);
}

void
step_write_tombstone(const struct step *step)
{
	struct entry entry = {
	    .key = step->command.key,
	    .sequence = step->sequence,
	    .kind = ENTRY_TOMBSTONE,
	};

	large_value_leave(step);
	write_set_add(step->evaluation->writes, &entry, step->hash);
}

/* A chunked string with malformed metadata counts as an unknown type. */
static bool
is_chunked(const struct entry *entry)
{
	struct large large;

	return entry->type == VALUE_CHUNKED_STRING &&
	    large_open(entry->value, &large) && large.type == entry->type;
}

static enum group_result
refuse_type(struct step *step, const struct entry *entry)
{
	step->reply = (struct reply_command){
	    .reason = is_chunked(entry) ? VALUE_STRING : (uint8_t)entry->type};
	return GROUP_WRONG_TYPE;
}

bool
step_exceeds_memory(const struct step *step)
{
	const struct evaluation *evaluation = step->evaluation;

	if (write_set_memory(evaluation->writes)->size_bytes <=
	    evaluation->memory_bytes_max)
		return false;
	*evaluation->exceeds_memory = true;
	return true;
}

/* Writes the old value again with another deadline. */
static enum group_result
rewrite(const struct step *step, uint64_t deadline_ms)
{
	struct slice value = step->entry.value;
	enum group_result result = step_expand(step, value.size);

	if (result != GROUP_APPLIED)
		return result;
	if (UNLIKELY(value.size > SHORT_STRING_BYTES_MAX) &&
	    chunked_value_must_detach(step)) {
		chunked_value_detach(step, deadline_ms);
		return GROUP_APPLIED;
	}
	/* A collection in the write set lasts until it is written again. */
	if (!step->lasts || value_type_has_header(step->entry.type))
		value = write_set_dup(step->evaluation->writes, value);
	step_write_value(step, step->entry.type, value, deadline_ms);
	return GROUP_APPLIED;
}

static enum group_result
evaluate_put(struct step *step)
{
	const struct evaluation *evaluation = step->evaluation;
	struct entry entry =
	    entry_of_put(&step->command, step->sequence, evaluation->now_ms);

	if (entry.kind == ENTRY_PUT)
		entry.type = command_put_type(&step->command);
	if ((step->command.flags & COMMAND_KEEP_DEADLINE) != 0 && step->present)
		entry.deadline_ms = step->entry.deadline_ms;
	large_value_leave(step);
	write_set_add(evaluation->writes, &entry, step->hash);
	step->reply.affected = true;
	step->reply.deadline_ms = entry.deadline_ms;
	return GROUP_APPLIED;
}

static enum group_result
evaluate_delete(struct step *step)
{
	if (step->present)
		step_write_tombstone(step);
	step->reply.affected = step->present;
	return GROUP_APPLIED;
}

static enum group_result
evaluate_increment(struct step *step)
{
	uint64_t deadline_ms = step->present ? step->entry.deadline_ms : 0;
	char text[DECIMAL_BYTES_MAX];
	enum group_result result;
	struct slice value;
	int64_t number = 0;

	if (step->present &&
	    (!value_type_is_inline_string(step->entry.type) ||
		!decimal_parse(step->entry.value, &number)))
		return GROUP_NOT_INTEGER;
	if (__builtin_add_overflow(number, step->command.delta, &number))
		return GROUP_OVERFLOW;
	value = slice_of(text, decimal_format(number, text));
	result = step_expand(step, value.size);
	if (result != GROUP_APPLIED)
		return result;
	value = write_set_dup(step->evaluation->writes, value);
	step_write_value(step, VALUE_STRING, value, deadline_ms);
	step->reply.affected = true;
	step->reply.has_integer = true;
	step->reply.integer = number;
	return GROUP_APPLIED;
}

/* Whether EXPIRE may replace the deadline `old_ms`, 0 for none. */
static bool
may_expire(uint32_t flags, uint64_t old_ms, int64_t wanted_ms)
{
	bool has_one = old_ms != 0;

	if ((flags & COMMAND_EXPIRE_IF_NONE) != 0 && has_one)
		return false;
	if ((flags & COMMAND_EXPIRE_IF_SOME) != 0 && !has_one)
		return false;
	if ((flags & COMMAND_EXPIRE_IF_GREATER) != 0 &&
	    (!has_one || wanted_ms <= (int64_t)old_ms))
		return false;
	if ((flags & COMMAND_EXPIRE_IF_LESS) != 0 && has_one &&
	    wanted_ms >= (int64_t)old_ms)
		return false;
	return true;
}

static enum group_result
evaluate_expire(struct step *step)
{
	uint64_t now_ms = step->evaluation->now_ms;
	int64_t wanted = deadline_of(&step->command, now_ms);
	enum group_result result;

	if (!step->present ||
	    !may_expire(step->command.flags, step->entry.deadline_ms, wanted))
		return GROUP_APPLIED;
	step->reply.affected = true;
	if (wanted <= (int64_t)now_ms) {
		step_write_tombstone(step);
		return GROUP_APPLIED;
	}
	result = rewrite(step, (uint64_t)wanted);
	step->reply.deadline_ms = (uint64_t)wanted;
	return result;
}

static enum group_result
evaluate_persist(struct step *step)
{
	if (!step->present || step->entry.deadline_ms == 0)
		return GROUP_APPLIED;
	step->reply.affected = true;
	return rewrite(step, 0);
}

/* A damaged chunk must not become an entry whose value has another type. */
static enum status
take_opaque(struct step *step, struct step *source, enum group_result *result,
    struct error *err)
{
	source->lasts = false;
	if (chunked_value_gather(step, step->memory, &source->entry.value,
		result, err) != STATUS_OK)
		return err->code;
	if (!opaque_is_inline(source->entry.type, source->entry.value)) {
		step->reply =
		    (struct reply_command){.reason = ELEMENTS_UNKNOWN_FORM};
		*result = GROUP_REFUSED;
	}
	return STATUS_OK;
}

/*
 * The source of a COPY is large. Two keys cannot share its elements, so only a
 * move is allowed. The copy of a chunked string or an opaque value is inline.
 */
static enum status
take_large(struct step *step, struct step *source, const struct large *large,
    enum group_result *result, struct error *err)
{
	bool is_lost;

	if (!step->is_move && is_chunked(&source->entry)) {
		source->entry.type = VALUE_STRING;
		source->lasts = true;
		return chunked_value_gather(step,
		    write_set_memory(step->evaluation->writes),
		    &source->entry.value, result, err);
	}
	if (!step->is_move && value_type_is_opaque(large->type))
		return take_opaque(step, source, result, err);
	if (!step->is_move) {
		step->reply = (struct reply_command){.reason = ELEMENTS_LARGE};
		*result = GROUP_REFUSED;
		return STATUS_OK;
	}
	/* The next lookup invalidates the borrowed value. */
	if (!source->lasts)
		source->entry.value =
		    arena_dup(step->memory, source->entry.value);
	source->lasts = true;
	if (large_value_move(step, large, &is_lost, err) != STATUS_OK)
		return err->code;
	if (is_lost)
		*result = GROUP_CONDITION_FAILED;
	return STATUS_OK;
}

/* COPY, and the first half of RENAME. */
static enum status
evaluate_copy(struct step *step, enum group_result *result, struct error *err)
{
	struct step source = {.evaluation = step->evaluation,
	    .command = {.database = step->command.source_database,
		.key = step->command.value},
	    .taken = step->taken,
	    .hash = hash64(step->command.value)};
	struct large large;

	if (look_up(&source, err) != STATUS_OK)
		return err->code;
	*result = source.present ? GROUP_APPLIED : GROUP_CONDITION_FAILED;
	if (source.present && value_type_has_header(source.entry.type) &&
	    large_open(source.entry.value, &large) &&
	    take_large(step, &source, &large, result, err) != STATUS_OK)
		return err->code;
	if (*result != GROUP_APPLIED)
		return STATUS_OK;
	large_value_leave(step);
	field_schedule_add(step, source.field_due_ms);
	step->entry = source.entry;
	step->lasts = source.lasts;
	step->reply.affected = true;
	step->reply.deadline_ms = source.entry.deadline_ms;
	*result = rewrite(step, source.entry.deadline_ms);
	return STATUS_OK;
}

/* The new value takes memory until the end of the batch, written or not. */
static enum group_result
edit_inline(struct step *step, size_t size)
{
	struct slice old = step->entry.value;
	enum group_result result =
	    size > VALUE_BYTES_MAX ? GROUP_OVERFLOW : step_expand(step, size);
	struct edit edit;

	if (result == GROUP_APPLIED)
		result = edit_value(&step->command, step->present ? &old : NULL,
		    write_set_memory(step->evaluation->writes), &edit,
		    &step->reply);
	if (result != GROUP_APPLIED || !edit.is_change)
		return result;
	step->reply.affected = true;
	step_write_value(step, VALUE_STRING, edit.value,
	    step->present ? step->entry.deadline_ms : 0);
	return GROUP_APPLIED;
}

/* OVERWRITE, BITS and ADD. */
static enum status
evaluate_edit(struct step *step, enum group_result *result, struct error *err)
{
	const struct command *command = &step->command;
	size_t size = command_result_bytes(command, step->entry.value.size);
	bool is_inline = value_type_is_inline_string(step->entry.type);

	if (command_edits_bytes(command) &&
	    (!is_inline ||
		(size > chunked_value_inline_bytes_max(step->evaluation) &&
		    step->evaluation->chunks_strings)))
		return chunked_value_edit(step, result, err);
	/* A chunked string is longer than any number. */
	*result = is_inline ? edit_inline(step, size) : GROUP_NOT_INTEGER;
	return STATUS_OK;
}

static enum status
evaluate_elements(
    struct step *step, enum group_result *result, struct error *err)
{
	enum elements_op op = elements_mutation_op(step->command.value);
	enum value_type type = elements_list_type(step->command.value);
	const struct type_apply *table;

	*result = GROUP_APPLIED;
	/* Buckets and tree nodes need their own key space. */
	if (step->evaluation->spaces->mark_bytes == 0) {
		*result = GROUP_NO_PLACE;
		return STATUS_OK;
	}
	if (op == ELEMENTS_COLLECT)
		return large_value_collect(step, err);
	table = type_apply(type);
	if (table->skip != NULL && table->skip(step))
		return STATUS_OK;
	if (step->present && op != ELEMENTS_REPLACE &&
	    step->entry.type != type &&
	    step->entry.type != value_type_stored(type) &&
	    !elements_are_internal(step->command.value)) {
		*result = refuse_type(step, &step->entry);
		return STATUS_OK;
	}
	return table->apply(step, result, err);
}

/*
 * BITOP: combines the source keys. Their bytes count as written, which bounds
 * how much a command reads.
 */
static enum status
combine(struct step *step, struct buffer *combined, enum group_result *result,
    struct error *err)
{
	const struct evaluation *evaluation = step->evaluation;
	struct arena *memory = write_set_memory(evaluation->writes);
	const struct arena_mark mark = arena_mark(step->memory);
	struct slice list = step->command.value;
	bool is_first = true;
	struct slice key;

	while (command_list_take(&list, &key)) {
		struct step source = {
		    .evaluation = evaluation, .taken = step->taken};

		if (key_space_place(evaluation->spaces, step->command.database,
			key, memory, &source.command.key)) {
			source.hash = hash64(source.command.key);
			if (look_up(&source, err) != STATUS_OK)
				return err->code;
		}
		if (is_chunked(&source.entry)) {
			source.entry.type = VALUE_STRING;
			if (chunked_value_gather(step, step->memory,
				&source.entry.value, result, err) != STATUS_OK)
				return err->code;
			if (*result != GROUP_APPLIED)
				return STATUS_OK;
		}
		*result = !value_type_is_inline_string(source.entry.type)
		    ? refuse_type(step, &source.entry)
		    : step_expand(step, source.entry.value.size);
		if (*result != GROUP_APPLIED)
			return STATUS_OK;
		edit_combine(combined,
		    (enum command_combination)step->command.delta,
		    source.present ? source.entry.value : SLICE_EMPTY,
		    is_first);
		is_first = false;
		arena_rewind(step->memory, &mark);
	}
	return STATUS_OK;
}

static enum status
evaluate_combine(
    struct step *step, enum group_result *result, struct error *err)
{
	struct buffer combined = {0};
	struct slice value;

	*result = GROUP_APPLIED;
	if (combine(step, &combined, result, err) != STATUS_OK) {
		buffer_deinit(&combined);
		return err->code;
	}
	value = buffer_slice(&combined);
	step->reply.has_integer = true;
	step->reply.integer = (int64_t)value.size;
	step->reply.affected = value.size > 0 || step->present;
	/* The result is no longer than a source, which has been charged. */
	if (*result == GROUP_APPLIED && !step->evaluation->has_v4_limits)
		*result = step_expand(step, value.size);
	if (*result == GROUP_APPLIED && value.size > 0)
		large_value_leave(step);
	if (*result == GROUP_APPLIED && value.size > 0)
		step_write_value(step, VALUE_STRING,
		    write_set_dup(step->evaluation->writes, value), 0);
	else if (*result == GROUP_APPLIED && step->present)
		step_write_tombstone(step);
	buffer_deinit(&combined);
	return STATUS_OK;
}

/* Evaluates the commands that look up further entries. */
static inline enum status
evaluate_sources(
    struct step *step, enum group_result *result, struct error *err)
{
	if (step->command.op == COMMAND_COPY)
		return evaluate_copy(step, result, err);
	if (step->command.op == COMMAND_COMBINE)
		return evaluate_combine(step, result, err);
	if (step->command.op == COMMAND_ELEMENTS)
		return evaluate_elements(step, result, err);
	if (command_is(step->command.op, COMMAND_CHANGES))
		return evaluate_edit(step, result, err);
	if (UNLIKELY(step->command.op == COMMAND_DELETE_RANGE))
		return move_apply_range_deletion(step, result, err);
	if (UNLIKELY(step->command.op == COMMAND_SLOTS))
		return move_apply_step(step, result, err);
	if (command_is_query(&step->command))
		return step_query_evaluate(step, result, err);
	return STATUS_OK;
}

static enum group_result
evaluate_delete_range(struct step *step)
{
	struct range_tombstone range = {
	    step->command.key, step->command.value, step->sequence};

	write_set_add_range(step->evaluation->writes, &range);
	if (step->clears_all)
		large_value_clear(step);
	step->reply.affected = true;
	return GROUP_APPLIED;
}

/* Returns true if the command accepts a key that is not a string. */
static bool
takes_any_type(const struct command *command)
{
	return (command->flags & COMMAND_RETURN_OLD) == 0 &&
	    command->op != COMMAND_INCREMENT &&
	    (!command_is(command->op, COMMAND_CHANGES) ||
		command->op == COMMAND_COMBINE ||
		command->op == COMMAND_ELEMENTS);
}

static bool
is_put_on_other_type(const struct step *step)
{
	return step->command.op == COMMAND_EXTENSION &&
	    step->command.delta == EXTENSION_PUT_SAME_TYPE && step->present &&
	    step->entry.type != command_put_type(&step->command);
}

/* Evaluates a command whose key has been looked up. */
static enum group_result
evaluate_command(struct step *step)
{
	if (UNLIKELY(step->entry.type != VALUE_STRING) &&
	    !takes_any_type(&step->command) && !is_chunked(&step->entry))
		return refuse_type(step, &step->entry);
	if (UNLIKELY(is_put_on_other_type(step)))
		return refuse_type(step, &step->entry);
	if ((step->command.flags & COMMAND_RETURN_OLD) != 0 && step->present) {
		step->reply.has_old = true;
		step->reply.old = step->entry.value;
	}
	if (!condition_holds(step))
		return GROUP_CONDITION_FAILED;
	switch (step->command.op) {
	case COMMAND_PUT:
	case COMMAND_EXTENSION:
		return evaluate_put(step);
	case COMMAND_DELETE:
		return evaluate_delete(step);
	case COMMAND_INCREMENT:
		return evaluate_increment(step);
	case COMMAND_EXPIRE:
		return evaluate_expire(step);
	case COMMAND_PERSIST:
		return evaluate_persist(step);
	case COMMAND_DELETE_RANGE:
		return evaluate_delete_range(step);
	case COMMAND_SLOTS:
	case COMMAND_OVERWRITE:
	case COMMAND_BITS:
	case COMMAND_ADD:
	case COMMAND_CHECK:
	case COMMAND_COPY:
	case COMMAND_COMBINE:
	case COMMAND_ELEMENTS:
		break;
	}
	return GROUP_APPLIED;
}

enum status
step_evaluate(struct step *step, enum group_result *result, struct error *err)
{
	if (step->command.op != COMMAND_DELETE_RANGE)
		step->hash = hash64(step->command.key);
	if (command_reads(&step->command) && look_up(step, err) != STATUS_OK)
		return err->code;
	if (UNLIKELY(step->command.sequence >= SEQUENCE_IS_TAG) &&
	    resolve_tag(step, err) != STATUS_OK)
		return err->code;
	*result = evaluate_command(step);
	/* RETURN_OLD. A deleted string keeps its chunks until a COLLECT. */
	if (UNLIKELY(step->entry.type == VALUE_CHUNKED_STRING) &&
	    step->reply.has_old &&
	    chunked_value_gather(
		step, step->memory, &step->reply.old, result, err) != STATUS_OK)
		return err->code;
	return *result == GROUP_APPLIED ? evaluate_sources(step, result, err)
					: STATUS_OK;
}
