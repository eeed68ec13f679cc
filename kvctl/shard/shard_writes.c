#include "kvctl/shard/shard_writes.h"

#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/shard/move_step.h"
#include "common/client/moment.h"
#include "common/client/shard_call.h"
#include "common/os/sleep.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* The number of attempts at a row that the sharder rewrites meanwhile. */
#define ATTEMPTS_MAX 10
#define FEATURES_TIMEOUT_MS 5000
#define POLL_MS 50

enum status
shard_read_entry(const struct shard_link *link, struct slice key,
    struct frame_entry *out, struct error *err)
{
	const struct frame_request request = {.opcode = FRAME_OPCODE_GET,
	    .database = SYSTEM_DATABASE,
	    .flags = frame_consistency_flag(CONSISTENCY_QUORUM),
	    .key = key};
	struct frame_reply reply;
	enum status status = shard_link_call(link, &request, &reply, err);

	*out = status == STATUS_OK ? reply.entry : (struct frame_entry){0};
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status
shard_write_entry(const struct shard_link *link, struct slice key,
    struct slice value, struct error *err)
{
	const struct frame_request request = {
	    .opcode = value.size > 0 ? FRAME_OPCODE_PUT : FRAME_OPCODE_DELETE,
	    .database = SYSTEM_DATABASE,
	    .key = key,
	    .value = value};
	struct frame_reply reply;

	return shard_link_call(link, &request, &reply, err);
}

/* `sequence` is 0 if the entry must be absent. */
static enum status
write_if_unchanged(const struct shard_link *link, struct frame_request *request,
    uint64_t sequence, struct error *err)
{
	struct frame_reply reply;

	request->sequence = sequence;
	request->flags = sequence == 0 ? FRAME_IF_ABSENT : FRAME_IF_SEQUENCE;
	return shard_link_call(link, request, &reply, err);
}

/* A member reports its features only when its store is open. */
static enum status
write_when_supported(const struct shard_link *link,
    struct frame_request *request, struct error *err)
{
	uint64_t end_ms = moment_ms() + FEATURES_TIMEOUT_MS;
	enum status status;

	while ((status = write_if_unchanged(link, request,
		    link->report.table_sequence, err)) == STATUS_VERSION &&
	    moment_ms() < end_ms)
		sleep_ms(POLL_MS);
	return status;
}

enum status
shard_write_table(const struct shard_link *link, const struct slot_table *table,
    struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SLOTS};
	struct buffer bytes = {0};
	struct frame_entry stored;
	struct error ignored;
	enum status status;

	if (slot_table_equal(link->info.table, table))
		return STATUS_OK;
	/* A new store can jump only once a write has given it its format. */
	if (link->report.table_sequence == 0 &&
	    shard_write_entry(link, slice_of_string(SHARD_KEY_PREFIX),
		SLICE_EMPTY, err) != STATUS_OK)
		return err->code;
	slot_table_encode(table, &bytes);
	request.value = buffer_slice(&bytes);
	status = write_when_supported(link, &request, err);
	/* The reply may be lost, or a concurrent run may have been faster. */
	if (status != STATUS_OK &&
	    shard_read_entry(link, slice_of_string(SLOTS_KEY), &stored,
		&ignored) == STATUS_OK &&
	    stored.sequence != link->report.table_sequence)
		status = slice_equal(stored.value, request.value)
		    ? STATUS_OK
		    : error_set(err, STATUS_CONFLICT,
			  "its slot table has changed meanwhile");
	buffer_deinit(&bytes);
	return status;
}

enum status
shard_write_step(const struct shard_link *link, const struct move_step *step,
    uint64_t table_sequence, struct error *err)
{
	struct buffer bytes = {0};
	const struct command command = move_step_encode(step, &bytes);
	struct frame_request request = shard_step_request(&command);
	struct frame_reply reply;
	enum status status = table_sequence != 0
	    ? write_if_unchanged(link, &request, table_sequence, err)
	    : shard_link_call(link, &request, &reply, err);

	buffer_deinit(&bytes);
	return status;
}

enum status
shard_write_map(const struct shard_link *link, const struct shard_map *map,
    struct error *err)
{
	struct frame_request batch = {.opcode = FRAME_OPCODE_BATCH,
	    .database = SYSTEM_DATABASE,
	    .count = (uint32_t)map->count};
	struct buffer list = {0};
	struct buffer row = {0};
	struct frame_reply reply;
	enum status status;

	for (size_t i = 0; i < map->count; i++) {
		char key[SHARD_ROW_KEY_BYTES];
		struct frame_request put = {.opcode = FRAME_OPCODE_PUT,
		    .key = shard_row_key(map->shards[i].table->shard, key)};

		buffer_clear(&row, SIZE_MAX);
		shard_info_encode(&map->shards[i], &row);
		put.value = buffer_slice(&row);
		frame_list_add_command(&list, &put);
	}
	batch.list = buffer_slice(&list);
	status = shard_link_call(link, &batch, &reply, err);
	buffer_deinit(&list);
	buffer_deinit(&row);
	return status;
}

static bool
may_replace_row(const struct shard_link *link, struct slice stored,
    const struct slot_table *table)
{
	const struct shard_info *seen =
	    shard_map_find(&link->report.map, table->shard);
	struct shard_info row;
	struct error ignored;
	uint64_t instance_id;

	if (shard_info_decode(stored, &row, &ignored) != STATUS_OK)
		return true;
	instance_id = row.table->instance_id;
	shard_info_deinit(&row);
	return instance_id == table->instance_id ||
	    (seen != NULL && instance_id == seen->table->instance_id);
}

enum status
shard_write_row(const struct shard_link *link, const struct shard_info *row,
    struct error *err)
{
	char key[SHARD_ROW_KEY_BYTES];
	struct frame_request put = {.opcode = FRAME_OPCODE_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = shard_row_key(row->table->shard, key)};
	enum status status = STATUS_CONFLICT;
	struct buffer bytes = {0};
	struct frame_entry stored;

	shard_info_encode(row, &bytes);
	put.value = buffer_slice(&bytes);
	for (int i = 0; i < ATTEMPTS_MAX && status == STATUS_CONFLICT; i++) {
		status = shard_read_entry(link, put.key, &stored, err);
		if (status != STATUS_OK)
			break;
		if (!may_replace_row(link, stored.value, row->table)) {
			status = error_set(err, STATUS_CONFLICT,
			    "another store has become shard %u meanwhile",
			    row->table->shard);
			break;
		}
		status = write_if_unchanged(link, &put, stored.sequence, err);
	}
	buffer_deinit(&bytes);
	return status;
}
