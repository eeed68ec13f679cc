#include "frontend/core/store/write_effect.h"

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/codec/hash_table.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/growth_bound.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/quota/key_parts.h"
#include "common/engine/quota/key_size.h"
#include "common/engine/quota/usage_page.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/group_change.h"
#include "common/engine/types/mutation_growth.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/store/queue_probe.h"

/* One key while the commands are walked. Sizes include its name. */
struct key_state {
	uint64_t hash;
	uint64_t sequence; /* that the request demands; 0: any */
	uint64_t bytes; /* at most, after the commands so far */
	int64_t counted_bytes; /* that are part of the database's size */
	uint64_t peak_bytes; /* for a copy, since an earlier group may fail */
	bool is_read; /* from the store */
	bool is_used;
	bool is_checked; /* the stored value has `sequence` */
};

struct estimate {
	const struct effect_query *query;
	struct key_reader *keys;
	struct hash_table states; /* of struct key_state */
	struct command last;
	struct command pop; /* the last one from a list; or zeroed */
	bool is_atomic; /* the commands are one group */
	bool will_conflict;
	int64_t net_bytes;
	struct write_effect effect;
};

static bool
is_limited(const struct estimate *estimate, unsigned database)
{
	return usage_page_is_under(
	    estimate->query->page, database, estimate->query->quota);
}

/* The result is valid until the next call. */
static struct key_state *
find_state(struct estimate *estimate, unsigned database, struct slice key)
{
	return hash_table_add(&estimate->states, hash64(key) + database,
	    sizeof(struct key_state));
}

static void
read_state(struct estimate *estimate, unsigned database, struct slice key,
    struct key_state *state)
{
	struct error err;
	struct entry entry;
	uint64_t bytes;
	bool found;

	state->is_read = true;
	if (key_reader_get(estimate->keys, database, key, &entry, &found,
		&err) != STATUS_OK) {
		/* The client of a foreign key needs the store's redirect. */
		if (err.code != STATUS_MOVED)
			state->peak_bytes += VALUE_BYTES_MAX;
		return;
	}
	if (!found)
		return;
	bytes = key_size(key, entry.type, entry.value);
	state->peak_bytes += bytes;
	if (state->is_used)
		return;
	state->is_checked = state->sequence == entry.sequence;
	estimate->will_conflict |=
	    state->sequence != 0 && state->sequence < entry.sequence;
	if (state->is_checked || estimate->query->trusts_sizes) {
		bytes -= key_parts_expired_bytes(entry.type, entry.value,
		    view_reader_now_ms(estimate->keys->view));
		state->bytes = bytes;
		state->counted_bytes = (int64_t)bytes;
	}
}

/* As find_state(). Reads the key only if its size can matter. */
static struct key_state *
use_key(struct estimate *estimate, unsigned database, struct slice key,
    bool is_source)
{
	struct key_state *state = find_state(estimate, database, key);

	if (!state->is_read &&
	    (is_source || state->sequence != 0 ||
		estimate->query->trusts_sizes))
		read_state(estimate, database, key, state);
	state->is_used = true;
	return state;
}

/* Only a key that cannot have changed makes room for other keys. */
static int64_t
growth_of_key(const struct key_state *state)
{
	int64_t bytes = (int64_t)state->bytes - state->counted_bytes;

	return state->is_checked || bytes > 0 ? bytes : 0;
}

static void
set_size(struct estimate *estimate, unsigned database, struct key_state *state,
    uint64_t bytes)
{
	struct write_effect *effect = &estimate->effect;
	int64_t before = growth_of_key(state);
	int64_t added;

	state->bytes =
	    estimate->is_atomic ? bytes : u64_max(bytes, state->bytes);
	state->peak_bytes = u64_max(state->peak_bytes, bytes);
	added = growth_of_key(state) - before;
	if (!is_limited(estimate, database))
		return;
	estimate->net_bytes += added;
	effect->key_bytes = u64_max(effect->key_bytes, bytes);
	if (added > (int64_t)effect->largest_bytes)
		effect->largest_bytes = (uint64_t)added;
}

/* A staged value is complete, and private to its transaction. */
static uint64_t
source_bytes(struct estimate *estimate, const struct command *command,
    unsigned database, struct slice key)
{
	const struct key_state *source = use_key(estimate, database, key, true);
	uint64_t bytes = u64_excess(source->peak_bytes, key.size);

	if (source->is_checked || database == SYSTEM_DATABASE)
		return bytes;
	estimate->effect.has_open_source |=
	    is_limited(estimate, command->database);
	return bytes + estimate->query->unseen_bytes;
}

/* Returns the size of the value that a COPY or a BITOP stores. */
static uint64_t
copied_bytes(struct estimate *estimate, const struct command *command)
{
	struct slice list = command->value;
	uint64_t bytes = 0;
	struct slice key;

	if (command->op == COMMAND_COPY)
		return source_bytes(estimate, command, command->source_database,
		    command->value);
	while (command_list_take(&list, &key))
		bytes = u64_max(bytes,
		    source_bytes(estimate, command, command->database, key));
	return u64_min(bytes, VALUE_BYTES_MAX);
}

/* Lowers the bound of an XREADGROUP to the entries that are left for it. */
static uint64_t
delivered_bytes(struct estimate *estimate, const struct command *command,
    const struct group_change *change)
{
	uint64_t bytes = growth_bound(command);

	if (change->variant == DELIVER_READ)
		bytes = u64_min(bytes,
		    estimate->query->unseen_bytes +
			mutation_growth_pending_entry(change) *
			    queue_probe_count_undelivered(
				estimate->keys, command, change));
	if (is_limited(estimate, command->database))
		estimate->effect.delivered_bytes += bytes;
	return bytes;
}

/*
 * Returns the growth by a push of popped elements. For an LMOVE, *moved_bytes
 * bounds their size.
 */
static uint64_t
pushed_bytes(struct estimate *estimate, const struct command *command,
    uint64_t *moved_bytes)
{
	const struct command *pop = &estimate->pop;
	uint64_t bytes =
	    command->key.size + mutation_growth_elements(command->value);

	if (pop->key.size == 0)
		return bytes;
	if (!growth_is_list_move(&estimate->last, command))
		return bytes +
		    source_bytes(estimate, command, pop->database, pop->key);
	*moved_bytes =
	    use_key(estimate, pop->database, pop->key, true)->peak_bytes;
	return bytes;
}

static bool
replaces_value(const struct command *command)
{
	if (command->op == COMMAND_ELEMENTS)
		return elements_mutation_op(command->value) == ELEMENTS_REPLACE;
	return command_is(command->op, COMMAND_PUTS) ||
	    command->op == COMMAND_DELETE;
}

static void
add_command(struct estimate *estimate, const struct command *command)
{
	bool copies =
	    command->op == COMMAND_COPY || command->op == COMMAND_COMBINE;
	uint64_t bytes = growth_bound_after(&estimate->last, command);
	uint64_t moved_bytes = 0;
	struct group_change change;
	struct key_state *state;

	if (bytes == 0 && !replaces_value(command))
		return;
	if (copies)
		bytes = command->key.size + copied_bytes(estimate, command);
	else if (queue_probe_open_delivery(command, &change))
		bytes = delivered_bytes(estimate, command, &change);
	else if (growth_pushes_popped(command))
		bytes = pushed_bytes(estimate, command, &moved_bytes);
	state = use_key(estimate, command->database, command->key, false);
	state->peak_bytes += moved_bytes;
	if (command_edits_bytes(command) && command->delta != COMMAND_AT_END)
		bytes = u64_max(bytes, state->bytes);
	else if (!copies && !replaces_value(command))
		bytes += state->bytes;
	set_size(estimate, growth_database(command), state, bytes);
}

/* Within a quota, a rename adds only the bytes of a longer name. */
static void
add_rename(struct estimate *estimate, const struct command *copy)
{
	struct key_state *state =
	    use_key(estimate, copy->source_database, copy->value, true);
	const struct key_state source = *state;

	state->counted_bytes -= (int64_t)source.bytes;
	state->bytes = 0;
	state = use_key(estimate, copy->database, copy->key, false);
	state->counted_bytes += (int64_t)source.bytes;
	state->bytes += source.bytes;
	state->peak_bytes =
	    u64_max(state->peak_bytes, source.peak_bytes + copy->key.size);
	set_size(estimate, copy->database, state,
	    state->bytes + u64_excess(copy->key.size, copy->value.size));
	estimate->effect.has_rename = true;
}

static bool
is_rename_within_quota(const struct estimate *estimate,
    const struct command *command, struct batch_cursor rest)
{
	struct command next;
	bool group_end;

	return command->op == COMMAND_COPY &&
	    is_limited(estimate, command->database) &&
	    is_limited(estimate, command->source_database) &&
	    batch_cursor_next(&rest, &next, &group_end) &&
	    growth_is_rename(command, &next);
}

static bool
is_one_group(struct batch_cursor commands)
{
	struct command command;
	bool group_end = false;

	while (!group_end && batch_cursor_next(&commands, &command, &group_end))
		continue;
	return commands.next == commands.end;
}

struct write_effect
write_effect_estimate(struct key_reader *keys, const struct effect_query *query)
{
	struct estimate estimate = {.query = query,
	    .keys = keys,
	    .is_atomic = is_one_group(query->commands)};
	struct batch_cursor rest = query->commands;
	struct command command;
	bool group_end;

	while (batch_cursor_next(&rest, &command, &group_end)) {
		if ((command.flags & COMMAND_IF_SEQUENCE) != 0)
			find_state(&estimate, command.database, command.key)
			    ->sequence = command.sequence;
		if (!group_end &&
		    is_rename_within_quota(&estimate, &command, rest))
			add_rename(&estimate, &command);
		else
			add_command(&estimate, &command);
		estimate.last = command;
		if (growth_is_list_pop(&command))
			estimate.pop = command;
	}
	hash_table_deinit(&estimate.states);
	if (estimate.is_atomic && estimate.will_conflict)
		return (struct write_effect){0};
	if (estimate.net_bytes > 0)
		estimate.effect.bytes = (uint64_t)estimate.net_bytes;
	return estimate.effect;
}
