#include "workers/sharder/old_instance.h"

#include <string.h>

#include "common/client/client.h"
#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_instance.h"
#include "common/log/log.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "workers/sharder/shard_contact.h"
#include "workers/sharder/shard_peer.h"
#include "workers/sharder/sharder_state.h"

struct visit {
	const char *address;
	struct shard_map map; /* with this shard's own row */
	unsigned own;
	struct shard_peer peer;
	struct shard_report report; /* of the peer */
};

static bool
has_instance(const struct shard_map *map, unsigned shard, uint64_t instance_id)
{
	const struct shard_info *row = shard_map_find(map, shard);

	return row != NULL && row->table->instance_id == instance_id;
}

/* Returns true if this deployment has rejoined in the place of the peer. */
static bool
is_replaced(const struct visit *visit)
{
	const struct shard_report *report = &visit->report;
	const struct shard_map *map = &visit->map;
	const struct slot_table *table = report->info.table;
	const struct shard_info *successor = shard_map_find(map, table->shard);
	const struct shard_info *own_row = shard_map_find(map, visit->own);
	const struct shard_info *own_row_there =
	    shard_map_find(&report->map, visit->own);

	if (has_instance(map, table->shard, report->instance_id))
		return false;
	if (successor != NULL &&
	    successor->generation != report->info.generation)
		return successor->generation > report->info.generation;
	/* The backup lacked this shard, or the operator has left it out. */
	return own_row_there != NULL &&
	    own_row_there->generation < own_row->generation &&
	    shard_fence_is_superseded(table, own_row->table);
}

/* Returns false if this store is not a shard any more. */
static bool
read_own_map(struct sharder_state *state, struct visit *visit)
{
	struct buffer bytes = {0};
	struct shard_info row;
	struct error ignored;

	sharder_state_copy_map(state, &visit->map);
	sharder_state_copy_own_row(state, &bytes);
	if (shard_info_decode(buffer_slice(&bytes), &row, &ignored) ==
	    STATUS_OK) {
		visit->own = row.table->shard;
		shard_map_put(&visit->map, &row);
	}
	buffer_deinit(&bytes);
	return visit->own != 0;
}

/* Only a program that has answered as a node gets the password. */
static enum shard_problem
fetch_report(
    struct visit *visit, const struct settings *settings, struct error *err)
{
	enum shard_problem problem =
	    shard_peer_open(&visit->peer, settings, visit->address, err);

	if (problem == SHARD_REACHED)
		problem = shard_peer_describe(
		    &visit->peer, false, &visit->report, err);
	shard_report_deinit(&visit->report);
	shard_peer_disconnect(&visit->peer);
	if (problem != SHARD_REACHED && problem != SHARD_LOGIN_REFUSED)
		return problem;
	problem =
	    shard_peer_connect(&visit->peer, settings, visit->address, err);
	return problem == SHARD_REACHED
	    ? shard_peer_describe(&visit->peer, true, &visit->report, err)
	    : problem;
}

static void
list_other_old_shards(const struct visit *visit, struct buffer *out)
{
	for (size_t i = 0; i < visit->report.map.count; i++) {
		const struct shard_info *row = &visit->report.map.shards[i];
		struct shard_addresses addresses;

		if (has_instance(&visit->map, row->table->shard,
			row->table->instance_id))
			continue;
		shard_peer_list_addresses(row, &addresses);
		for (size_t k = 0; k < addresses.count; k++) {
			buffer_append_slice(out, addresses.list[k]);
			buffer_append_byte(out, ',');
		}
	}
}

/*
 * Gives the fenced store its successor's row. If the operator returns to that
 * store, `rejoin` then checks the successor's addresses, and exceeds its
 * generation.
 */
static enum status
name_successor(const struct visit *visit, struct error *err)
{
	unsigned shard = visit->report.info.table->shard;
	const struct shard_info *successor = shard_map_find(&visit->map, shard);
	char key[SHARD_ROW_KEY_BYTES];
	struct frame_request put = {.opcode = FRAME_OPCODE_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = shard_row_key(shard, key)};
	struct buffer bytes = {0};
	struct frame_reply reply;
	enum status status;

	if (successor == NULL ||
	    successor->generation <= visit->report.info.generation)
		return STATUS_OK;
	shard_info_encode(successor, &bytes);
	put.value = buffer_slice(&bytes);
	status = client_call(visit->peer.client, &put, &reply, err);
	buffer_deinit(&bytes);
	return status;
}

static enum old_finding
fence_if_replaced(const struct visit *visit, struct buffer *addresses)
{
	const struct shard_report *report = &visit->report;
	const struct slot_table *table = report->info.table;
	bool is_fenced = shard_fence_of(table) == FENCE_REPLACED;
	struct error ignored;

	if (table == NULL ||
	    memcmp(table->deployment_id,
		visit->map.shards[0].table->deployment_id,
		DEPLOYMENT_ID_BYTES) != 0)
		return OLD_HARMLESS;
	/* A member that has just started may not know its cluster yet. */
	if (report->instance_id == 0)
		return OLD_UNSETTLED;
	if (!is_fenced &&
	    !shard_instance_has_joined(table, report->instance_id))
		return OLD_HARMLESS;
	if (is_fenced || is_replaced(visit))
		list_other_old_shards(visit, addresses);
	if (!is_replaced(visit))
		return OLD_HARMLESS;
	if (!is_fenced) {
		if (shard_contact_fence(visit->peer.client, report,
			FENCE_REPLACED, &ignored) != STATUS_OK)
			return OLD_UNSETTLED;
		log_event(LOG_ERROR, "old_shard_fenced", "shard=%u address=%s",
		    table->shard, visit->address);
	}
	return name_successor(visit, &ignored) == STATUS_OK ? OLD_HARMLESS
							    : OLD_UNSETTLED;
}

enum old_finding
old_instance_visit(struct sharder_state *state, const struct settings *settings,
    const char *address, struct buffer *addresses)
{
	struct visit visit = {.address = address};
	enum old_finding finding = OLD_UNSETTLED;
	struct error ignored;

	/* The peer is read last, so a newer state there is never judged old. */
	if (read_own_map(state, &visit)) {
		enum shard_problem problem =
		    fetch_report(&visit, settings, &ignored);

		if (problem == SHARD_REACHED)
			finding = fence_if_replaced(&visit, addresses);
		else if (problem != SHARD_UNREACHABLE)
			finding = OLD_HARMLESS;
	}
	shard_report_deinit(&visit.report);
	shard_peer_disconnect(&visit.peer);
	shard_map_deinit(&visit.map);
	return finding;
}
