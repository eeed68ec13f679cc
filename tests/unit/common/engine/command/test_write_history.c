/* Range checks, as a write sink decides them. */
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/range_check.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/command/write_history.h"
#include "tests/support/suite.h"

#define DATABASE 3

struct sink {
	struct write_history history;
	struct batch_builder builder; /* the open batch */
	uint64_t position; /* of the last batch */
};

static void
sink_deinit(struct sink *sink)
{
	write_history_deinit(&sink->history);
	batch_builder_deinit(&sink->builder);
}

static struct command
put_of(uint8_t database, const char *key)
{
	return (struct command){.op = COMMAND_PUT,
	    .database = database,
	    .key = slice_of_string(key)};
}

static struct command
deletion_of(uint8_t database, const char *start, const char *end)
{
	return (struct command){.op = COMMAND_DELETE_RANGE,
	    .database = database,
	    .key = slice_of_string(start),
	    .value = slice_of_string(end)};
}

static void
add_write(struct sink *sink, struct command command)
{
	CU_ASSERT_FATAL(batch_builder_add(&sink->builder, &command));
	batch_builder_end_group(&sink->builder);
}

/* Begins a group that has read the keys from "b" up to "d". */
static void
add_check(struct sink *sink, uint64_t snapshot)
{
	const struct key_range range = {
	    slice_of_string("b"), slice_of_string("d")};
	struct range_check check = {0};
	struct buffer ranges = {0};
	struct buffer key = {0};
	struct command command;

	*(sink->history.uses_indexes ? &check.snapshot.index
				     : &check.snapshot.sequence) = snapshot;
	range_list_add(&ranges, DATABASE, &range);
	check.ranges = buffer_slice(&ranges);
	command = range_check_encode(&check, &key);
	CU_ASSERT_FATAL(batch_builder_add(&sink->builder, &command));
	buffer_deinit(&ranges);
	buffer_deinit(&key);
}

/* Logs the open batch. Returns a bit for each range check that holds. */
static unsigned
log_batch(struct sink *sink)
{
	static const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct slice built = batch_builder_finish(&sink->builder, &origin, 0);
	uint8_t *bytes = mem_dup(built.data, built.size);
	struct batch_cursor cursor;
	struct command command;
	struct batch batch;
	struct error err;
	unsigned verdicts = 0;
	unsigned count = 0;
	bool group_end;

	ASSERT_OK(batch_decode(built, &batch, &err), &err);
	if (write_history_advance(
		&sink->history, ++sink->position, batch.has_range_check))
		write_history_add(&sink->history, &batch, bytes);
	ASSERT_OK(
	    batch_decode(slice_of(bytes, built.size), &batch, &err), &err);
	cursor = batch_cursor_at_start(&batch);
	while (batch_cursor_next(&cursor, &command, &group_end))
		if (command.op == COMMAND_CHECK &&
		    command.database == SYSTEM_DATABASE)
			verdicts |=
			    (unsigned)(command.flags == COMMAND_IF_ABSENT)
			    << count++;
	mem_free(bytes);
	batch_builder_reset(&sink->builder);
	return verdicts;
}

static bool
commits(struct sink *sink, uint64_t snapshot)
{
	add_check(sink, snapshot);
	add_write(sink, put_of(0, "result"));
	return log_batch(sink) == 1;
}

/* Returns true if the write fails a transaction that began before it. */
static bool
conflicts(struct command write)
{
	struct sink sink = {0};
	bool has_committed;

	CU_ASSERT_TRUE(commits(&sink, 0));
	add_write(&sink, write);
	(void)log_batch(&sink);
	has_committed = commits(&sink, 1);
	CU_ASSERT_TRUE(commits(&sink, 2));
	sink_deinit(&sink);
	return !has_committed;
}

static void
only_writes_to_the_range_conflict(void)
{
	struct command step = {.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .delta = SLOTS_ACQUIRE};
	struct command read = put_of(DATABASE, "c");

	CU_ASSERT_TRUE(conflicts(put_of(DATABASE, "b")));
	CU_ASSERT_TRUE(conflicts(put_of(DATABASE, "czz")));
	CU_ASSERT_FALSE(conflicts(put_of(DATABASE, "azz")));
	CU_ASSERT_FALSE(conflicts(put_of(DATABASE, "d")));
	CU_ASSERT_FALSE(conflicts(put_of(DATABASE + 1, "c")));
	CU_ASSERT_TRUE(conflicts(deletion_of(DATABASE, "a", "b0")));
	CU_ASSERT_TRUE(conflicts(deletion_of(DATABASE, "", "")));
	CU_ASSERT_TRUE(conflicts(deletion_of(0, "", "")));
	CU_ASSERT_FALSE(conflicts(deletion_of(DATABASE, "a", "b")));
	CU_ASSERT_FALSE(conflicts(deletion_of(DATABASE, "d", "")));
	CU_ASSERT_FALSE(conflicts(deletion_of(0, "a", "")));
	CU_ASSERT_TRUE(conflicts(step));
	step.delta = SLOTS_PURGE;
	CU_ASSERT_FALSE(conflicts(step));
	read.op = COMMAND_CHECK;
	CU_ASSERT_FALSE(conflicts(read));
}

static void
groups_of_one_batch_conflict_unless_they_failed(void)
{
	struct sink sink = {0};

	for (unsigned i = 0; i < 2; i++) {
		add_check(&sink, 0);
		add_write(&sink, put_of(DATABASE, "c"));
	}
	CU_ASSERT_EQUAL(log_batch(&sink), 1);
	add_check(&sink, 0);
	add_write(&sink, put_of(DATABASE, "c"));
	add_check(&sink, 1);
	add_write(&sink, put_of(DATABASE, "c"));
	CU_ASSERT_EQUAL(log_batch(&sink), 2);
	sink_deinit(&sink);
}

static void
a_snapshot_outside_the_history_fails(void)
{
	struct sink sink = {.position = 10};

	write_history_reset(&sink.history, true, sink.position);
	CU_ASSERT_FALSE(commits(&sink, 9));
	CU_ASSERT_TRUE(commits(&sink, 10));
	CU_ASSERT_FALSE(commits(&sink, sink.position + 1));

	/* No key is recorded before the first check. */
	write_history_reset(&sink.history, true, sink.position);
	add_write(&sink, put_of(0, "other"));
	(void)log_batch(&sink);
	CU_ASSERT_EQUAL(sink.history.newer.capacity, 0);
	CU_ASSERT_FALSE(commits(&sink, sink.position - 1));
	CU_ASSERT_TRUE(commits(&sink, sink.position - 1));
	sink_deinit(&sink);
}

/* Writes other keys, which take a little over half a generation. */
static void
write_half_generation(struct sink *sink)
{
	for (unsigned i = 0; i < WRITE_HISTORY_BYTES / 2 / 31; i++)
		add_write(sink, put_of(0, "sixteen bytes..."));
	(void)log_batch(sink);
}

static void
old_writes_are_dropped_and_recording_ends(void)
{
	struct sink sink = {0};

	CU_ASSERT_TRUE(commits(&sink, 0));
	add_write(&sink, put_of(DATABASE, "c"));
	(void)log_batch(&sink);
	for (unsigned i = 0; i < 4; i++) {
		write_half_generation(&sink);
		CU_ASSERT_FALSE(commits(&sink, 1));
		CU_ASSERT_EQUAL(commits(&sink, 2), i < 3);
	}
	CU_ASSERT_TRUE(commits(&sink, sink.position - 3));
	for (unsigned i = 0; i < 4; i++)
		write_half_generation(&sink);
	CU_ASSERT_FALSE(sink.history.is_recording);
	CU_ASSERT_EQUAL(
	    sink.history.newer.capacity + sink.history.older.capacity, 0);
	sink_deinit(&sink);
}

#define RANGES_MAX (3 * RANGE_LIST_COUNT_MAX)
#define KEY_ROOM (RANGE_BOUND_BYTES_MAX + 4)

/* Long keys differ only around the size at which bounds are cut. */
static struct slice
random_key(struct rng *rng, size_t common_bytes, uint8_t key[KEY_ROOM])
{
	static const uint8_t letters[] = {0, 'a', 'b', 0xff};
	size_t size = common_bytes + rng_below(rng, 5);

	memset(key, 'a', common_bytes);
	for (size_t i = common_bytes; i < size; i++)
		key[i] = letters[rng_below(rng, sizeof(letters))];
	return slice_of(key, size);
}

static void
check_random_list(struct rng *rng, size_t common_bytes, unsigned count)
{
	uint8_t bounds[RANGES_MAX][2][KEY_ROOM];
	struct key_range ranges[RANGES_MAX];
	struct buffer list = {0};

	for (unsigned i = 0; i < count; i++) {
		ranges[i].start = random_key(rng, common_bytes, bounds[i][0]);
		ranges[i].end = random_key(rng, common_bytes, bounds[i][1]);
		range_list_add(&list, (uint8_t)(i % 3), &ranges[i]);
	}
	CU_ASSERT(buffer_size(&list) <=
	    (RANGE_LIST_COUNT_MAX + 3) * (3 + 2 * RANGE_BOUND_BYTES_MAX));
	for (unsigned i = 0; i < 100; i++) {
		uint8_t bytes[KEY_ROOM];
		const struct slice key = random_key(rng, common_bytes, bytes);
		const struct written_keys written = {
		    WRITTEN_KEY, (uint8_t)(i % 3), {.start = key}};
		bool is_inside = false;

		for (unsigned k = i % 3; k < count; k += 3)
			is_inside |= slice_compare(key, ranges[k].start) >= 0 &&
			    (ranges[k].end.size == 0 ||
				slice_compare(key, ranges[k].end) < 0);
		/* Only a short list of short bounds is exact. */
		if (is_inside ||
		    (common_bytes == 0 && count < RANGE_LIST_COUNT_MAX))
			CU_ASSERT_EQUAL_FATAL(
			    range_list_overlaps(buffer_slice(&list), &written),
			    is_inside);
	}
	buffer_deinit(&list);
}

static void
a_list_covers_every_range_that_was_added(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (unsigned i = 0; i < 2000; i++)
		check_random_list(&rng, i % 2 * (RANGE_BOUND_BYTES_MAX - 2),
		    (unsigned)rng_below(&rng, RANGES_MAX));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_writes_to_the_range_conflict),
	    SUITE_CASE(groups_of_one_batch_conflict_unless_they_failed),
	    SUITE_CASE(a_snapshot_outside_the_history_fails),
	    SUITE_CASE(old_writes_are_dropped_and_recording_ends),
	    SUITE_CASE(a_list_covers_every_range_that_was_added),
	};

	return suite_run(
	    "write_history", cases, SUITE_COUNT(cases), argc, argv);
}
