#include "workers/exporter/shard_report.h"

#include <stdio.h>

#include "common/codec/hex.h"
#include "common/codec/json_text.h"
#include "common/metrics/families.h"

#define NS_PER_MS UINT64_C(1000000)
#define DEPLOYMENT_TEXT_BYTES (2 * DEPLOYMENT_ID_BYTES + 1)
#define NUMBER_TEXT_BYTES 12

static const char *const stage_names[] = {
    [SHARD_MOVE_EXPORTING] = "exporting",
    [SHARD_MOVE_RELEASED] = "released",
    [SHARD_MOVE_CANCELLED] = "cancelled",
    [SHARD_MOVE_IMPORTING] = "importing",
    [SHARD_MOVE_PURGING] = "purging",
};

/* Returns 0 while the sharder can refresh the row. */
static uint64_t
row_age_ms(const struct shard_info *row, uint64_t now_ms)
{
	if (row->problem == SHARD_REACHED || row->problem_since_ms > now_ms)
		return 0;
	return now_ms - row->problem_since_ms;
}

static void
append_waiting(struct buffer *out, const struct shard_view *view)
{
	static const char *const commands[] = {
	    [SHARD_WAITS_INIT] = "init", [SHARD_WAITS_REJOIN] = "rejoin"};

	family_begin(out, FAMILY_SHARD_WAITING);
	for (enum shard_wait wait = SHARD_WAITS_INIT;
	     wait <= SHARD_WAITS_REJOIN; wait++)
		family_sample(out, FAMILY_SHARD_WAITING,
		    FAMILY_LABELS(commands[wait]), view->wait == wait);
}

static void
append_fenced(struct buffer *out, const struct slot_table *table)
{
	family_begin(out, FAMILY_SHARD_FENCED);
	for (enum shard_fence fence = FENCE_REPLACED; fence < FENCE_COUNT;
	     fence++)
		family_sample(out, FAMILY_SHARD_FENCED,
		    FAMILY_LABELS(shard_fence_name(fence)),
		    shard_fence_of(table) == fence);
}

static void
append_info(struct buffer *out, const struct slot_table *table)
{
	char deployment[DEPLOYMENT_TEXT_BYTES];
	char number[NUMBER_TEXT_BYTES];

	hex_format(deployment, table->deployment_id, DEPLOYMENT_ID_BYTES);
	snprintf(number, sizeof(number), "%u", table->shard);
	family_begin(out, FAMILY_SHARD_INFO);
	family_sample(
	    out, FAMILY_SHARD_INFO, FAMILY_LABELS(deployment, number), 1);
}

static void
append_row_ages(
    struct buffer *out, const struct shard_view *view, uint64_t now_ms)
{
	family_begin(out, FAMILY_SHARD_ROW_AGE);
	for (size_t i = 0; i < view->map->count; i++) {
		const struct shard_info *row = &view->map->shards[i];
		char number[NUMBER_TEXT_BYTES];

		if (row->table->shard == view->table->shard)
			continue;
		snprintf(number, sizeof(number), "%u", row->table->shard);
		family_sample(out, FAMILY_SHARD_ROW_AGE, FAMILY_LABELS(number),
		    row_age_ms(row, now_ms) * NS_PER_MS);
	}
}

static void
append_move_slots(struct buffer *out, const struct shard_move *move)
{
	family_begin(out, FAMILY_MOVE_SLOTS);
	for (enum shard_move_stage stage = SHARD_MOVE_EXPORTING;
	     stage <= SHARD_MOVE_PURGING; stage++)
		family_sample(out, FAMILY_MOVE_SLOTS,
		    FAMILY_LABELS(stage_names[stage]),
		    move->stage == stage ? move->slot_count : 0);
}

void
shard_report_append_metrics(
    struct buffer *out, const struct shard_view *view, uint64_t now_ms)
{
	if (!shard_view_is_sharded(view))
		return;
	append_waiting(out, view);
	family_append(out, FAMILY_SHARD_SLOTS, shard_view_served_slots(view));
	if (view->table == NULL)
		return;
	append_info(out, view->table);
	family_append(out, FAMILY_SHARD_MAP_SHARDS, view->map->count);
	family_append(
	    out, FAMILY_SHARD_UNOWNED, shard_view_unowned_slots(view));
	family_append(
	    out, FAMILY_SHARD_CONTESTED, shard_view_contested_slots(view));
	append_fenced(out, view->table);
	append_move_slots(out, &view->move);
	if (!view->is_map_frozen)
		append_row_ages(out, view, now_ms);
}

static void
append_nodes(struct buffer *out, const struct shard_view *view,
    const struct shard_info *info)
{
	buffer_printf(out, ",\"nodes\":[");
	for (size_t i = 0; i < info->node_count; i++) {
		const struct shard_node *node = &info->nodes[i];

		buffer_printf(out, "%s{\"up\":%s,\"is_leader\":%s",
		    i == 0 ? "" : ",", node->is_up ? "true" : "false",
		    node->is_leader ? "true" : "false");
		json_member_text(out, "name", node->name);
		json_member_text(out, "status_addr",
		    view->may_be_copy ? ""
				      : node->addresses[SHARD_PORT_STATUS]);
		buffer_append_byte(out, '}');
	}
	buffer_append_byte(out, ']');
}

static void
append_shard(struct buffer *out, const struct shard_view *view,
    const struct shard_info *info, uint64_t now_ms)
{
	buffer_printf(out, "{\"number\":%u", info->table->shard);
	json_member_number(out, "slots", info->table->served_count);
	buffer_printf(out, ",\"ranges\":[");
	slot_table_print_served(info->table, out);
	buffer_append_byte(out, ']');
	append_nodes(out, view, info);
	json_member_number(out, "age_ms", row_age_ms(info, now_ms));
	if (info->problem != SHARD_REACHED)
		json_member_text(
		    out, "problem", shard_problem_name(info->problem));
	buffer_append_byte(out, '}');
}

static void
append_move(struct buffer *out, const struct shard_move *move)
{
	buffer_printf(out, ",\"move\":{\"slots\":%u", move->slot_count);
	json_member_text(out, "stage", stage_names[move->stage]);
	json_member_number(out, "peer", move->peer);
	json_member_number(out, "keys", move->key_count);
	json_member_number(out, "bytes", move->bytes);
	buffer_append_byte(out, '}');
}

void
shard_report_append_json(
    struct buffer *out, const struct shard_view *view, uint64_t now_ms)
{
	char deployment[DEPLOYMENT_TEXT_BYTES];

	if (view->table == NULL) {
		buffer_printf(out, "null");
		return;
	}
	hex_format(deployment, view->table->deployment_id, DEPLOYMENT_ID_BYTES);
	buffer_printf(out,
	    "{\"number\":%u,\"is_waiting\":%s,\"is_map_frozen\":%s",
	    view->table->shard,
	    view->wait != SHARD_WAITS_NOT ? "true" : "false",
	    view->is_map_frozen ? "true" : "false");
	json_member_text(out, "id", deployment);
	if (view->move.stage != SHARD_MOVE_NONE)
		append_move(out, &view->move);
	buffer_printf(out, ",\"shards\":[");
	for (size_t i = 0; i < view->map->count; i++) {
		if (i > 0)
			buffer_append_byte(out, ',');
		append_shard(out, view, &view->map->shards[i], now_ms);
	}
	buffer_printf(out, "]}");
}
