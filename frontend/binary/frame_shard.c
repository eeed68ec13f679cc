#include "frontend/binary/frame_shard.h"

#include <stdio.h>
#include <string.h>

#include "common/codec/integer.h"
#include "common/engine/command/command.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/move/move_status.h"
#include "common/os/clock.h"
#include "common/engine/shard/move_step.h"
#include "common/engine/shard/shard_message.h"
#include "common/engine/shard/shard_report.h"
#include "common/worker/settings.h"
#include "frontend/binary/frame_jump.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/core/session/routing.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/import_room.h"
#include "frontend/core/store/reads.h"
#include "common/engine/reader/slot_census.h"
#include "common/engine/reader/tcp_store.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/core/worker/own_nodes.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* The first key after those under MOVE_KEY_PREFIX. */
#define MOVE_KEYS_END "move0"

/* Of a census in one reply, which must come before the client times out. */
#define SIZES_PAGES_MAX 64u

/* Bits of task->count. */
#define FOUND_KEYS 1u
#define FOUND_OTHER_KEYS 2u

static enum answer
fail_read(const struct frame_call *call, const struct error *err)
{
	if (err->code == STATUS_COLD)
		return ANSWER_WAITS;
	frame_read_fail(call->request, err, call->out);
	return ANSWER_REPLIED;
}

/* SHARD */

static void
note_key(void *visitor, const struct tcp_entry *entry)
{
	struct tcp_task *task = visitor;

	task->count |= task->next == 0 ? FOUND_KEYS : FOUND_OTHER_KEYS;
}

/*
 * Looks for one key in each database, from task->next on. Returns ANSWER_DONE
 * when task->count has the result.
 */
static enum answer
look_for_keys(const struct frame_call *call)
{
	struct tcp_task *task = call->task;

	while (task->next < SYSTEM_DATABASE &&
	    (task->count & FOUND_OTHER_KEYS) == 0) {
		const struct tcp_range range = {.database = task->next,
		    .start = buffer_slice(&task->resume),
		    .keys_only = true,
		    .steps_max = TCP_STEPS_MAX,
		    .entries_max = 1,
		    .bytes_max = SIZE_MAX};
		uint64_t before = task->count;
		struct buffer resume = {0};
		struct error err;
		bool is_end;

		if (call->store->scan(call->store->context, &range, note_key,
			task, &resume, &is_end, &err) != STATUS_OK) {
			buffer_deinit(&resume);
			return fail_read(call, &err);
		}
		buffer_deinit(&task->resume);
		task->resume = resume;
		if (!is_end && task->count == before)
			return ANSWER_AGAIN;
		buffer_deinit(&task->resume);
		task->next++;
	}
	return ANSWER_DONE;
}

static void
describe_node(struct session *session, struct shard_report *report)
{
	struct front *front = session->front;
	struct slot_table *table = view_reader_slots(front->reader);

	report->is_enabled = front->shard->is_enabled;
	report->instance_id = front_shard_instance_id(front);
	report->serves_keys =
	    front_shard_serves_keys(front->shard, table, report->instance_id);
	report->is_starting = report->serves_keys && front->shard->is_starting;
	report->is_cluster = front->reads != NULL;
	report->is_leader = front->reads == NULL || reads_leads(front->reads);
	report->map_version = view_reader_shards_version(front->reader);
	if (settings_has(front->settings, CONFIG_SHARDS_USER))
		snprintf(report->user, sizeof(report->user), "%s",
		    settings_string(front->settings, CONFIG_SHARDS_USER));
	/* The table of a malformed entry has no encoding. */
	if (table != NULL && table->shard != 0)
		report->info.table = slot_table_retain(table);
	report->self =
	    own_nodes_describe(front->shard->nodes, report->is_cluster,
		session->stream != NULL ? stream_fd(session->stream) : -1,
		&report->info);
	report->is_non_voter = own_nodes_is_non_voter(front->shard->nodes);
}

/* The table must be as new as the state of the start gate. */
static const struct shard_map *
read_map(struct front *front)
{
	struct error ignored;

	(void)front_shard_is_starting(front);
	(void)!front_refresh(front, &ignored);
	return front_shard_map(front);
}

static enum answer
answer_shard(struct session *session, const struct frame_call *call)
{
	const struct frame_request *request = call->request;
	const struct shard_map *map = read_map(session->front);
	struct shard_report report = {0};
	struct buffer bytes = {0};
	struct tcp_entry entry;
	struct error err;
	bool is_found;

	if ((request->flags & FRAME_WITH_EMPTINESS) != 0) {
		enum answer answer = look_for_keys(call);

		if (answer != ANSWER_DONE)
			return answer;
		report.has_keys = (call->task->count & FOUND_KEYS) != 0;
		report.has_other_keys =
		    (call->task->count & FOUND_OTHER_KEYS) != 0;
	}
	if (call->store->ask(call->store->context, SYSTEM_DATABASE,
		slice_of_string(SLOTS_KEY), &entry, &is_found,
		&err) != STATUS_OK)
		return fail_read(call, &err);
	report.table_sequence = is_found ? entry.sequence : 0;
	describe_node(session, &report);
	for (size_t i = 0; i < map->count; i++) {
		const struct shard_info *row = &map->shards[i];

		shard_set_add(&report.known, row->table->shard);
		if (report.info.table != NULL &&
		    report.info.table->shard == row->table->shard)
			report.info.generation = row->generation;
	}
	if ((request->flags & FRAME_WITH_MAP) != 0 && report.info.table != NULL)
		report.map = *map; /* borrowed */
	shard_report_encode(&report, &bytes);
	frame_reply_bytes(
	    call->out, FRAME_OPCODE_SHARD, request->id, buffer_slice(&bytes));
	shard_info_deinit(&report.info);
	buffer_deinit(&bytes);
	return ANSWER_REPLIED;
}

/* MOVE */

/* The key may be one that the user must not see. */
static void
hide_cursor_key(struct buffer *bytes)
{
	struct move_status status;
	const struct slice *key = &status.cursor.key;

	if (move_status_decode(buffer_slice(bytes), &status) && key->size > 0)
		memset(bytes->data + (key->data - bytes->data), 0, key->size);
}

static enum answer
answer_move(struct front *front, const struct frame_call *call)
{
	const struct frame_request *request = call->request;
	enum answer answer = ANSWER_REPLIED;
	struct buffer bytes = {0};
	struct error err;

	if (move_status_read(front->reader, request->sequence, &bytes, &err) ==
	    STATUS_OK) {
		if (request->sequence == 0) {
			const struct move_stall stall =
			    move_stall_read(settings_string(
				front->settings, CONFIG_RUNTIME_DIR));

			hide_cursor_key(&bytes);
			move_stall_encode(&stall, &bytes);
		}
		frame_reply_bytes(call->out, FRAME_OPCODE_MOVE, request->id,
		    buffer_slice(&bytes));
	} else {
		answer = fail_read(call, &err);
	}
	buffer_deinit(&bytes);
	return answer;
}

/* SIZES */

static enum answer
answer_sizes(const struct frame_call *call)
{
	struct tcp_task *task = call->task;
	struct slot_sizes *sizes;
	struct error err;
	bool is_end;

	/* A cursor may be the successor of the longest key. */
	if (call->request->value.size > KEY_BYTES_MAX + 1)
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, 0, "the cursor is too long");
	if (!task->is_started)
		buffer_append_slice(&task->resume, call->request->value);
	sizes = tcp_task_slot_sizes(task);
	if (slot_census_step(
		call->store, &task->resume, sizes, &is_end, &err) != STATUS_OK)
		return fail_read(call, &err);
	/* The cursor stays empty while the first page is on the disk. */
	if (!is_end &&
	    (++task->next < SIZES_PAGES_MAX || buffer_size(&task->resume) == 0))
		return ANSWER_AGAIN;
	slot_sizes_encode(sizes, &task->gathered);
	buffer_append_slice(&task->gathered, buffer_slice(&task->resume));
	frame_reply_bytes(call->out, FRAME_OPCODE_SIZES, call->request->id,
	    buffer_slice(&task->gathered));
	return ANSWER_REPLIED;
}

/* PUBLISH */

static enum answer
check_publish(const struct frame_call *call)
{
	struct slice rest = call->request->value;
	struct shard_message message;

	while (rest.size > 0)
		if (!shard_message_decode(&rest, &message) ||
		    (message.is_sharded &&
			slice_starts_with(message.channel,
			    slice_of_string(MESSAGES_OWN_PREFIX))))
			return frame_call_refuse(call, FRAME_STATUS_INVALID, 0,
			    "a message is malformed, or its channel is "
			    "reserved");
	return ANSWER_DONE;
}

enum answer
frame_shard_publish(struct session *session, struct frame_call *call)
{
	const struct frame_request *request = call->request;
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	struct slice rest = request->value;
	struct shard_message message;
	uint8_t reply[8];

	/* The request would run again after the pending writes. */
	if (session->writes.count > 0)
		return ANSWER_WAITS;
	/* The sender has given up, and may have sent later ones elsewhere. */
	if (request->sequence != 0 && now_ms > request->sequence)
		return frame_call_refuse(call, FRAME_STATUS_UNAVAILABLE, 0,
		    "the messages have arrived after their deadline");
	while (shard_message_decode(&rest, &message))
		messages_publish(session->front->messages,
		    &(struct message){.is_sharded = message.is_sharded,
			.is_forwarded = true,
			.channel = message.channel,
			.text = message.text});
	u64_store(reply, now_ms);
	frame_reply_bytes(call->out, FRAME_OPCODE_PUBLISH, request->id,
	    slice_of(reply, sizeof(reply)));
	return ANSWER_DONE;
}

/* Writes */

/* Applying refuses these too, but a new shard number moves the sequence. */
static enum answer
check_slots(const struct slot_table *old, const struct frame_call *call)
{
	struct slot_table *table;
	struct error err;
	bool is_same_shard;

	if (slot_table_decode(call->request->value, &table, &err) != STATUS_OK)
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, 0, err.text);
	is_same_shard = old == NULL || old->shard == 0 ||
	    (old->shard == table->shard &&
		memcmp(old->deployment_id, table->deployment_id,
		    DEPLOYMENT_ID_BYTES) == 0);
	slot_table_close(table);
	if (is_same_shard)
		return ANSWER_DONE;
	return frame_call_refuse(call, FRAME_STATUS_INVALID, 0,
	    "the store is already another shard, or in another deployment");
}

/* A shard in service would cut itself off from its deployment. */
static enum answer
check_clone(struct front *front, const struct frame_call *call)
{
	const struct slot_table *table = view_reader_slots(front->reader);
	uint64_t instance_id = front_shard_instance_id(front);

	return table != NULL && instance_id != 0 &&
		!shard_instance_has_joined(table, instance_id)
	    ? ANSWER_DONE
	    : frame_call_refuse(call, FRAME_STATUS_FORBIDDEN, 0,
		  "only a restored shard can join another deployment");
}

static enum answer
check_step(struct front *front, const struct frame_call *call)
{
	const struct command command =
	    frame_call_command(call->request, SYSTEM_DATABASE);
	struct move_step step;
	struct error err;

	if (command_check(&command, &err) != STATUS_OK)
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, 0, err.text);
	if (command.delta == SLOTS_ASSIGN || !move_step_decode(&command, &step))
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, 0, "the step is malformed");
	if (step.kind == SLOTS_CLONE)
		return check_clone(front, call);
	/* R19. The step would also give a store the format of shards. */
	if (!front->shard->is_enabled || !routing_has_joined(front))
		return frame_call_refuse(call, FRAME_STATUS_UNAVAILABLE, 0,
		    "the store has not joined a deployment, or the node lacks "
		    "shards.enabled");
	if (front->shard->is_starting)
		return frame_call_refuse(call, FRAME_STATUS_UNAVAILABLE, 0,
		    "the node has just started, and has not checked its slots "
		    "with the other shards yet");
	if (frame_jump_is_impossible(front->reader, &step))
		return frame_call_refuse(call, FRAME_STATUS_FORBIDDEN, 0,
		    "the tags of the keys would fall: run kvctl upgrade-format "
		    "on a node of the target");
	if (step.kind == SLOTS_PIECE &&
	    !import_room_admits(front, step.entries))
		return frame_call_refuse(call, FRAME_STATUS_NO_SPACE, 0,
		    "the remaining room is reserved for this shard's clients");
	return ANSWER_DONE;
}

static bool
range_overlaps(
    const struct frame_request *range, struct slice first, struct slice end)
{
	return slice_compare(range->start, end) < 0 &&
	    key_is_before_end(first, range->end);
}

static bool
writes_shard_state(const struct frame_request *write, bool has_table)
{
	struct slice moves = slice_of_string(MOVE_KEY_PREFIX);
	struct slice key = slice_of_string(SLOTS_KEY);

	/* A source that has lost its latest moves would repeat their ids. */
	if (write->opcode == FRAME_OPCODE_DELETE &&
	    slice_starts_with(
		write->key, slice_of_string(MOVE_CLOSED_KEY_PREFIX)))
		return false;
	if (write->opcode != FRAME_OPCODE_DELETE_RANGE)
		return write->opcode != FRAME_OPCODE_CHECK &&
		    (slice_equal(write->key, key) ||
			slice_starts_with(write->key, moves));
	return has_table &&
	    (range_overlaps(
		 write, key, slice_of(SLOTS_KEY, sizeof(SLOTS_KEY))) ||
		range_overlaps(write, moves, slice_of_string(MOVE_KEYS_END)));
}

static enum answer
check_write(struct front *front, const struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct slice list = request->list;
	const struct slot_table *table;
	struct frame_request item;
	struct error ignored;
	bool is_refused;

	(void)front_shard_is_starting(front);
	(void)!front_refresh(front, &ignored);
	table = view_reader_slots(front->reader);
	if (request->opcode == FRAME_OPCODE_SLOTS)
		return check_slots(table, call);
	if (request->opcode == FRAME_OPCODE_STEP)
		return check_step(front, call);
	is_refused = writes_shard_state(request, table != NULL);
	while (!is_refused && frame_list_next_command(&list, &item))
		is_refused = writes_shard_state(&item, table != NULL);
	if (!is_refused)
		return ANSWER_DONE;
	return frame_call_refuse(call, FRAME_STATUS_FORBIDDEN, 0,
	    "only the operation 'slots' may change the key \"" SLOTS_KEY
	    "\" of database 255, and only 'step' the keys under "
	    "\"" MOVE_KEY_PREFIX "\"");
}

enum answer
frame_shard_intercept(struct session *session, struct frame_call *call)
{
	enum frame_opcode opcode = call->request->opcode;

	if (opcode == FRAME_OPCODE_SHARD)
		return answer_shard(session, call);
	if (opcode == FRAME_OPCODE_MOVE)
		return answer_move(session->front, call);
	if (opcode == FRAME_OPCODE_SIZES)
		return answer_sizes(call);
	if (opcode == FRAME_OPCODE_PUBLISH)
		return check_publish(call);
	return frame_opcode_is_write((uint8_t)opcode)
	    ? check_write(session->front, call)
	    : ANSWER_DONE;
}
