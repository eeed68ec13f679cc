/*
 * The command log of the overlay. A commit can replay it instead of writing
 * final values. If the keys that the scripts have read are unchanged, the same
 * commands have the same results, except that they run at a later time.
 *
 * So a replay fixes everything that depends on the time: relative deadlines and
 * the ids of XADD. But a deadline that a script has set may have passed by the
 * time of the commit, and the script's next command must still find the key.
 * Such a key gets relative deadlines, and its exact one at the end.
 *
 * A record is u32 script, u8 event label, u32 size, and a group's commands.
 */
#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/types/ordered_change.h"
#include "workers/script/overlay_private.h"

#define EXPIRY_FLAGS (COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)
#define EXPIRE_CONDITIONS                                  \
	(COMMAND_EXPIRE_IF_NONE | COMMAND_EXPIRE_IF_SOME | \
	    COMMAND_EXPIRE_IF_GREATER | COMMAND_EXPIRE_IF_LESS)

#define RECORD_HEADER_BYTES 9u

struct replay {
	struct overlay *overlay;
	struct batch_builder *out;
	bool has_merged_keys;
};

void
overlay_log_drop(struct overlay *overlay)
{
	buffer_deinit(&overlay->log);
	overlay->is_log_dropped = true;
}

void
overlay_log_add(
    struct overlay *overlay, enum event_label label, struct slice commands)
{
	size_t size =
	    buffer_size(&overlay->log) + RECORD_HEADER_BYTES + commands.size;
	uint8_t *record;

	if (!overlay->is_log_dropped &&
	    size + overlay->value_bytes > overlay->bytes_max)
		(void)overlay_raise_limit(overlay);
	if (size > BATCH_BYTES_MAX ||
	    size + overlay->value_bytes > overlay->bytes_max)
		overlay_log_drop(overlay);
	if (overlay->is_log_dropped)
		return;
	record =
	    buffer_reserve(&overlay->log, RECORD_HEADER_BYTES + commands.size);
	u32_store(record, overlay->script_count - 1);
	record[sizeof(uint32_t)] = (uint8_t)label;
	u32_store(record + sizeof(uint32_t) + 1, (uint32_t)commands.size);
	memcpy(record + RECORD_HEADER_BYTES, commands.data, commands.size);
	buffer_commit(&overlay->log, RECORD_HEADER_BYTES + commands.size);
}

static void
fix_expiry(const struct overlay *overlay, struct command *command)
{
	const int64_t now_ms = (int64_t)overlay->now_ms;
	const struct overlay_key *key;
	int64_t deadline_ms = command->expiry_ms;

	if ((command->flags & COMMAND_EXPIRY_RELATIVE) != 0 &&
	    __builtin_add_overflow(deadline_ms, now_ms, &deadline_ms))
		deadline_ms = (int64_t)TIME_MS_MAX;
	/* A deadline that has passed deletes the key at any later time. */
	if (deadline_ms <= now_ms) {
		command->flags &= ~(uint32_t)EXPIRE_CONDITIONS;
		return;
	}
	key = overlay_find(overlay, command->database, command->key);
	command->flags &= ~(uint32_t)(EXPIRY_FLAGS | EXPIRE_CONDITIONS);
	if (key != NULL && key->reuses_deadline) {
		command->flags |= COMMAND_EXPIRY_RELATIVE;
		command->expiry_ms =
		    (int64_t)overlay_ttl_ms(overlay, (uint64_t)deadline_ms);
	} else {
		command->flags |= COMMAND_EXPIRY_ABSOLUTE;
		command->expiry_ms = deadline_ms;
	}
}

static bool
add_command(const struct replay *replay, struct command command)
{
	struct buffer mutation = {0};
	bool has_room;

	command.flags &= ~(uint32_t)COMMAND_RETURN_OLD;
	if (command.op == COMMAND_ELEMENTS &&
	    ordered_fix_time(command.value, replay->overlay->now_ms, &mutation))
		command.value = buffer_slice(&mutation);
	if ((command.flags & EXPIRY_FLAGS) != 0)
		fix_expiry(replay->overlay, &command);
	has_room = batch_builder_add_valid(replay->out, &command);
	buffer_deinit(&mutation);
	return has_room;
}

static bool
is_merged(const struct replay *replay, const struct command *command)
{
	const struct overlay_key *key;

	if (!replay->has_merged_keys || command->op == COMMAND_DELETE_RANGE)
		return false;
	key = overlay_find(replay->overlay, command->database, command->key);
	return key != NULL && key->is_merged;
}

/* Labels name a client's key, because a frontend refuses system keys. */
static bool
add_label(const struct replay *replay, enum event_label label,
    struct batch_cursor group)
{
	struct command command;
	bool group_end;

	while (batch_cursor_next(&group, &command, &group_end)) {
		if (command.database == SYSTEM_DATABASE ||
		    is_merged(replay, &command))
			continue;
		command =
		    event_label_command(label, command.database, command.key);
		return batch_builder_add(replay->out, &command);
	}
	return true;
}

static bool
add_group(const struct replay *replay, enum event_label label,
    const struct batch_cursor group)
{
	struct batch_cursor cursor = group;
	struct command command;
	bool group_end;

	if (label != EVENT_LABEL_NONE && !add_label(replay, label, group))
		return false;
	while (batch_cursor_next(&cursor, &command, &group_end))
		if (!is_merged(replay, &command) &&
		    !add_command(replay, command))
			return false;
	return label == EVENT_LABEL_NONE ||
	    add_label(replay, EVENT_LABEL_NONE, group);
}

/* Gives a key that has had relative deadlines its exact one, with no event. */
static bool
add_exact_deadline(const struct replay *replay, const struct overlay_key *key)
{
	const uint8_t database = (uint8_t)key->database;
	const struct command silent =
	    event_label_command(EVENT_LABEL_SILENT, database, key->name);
	const struct command none =
	    event_label_command(EVENT_LABEL_NONE, database, key->name);
	const struct command expire = {.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_ABSOLUTE,
	    .database = database,
	    .key = key->name,
	    .expiry_ms = (int64_t)key->deadline_ms};

	if (!replay->overlay->has_events)
		return batch_builder_add(replay->out, &expire);
	return batch_builder_add(replay->out, &silent) &&
	    batch_builder_add(replay->out, &expire) &&
	    batch_builder_add(replay->out, &none);
}

bool
overlay_log_replay(struct overlay *overlay, uint32_t set, bool has_merged_keys,
    struct batch_builder *out)
{
	const struct replay replay = {overlay, out, has_merged_keys};
	struct slice log = buffer_slice(&overlay->log);
	const struct overlay_key *key;
	struct slice commands;
	uint32_t script;
	uint8_t label;

	while (u32_take(&log, &script)) {
		CHECK(u8_take(&log, &label) && sized_take(&log, &commands));
		if (overlay_set_of(overlay, script) == set &&
		    !add_group(&replay, label,
			(struct batch_cursor){
			    commands.data, commands.data + commands.size}))
			return false;
	}
	for (key = overlay_first_key(overlay, set); key != NULL;
	     key = overlay_next_key(overlay, key))
		if (key->is_dirty && key->is_present && key->reuses_deadline &&
		    key->deadline_ms != 0 && !key->is_merged &&
		    !add_exact_deadline(&replay, key))
			return false;
	return true;
}
