#include "kvctl/shard/local_shard.h"

#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_instance.h"
#include "common/client/client.h"
#include "common/client/failover.h"
#include "common/engine/shard/shard_report.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/connect/remote_facts.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/status/node_facts.h"

bool
local_shard_read_report(
    const struct kvctl *kvctl, uint64_t timeout_ms, struct shard_report *out)
{
	char path[PATH_BYTES_MAX];
	const struct client_options options = {.endpoint = path,
	    .connect_timeout_ms = timeout_ms,
	    .timeout_ms = timeout_ms};

	*out = (struct shard_report){0};
	return control_find_operator_socket(kvctl, path) &&
	    node_client_read_shard_report(&options, out);
}

static void
examine_map(const struct shard_map *map, json_t *faults)
{
	for (size_t i = 0; i < map->count; i++)
		if (map->shards[i].problem != SHARD_REACHED)
			json_array_append_new(faults,
			    json_sprintf("this shard cannot reach shard %u: %s",
				map->shards[i].table->shard,
				map->shards[i].problem_text));
}

/* Returns true, and appends the cause, if the shard refuses all keys. */
static bool
explain_refusal(const struct shard_report *report, json_t *faults)
{
	const struct slot_table *table = report->info.table;
	struct error cause;

	if (table == NULL && report->is_enabled)
		error_set(&cause, STATUS_CONFLICT,
		    "shards.enabled is set, but the store is not a shard, and "
		    "serves no keys: run %s, or see kvctl shard rejoin --help",
		    ADVICE("shard init"));
	else if (shard_fence_of(table) != FENCE_NONE)
		shard_fence_explain(table, STATUS_CONFLICT, &cause);
	else if (table != NULL && (!table->is_whole || report->is_enabled) &&
	    report->instance_id != 0 &&
	    !shard_instance_has_joined(table, report->instance_id))
		error_set(&cause, STATUS_CONFLICT,
		    "shard %u was restored or recovered, and waits for %s",
		    table->shard, ADVICE("shard rejoin"));
	else
		return false;
	json_array_append_new(faults, json_string(cause.text));
	return true;
}

bool
local_shard_add_refusal(const struct kvctl *kvctl, json_t *warnings)
{
	const struct frame_request ping = {.opcode = FRAME_OPCODE_PING};
	struct shard_report report = {0};
	struct frame_reply pong;
	struct error ignored;
	bool refuses;

	if (!remote_facts_are_wanted())
		(void)local_shard_read_report(
		    kvctl, NODE_FACTS_TIMEOUT_MS, &report);
	/* The ping selects an endpoint that answers. */
	else if (failover_call(node_client_nodes(kvctl), &ping, &pong,
		     &ignored) == STATUS_OK)
		(void)node_client_read_shard_report(
		    &node_client_nodes(kvctl)->options, &report);
	refuses = explain_refusal(&report, warnings);
	shard_report_deinit(&report);
	return refuses;
}

void
local_shard_examine(const struct kvctl *kvctl, json_t *faults, json_t *notes)
{
	const struct slot_table *table;
	struct shard_report report;
	bool has_others;

	(void)local_shard_read_report(kvctl, LOCAL_SHARD_TIMEOUT_MS, &report);
	table = report.info.table;
	has_others = table != NULL && !table->is_whole;
	if (!explain_refusal(&report, faults) && report.is_enabled)
		examine_map(&report.map, faults);
	if (has_others && !report.is_enabled)
		json_array_append_new(faults,
		    json_sprintf("the store is shard %u of a deployment, but "
				 "this node does not have shards.enabled: set "
				 "it, and restart the node",
			table->shard));
	if (has_others)
		json_array_append_new(notes,
		    json_sprintf("this covers only a node of shard %u; %s "
				 "checks the deployment",
			table->shard, ADVICE("shard status")));
	shard_report_deinit(&report);
}

void
local_shard_note_faults(const struct kvctl *kvctl)
{
	json_t *faults = json_array();
	json_t *notes = json_array();
	const json_t *fault;
	size_t i;

	local_shard_examine(kvctl, faults, notes);
	json_array_foreach(faults, i, fault)
	{
		kvctl_note("%s", json_string_value(fault));
	}
	json_decref(faults);
	json_decref(notes);
}

void
local_shard_note_backup(const struct kvctl *kvctl)
{
	const struct slot_table *table;
	struct shard_report report;

	(void)local_shard_read_report(kvctl, LOCAL_SHARD_TIMEOUT_MS, &report);
	table = report.info.table;
	if (table != NULL && !table->is_whole)
		kvctl_note("this covers only shard %u, which has %u of %d "
			   "slots; %s covers all shards",
		    table->shard, table->served_count, KEY_SLOTS,
		    ADVICE("shard backup"));
	shard_report_deinit(&report);
}
