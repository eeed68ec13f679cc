/*
 * Batches. What decodes says the same when it is taken apart and built again:
 * to the very byte. The second run has the header made right, which mutations
 * seldom hit.
 */
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/range_check.h"
#include "common/engine/command/write_history.h"
#include "tests/fuzz/batch_repair.h"
#include "tests/fuzz/fuzz.h"

static void
build_again(const struct batch *batch)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct batch_builder builder = {0};
	size_t data_bytes = 0;
	bool reads = false;

	while (cursor.next < cursor.end) {
		const struct batch_mark begun = batch_builder_mark(&builder);
		uint32_t left = batch_cursor_transaction_size(cursor);
		struct command command;
		bool group_end;

		for (; left > 0; left -= group_end) {
			CHECK(batch_cursor_next(&cursor, &command, &group_end));
			reads |= command_reads(&command);
			data_bytes += command.key.size + command.value.size;
			CHECK(batch_builder_add(&builder, &command));
			if (group_end)
				batch_builder_end_group(&builder);
		}
		CHECK(batch_builder_join(&builder, &begun));
	}
	CHECK(reads == batch->reads);
	CHECK(data_bytes == batch->data_bytes);
	CHECK(slice_equal(batch->bytes,
	    batch_builder_finish(&builder, &batch->origin, batch->stamp_ms)));
	batch_builder_deinit(&builder);
}

/* The groups behind the first `skipped` make a batch of their own. */
static void
build_rest(const struct batch *batch, uint32_t skipped)
{
	struct batch_builder builder = {0};
	struct batch rest;
	struct error err;

	batch_builder_add_groups(&builder, batch, skipped, batch->group_count);
	CHECK(batch_decode(batch_builder_finish(
			       &builder, &batch->origin, batch->stamp_ms),
		  &rest, &err) == STATUS_OK);
	CHECK(rest.group_count == batch->group_count - skipped);
	build_again(&rest);
	batch_builder_deinit(&builder);
}

/* Each key also serves as a list of ranges. A verdict keeps the batch valid. */
static void
check_ranges(const struct batch *batch)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	uint8_t *bytes = mem_dup(batch->bytes.data, batch->bytes.size);
	struct write_history history = {0};
	struct written_keys written;
	struct command command;
	struct batch decided;
	struct error err;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end))
		if (written_keys_find(&command, &written))
			(void)range_list_overlaps(command.key, &written);
	CHECK(write_history_advance(&history, 1, true));
	write_history_add(&history, batch, bytes);
	CHECK(batch_decode(slice_of(bytes, batch->bytes.size), &decided,
		  &err) == STATUS_OK);
	write_history_deinit(&history);
	mem_free(bytes);
}

static void
decode(struct slice bytes)
{
	struct batch batch;
	struct error err;

	if (batch_decode(bytes, &batch, &err) != STATUS_OK)
		return;
	CHECK(slice_equal(batch.bytes, bytes));
	build_again(&batch);
	check_ranges(&batch);
	if (batch.group_count > 1)
		build_rest(&batch,
		    1 + bytes.data[bytes.size - 1] % (batch.group_count - 1));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *bytes;

	decode(slice_of(data, size));
	if (size < BATCH_REPAIR_HEADER_BYTES)
		return 0;
	bytes = batch_repair(slice_of(data, size), &size);
	decode(slice_of(bytes, size));
	mem_free(bytes);
	return 0;
}
