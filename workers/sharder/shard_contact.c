#include "workers/sharder/shard_contact.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/move/move_status.h"
#include "common/engine/shard/shard_fence.h"
#include "common/client/client.h"
#include "common/client/shard_call.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define NOTE_KEY_BYTES 24

static struct frame_request
note_request(
    enum frame_opcode opcode, unsigned source, char key[NOTE_KEY_BYTES])
{
	snprintf(key, NOTE_KEY_BYTES, SHARD_KEY_PREFIX "reached/%u",
	    source % (SHARD_NUMBER_MAX + 1));
	return (struct frame_request){.opcode = opcode,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(key)};
}

void
shard_contact_note_sequence(struct shard_peer *peer, unsigned own_shard,
    const struct move_id *move, uint64_t sequence)
{
	char key[NOTE_KEY_BYTES];
	struct frame_request put =
	    note_request(FRAME_OPCODE_PUT, own_shard, key);
	struct buffer bytes = {0};
	struct frame_reply reply;
	struct error ignored;

	u64_append(&bytes, move->instance_id);
	varint_append(&bytes, move->sequence);
	varint_append(&bytes, sequence);
	put.value = buffer_slice(&bytes);
	(void)!client_call(peer->client, &put, &reply, &ignored);
	buffer_deinit(&bytes);
}

/* Returns 0 if the source has noted no sequence during this move. */
static uint64_t
read_note(struct shard_peer *peer, const struct move_state *state)
{
	char key[NOTE_KEY_BYTES];
	struct frame_request get =
	    note_request(FRAME_OPCODE_GET, state->source, key);
	struct frame_reply reply;
	struct error ignored;
	struct move_id move;
	uint64_t sequence;

	get.flags = FRAME_CONSISTENCY_LOCAL;
	return client_call(peer->client, &get, &reply, &ignored) == STATUS_OK &&
		u64_take(&reply.entry.value, &move.instance_id) &&
		varint_take(&reply.entry.value, &move.sequence) &&
		varint_take(&reply.entry.value, &sequence) &&
		move_id_equal(&move, &state->id)
	    ? sequence
	    : 0;
}

static bool
read_import(struct shard_peer *peer, struct shard_answer *answer)
{
	struct move_status status;
	struct error ignored;
	struct slice bytes;

	if (shard_call_move(peer->client, FRAME_CONSISTENCY_LOCAL, 0, &bytes,
		&ignored) != STATUS_OK ||
	    !move_status_decode(bytes, &status))
		return false;
	if (status.state.phase == MOVE_IMPORTING) {
		answer->import_id = status.state.id;
		answer->read_sequence = u64_max(
		    status.cursor.start, read_note(peer, &status.state));
	}
	return true;
}

bool
shard_contact_read_answer(struct shard_peer *peer,
    const struct shard_report *report, unsigned own_shard,
    struct shard_answer *answer)
{
	struct shard_report part = *report; /* borrows */

	if (slot_table_is_importing(report->info.table) &&
	    !read_import(peer, answer))
		return false;
	part.map.count = 0;
	for (size_t i = 0; i < report->map.count; i++)
		if (report->map.shards[i].table->shard == own_shard)
			part.map = (struct shard_map){
			    .shards = &report->map.shards[i], .count = 1};
	shard_report_encode(&part, &answer->report);
	return true;
}

void
shard_contact_introduce(struct shard_peer *peer,
    const struct shard_report *report, struct sharder_state *state)
{
	char key[SHARD_ROW_KEY_BYTES];
	struct frame_request put = {.opcode = FRAME_OPCODE_PUT,
	    .flags = FRAME_IF_ABSENT,
	    .database = SYSTEM_DATABASE};
	struct buffer bytes = {0};
	struct frame_reply reply;
	struct shard_info own;
	struct error ignored;

	sharder_state_copy_own_row(state, &bytes);
	put.value = buffer_slice(&bytes);
	if (shard_info_decode(put.value, &own, &ignored) == STATUS_OK &&
	    shard_fence_is_superseded(report->info.table, own.table)) {
		put.key = shard_row_key(own.table->shard, key);
		(void)!client_call(peer->client, &put, &reply, &ignored);
	}
	shard_info_deinit(&own);
	buffer_deinit(&bytes);
}

enum status
shard_contact_fence(struct client *client, const struct shard_report *report,
    enum shard_fence fence, struct error *err)
{
	struct slot_table *table = shard_fence_table(report->info.table, fence);
	struct frame_request request = {.opcode = FRAME_OPCODE_SLOTS,
	    .flags = FRAME_IF_SEQUENCE,
	    .sequence = report->table_sequence};
	struct buffer bytes = {0};
	struct frame_reply reply;
	enum status status;

	slot_table_encode(table, &bytes);
	slot_table_close(table);
	request.value = buffer_slice(&bytes);
	status = client_call(client, &request, &reply, err);
	buffer_deinit(&bytes);
	return status;
}
