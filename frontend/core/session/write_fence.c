#include "frontend/core/session/write_fence.h"

#include "common/engine/command/fence.h"
#include "common/engine/command/read.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/held_entry.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/key_query.h"
#include "frontend/core/session/held_fields.h"
#include "frontend/core/session/session.h"

static bool
begin_batch(void *context, bool is_outdated, uint64_t *stamp)
{
	struct front *front = context;
	struct error ignored;

	/* Otherwise no refresh is needed: the sink checks the stamp. */
	if (UNLIKELY(
		is_outdated || view_reader_fences(front->reader) != NULL)) {
		front->is_fresh = false;
		(void)!front_refresh(front, &ignored);
	}
	front->noted_fences = 0;
	*stamp = fence_stamp(view_reader_fences_sequence(front->reader));
	return view_reader_fences(front->reader) != NULL;
}

/* The entry is borrowed until the next lookup. */
static bool
find_stored(
    struct front *front, unsigned database, struct slice key, struct entry *out)
{
	struct key_reader keys = {.view = front->reader};
	bool was_shown = view_reader_show_held(front->reader, true);
	struct error ignored;
	bool is_found = false;

	(void)!key_reader_get(&keys, database, key, out, &is_found, &ignored);
	(void)view_reader_show_held(front->reader, was_shown);
	key_reader_deinit(&keys);
	return is_found;
}

/* A group that does not fit is added when the batch is checked again. */
static void
add_to_prelude(struct batch_builder *prelude, const struct command *command)
{
	if (batch_builder_add(prelude, command))
		batch_builder_end_group(prelude);
}

/*
 * Returns true if applying would find a key or a field that has expired. With
 * `uses_deadlines`, also if it would find any held deadline. Unless `prelude`
 * is NULL, it gets the writes that correct this.
 */
static bool
find_held(struct front *front, struct command repair, bool uses_deadlines,
    struct batch_builder *prelude)
{
	uint64_t now_ms = view_reader_now_ms(front->reader);
	uint64_t until_ms = uses_deadlines ? UINT64_MAX : now_ms;
	uint64_t deadline_ms;
	struct entry entry;
	bool is_held;

	if (!find_stored(front, repair.database, repair.key, &entry))
		return false;
	deadline_ms = held_entry_deadline(entry.deadline_ms);
	is_held = deadline_ms != 0 && deadline_ms <= until_ms;
	/* A deadline that has passed deletes the key. */
	repair.op = COMMAND_EXPIRE;
	repair.flags = COMMAND_IF_SEQUENCE | COMMAND_EXPIRY_ABSOLUTE;
	repair.sequence = entry.sequence;
	repair.expiry_ms = (int64_t)deadline_ms;
	if (hash_has_deadlines(entry.type, entry.value) &&
	    hash_is_expired(entry.value, hash_field_time(now_ms, true))) {
		is_held = true;
		repair.expiry_ms = 1;
	}
	if (is_held && prelude != NULL)
		add_to_prelude(prelude, &repair);
	/* The fields wait for the next check, which has the key's sequence. */
	return is_held ||
	    (hash_has_deadlines(entry.type, entry.value) &&
		held_fields_restore(
		    &(struct held_fields){front->reader, repair.database,
			repair.key, entry.sequence, entry.value, until_ms},
		    prelude));
}

/* Returns false if a command must not use a key. */
static bool
admits_use(struct front *front, const struct fence *fence, struct command use,
    bool uses_deadlines, struct batch_builder *prelude)
{
	if (fence->kind != FENCE_IMPORT ||
	    !fence_has_key(fence, use.database, use.key))
		return true;
	if (!fence_is_open(fence, view_reader_now_ms(front->reader)))
		return !find_held(front, use, uses_deadlines, NULL);
	(void)find_held(front, use, uses_deadlines, prelude);
	return true;
}

static bool
compares_deadlines(const struct command *command)
{
	struct field_change change;
	struct key_query query;

	if (command_is_query(command))
		return key_query_decode(command->value, &query) &&
		    query.kind == KEY_QUERY_DEADLINE;
	if (command->op == COMMAND_EXPIRE)
		return command->expiry_ms > 0 &&
		    (command->flags &
			(COMMAND_EXPIRE_IF_GREATER | COMMAND_EXPIRE_IF_LESS)) !=
		    0;
	return command->op == COMMAND_ELEMENTS &&
	    field_change_open(command->value, &change) &&
	    (change.flags & (FIELD_IF_GREATER | FIELD_IF_LESS)) != 0;
}

/* Checks each key whose value the command depends on. */
static bool
admits_reads(struct front *front, const struct fence *fence,
    const struct command *command, struct batch_builder *prelude)
{
	struct command use = {
	    .database = command->database, .key = command->key};
	struct slice list = command->value;

	if (!command_reads(command))
		return true;
	if (!admits_use(
		front, fence, use, compares_deadlines(command), prelude))
		return false;
	while (command->op == COMMAND_COMBINE &&
	    command_list_take(&list, &use.key))
		if (!admits_use(front, fence, use, false, prelude))
			return false;
	/* The import may not restore the deadlines of the copy. */
	use.database = command->source_database;
	use.key = command->value;
	return command->op != COMMAND_COPY ||
	    admits_use(front, fence, use, true, prelude);
}

/* If the cutover is cancelled, a full resync must not delete the write. */
static void
note_write(struct front *front, const struct fence *fence,
    struct batch_builder *prelude)
{
	uint64_t bit = UINT64_C(1)
	    << (fence - view_reader_fences(front->reader)->fences);
	struct buffer key = {0};
	struct entry entry;

	if ((front->noted_fences & bit) != 0)
		return;
	front->noted_fences |= bit;
	fence_written_key(fence, &key);
	if (!find_stored(front, SYSTEM_DATABASE, buffer_slice(&key), &entry))
		add_to_prelude(prelude,
		    &(struct command){.op = COMMAND_PUT,
			.database = SYSTEM_DATABASE,
			.key = buffer_slice(&key)});
	buffer_deinit(&key);
}

/* Its batch leaves a held key to the frontend, so it is never refused. */
static bool
is_optional_query(const struct command *command)
{
	struct key_query query;

	return command_is_query(command) &&
	    key_query_decode(command->value, &query) && !query.is_required;
}

static bool
exempts_owner(const void *owner)
{
	const struct write_waiter *waiter = owner;

	return waiter == NULL || waiter->passes_fences;
}

static const char *
check_command(
    void *context, const struct command *command, struct batch_builder *prelude)
{
	struct front *front = context;
	const struct fence_set *fences = view_reader_fences(front->reader);

	if (is_optional_query(command))
		return NULL;
	/* The leader would commit their writes unchecked, so they run here. */
	if (command->database == SYSTEM_DATABASE &&
	    slice_equal(command->key, slice_of_string(SCRIPT_BATCH_KEY)))
		return fence_refusal(fences->fences);
	FOR_EACH_FENCE(fence, fences) {
		if (fence_covers(fence, command)) {
			if (!fence_is_open(
				fence, view_reader_now_ms(front->reader)))
				return fence_refusal(fence);
			note_write(front, fence, prelude);
		}
		if (!admits_reads(front, fence, command, prelude))
			return fence_refusal(fence);
	}
	return NULL;
}

const struct write_screen write_fence_screen = {
    .begin = begin_batch, .exempts = exempts_owner, .check = check_command};

enum status
write_fence_check(
    const struct front *front, const struct command *command, struct error *err)
{
	const struct fence_set *fences = view_reader_fences(front->reader);

	FOR_EACH_FENCE(fence, fences)
		if (fence_covers(fence, command) &&
		    !fence_is_open(fence, view_reader_now_ms(front->reader)))
			return error_set(
			    err, STATUS_READ_ONLY, "%s", fence_refusal(fence));
	return STATUS_OK;
}

void
write_fence_set_import(struct session *session, bool is_import)
{
	session->waiter.passes_fences = is_import;
	(void)view_reader_show_held(session->front->reader, is_import);
}
