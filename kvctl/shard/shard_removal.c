#include "kvctl/shard/shard_removal.h"

#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "kvctl/shard/shard_writes.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define LEAVING_KEY SHARD_KEY_PREFIX "leaving"

enum status
shard_removal_read_leaving(
    const struct shard_link *link, bool *out, struct error *err)
{
	struct frame_entry entry;
	enum status status =
	    shard_read_entry(link, slice_of_string(LEAVING_KEY), &entry, err);

	*out = entry.sequence != 0;
	return status;
}

enum status
shard_removal_write_leaving(
    const struct shard_link *link, bool is_leaving, struct error *err)
{
	bool was_leaving;

	if (shard_removal_read_leaving(link, &was_leaving, err) != STATUS_OK)
		return err->code;
	return was_leaving == is_leaving
	    ? STATUS_OK
	    : shard_write_entry(link, slice_of_string(LEAVING_KEY),
		  slice_of_string(is_leaving ? "1" : ""), err);
}

static void
note_row(struct slice bytes, struct shard_set *removed)
{
	struct shard_info row;
	struct error ignored;

	if (shard_info_decode(bytes, &row, &ignored) == STATUS_OK &&
	    shard_info_is_tombstone(&row))
		shard_set_add(removed, row.table->shard);
	shard_info_deinit(&row);
}

static enum status
scan_rows(
    const struct shard_link *link, struct shard_set *removed, struct error *err)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .database = SYSTEM_DATABASE,
	    .flags = frame_consistency_flag(CONSISTENCY_QUORUM),
	    .end = slice_of_string(SHARD_KEYS_END)};
	struct frame_reply reply = {
	    .more = true, .next = slice_of_string(SHARD_KEY_PREFIX)};
	enum status status = STATUS_OK;
	struct buffer start = {0};
	struct frame_entry entry;

	while (status == STATUS_OK && reply.more) {
		buffer_replace(&start, reply.next);
		request.start = buffer_slice(&start);
		status = shard_link_call(link, &request, &reply, err);
		while (status == STATUS_OK &&
		    frame_reply_next_entry(&reply.list, &entry))
			note_row(entry.value, removed);
	}
	buffer_deinit(&start);
	return status;
}

enum exit_code
shard_removal_find(
    const struct deployment *deployment, struct shard_set *removed)
{
	struct error err;

	*removed = (struct shard_set){0};
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		if (link->state == SHARD_DOWN || link->info.table == NULL ||
		    scan_rows(link, removed, &err) == STATUS_OK)
			continue;
		error_wrap(&err, "cannot read its map");
		return shard_link_fail(link, &err);
	}
	return EXIT_DONE;
}

void
shard_removal_put(struct shard_map *map, const struct shard_set *removed)
{
	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++) {
		struct shard_info row = {0};

		if (!shard_set_has(removed, i))
			continue;
		row.table = slot_table_create(
		    map->shards[0].table->deployment_id, i, INSTANCE_REPLACED);
		shard_map_put(map, &row);
	}
}
