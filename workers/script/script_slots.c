#include "workers/script/script_slots.h"

#include "common/protocols/workers/script_message.h"
#include "common/engine/shard/slot_table.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/redis/commands/scripts/script_header.h"
#include "workers/script/call_stats.h"

/* Shard 1 has all keys of the databases other than 0. */
static bool
is_enforced(const struct script_slots *slots, unsigned database)
{
	return slots->refuses_cross_slot ||
	    (slots->table != NULL && database == 0);
}

enum status
script_slots_check_keys(const struct script_slots *slots, unsigned database,
    const struct slice *keys, uint32_t count, struct error *err)
{
	for (uint32_t i = 0; slots->table != NULL && i < count; i++)
		if (slot_table_is_foreign(slots->table, database, keys[i]))
			return slot_set_moved(
			    err, slot_of_key(database, keys[i]));
	return STATUS_OK;
}

enum status
script_slots_begin(struct script_slots *slots,
    const struct script_request *request, unsigned flags,
    const struct slice *keys, struct error *err)
{
	if ((flags & SCRIPT_FLAG_NO_CLUSTER) != 0 &&
	    is_enforced(slots, request->database))
		return error_set(err, STATUS_INVALID,
		    "Can not run script on cluster, 'no-cluster' flag is set.");
	slots->is_confined = (flags & SCRIPT_FLAG_ALLOW_CROSS_SLOT) == 0;
	slots->slot = slots->is_confined && request->key_count > 0
	    ? key_slot(keys[0])
	    : SLOT_NONE;
	if (request->is_function)
		slots->command = "fcall";
	else
		slots->command = request->by_digest ? "evalsha" : "eval";
	return STATUS_OK;
}

/* Checks a call in `slot` of a script that is confined to one slot. */
static enum status
check_confined(struct script_slots *slots, const struct resp_call *call,
    int slot, struct call_stats *stats, struct error *err)
{
	if (slot_join(slots->slot, slot) != SLOT_SEVERAL) {
		slots->slot = slot_join(slots->slot, slot);
		return STATUS_OK;
	}
	if (slots->command != NULL)
		call_stats_add_cross_slot(stats,
		    resp_command_find(NULL, slice_of_string(slots->command)));
	slots->command = NULL;
	return is_enforced(slots, call->database)
	    ? error_set(err, STATUS_CROSS_SLOT,
		  "ERR Script attempted to access keys that do not hash to the "
		  "same slot")
	    : STATUS_OK;
}

static enum status
check_same_slot(struct script_slots *slots, const struct resp_call *call,
    struct call_stats *stats, struct error *err)
{
	int slot;

	if (!slots->is_confined &&
	    (resp_has_one_key(call->command) || !resp_tags_differ(call)))
		return STATUS_OK;
	slot = resp_slot_of(call);
	if (slot != SLOT_SEVERAL)
		return slots->is_confined
		    ? check_confined(slots, call, slot, stats, err)
		    : STATUS_OK;
	call_stats_add_cross_slot(stats, call->command);
	return is_enforced(slots, call->database)
	    ? error_set(err, STATUS_CROSS_SLOT,
		  "ERR Command '%s' in script attempted to access keys that "
		  "don't hash to the same slot",
		  command_set_name(resp_number(call->command)))
	    : STATUS_OK;
}

/* Refuses what routing refuses for its prefix or its options. */
static enum status
check_reach(const struct resp_call *call, struct error *err)
{
	const char *conflict = call->command->keys[0].form == SPEC_PREFIX &&
		resp_shard_slot(call) == SLOT_EVERY
	    ? RESP_ERROR_EVERY_SHARD
	    : resp_slots_check_options(call);

	return conflict != NULL
	    ? error_set(err, STATUS_CROSS_SLOT, "%s", conflict)
	    : STATUS_OK;
}

enum status
script_slots_check_call(struct script_slots *slots,
    const struct resp_call *call, struct call_stats *stats, struct error *err)
{
	/* The frontend has checked and counted the slots of a MULTI. */
	enum status status = call->is_script
	    ? check_same_slot(slots, call, stats, err)
	    : STATUS_OK;

	if (slots->table == NULL)
		return status;
	if (resp_slots_check_owner(call, slots->table, err) == STATUS_OK)
		return status == STATUS_OK ? check_reach(call, err) : status;
	/* A redirect would send the client away from the declared keys. */
	if (call->is_script && call->database == 0)
		(void)error_set(err, STATUS_MOVED,
		    "Script attempted to access a non local key in a cluster "
		    "node");
	return STATUS_MOVED;
}
