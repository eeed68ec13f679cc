#include "workers/sharder/move_target.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/codec/decimal.h"
#include "common/engine/move/move_round.h"
#include "common/client/client.h"
#include "common/client/moment.h"
#include "common/client/shard_call.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "workers/sharder/row_update.h"
#include "workers/sharder/shard_contact.h"
#include "workers/sharder/sharder_state.h"

#define NOTE_INTERVAL_MS 1000u

void
move_target_disconnect(struct move_target *target)
{
	shard_peer_disconnect(&target->peer);
}

/* A piece exceeds its size by its last entry, and by two cursors. */
static bool
find_piece_bytes(struct move_target *target, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	int64_t bytes;

	if (client_call(target->peer.client, &request, &reply, err) !=
	    STATUS_OK)
		return false;
	target->piece_bytes = MOVE_PIECE_BYTES;
	if (decimal_parse(
		frame_reply_info(&reply, "payload_bytes_max"), &bytes))
		target->piece_bytes =
		    u64_min((uint64_t)bytes / 16 + 1, MOVE_PIECE_BYTES);
	return true;
}

/* Applying a step checks the shard's number, but not its deployment. */
static bool
connect_to_row(
    struct move_target *target, const struct shard_info *row, struct error *err)
{
	char address[SHARD_ADDRESS_BYTES];
	struct shard_addresses addresses;
	struct shard_report report = {0};
	struct slice chosen;
	bool is_reached;

	shard_peer_list_addresses(row, &addresses);
	if (addresses.count == 0) {
		error_set(err, STATUS_UNAVAILABLE,
		    "no address of the target is known");
		return false;
	}
	chosen = addresses.list[target->next_address++ % addresses.count];
	snprintf(address, sizeof(address), "%.*s", (int)chosen.size,
	    (const char *)chosen.data);
	is_reached = shard_peer_connect(&target->peer, target->settings,
			 address, err) == SHARD_REACHED &&
	    shard_peer_describe(&target->peer, false, &report, err) ==
		SHARD_REACHED &&
	    row_update_check(row, &report, err) == SHARD_REACHED &&
	    find_piece_bytes(target, err);
	shard_report_deinit(&report);
	return is_reached;
}

static bool
connect_to_shard(struct move_target *target, unsigned shard, struct error *err)
{
	struct shard_map map = {0};
	const struct shard_info *row;

	if (target->peer.client != NULL && target->shard == shard)
		return true;
	move_target_disconnect(target);
	target->shard = shard;
	sharder_state_copy_map(target->state, &map);
	row = shard_map_find(&map, shard);
	if (row == NULL)
		error_set(err, STATUS_UNAVAILABLE,
		    "the map has no row for shard %u", shard);
	else if (!sharder_state_is_permitted(target->state, shard))
		error_set(err, STATUS_UNAVAILABLE,
		    "shard %u has not answered since this node started", shard);
	else if (!connect_to_row(target, row, err))
		move_target_disconnect(target);
	shard_map_deinit(&map);
	return target->peer.client != NULL;
}

enum status
move_target_ask(struct move_target *target, const struct move_action *action,
    struct slice *out, struct error *err)
{
	*out = SLICE_EMPTY;
	if (connect_to_shard(target, action->target, err) &&
	    shard_call_move(target->peer.client, FRAME_CONSISTENCY_LEASE,
		action->instance_id, out, err) == STATUS_OK)
		return STATUS_OK;
	move_target_disconnect(target);
	return err->code;
}

void
move_target_note_sequence(struct move_target *target,
    const struct move_action *action, unsigned own_shard, uint64_t sequence)
{
	struct move_step step;

	if (action->command.delta != SLOTS_PIECE || action->is_held ||
	    sequence == target->noted_sequence ||
	    moment_ms() < target->next_note_ms || target->peer.client == NULL ||
	    !move_step_decode(&action->command, &step) ||
	    sequence == step.after.start)
		return;
	shard_contact_note_sequence(
	    &target->peer, own_shard, &step.id, sequence);
	target->noted_sequence = sequence;
	target->next_note_ms = moment_ms() + NOTE_INTERVAL_MS;
}

enum move_outcome
move_target_send(struct move_target *target, const struct move_action *action,
    struct error *err)
{
	if (!connect_to_shard(target, action->target, err))
		return MOVE_RETRY;
	switch (shard_peer_send_step(&target->peer, &action->command, err)) {
	case STATUS_OK:
		return MOVE_APPLIED;
	case STATUS_NO_SPACE:
		return MOVE_FULL;
	case STATUS_CONFLICT:
	case STATUS_BUSY:
		return MOVE_RETRY;
	case STATUS_INVALID:
		/* The next login may have a new password, or more rights. */
		move_target_disconnect(target);
		return MOVE_REFUSED;
	default:
		move_target_disconnect(target);
		return MOVE_RETRY;
	}
}
