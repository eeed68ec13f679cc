#include "frontend/redis/commands/transactions/resp_slots.h"

#include "common/codec/key_slot.h"
#include "common/engine/command/command.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/reader/tcp_store.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/keys/resp_prefix.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"

int
resp_slot_of(const struct resp_call *call)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	int slot = SLOT_NONE;

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		int next = key_slot(call->arguments[i]);

		if (slot != SLOT_NONE && slot != next)
			return SLOT_SEVERAL;
		slot = next;
	}
	return slot;
}

bool
resp_tags_differ(const struct resp_call *call)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);

	uint32_t first = resp_keys_next(&keys, 0);

	for (uint32_t i = first; i != 0; i = resp_keys_next(&keys, i))
		if (!slice_equal(key_tag(call->arguments[i]),
			key_tag(call->arguments[first])))
			return true;
	return false;
}

enum answer
resp_slots_refuse(struct resp_call *call)
{
	if (call->session->transaction != NULL)
		resp_transaction_break(call->session->transaction);
	return resp_refuse(call, RESP_ERROR_CROSS_SLOT);
}

const struct slot_table *
resp_slots_if_spread(const struct tcp_store *store)
{
	const struct slot_table *table = tcp_store_slots(store);

	return table != NULL && !table->is_whole ? table : NULL;
}

static bool
uses_database(const struct resp_command *command)
{
	return resp_names_keys(command)
	    ? (command->keys[0].uses & USE_NOT_KEY) == 0
	    : (command->flags &
		  (CMD_LISTS | CMD_COUNTS | CMD_ALL_KEYS | CMD_SCANS_SLOT)) !=
		0;
}

int
resp_shard_slot(const struct resp_call *call)
{
	const struct resp_command *command = call->command;
	int slot;

	/* FLUSHALL has no database, and empties all that this shard has. */
	if (!uses_database(command))
		return command->operation == METRIC_OPERATION_DELETE_RANGE
		    ? SLOT_LOCAL
		    : SLOT_NONE;
	if (call->database != 0)
		return SLOT_OTHER_DATABASES;
	if (command->keys[0].form == SPEC_PREFIX && !resp_prefix_is_local(call))
		return resp_prefix_is_key(call)
		    ? slot_of_key(0, call->arguments[1])
		    : slot_of_prefix(0, call->arguments[1]);
	slot = resp_slot_of(call);
	return slot == SLOT_NONE ? SLOT_LOCAL : slot;
}

/* Returns true for a valid MOVE or COPY into or out of database 0. */
static bool
crosses_database_0(const struct resp_call *call)
{
	struct resp_call parsed = *call;
	struct buffer ignored = {0};
	struct command copy;
	bool is_valid;

	parsed.out = &ignored;
	is_valid = resp_parse_copy(&parsed, &copy);
	buffer_deinit(&ignored);
	return is_valid && (copy.database == 0) != (call->database == 0);
}

const char *
resp_slots_check_options(const struct resp_call *call)
{
	const struct resp_command *command = call->command;

	if ((command->kind == KIND_MOVE || command->kind == KIND_COPY) &&
	    crosses_database_0(call))
		return "CROSSSLOT keys cannot move between database 0, which "
		       "is "
		       "spread over the shards, and the other databases, which "
		       "are on shard 1";
	if (command->keys[1].form == SPEC_SORT_PATTERNS &&
	    call->database == 0 && !resp_sort_stays_in_slot(call))
		return "CROSSSLOT the patterns of BY and GET must have the "
		       "{tag} "
		       "of the sorted key before their '*'";
	return NULL;
}

enum status
resp_slots_check_owner(const struct resp_call *call,
    const struct slot_table *table, struct error *err)
{
	int slot = resp_shard_slot(call);
	struct resp_keys keys;

	if (slot != SLOT_SEVERAL)
		return slot < 0 || slot_table_serves(table, slot)
		    ? STATUS_OK
		    : slot_set_moved(err, slot);
	keys = resp_keys_find(call->command, call->arguments, call->count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		if (slot_table_is_foreign(table, 0, call->arguments[i]))
			return slot_set_moved(
			    err, key_slot(call->arguments[i]));
	return STATUS_OK;
}
