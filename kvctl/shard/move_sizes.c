#include "kvctl/shard/move_sizes.h"

#include "common/base/mem.h"
#include "kvctl/shard/move_plan.h"
#include "kvctl/shard/shard_figures.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* Leaves the cursor empty after the last part. */
static enum status
add_part(const struct shard_link *link, struct buffer *cursor,
    struct slot_sizes *sum, struct error *err)
{
	const struct frame_request request = {
	    .opcode = FRAME_OPCODE_SIZES, .value = buffer_slice(cursor)};
	struct frame_reply reply = {0};

	if (shard_link_call(link, &request, &reply, err) != STATUS_OK)
		return err->code;
	if (!slot_sizes_add_encoded(sum, &reply.bytes))
		return error_set(err, STATUS_CORRUPT,
		    "the sizes of its slots are malformed");
	buffer_clear(cursor, 0);
	buffer_append_slice(cursor, reply.bytes);
	return STATUS_OK;
}

enum status
move_sizes_measure(
    struct move_sizes *sizes, const struct shard_link *link, struct error *err)
{
	struct buffer cursor = {0};
	struct slot_sizes *found;
	enum status status;

	if (shard_set_has(&sizes->shards, link->number))
		return STATUS_OK;
	found = mem_new(sizeof(*found));
	do
		status = add_part(link, &cursor, found, err);
	while (status == STATUS_OK && buffer_size(&cursor) > 0);
	/* During an open move, both shards may report a slot. */
	for (int slot = 0; status == STATUS_OK && slot < KEY_SLOTS; slot++) {
		if (found->bytes[slot] <= sizes->slots.bytes[slot])
			continue;
		sizes->slots.keys[slot] = found->keys[slot];
		sizes->slots.bytes[slot] = found->bytes[slot];
	}
	if (status == STATUS_OK)
		shard_set_add(&sizes->shards, link->number);
	mem_free(found);
	buffer_deinit(&cursor);
	return status;
}

/* The shares of all `count` ranks add up to the total. */
static uint64_t
find_share(uint64_t total, unsigned rank, unsigned count)
{
	return total * (rank + 1) / count - total * rank / count;
}

void
move_sizes_assume_equal(struct move_sizes *sizes, const struct shard_link *link)
{
	const struct shard_size size = shard_figures_read_size(link);
	const struct slot_table *table = link->info.table;
	unsigned rank = 0;

	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		if (!slot_table_serves(table, slot))
			continue;
		sizes->slots.keys[slot] =
		    find_share(size.key_count, rank, table->served_count);
		sizes->slots.bytes[slot] =
		    find_share(size.bytes, rank, table->served_count);
		rank++;
	}
	shard_set_add(&sizes->shards, link->number);
}

void
move_sizes_sum(const struct move_sizes *sizes, struct planned_move *move)
{
	move->bytes = move->key_count = 0;
	for (int slot = 0; slot < KEY_SLOTS; slot++) {
		if (!slot_set_has(&move->slots, slot))
			continue;
		move->bytes += sizes->slots.bytes[slot];
		move->key_count += sizes->slots.keys[slot];
	}
}
