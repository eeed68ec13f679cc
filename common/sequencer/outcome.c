#include "common/sequencer/outcome.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/range_check.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"

/* A mark is needed only within its round, and expires by itself. */
#define MARK_MS 1000
#define PREFIX_BYTES (sizeof(SCRIPT_MARK_KEY_PREFIX) - 1)
#define MARK_BYTES (PREFIX_BYTES + sizeof(uint64_t) + sizeof(uint32_t))

#define KEEP_BYTES_MAX (64u << 10)

struct set {
	uint32_t id; /* script_set_id() */
	bool is_needed; /* a later set depends on it */
	struct slice commit; /* a batch, or empty */
};

/* A worker's reply, taken apart. */
struct sets {
	struct slice results;
	struct set *all;
	uint32_t count;
	struct slice notes;
};

void
outcomes_init(struct outcomes *outcomes, const char *runtime_directory)
{
	*outcomes = (struct outcomes){0};
	round_quota_init(&outcomes->quota, runtime_directory);
}

void
outcomes_deinit(struct outcomes *outcomes)
{
	round_quota_deinit(&outcomes->quota);
	buffer_deinit(&outcomes->needed);
}

void
outcomes_begin(struct outcomes *outcomes, uint64_t round, unsigned databases)
{
	outcomes->round = round;
	outcomes->databases = databases;
	round_quota_begin(&outcomes->quota);
	buffer_clear(&outcomes->needed, KEEP_BYTES_MAX);
}

/* Returns false unless the sets are numbered in the order of their scripts. */
static bool
split_reply(const struct outcome_source *source, struct sets *sets)
{
	struct slice rest = source->reply;
	struct script_result result;

	for (uint32_t i = 0; i < source->script_count; i++) {
		script_result_take(&rest, &result);
		if (result.outcome != SCRIPT_DONE || result.set < sets->count)
			continue;
		if (result.set > sets->count)
			return false;
		sets->all[sets->count++].id = script_set_id(source->place, i);
	}
	sets->results =
	    slice_of(source->reply.data, source->reply.size - rest.size);
	for (uint32_t i = 0; i < sets->count; i++)
		script_batch_take(&rest, &sets->all[i].commit);
	sets->notes = rest;
	return true;
}

static int
compare_id(const void *id, const void *set)
{
	uint32_t a = *(const uint32_t *)id;
	uint32_t b = ((const struct set *)set)->id;

	return (a > b) - (a < b);
}

static void
find_needed(const struct outcomes *outcomes, struct sets *sets)
{
	struct slice rest = buffer_slice(&outcomes->needed);
	uint32_t id;

	while (u32_take(&rest, &id)) {
		struct set *set = bsearch(
		    &id, sets->all, sets->count, sizeof(*set), compare_id);

		if (set != NULL)
			set->is_needed = true;
	}
}

static struct slice
mark_key(
    const struct outcomes *outcomes, uint32_t id, uint8_t memory[MARK_BYTES])
{
	memcpy(memory, SCRIPT_MARK_KEY_PREFIX, PREFIX_BYTES);
	u64_store(memory + PREFIX_BYTES, outcomes->round);
	u32_store(memory + PREFIX_BYTES + sizeof(uint64_t), id);
	return slice_of(memory, MARK_BYTES);
}

static bool
is_allowed(struct outcomes *outcomes, const struct command *last,
    const struct command *command)
{
	if (command->database >= outcomes->databases)
		return range_check_matches(command);
	return command->source_database < outcomes->databases &&
	    round_quota_admit(&outcomes->quota, last, command);
}

/* Adds the set's commands to the open group. False if one is refused. */
static bool
add_set(
    struct outcomes *outcomes, const struct set *set, struct batch_builder *out)
{
	uint8_t key[MARK_BYTES];
	struct command last = {0};
	struct batch_cursor cursor;
	struct command command;
	struct error ignored;
	struct batch batch;
	bool group_end;
	uint32_t id;

	if (batch_decode(set->commit, &batch, &ignored) != STATUS_OK ||
	    batch.group_count != 1)
		return false;
	cursor = batch_cursor_at_start(&batch);
	for (; batch_cursor_next(&cursor, &command, &group_end);
	     last = command) {
		if (script_dependency_decode(&command, &id)) {
			u32_append(&outcomes->needed, id);
			command.key = mark_key(outcomes, id, key);
		} else if (!is_allowed(outcomes, &last, &command)) {
			return false;
		}
		if (!batch_builder_add_valid(out, &command))
			return false;
	}
	command = (struct command){.op = COMMAND_PUT,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .expiry_ms = MARK_MS,
	    .database = SYSTEM_DATABASE,
	    .key = mark_key(outcomes, set->id, key)};
	return !set->is_needed || batch_builder_add(out, &command);
}

static uint8_t
flags_of(const struct set *set, bool has_groups)
{
	struct command first;
	uint32_t id;
	bool depends = batch_peek(set->commit, &first) &&
	    script_dependency_decode(&first, &id);

	return (has_groups && set->commit.size > 0 ? SCRIPT_SET_HAS_GROUP : 0) |
	    (depends || set->is_needed ? SCRIPT_SET_IS_CONTENDED : 0);
}

/* Ends the first group. */
static bool
add_reply(const struct sets *sets, bool has_groups, struct batch_builder *out)
{
	struct buffer reply = {0};
	bool has_room;

	buffer_append_slice(&reply, sets->results);
	for (uint32_t i = 0; i < sets->count; i++) {
		uint8_t flags = flags_of(&sets->all[i], has_groups);

		sized_append(&reply, slice_of(&flags, sizeof(flags)));
	}
	buffer_append_slice(&reply, sets->notes);
	has_room = script_batch_add_reply(out, buffer_slice(&reply));
	buffer_deinit(&reply);
	return has_room;
}

static bool
add_groups(struct outcomes *outcomes, const struct sets *sets,
    uint32_t group_count, struct batch_builder *out)
{
	bool has_groups = sets->count < group_count;

	for (uint32_t i = 0; !has_groups && i < sets->count; i++)
		if (sets->all[i].commit.size > 0 &&
		    !add_set(outcomes, &sets->all[i], out))
			return false;
	if (!add_reply(sets, has_groups, out))
		return false;
	for (uint32_t i = 0; i + 1 < group_count; i++) {
		if (has_groups && i < sets->count &&
		    sets->all[i].commit.size > 0 &&
		    add_set(outcomes, &sets->all[i], out)) {
			batch_builder_end_group(out);
			continue;
		}
		batch_builder_discard_group(out);
		if (!script_batch_add_placeholder(out))
			return false;
	}
	return true;
}

bool
outcomes_build(struct outcomes *outcomes, const struct outcome_source *source,
    struct batch_builder *out)
{
	struct sets sets = {
	    .all = mem_new_array(source->script_count, sizeof(*sets.all))};
	bool is_built = split_reply(source, &sets);

	if (is_built) {
		find_needed(outcomes, &sets);
		is_built =
		    add_groups(outcomes, &sets, source->group_count, out);
	}
	mem_free(sets.all);
	return is_built;
}
