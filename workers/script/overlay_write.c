/*
 * Writes to the overlay. common/engine/apply evaluates each group, with the
 * overlay as its store. A group that has changed something is also logged, and
 * its keys record what a replay of the log would cost and depend on.
 */
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/apply/apply.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/write_set.h"
#include "common/engine/command/bit_field.h"
#include "common/engine/command/growth.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/reader/lookups.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/type_encoding.h"
#include "workers/script/mutation_writer.h"
#include "workers/script/overlay_private.h"

/* A string of this size is edited in place: overlay_edit(). */
#define LONG_STRING_BYTES 4096u

/* The hash seed of new large collections. The store has another. */
#define SEED 1

#define KEEP_BYTES_MAX (1u << 20)

/* A group that builds a larger value is staged, and rewrites nothing. */
#define STAGED_BYTES_MIN (256u << 10)

/* Evaluating this much takes longer than the sync of another round. */
#define UNEVALUATED_BYTES_MIN (64u << 10)
#define UNEVALUATED_BYTES_MAX (1u << 20)

/* The write set is emptied at this fraction of overlay.budget_bytes. */
#define HELD_SHARE 16u

/* No other process sees these key prefixes, so all databases always exist. */
static const struct key_spaces spaces = {
    .since = 1, .mark_bytes = KEY_MARK_BYTES_MAX};

/* The group that is being evaluated. */
struct group {
	struct overlay *overlay;
	struct slice commands;
	uint32_t command_count;
	uint32_t key_count; /* of overlay.group_keys */
	uint32_t written_count; /* of keys, without parts */
	size_t expansion_bytes;
	size_t held_bytes; /* the memory of the write set before the group */
	bool is_attempt;
	bool has_large; /* it has written a large collection */
};

/*
 * The current time in the writes of scripts.
 *
 * In a cluster the overlay judges expiry by the time of the last log entry,
 * which lags by up to half a second while no client writes. A time to live, a
 * stream id or a delivery time must not count from there. So such commands get
 * the current time as an absolute one, before they are evaluated and logged.
 */

/* Returns false unless the mutation gives hash fields a time to live. */
static bool
fix_field_time(struct slice mutation, uint64_t now_ms, struct buffer *out)
{
	struct field_change change;

	if (!field_change_open(mutation, &change) ||
	    (change.flags & FIELD_RELATIVE) == 0 || change.time_ms == 0)
		return false;
	change.time_ms = field_change_deadline(&change, now_ms);
	change.flags ^= FIELD_HAS_TIME;
	field_change_begin(out, &change);
	buffer_append_slice(out, elements_named(mutation).elements);
	return true;
}

/* Returns true if it has changed the command, which then borrows `mutation`. */
static bool
fix_command(struct command *command, uint64_t now_ms, struct buffer *mutation)
{
	bool has_ttl = (command->flags & COMMAND_EXPIRY_RELATIVE) != 0 &&
	    command->expiry_ms > 0 &&
	    command->expiry_ms < (int64_t)(TIME_MS_MAX - now_ms);

	if (has_ttl) {
		command->flags ^=
		    COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE;
		command->expiry_ms += (int64_t)now_ms;
	}
	buffer_clear(mutation, SIZE_MAX);
	if (command->op != COMMAND_ELEMENTS ||
	    !(fix_field_time(command->value, now_ms, mutation) ||
		ordered_fix_time(command->value, now_ms, mutation)))
		return has_ttl;
	command->value = buffer_slice(mutation);
	return true;
}

/*
 * Returns the group with shown_ms wherever it depends on the time of its batch.
 * The result is `group`, or borrowed until the next call.
 */
static const struct batch_builder *
overlay_fix_times(struct overlay *overlay, const struct batch_builder *group)
{
	const struct batch_cursor first =
	    batch_builder_since(group, &(struct batch_mark){0});
	struct batch_cursor cursor = first;
	struct buffer mutation = {0};
	struct command command;
	bool has_time = false;
	bool has_room = true;
	bool group_end;

	if (overlay->shown_ms == overlay->now_ms)
		return group;
	while (!has_time && batch_cursor_next(&cursor, &command, &group_end))
		has_time = fix_command(&command, overlay->shown_ms, &mutation);
	batch_builder_reset(&overlay->timed_group);
	cursor = first;
	while (has_time && has_room &&
	    batch_cursor_next(&cursor, &command, &group_end)) {
		(void)fix_command(&command, overlay->shown_ms, &mutation);
		has_room = batch_builder_add(&overlay->timed_group, &command);
	}
	buffer_deinit(&mutation);
	if (!has_time || !has_room)
		return group;
	batch_builder_end_group(&overlay->timed_group);
	return &overlay->timed_group;
}

/*
 * APPEND, SETRANGE, SETBIT and BITFIELD on a long inline string that the round
 * has already written. common/engine/apply may copy the string for each
 * command, so a loop that builds a string or fills a bitmap would take
 * quadratic time. The overlay owns its copy, and changes it in place.
 */

/* Returns true if overlay_edit() can apply the command. */
static bool
overlay_can_edit(const struct overlay *overlay, const struct command *command)
{
	const struct overlay_key *key;

	if (!command_edits_bytes(command) || command->flags != 0 ||
	    command->value.size == 0)
		return false;
	key = overlay_find(overlay, command->database, command->key);
	return key != NULL && key->is_dirty &&
	    value_type_is_inline_string(key->type) &&
	    key->value_size >= LONG_STRING_BYTES &&
	    command_result_bytes(command, key->value_size) <= VALUE_BYTES_MAX;
}

/* Returns true if a bit has changed. */
static bool
change_bits(
    struct overlay_key *key, struct slice fields, struct buffer *results)
{
	struct bit_field field;
	bool is_changed = false;

	while (bit_field_take(&fields, &field)) {
		int64_t before = bit_field_read(overlay_key_value(key), &field);
		int64_t number;
		bool has_number = bit_field_apply(
		    key->value, key->value_size, &field, &number);

		bit_result_append(results, has_number, number);
		is_changed |=
		    bit_field_read(overlay_key_value(key), &field) != before;
	}
	return is_changed;
}

/* Applies the command, and writes overlay.reply. Returns true for a change. */
static bool
overlay_edit(struct overlay *overlay, struct overlay_key *key,
    const struct command *command)
{
	const size_t old_size = key->value_size;
	struct reply_command result = {.affected = true};
	struct buffer results = {0};
	struct reply_builder reply;

	overlay_extend_value(
	    overlay, key, command_result_bytes(command, old_size));
	if (command->op == COMMAND_OVERWRITE) {
		size_t offset = command->delta == COMMAND_AT_END
		    ? old_size
		    : (size_t)command->delta;

		memcpy(key->value + offset, command->value.data,
		    command->value.size);
		result.has_integer = true;
		result.integer = key->value_size;
	} else {
		result.affected = change_bits(key, command->value, &results) ||
		    key->value_size > old_size;
		result.has_old = true;
		result.old = buffer_slice(&results);
	}
	reply_builder_start(&reply, &overlay->reply, 0, overlay->sequence, 1);
	reply_builder_begin_group(&reply, 1);
	reply_builder_add(&reply, &result);
	reply_builder_end_group(&reply);
	(void)reply_builder_finish(&reply);
	buffer_deinit(&results);
	return result.affected;
}

/* Evaluating a group */

static struct slice
name_of(struct slice stored, unsigned *database)
{
	int number;

	*database = 0;
	if (key_is_plain(0, stored))
		return stored;
	number = key_space_database(&spaces, stored);
	CHECK(number >= 0);
	*database = (unsigned)number;
	return key_space_strip(&spaces, *database, stored);
}

static void
add_group_key(
    struct group *group, const struct overlay_key *key, bool is_written)
{
	struct overlay *overlay = group->overlay;
	uint32_t index = (uint32_t)(key - overlay->keys);

	group->written_count += is_written;
	/* Most commands look a key up, and then write it. */
	if (group->key_count > 0 &&
	    overlay->group_keys[group->key_count - 1].index == index) {
		overlay->group_keys[group->key_count - 1].is_written |=
		    is_written;
		return;
	}
	if (group->key_count == overlay->group_key_capacity) {
		overlay->group_key_capacity = 2 * group->key_count + 16;
		overlay->group_keys = mem_resize(overlay->group_keys,
		    overlay->group_key_capacity * sizeof(struct group_key));
	}
	overlay->group_keys[group->key_count++] =
	    (struct group_key){index, is_written};
}

static struct batch_cursor
cursor_of(struct slice commands)
{
	return (struct batch_cursor){
	    commands.data, commands.data + commands.size};
}

/* Returns true if the group copies or compares the deadlines of fields. */
static bool
uses_field_deadlines(const struct group *group)
{
	struct batch_cursor cursor = cursor_of(group->commands);
	struct field_change change;
	struct command command;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end))
		if (command.op == COMMAND_COPY ||
		    (command.op == COMMAND_ELEMENTS &&
			field_change_open(command.value, &change) &&
			(change.flags & (FIELD_IF_GREATER | FIELD_IF_LESS)) !=
			    0))
			return true;
	return false;
}

/* Looks up a key or a part for a write. */
static enum status
get_entry(struct group *group, struct slice stored, struct tcp_entry *out,
    bool *found, struct error *err)
{
	struct overlay *overlay = group->overlay;
	struct overlay_key *key;
	unsigned database;
	struct slice name = name_of(stored, &database);

	if (database == ELEMENTS_DATABASE)
		return overlay_get(overlay, database, name, out, found, err);
	if (overlay_check_size(overlay, 0, err) != STATUS_OK)
		return err->code;
	key = overlay_use(overlay, database, name);
	key->reuses_deadline |= key->has_new_deadline;
	add_group_key(group, key, false);
	if (overlay_get_used(overlay, key, out, found, err) != STATUS_OK)
		return err->code;
	if (*found && hash_has_deadlines(out->type, out->value) &&
	    overlay->snapshot.time(overlay->snapshot.context).resolves_held) {
		key->has_held_expiry |= hash_has_expired_field(
		    out->value, hash_field_time(overlay->now_ms, true));
		key->uses_field_deadlines |= uses_field_deadlines(group);
	}
	return STATUS_OK;
}

static enum status
apply_get(void *context, const struct apply_key *wanted, struct entry *out,
    bool *found, struct error *err)
{
	struct group *group = context;
	struct tcp_entry entry = {0};

	if (get_entry(group, wanted->key, &entry, found, err) != STATUS_OK)
		return err->code;
	if (*found && hash_has_deadlines(entry.type, entry.value))
		group->overlay->has_field_deadlines = true;
	if (*found)
		*out = (struct entry){.key = wanted->key,
		    .value = entry.value,
		    .sequence = entry.sequence,
		    .deadline_ms = entry.deadline_ms,
		    .kind = ENTRY_PUT,
		    .type = entry.type};
	return STATUS_OK;
}

static enum status
apply_reserve(void *context, const struct apply_need *need, struct error *err)
{
	const struct group *group = context;

	return overlay_check_size(
	    group->overlay, group->held_bytes + need->bytes, err);
}

static bool
is_known_absent(const struct overlay_key *key)
{
	return key->is_written ? !key->is_present
			       : key->is_checked && key->sequence == 0;
}

static struct overlay_key *
use_stored_key(struct overlay *overlay, struct slice stored)
{
	unsigned database;
	struct slice name = name_of(stored, &database);

	return overlay_use(overlay, database, name);
}

/* Records the write of a key that has got the entry's value. */
static void
note_write(
    struct group *group, struct overlay_key *key, const struct entry *entry)
{
	struct overlay *overlay = group->overlay;

	key->is_dirty = true;
	key->is_written = true;
	key->is_present = entry->kind == ENTRY_PUT;
	key->has_new_deadline = entry->deadline_ms != 0 &&
	    (key->has_new_deadline || entry->deadline_ms != key->deadline_ms);
	key->deadline_ms = entry->deadline_ms;
	group->has_large |= key->is_large;
	overlay->has_large |= group->has_large;
	if (hash_has_deadlines(entry->type, entry->value))
		overlay->has_field_deadlines = true;
	overlay->has_long_string |= value_type_is_inline_string(entry->type) &&
	    entry->value.size >= LONG_STRING_BYTES;
	overlay_index_add(overlay, key);
	if (!overlay_key_is_part(key))
		add_group_key(group, key, true);
}

static void
apply_put(void *context, const struct entry *entry, uint64_t hash)
{
	struct group *group = context;
	struct overlay_key *key = use_stored_key(group->overlay, entry->key);

	/* Storing an empty result in an absent key is not a change. */
	if (entry->kind != ENTRY_PUT && is_known_absent(key))
		return;
	overlay_set_value(group->overlay, key, entry->type, entry->value);
	note_write(group, key, entry);
}

static void
apply_hold(void *context, const struct entry *entry, struct cell *cell)
{
	struct group *group = context;
	struct overlay_key *key = use_stored_key(group->overlay, entry->key);
	const struct large *head = held_value_head(cell);

	overlay_hold_value(group->overlay, key, entry->type, cell);
	if (head != NULL && large_has_deadlines(head))
		group->overlay->has_field_deadlines = true;
	note_write(group, key, entry);
}

/* flush_ranges() has done this before the evaluation. */
static void
apply_delete_range(void *context, const struct range_tombstone *range)
{
}

static void
flush_ranges(const struct group *group)
{
	struct batch_cursor cursor = cursor_of(group->commands);
	struct command command;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end))
		if (command.op == COMMAND_DELETE_RANGE)
			overlay_flush(group->overlay, command);
}

/* The properties of a group that limit how its keys can be committed. */
struct group_traits {
	bool links; /* the result for one key depends on another */
	bool copies;
	bool edits_middle;
	bool replaces;
	bool pops_randomly;
};

static void
add_mutation_traits(struct group_traits *traits, struct slice mutation)
{
	enum elements_op op = elements_mutation_op(mutation);
	enum value_type type = elements_list_type(mutation);
	unsigned flags = elements_list_flags(mutation);

	traits->replaces |= op == ELEMENTS_REPLACE;
	traits->edits_middle |= mutation_op_of(mutation)->edits_middle;
	if (!value_type_is_ordered(type))
		traits->pops_randomly |= op == ELEMENTS_POP;
	else if ((enum ordered_op)op == ORDERED_PUT)
		traits->links |=
		    type == VALUE_LIST && (flags & LIST_TAKEN) != 0;
	else if ((enum ordered_op)op == ORDERED_TAKE)
		traits->links |= (flags & TAKE_ONCE) != 0;
}

static struct group_traits
traits_of(const struct group *group)
{
	struct batch_cursor cursor = cursor_of(group->commands);
	struct group_traits traits = {0};
	struct command command;
	bool group_end;

	/* No trait matters for one string or inline collection. */
	if (group->key_count == 1 && !group->has_large)
		return traits;
	while (batch_cursor_next(&cursor, &command, &group_end)) {
		traits.copies |= command.op == COMMAND_COPY;
		traits.links |=
		    command.op == COMMAND_COPY || command.op == COMMAND_COMBINE;
		if (command.op == COMMAND_ELEMENTS)
			add_mutation_traits(&traits, command.value);
	}
	return traits;
}

/* Divides the cost of the group among its written keys, and marks its keys. */
static void
update_keys(const struct group *group, const struct group_traits *traits)
{
	bool is_staged =
	    traits->replaces && group->commands.size >= STAGED_BYTES_MIN;
	size_t rewritten = is_staged ? 0 : group->expansion_bytes;
	size_t cost = group->commands.size +
	    (size_t)group->command_count * COMMAND_COST_BYTES + rewritten;

	for (uint32_t i = 0; i < group->key_count; i++) {
		const struct group_key used = group->overlay->group_keys[i];
		struct overlay_key *key = &group->overlay->keys[used.index];

		key->is_linked |= traits->links;
		key->is_copied |= traits->copies;
		key->reuses_deadline |= traits->copies && key->has_new_deadline;
		key->has_middle_edit |= traits->edits_middle;
		if (!used.is_written)
			continue;
		/* Even its old deadline may have come by a relative one. */
		key->reuses_deadline |= traits->copies && key->deadline_ms != 0;
		if (key->group_count < UINT8_MAX)
			key->group_count++;
		if (__builtin_add_overflow(key->replay_bytes,
			cost / group->written_count, &key->replay_bytes))
			key->replay_bytes = UINT32_MAX;
		if (__builtin_add_overflow(key->rewritten_bytes,
			rewritten / group->written_count,
			&key->rewritten_bytes))
			key->rewritten_bytes = UINT32_MAX;
	}
}

/*
 * SPOP picks the members of a large set by their buckets. The store may have
 * another seed, other cuts, or postponed splits, and the same command would pop
 * other members. So it is logged as the removal of the popped members.
 * Returns false for any other group.
 */
static bool
log_pop_as_removal(const struct group *group, const struct reply *reply)
{
	struct reply_cursor results = reply_cursor_at_start(reply);
	struct overlay *overlay = group->overlay;
	struct batch_cursor cursor = cursor_of(group->commands);
	struct batch_builder removal = {0};
	struct mutation_writer writer;
	const struct overlay_key *key;
	struct reply_group applied;
	struct reply_command result;
	struct element element;
	struct command pop;
	struct packed popped;
	bool group_end;

	CHECK(batch_cursor_next(&cursor, &pop, &group_end));
	key = overlay_find(overlay, pop.database, pop.key);
	if (!group_end || !key->is_large)
		return false;
	CHECK(reply_cursor_next_group(&results, &applied));
	CHECK(reply_cursor_next_command(&results, &result));
	CHECK(packed_open(result.old, &popped));
	mutation_writer_init(&writer, pop.database, pop.key, &removal);
	elements_begin(
	    mutation_writer_begin(&writer), ELEMENTS_REMOVE, popped.type);
	while (packed_next(&popped, &element))
		mutation_writer_add(&writer, &element);
	/* Each part repeats the key, so a long key can exceed a batch. */
	if (!mutation_writer_finish(&writer)) {
		overlay_log_drop(overlay);
		batch_builder_deinit(&removal);
		return true;
	}
	batch_builder_end_group(&removal);
	cursor = batch_builder_since(&removal, &(struct batch_mark){0});
	overlay_log_add(overlay,
	    overlay->has_events ? EVENT_LABEL_SPOP : EVENT_LABEL_NONE,
	    slice_of(cursor.next, (size_t)(cursor.end - cursor.next)));
	batch_builder_deinit(&removal);
	return true;
}

/* A ZREM carries the members that it takes, and a ZPOPMIN returns them. */
static void
count_taken(const struct group *group, const struct reply *reply)
{
	struct batch_cursor cursor = cursor_of(group->commands);
	struct command command;
	bool group_end;

	CHECK(batch_cursor_next(&cursor, &command, &group_end));
	if (command.op == COMMAND_ELEMENTS &&
	    elements_list_type(command.value) == VALUE_SORTED_SET &&
	    growth_is_removal(&command))
		group->overlay->taken_bytes +=
		    command.value.size + reply->bytes.size;
}

uint64_t
overlay_taken_bytes(const struct overlay *overlay)
{
	return overlay->taken_bytes;
}

static void
log_group(const struct group *group, enum event_label label,
    const struct reply *reply)
{
	const struct group_traits traits = traits_of(group);

	update_keys(group, &traits);
	count_taken(group, reply);
	if (group->overlay->is_disk_short &&
	    growth_of_commands(cursor_of(group->commands),
		group->overlay->now_ms) > GROWTH_NONE)
		group->overlay->has_additions = true;
	if (!traits.pops_randomly || !log_pop_as_removal(group, reply))
		overlay_log_add(group->overlay, label, group->commands);
}

/* Returns false if the group needs common/engine/apply. */
static bool
edit_in_place(struct group *group)
{
	struct overlay *overlay = group->overlay;
	struct batch_cursor cursor = cursor_of(group->commands);
	struct overlay_key *key;
	struct command command;
	bool group_end;

	if (!overlay->has_long_string || group->command_count != 1)
		return false;
	CHECK(batch_cursor_next(&cursor, &command, &group_end));
	if (!overlay_can_edit(overlay, &command))
		return false;
	key = overlay_use(overlay, command.database, command.key);
	key->reuses_deadline |= key->has_new_deadline;
	add_group_key(group, key, overlay_edit(overlay, key, &command));
	group->expansion_bytes = key->value_size;
	return true;
}

/*
 * The evaluation keeps every version of a node that the group writes, so it may
 * need many times the memory of its result. Returns 0 for no limit.
 */
static size_t
evaluation_bytes_max(const struct group *group)
{
	size_t budget = group->overlay->budget_bytes;

	if (group->is_attempt)
		return group->held_bytes + budget;
	return budget < OVERLAY_BYTES_MAX
	    ? group->held_bytes + 2 * group->overlay->bytes_max
	    : 0;
}

static enum status
evaluate_group(struct group *group, struct reply *out, struct error *err)
{
	struct overlay *overlay = group->overlay;
	bool exceeds_memory = false;
	const struct apply_store store = {.context = group,
	    .get = apply_get,
	    .reserve = apply_reserve,
	    .put = apply_put,
	    .delete_range = apply_delete_range,
	    .hold = apply_hold};
	const struct batch batch = {.kind = BATCH_WRITES,
	    .group_count = 1,
	    .command_count = group->command_count,
	    .commands = group->commands};
	const struct evaluation evaluation = {.batch = &batch,
	    .first_sequence = overlay->sequence,
	    .now_ms = overlay->now_ms,
	    .store = &store,
	    .spaces = &spaces,
	    .rules = ELEMENTS_RULES_MAX,
	    .chunks_strings = true,
	    .is_apply_v2 = true,
	    .has_v4_limits = true,
	    .seed = SEED,
	    .writes = overlay->writes,
	    .memory_bytes_max = evaluation_bytes_max(group),
	    .exceeds_memory = &exceeds_memory,
	    .expansion_bytes = &group->expansion_bytes};

	overlay->sequence += group->command_count + 1;
	buffer_clear(&overlay->reply, KEEP_BYTES_MAX);
	if (!edit_in_place(group) &&
	    evaluate_reading(&evaluation, &overlay->reply, err) != STATUS_OK)
		return err->code;
	if (held_values_are_full(
		overlay->writes, overlay->budget_bytes / HELD_SHARE))
		overlay_copy_held(overlay);
	if (exceeds_memory)
		return overlay_check_size(overlay, OVERLAY_BYTES_MAX + 1, err);
	/* The reply needs no validation. It lacks a REPLY_FULL group. */
	*out = (struct reply){.first_sequence = evaluation.first_sequence,
	    .group_count = 1,
	    .answered_count = buffer_size(&overlay->reply) > REPLY_HEADER_BYTES,
	    .bytes = buffer_slice(&overlay->reply)};
	return STATUS_OK;
}

/*
 * The memory of the write set is only an upper bound of the held values. If a
 * group exceeds the limit with that, they are copied and it is evaluated again.
 * So is a group whose failure has raised the limit.
 */
static enum status
evaluate_within_limit(struct group *group, struct reply *out, struct error *err)
{
	struct overlay *overlay = group->overlay;

	for (;;) {
		size_t bytes_max = overlay->bytes_max;

		group->held_bytes =
		    write_set_memory(overlay->writes)->size_bytes;
		if (evaluate_group(group, out, err) == STATUS_OK)
			return STATUS_OK;
		if (err->code != STATUS_INVALID ||
		    (group->held_bytes == 0 &&
			(group->is_attempt || bytes_max == overlay->bytes_max)))
			return err->code;
		overlay_copy_held(overlay);
		group->key_count = 0;
	}
}

/* For eviction. The commit reports only the keys that it writes. */
static void
note_unwritten_keys(const struct group *group)
{
	const struct overlay *overlay = group->overlay;

	for (uint32_t i = 0;
	     overlay->snapshot.lookups != NULL && i < group->key_count; i++) {
		const struct overlay_key *key =
		    &overlay->keys[overlay->group_keys[i].index];

		if (!key->is_written && !is_known_absent(key))
			lookups_note(overlay->snapshot.lookups, key->database,
			    key->name, true);
	}
}

static enum status
check_commit_size(const struct overlay *overlay, struct error *err)
{
	return overlay->commit_bytes <= BATCH_BYTES_MAX
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID, OVERLAY_ERROR_BATCH);
}

enum status
overlay_write(struct overlay *overlay, const struct batch_builder *builder,
    enum event_label label, bool is_attempt, struct reply *out,
    struct error *err)
{
	struct batch_cursor cursor = batch_builder_since(
	    overlay_fix_times(overlay, builder), &(struct batch_mark){0});
	struct group group = {.overlay = overlay,
	    .commands =
		slice_of(cursor.next, (size_t)(cursor.end - cursor.next)),
	    .command_count = builder->end.command_count,
	    .is_attempt = is_attempt};
	uint32_t range_count = builder->end.range_count;

	CHECK(builder->end.group_count == 1);
	if (overlay->range_count + range_count > BATCH_RANGES_MAX)
		return error_set(err, STATUS_INVALID,
		    "a script or transaction can flush at most %u times",
		    BATCH_RANGES_MAX);
	if (check_commit_size(overlay, err) != STATUS_OK)
		return err->code;
	if (range_count > 0)
		flush_ranges(&group);
	if (evaluate_within_limit(&group, out, err) != STATUS_OK)
		return err->code;
	note_unwritten_keys(&group);
	if (group.written_count + range_count > 0)
		log_group(&group, label, out);
	return check_commit_size(overlay, err);
}

bool
overlay_write_unevaluated(struct overlay *overlay,
    const struct batch_builder *builder, enum event_label label)
{
	struct batch_cursor cursor =
	    batch_builder_since(builder, &(struct batch_mark){0});
	const struct slice commands =
	    slice_of(cursor.next, (size_t)(cursor.end - cursor.next));
	struct overlay_key *key;
	struct command first;
	bool group_end;

	/* Without the value there is no net change, so the log must fit. */
	if (commands.size < UNEVALUATED_BYTES_MIN ||
	    commands.size > UNEVALUATED_BYTES_MAX ||
	    2 * commands.size > overlay->bytes_max)
		return false;
	CHECK(batch_cursor_next(&cursor, &first, &group_end));
	key = overlay_use(overlay, first.database, first.key);
	key->is_dirty = key->is_written = key->is_present = true;
	key->is_large = overlay->has_large = true;
	overlay_log_add(overlay, label, commands);
	return true;
}
