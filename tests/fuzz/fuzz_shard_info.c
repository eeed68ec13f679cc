/* A slot table encodes to the same bytes, and a map of a row has every slot. */
#include "common/engine/shard/shard_message.h"
#include "common/engine/shard/shard_report.h"
#include "common/engine/shard/slot_sizes.h"
#include "tests/fuzz/fuzz.h"

static void
check_table(struct slice input)
{
	struct buffer again = {0};
	struct slot_table *table;
	struct error err;

	if (slot_table_decode(input, &table, &err) != STATUS_OK)
		return;
	slot_table_encode(table, &again);
	CHECK(slice_equal(buffer_slice(&again), input));
	slot_table_close(table);
	buffer_deinit(&again);
}

static void
check_info(struct slice input)
{
	struct shard_map map = {0};
	struct shard_info info;
	struct slot_run run = {.last = -1};
	struct error err;
	unsigned owned_count = 0;

	if (shard_info_decode(input, &info, &err) != STATUS_OK)
		return;
	shard_map_put(&map, &info);
	while (run.last + 1 < KEY_SLOTS) {
		run = shard_map_run(&map, run.last + 1);
		if (run.owner != NULL)
			owned_count += (unsigned)(run.last - run.first + 1);
	}
	CHECK(owned_count == map.shards[0].table->served_count);
	shard_map_deinit(&map);
}

static void
check_report(struct slice input)
{
	struct shard_report report;
	struct buffer again = {0};
	struct error err;

	if (shard_report_decode(input, &report, &err) != STATUS_OK)
		return;
	CHECK(report.self < report.info.node_count);
	shard_report_encode(&report, &again);
	shard_report_deinit(&report);
	CHECK(shard_report_decode(buffer_slice(&again), &report, &err) ==
	    STATUS_OK);
	shard_report_deinit(&report);
	buffer_deinit(&again);
}

static void
check_messages(struct slice input)
{
	struct shard_message message;
	size_t size = input.size;

	for (; shard_message_decode(&input, &message); size = input.size)
		CHECK(message.channel.size + message.text.size <
		    size - input.size);
}

static void
check_sizes(struct slice input)
{
	static struct slot_sizes sum;
	size_t size = input.size;

	CHECK(!slot_sizes_add_encoded(&sum, &input) || input.size < size);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	check_table(slice_of(data, size));
	check_info(slice_of(data, size));
	check_report(slice_of(data, size));
	check_messages(slice_of(data, size));
	check_sizes(slice_of(data, size));
	return 0;
}
