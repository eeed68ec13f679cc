#include "storaged/commit/changes.h"

#include "common/base/arena.h"
#include "common/codec/checksum.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/key_space.h"
#include "common/engine/feed/feed_writer.h"
#include "common/engine/lsm/record/entry.h"
#include "common/os/clock.h"
#include "common/engine/shard/move_state.h"
#include "common/engine/shard/slot_handover.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "storaged/options/shard_config.h"
#include "storaged/tree/tree.h"

#define LOG_INTERVAL_MS 60000

void
changes_init(struct changes *changes, const struct shard_config *config,
    struct tree *tree, uint64_t sequence)
{
	const struct engine_options *options = &config->options;
	struct feed_writer_options feed = {
	    .folder = config->runtime_directory,
	    .store_id = options->store_id,
	    .bytes = options->feed_bytes,
	};
	struct error err;

	changes->clock = options->clock;
	changes->tree = tree;
	changes->log.interval_ms = LOG_INTERVAL_MS;
	if (options->feed_bytes > 0 &&
	    feed_writer_open(&feed, sequence, &changes->feed, &err) !=
		STATUS_OK)
		log_event(LOG_WARN, "feed_failed", "error=\"%s\"", err.text);
}

void
changes_deinit(struct changes *changes)
{
	feed_writer_close(changes->feed);
}

bool
changes_have_listeners(const struct changes *changes)
{
	return UNLIKELY(changes->feed != NULL) &&
	    feed_writer_is_live(changes->feed);
}

void
changes_begin(struct changes *changes, const struct batch *batch,
    uint64_t sequence, const struct key_spaces *spaces, uint64_t now_ms)
{
	changes->spaces = spaces;
	changes->now_ms = now_ms;
	changes->field_time_ms = now_ms;
	changes->cursor = batch_cursor_at_start(batch);
	changes->sequence = sequence;
	changes->command = (struct command){0};
	changes->before = (struct command){0};
	changes->label = EVENT_LABEL_NONE;
	changes->is_group_end = false;
	changes->is_told = true;
	changes->is_touched = false;
	changes->has_handover = false;
}

/* Finds out whether an expired key exists again, unless that needs the disk. */
static enum change_variant
find_expired(const struct changes *changes, uint8_t database, struct slice key)
{
	struct memtable_query query = {.sequence_max = UINT64_MAX};
	enum change_variant variant = CHANGE_PLAIN;
	struct arena memory = {0};
	struct error ignored;
	struct entry entry;
	bool found;

	if (key_space_place(
		changes->spaces, database, key, &memory, &query.key)) {
		query.hash = hash64(query.key);
		if (tree_get_resident(changes->tree, &query, changes->now_ms,
			&entry, &found, &ignored) == STATUS_OK)
			variant =
			    found ? CHANGE_KEY_REWRITTEN : CHANGE_KEY_ABSENT;
	}
	arena_deinit(&memory);
	return variant;
}

/* False: it is the store's own matter. */
static bool
take_expired(const struct changes *changes, struct change *change)
{
	struct slice name = change->value;

	if (change->kind != CHANGE_PUT || name.size < 2 ||
	    !slice_equal(change->key, slice_of_string(CHANGE_EXPIRED_KEY)))
		return false;
	*change = (struct change){
	    .kind = CHANGE_EXPIRED,
	    .sequence = change->sequence,
	    .time_ms = change->time_ms,
	    .op = COMMAND_EXPIRE,
	    .database = name.data[0],
	    .key = slice_of(name.data + 1, name.size - 1),
	};
	change->variant = find_expired(changes, change->database, change->key);
	return true;
}

/* Returns true for a change of SYSTEM_DATABASE that frontends follow. */
static bool
is_followed(const struct change *change)
{
	struct slice key = change->key;

	if (slice_equal(key, slice_of_string(WATCHED_KEY)))
		return change->kind != CHANGE_DELETE_RANGE;
	return change->kind == CHANGE_PUT &&
	    (slice_equal(key, slice_of_string(CHANGE_EVENT_CLASSES_KEY)) ||
		change_is_expiry_gap(change));
}

static enum change_variant
variant_of(const struct changes *changes)
{
	const struct command *command = &changes->command;
	const struct command *before = &changes->before;

	if (command->op == COMMAND_OVERWRITE &&
	    command->delta == COMMAND_AT_END)
		return CHANGE_AT_END;
	if (command_is(command->op, COMMAND_PUTS) &&
	    (command->flags &
		(COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)) != 0)
		return CHANGE_WITH_DEADLINE;
	return command->op == COMMAND_DELETE && before->op == COMMAND_COPY &&
		before->source_database == command->database &&
		slice_equal(before->value, command->key)
	    ? CHANGE_MOVED
	    : CHANGE_PLAIN;
}

/* Returns FIELD_PAST if the command's field deadline has deleted fields. */
static uint8_t
past_flag(const struct changes *changes)
{
	uint64_t now_ms = changes->field_time_ms;
	struct field_change change;

	return field_change_open(changes->command.value, &change) &&
		(change.flags & FIELD_HAS_TIME) != 0 &&
		field_change_deadline(&change, now_ms) <= now_ms
	    ? FIELD_PAST
	    : 0;
}

static void
tell(struct changes *changes, struct change *change)
{
	const struct command *command = &changes->command;

	changes->is_told = true;
	change->sequence = changes->sequence;
	change->time_ms = changes->now_ms;
	change->op = command->op;
	change->database = command->database;
	if (command->op == COMMAND_ELEMENTS) {
		change->elements_op = elements_mutation_op(command->value);
		change->elements_flags =
		    elements_list_flags(command->value) | past_flag(changes);
		change->type =
		    value_type_stored(elements_list_type(command->value));
	}
	if (change->variant == CHANGE_PLAIN)
		change->variant = variant_of(changes);
	if (command->database == SYSTEM_DATABASE && !is_followed(change) &&
	    !take_expired(changes, change))
		return;
	change->label = changes->label;
	if (changes->label != EVENT_LABEL_NONE &&
	    changes->label != EVENT_LABEL_EVICTED &&
	    changes->label != EVENT_LABEL_JSON_MSET)
		changes->label = EVENT_LABEL_SILENT;
	feed_writer_add(changes->feed, change);
}

/* Of a large value elements alone may have changed, and not its key. */
static void
finish_command(struct changes *changes)
{
	struct change change = {.kind = CHANGE_PUT,
	    .variant = CHANGE_ELEMENTS_ONLY,
	    .key = changes->command.key};
	struct field_change clock;

	if (!changes->is_told && changes->is_touched &&
	    changes->command.op == COMMAND_ELEMENTS &&
	    !elements_are_internal(changes->command.value))
		tell(changes, &change);
	if (changes->command.op == COMMAND_ELEMENTS &&
	    field_change_open(changes->command.value, &clock) &&
	    clock.op == ELEMENTS_FIELD_CLOCK)
		changes->field_time_ms = clock.time_ms;
	if (changes->is_group_end) {
		feed_writer_end_group(changes->feed);
		changes->field_time_ms = changes->now_ms;
		changes->label = EVENT_LABEL_NONE;
	}
	changes->is_group_end = false;
}

/* Advances to the command with that sequence; false if there is none. */
static bool
go_to(struct changes *changes, uint64_t sequence)
{
	while (changes->sequence < sequence) {
		changes->before = changes->is_group_end ? (struct command){0}
							: changes->command;
		finish_command(changes);
		if (!batch_cursor_next(&changes->cursor, &changes->command,
			&changes->is_group_end))
			return false;
		(void)event_label_decode(&changes->command, &changes->label);
		changes->sequence++;
		changes->is_told = false;
		changes->is_touched = false;
	}
	return changes->sequence == sequence;
}

void
changes_put(struct changes *changes, const struct entry *entry)
{
	struct large large;
	int database;
	struct change change = {
	    .kind = entry->kind == ENTRY_PUT ? CHANGE_PUT : CHANGE_DELETE,
	    .type = value_type_visible(entry->type),
	    .deadline_ms = entry->deadline_ms,
	    .value = entry->value,
	};

	/* A purge changes nothing that clients can see. */
	if (!go_to(changes, entry->sequence) ||
	    growth_is_purge(&changes->command))
		return;
	database = key_space_database(changes->spaces, entry->key);
	/* During a move, a client's command also writes the system database. */
	changes->is_touched |= database != (int)SYSTEM_DATABASE ||
	    database == changes->command.database;
	if (database != changes->command.database)
		return;
	change.key = changes->command.key;
	change.has_value = entry->kind == ENTRY_PUT &&
	    entry->value.size <= CHANGE_VALUE_BYTES_MAX &&
	    (!value_type_has_header(entry->type) ||
		(entry->value.size > 0 && !large_open(entry->value, &large) &&
		    !hash_has_deadlines(entry->type, entry->value)));
	tell(changes, &change);
}

static void
log_failure(struct changes *changes, uint64_t now_ms, const struct error *err)
{
	uint64_t suppressed;

	if (log_limiter_pass(&changes->log, now_ms, &suppressed))
		log_event(LOG_WARN, "feed_failed",
		    "error=\"%s\" text=\"clients cannot watch the store\"",
		    err->text);
}

void
changes_start(struct changes *changes, uint64_t sequence)
{
	uint64_t now_ms = clock_monotonic_ms(changes->clock);
	struct error err;

	if (changes->feed != NULL &&
	    feed_writer_start(changes->feed, sequence, now_ms, &err) !=
		STATUS_OK)
		log_failure(changes, now_ms, &err);
}

bool
changes_put_enabling(struct changes *changes, const struct entry *entry)
{
	struct slice key =
	    key_space_strip(changes->spaces, SYSTEM_DATABASE, entry->key);
	bool is_mark = slice_equal(key, slice_of_string(WATCHED_KEY));
	struct entry enabling = *entry;

	if (changes->feed == NULL || entry->value.size == 0 ||
	    (!is_mark &&
		!slice_equal(key, slice_of_string(CHANGE_EVENT_CLASSES_KEY))))
		return false;
	if (is_mark || tree_is_live(changes->tree))
		changes_start(changes, entry->sequence - 1);
	enabling.deadline_ms =
	    tree_least_deadline(changes->tree, changes->now_ms);
	if (changes_have_listeners(changes))
		changes_put(changes, &enabling);
	return true;
}

/* Returns the clock of the latest flush, which may still be to come. */
static uint64_t
find_flush_clock(const struct tree *tree)
{
	size_t count = tree_frozen_count(tree);

	return count > 0 ? tree_frozen(tree, count - 1)->point.clock_ms
			 : tree_catalog(tree)->recovery.clock_ms;
}

uint64_t
changes_put_handover(struct changes *changes, const struct entry *entry)
{
	const struct tree *tree = changes->tree;
	const struct command *command = &changes->command;
	struct slice value = entry->value;
	struct slot_handover handover;
	struct move_state state;

	if (!changes_have_listeners(changes) ||
	    !slice_equal(
		key_space_strip(changes->spaces, SYSTEM_DATABASE, entry->key),
		slice_of_string(MOVE_STATE_KEY)) ||
	    !go_to(changes, entry->sequence) || command->op != COMMAND_SLOTS ||
	    (command->delta != SLOTS_RELEASE &&
		command->delta != SLOTS_ACQUIRE) ||
	    !move_state_decode(&value, &state))
		return 0;
	handover = (struct slot_handover){.step = (uint64_t)command->delta,
	    .released_ms = state.released_ms,
	    .next_deadline_ms = tree_least_deadline(tree, state.released_ms),
	    .flushed_ms = find_flush_clock(tree),
	    .slots = state.slots};
	feed_writer_add(changes->feed,
	    &(struct change){.sequence = entry->sequence,
		.kind = CHANGE_PUT,
		.op = COMMAND_SLOTS,
		.database = SYSTEM_DATABASE,
		.has_value = true,
		.time_ms = changes->now_ms,
		.key = slice_of_string(SLOTS_KEY),
		.value = slice_of(&handover, sizeof(handover))});
	changes->has_handover = true;
	return command->delta == SLOTS_ACQUIRE ? state.released_ms : 0;
}

void
changes_delete_range(
    struct changes *changes, const struct range_tombstone *range)
{
	struct change change = {.kind = CHANGE_DELETE_RANGE};

	if (!go_to(changes, range->sequence))
		return;
	changes->is_touched = true;
	/* One may be in several parts of the store. */
	if (changes->command.op != COMMAND_DELETE_RANGE || changes->is_told)
		return;
	change.key = changes->command.key;
	change.value = changes->command.value;
	tell(changes, &change);
}

void
changes_end(struct changes *changes)
{
	(void)go_to(changes, UINT64_MAX);
}

void
changes_report_gap(struct changes *changes, uint64_t sequence)
{
	if (changes_have_listeners(changes) && !changes->has_handover)
		feed_writer_add_gap(changes->feed, sequence);
}

void
changes_show(struct changes *changes, uint64_t sequence)
{
	/* Skip reading the clock if there is no listener to wake. */
	uint64_t now_ms = changes_have_listeners(changes)
	    ? clock_monotonic_ms(changes->clock)
	    : 0;

	if (changes->feed != NULL)
		feed_writer_publish(changes->feed, sequence, now_ms);
}

void
changes_tick(struct changes *changes, uint64_t now_ms)
{
	struct error err;

	if (changes->feed != NULL &&
	    feed_writer_tick(changes->feed, now_ms, &err) != STATUS_OK)
		log_failure(changes, now_ms, &err);
}
