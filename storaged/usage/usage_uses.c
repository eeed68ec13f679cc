/* Reports to the evictor the existing keys that write commands use. */
#include "storaged/usage/usage_state.h"

#include "common/base/arena.h"
#include "common/codec/checksum.h"
#include "common/engine/types/elements.h"
#include "storaged/tree/tree.h"

void
usage_flush_uses(struct usage *usage)
{
	if (usage->used_count > 0 && usage->log->is_leader)
		access_log_add(usage->log, usage->used, usage->used_count);
	usage->used_count = 0;
}

void
usage_note_use(struct usage *usage, unsigned database, struct slice key)
{
	usage->used[usage->used_count++] = access_hash(database, hash64(key));
	if (usage->used_count == USED_HASHES_MAX)
		usage_flush_uses(usage);
}

/* A key whose lookup would wait for the disk is assumed to exist. */
static void
note_if_present(struct usage *usage, unsigned database, struct slice key)
{
	struct memtable_query query = {.sequence_max = UINT64_MAX};
	struct arena memory = {0};
	struct error ignored;
	struct entry entry;
	bool found;

	if (database >= usage->database_count ||
	    usage->page->databases[database].eviction == EVICT_NOTHING)
		return;
	if (key_space_place(
		usage->spaces, database, key, &memory, &query.key)) {
		query.hash = hash64(query.key);
		if (tree_get_resident(usage->tree, &query,
			usage->trackers[database].live.time_ms, &entry, &found,
			&ignored) != STATUS_OK ||
		    found)
			usage_note_use(usage, database, key);
	}
	arena_deinit(&memory);
}

static void
note_sources(struct usage *usage, const struct command *command)
{
	struct slice list = command->value;
	struct slice key;

	if (command->op == COMMAND_COPY)
		note_if_present(
		    usage, command->source_database, command->value);
	else if (command->op == COMMAND_COMBINE)
		while (command_list_take(&list, &key))
			note_if_present(usage, command->database, key);
}

/* A CHECK repeats a read that its frontend has already reported. */
static bool
uses_its_key(const struct command *command)
{
	enum event_label label;

	return command_reads(command) && command->op != COMMAND_DELETE &&
	    command->op != COMMAND_CHECK &&
	    !event_label_decode(command, &label);
}

void
usage_note_commands(struct usage *usage, uint64_t written_sequence)
{
	struct use_cursor *cursor = &usage->uses;
	struct command command;
	bool is_group_end;

	while (cursor->sequence < written_sequence &&
	    batch_cursor_next(&cursor->commands, &command, &is_group_end)) {
		note_sources(usage, &command);
		cursor->is_reclaim = command.op == COMMAND_ELEMENTS &&
		    elements_mutation_op(command.value) == ELEMENTS_RECLAIM;
		if (++cursor->sequence < written_sequence &&
		    !cursor->is_reclaim && uses_its_key(&command))
			note_if_present(usage, command.database, command.key);
	}
}
