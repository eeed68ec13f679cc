/*
 * The golden files of tests/golden: one of each format in storaged/FORMAT.md
 * and common/engine/command/FORMAT.md but tables, which common/engine/lsm/table
 * tests. What they hold encodes to their very bytes, and they decode to it.
 * They change only with a format's version. With GOLDEN_WRITE=1 they are
 * written anew.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/bundle.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "common/engine/journal/journal.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/os/file.h"
#include "common/store/store_identity.h"
#include "common/engine/types/elements.h"
#include "common/engine/apply/apply.h"
#include "storaged/manifest/edit.h"
#include "storaged/manifest/manifest.h"
#include "tests/support/apply/map_store.h"
#include "tests/support/golden.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define CLOCK_MS 1700000000000
#define CONTROL_KNOWN_BYTES 128

static const uint8_t store_id[16] = "0123456789abcdef";

static void
read_file(const char *path, struct buffer *out)
{
	struct error err;

	ASSERT_OK(file_read_whole(file_system_real(), path, 1 << 20, out, &err),
	    &err);
}

static void
build_batch(struct batch_builder *builder, struct slice *bytes)
{
	static const struct command commands[] = {
	    {.op = COMMAND_PUT,
		.key = {(const uint8_t *)"k", 1},
		.value = {(const uint8_t *)"value", 5}},
	    {.op = COMMAND_PUT,
		.flags = COMMAND_EXPIRY_RELATIVE,
		.key = {(const uint8_t *)"t", 1},
		.value = {(const uint8_t *)"7", 1},
		.expiry_ms = 60000},
	    {.op = COMMAND_INCREMENT,
		.key = {(const uint8_t *)"t", 1},
		.delta = -9},
	    {.op = COMMAND_DELETE,
		.flags = COMMAND_RETURN_OLD,
		.key = {(const uint8_t *)"k", 1}},
	    {.op = COMMAND_EXPIRE,
		.flags = COMMAND_EXPIRY_ABSOLUTE | COMMAND_EXPIRE_IF_SOME,
		.key = {(const uint8_t *)"t", 1},
		.expiry_ms = CLOCK_MS + 5},
	    {.op = COMMAND_PERSIST, .key = {(const uint8_t *)"absent", 6}},
	    {.op = COMMAND_PUT,
		.flags = COMMAND_IF_SEQUENCE,
		.key = {(const uint8_t *)"c", 1},
		.sequence = 99},
	    {.op = COMMAND_DELETE_RANGE,
		.key = {(const uint8_t *)"a", 1},
		.value = {(const uint8_t *)"b", 1}},
	};
	struct batch_origin origin = {{7}, 1, 0};

	for (size_t i = 0; i < SUITE_COUNT(commands); i++) {
		CU_ASSERT_TRUE_FATAL(batch_builder_add(builder, &commands[i]));
		/* The third group has two. */
		if (i != 2)
			batch_builder_end_group(builder);
	}
	*bytes = batch_builder_finish(builder, &origin, CLOCK_MS);
}

static void
apply_bytes(struct apply *apply, struct map_store *map, struct slice bytes,
    uint64_t sequence, struct apply_result *result)
{
	struct batch batch;
	struct error err;

	ASSERT_OK(batch_decode(bytes, &batch, &err), &err);
	ASSERT_OK(
	    apply_batch(apply, &batch, sequence, &map->store, result, &err),
	    &err);
	CU_ASSERT_EQUAL(result->verdict, WRITERS_NEW);
}

static void
check_reply(struct slice bytes)
{
	struct reply_command command;
	struct reply_cursor cursor;
	struct reply_group group;
	struct reply reply;
	struct error err;
	unsigned applied = 0;
	unsigned failed = 0;

	ASSERT_OK(reply_decode(bytes, &reply, &err), &err);
	CU_ASSERT_EQUAL(reply.first_sequence, 2);
	cursor = reply_cursor_at_start(&reply);
	while (reply_cursor_next_group(&cursor, &group)) {
		applied += group.result == GROUP_APPLIED;
		failed += group.result == GROUP_CONDITION_FAILED;
		if (!reply_cursor_next_command(&cursor, &command))
			continue;
		if (command.has_integer)
			CU_ASSERT_EQUAL(command.integer, -2);
	}
	CU_ASSERT_EQUAL(applied, 6);
	CU_ASSERT_EQUAL(failed, 1);
}

static void
batch_reply_and_applied_state(void)
{
	struct batch_builder builder = {0};
	struct batch_builder first = {0};
	struct batch_origin origin = {{7}, 0, 0};
	struct buffer state = {0};
	struct apply_result result;
	struct apply *apply = apply_create();
	struct apply *again;
	struct map_store map;
	struct slice bytes;
	struct error err;

	map_store_init(&map);
	apply_bytes(apply, &map,
	    batch_builder_finish(&first, &origin, CLOCK_MS - 1), 1, &result);
	build_batch(&builder, &bytes);
	golden_compare("batch", bytes);
	apply_bytes(apply, &map, bytes, 2, &result);
	check_reply(result.reply);
	golden_compare("reply", result.reply);
	apply_encode(apply, &state);
	golden_compare("applied-state", buffer_slice(&state));
	ASSERT_OK(apply_decode(buffer_slice(&state), &again, &err), &err);
	CU_ASSERT_EQUAL(apply_clock_ms(again), CLOCK_MS);
	CU_ASSERT_EQUAL(apply_writer_count(again), 1);
	apply_close(again);
	apply_close(apply);
	map_store_deinit(&map);
	buffer_deinit(&state);
	batch_builder_deinit(&first);
	batch_builder_deinit(&builder);
}

/*
 * Applies the first batch of a writer to an empty store, and compares it and
 * what it leaves. The state is read back, for the caller to close.
 */
static struct apply *
compare_first_batch(struct batch_builder *builder, const char *batch_name,
    const char *state_name, struct map_store *map)
{
	struct batch_builder registration = {0};
	struct batch_origin origin = {{7}, 0, 0};
	struct buffer state = {0};
	struct apply_result result;
	struct apply *apply = apply_create();
	struct apply *again;
	struct slice bytes;
	struct error err;

	apply_bytes(apply, map,
	    batch_builder_finish(&registration, &origin, CLOCK_MS - 1), 1,
	    &result);
	origin.number = 1;
	bytes = batch_builder_finish(builder, &origin, CLOCK_MS);
	golden_compare(batch_name, bytes);
	apply_bytes(apply, map, bytes, 2, &result);
	apply_encode(apply, &state);
	golden_compare(state_name, buffer_slice(&state));
	ASSERT_OK(apply_decode(buffer_slice(&state), &again, &err), &err);
	apply_close(apply);
	buffer_deinit(&state);
	batch_builder_deinit(&registration);
	return again;
}

/* What a second database makes of them. */
static void
batch_and_applied_state_with_databases(void)
{
	const struct command command = {.op = COMMAND_PUT,
	    .database = 1,
	    .key = slice_of_string("k"),
	    .value = slice_of_string("v")};
	struct batch_builder builder = {0};
	struct apply *again;
	struct map_store map;

	map_store_init(&map);
	CU_ASSERT_TRUE(batch_builder_add(&builder, &command));
	batch_builder_end_group(&builder);
	again = compare_first_batch(
	    &builder, "batch-databases", "applied-state-databases", &map);
	CU_ASSERT_EQUAL(apply_spaces(again)->since, 2);
	CU_ASSERT_EQUAL(apply_spaces(again)->mark_bytes, 1);
	CU_ASSERT_EQUAL(features_version(apply_features(again)), 2);
	apply_close(again);
	map_store_deinit(&map);
	batch_builder_deinit(&builder);
}

/*
 * One of each operation, and of each way to fail, by the first rules; members
 * have one letter.
 */
static const struct {
	enum elements_op op;
	enum value_type type;
	const char *key;
	const char *members;
	const char *value;
} lists[] = {
    {ELEMENTS_PUT, VALUE_HASH, "h", "ab", "1"},
    {ELEMENTS_PUT, VALUE_HASH, "h", "cac", "x"},
    {ELEMENTS_PUT_NEW, VALUE_HASH, "h", "b", "2"},
    {ELEMENTS_ADD, VALUE_HASH, "h", "b", "41"},
    {ELEMENTS_ADD_FLOAT, VALUE_HASH, "h", "b", "0.5"},
    {ELEMENTS_ADD, VALUE_HASH, "h", "b", "1"},
    {ELEMENTS_ADD_FLOAT, VALUE_HASH, "h", "c", "1"},
    {ELEMENTS_ADD, VALUE_HASH, "n", "a", "9223372036854775807"},
    {ELEMENTS_ADD, VALUE_HASH, "n", "a", "1"},
    {ELEMENTS_PUT, VALUE_SET, "h", "a", ""},
    {ELEMENTS_PUT, VALUE_SET, "s", "abcdefgh", ""},
    {ELEMENTS_REMOVE, VALUE_SET, "s", "hax", ""},
    {ELEMENTS_TAKE, VALUE_SET, "s", "b", ""},
    {ELEMENTS_TAKE, VALUE_SET, "s", "b", ""},
    {ELEMENTS_POP, VALUE_SET, "s", "", ""},
    {ELEMENTS_READ, VALUE_SET, "s", "", ""},
    {ELEMENTS_READ, VALUE_HASH, "h", "xc", ""},
    {ELEMENTS_REPLACE, VALUE_SET, "n", "z", ""},
};

static void
add_list(struct batch_builder *builder, size_t number)
{
	struct buffer list = {0};
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string(lists[number].key),
	    .delta = 1};

	if (lists[number].op == ELEMENTS_REPLACE) {
		command.flags = COMMAND_EXPIRY_RELATIVE;
		command.expiry_ms = 60000;
	}
	if (lists[number].op == ELEMENTS_POP)
		elements_pop(&list, lists[number].type, 2, 1234567);
	else
		elements_begin(&list, lists[number].op, lists[number].type);
	for (const char *member = lists[number].members; *member != '\0';
	     member++)
		elements_add(&list, slice_of(member, 1),
		    slice_of_string(lists[number].value));
	command.value = buffer_slice(&list);
	CU_ASSERT_TRUE(batch_builder_add(builder, &command));
	batch_builder_end_group(builder);
	buffer_deinit(&list);
}

static void
check_value(struct map_store *map, const char *key, enum value_type type,
    const char *value)
{
	struct entry entry;

	CU_ASSERT_TRUE_FATAL(
	    map_store_find(map, slice_of_string(key), CLOCK_MS, &entry));
	CU_ASSERT_EQUAL(entry.type, type);
	CU_ASSERT_TRUE(slice_equal(entry.value, slice_of_string(value)));
}

/*
 * The state keeps the reply, and so what each list has come to: no release may
 * make anything else of them.
 */
static void
batch_and_applied_state_with_hashes_and_sets(void)
{
	struct batch_builder builder = {0};
	struct apply *again;
	struct map_store map;

	map_store_init(&map);
	for (size_t i = 0; i < SUITE_COUNT(lists); i++)
		add_list(&builder, i);
	again = compare_first_batch(
	    &builder, "batch-types", "applied-state-types", &map);
	CU_ASSERT_EQUAL(features_version(apply_features(again)), 3);
	CU_ASSERT_EQUAL(apply_spaces(again)->mark_bytes, 1);
	check_value(&map, "h", VALUE_HASH, "\1\3\1\1ax\1\4b42.5\1\1cx");
	check_value(&map, "n", VALUE_SET, "\2\1\1z");
	apply_close(again);
	map_store_deinit(&map);
	batch_builder_deinit(&builder);
}

/* Adds a group with a list by the second rules; members are numbered from 0. */
static void
add_large_list(struct batch_builder *builder, const char *key,
    enum elements_op op, enum value_type type, unsigned member_count)
{
	struct buffer list = {0};
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string(key),
	    .delta = LARGE_RULES};

	if (op == ELEMENTS_POP)
		elements_pop(&list, type, member_count, 1234567);
	else
		elements_begin(&list, op, type);
	for (unsigned i = 0; op != ELEMENTS_POP && i < member_count; i++) {
		char member[24];

		snprintf(member, sizeof(member), "member %u", i);
		elements_add(
		    &list, slice_of_string(member), slice_of_string("a value"));
	}
	command.value = buffer_slice(&list);
	CU_ASSERT_TRUE(batch_builder_add(builder, &command));
	batch_builder_end_group(builder);
	buffer_deinit(&list);
}

static void
add_collection(struct batch_builder *builder, uint64_t version)
{
	const struct collection collection = {.version = version,
	    .due_ms = CLOCK_MS | 1,
	    .has_all = true,
	    .is_last = true};
	struct buffer list = {0};

	elements_collect(&list, &collection);
	CU_ASSERT_TRUE(batch_builder_add(builder,
	    &(struct command){.op = COMMAND_ELEMENTS,
		.database = SYSTEM_DATABASE,
		.key = slice_of_string("janitor"),
		.delta = LARGE_RULES,
		.value = buffer_slice(&list)}));
	batch_builder_end_group(builder);
	buffer_deinit(&list);
}

/*
 * Values that grow, shrink, move and go. All replicas must have the same heads
 * and buckets, so the entries are compared, too.
 */
static void
batch_applied_state_and_entries_with_large_values(void)
{
	static const struct command move[] = {
	    {.op = COMMAND_COPY,
		.key = {(const uint8_t *)"moved", 5},
		.value = {(const uint8_t *)"s", 1}},
	    {.op = COMMAND_DELETE, .key = {(const uint8_t *)"s", 1}},
	    {.op = COMMAND_DELETE, .key = {(const uint8_t *)"gone", 4}},
	};
	/* The batch has sequence 2, and each command one more. */
	const uint64_t gone_version = 10;
	struct batch_builder builder = {0};
	struct buffer entries = {0};
	struct apply *again;
	struct map_store map;

	map_store_init(&map);
	add_large_list(&builder, "h", ELEMENTS_PUT, VALUE_HASH, 400);
	add_large_list(&builder, "s", ELEMENTS_PUT, VALUE_SET, 500);
	add_large_list(&builder, "s", ELEMENTS_REMOVE, VALUE_SET, 450);
	add_large_list(&builder, "h", ELEMENTS_POP, VALUE_HASH, 7);
	add_large_list(&builder, "h", ELEMENTS_PUT, VALUE_HASH, 700);
	add_large_list(&builder, "h", ELEMENTS_READ, VALUE_HASH, 9);
	add_large_list(&builder, "h", ELEMENTS_READ, VALUE_HASH, 0);
	add_large_list(&builder, "gone", ELEMENTS_PUT, VALUE_HASH, 300);
	for (size_t i = 0; i < SUITE_COUNT(move); i++) {
		CU_ASSERT_TRUE(batch_builder_add(&builder, &move[i]));
		if (i > 0)
			batch_builder_end_group(&builder);
	}
	add_collection(&builder, gone_version);
	again = compare_first_batch(
	    &builder, "batch-large", "applied-state-large", &map);
	CU_ASSERT_EQUAL(features_version(apply_features(again)), 4);
	map_store_dump(&map, CLOCK_MS, &entries);
	golden_compare("entries-large", buffer_slice(&entries));
	apply_close(again);
	buffer_deinit(&entries);
	map_store_deinit(&map);
	batch_builder_deinit(&builder);
}

static void
bundle(void)
{
	static const struct batch_origin origin = {{7}, 0, 0};
	struct batch_builder registration = {0};
	struct batch_builder batch = {0};
	struct bundle_builder builder = {0};
	struct bundle bundle = {0};
	struct slice bytes;
	struct error err;

	build_batch(&batch, &bytes);
	CU_ASSERT_TRUE(bundle_builder_add(&builder,
	    batch_builder_finish(&registration, &origin, CLOCK_MS - 1)));
	CU_ASSERT_TRUE(bundle_builder_add(&builder, bytes));
	bytes = bundle_builder_finish(&builder, CLOCK_MS + 7);
	golden_compare("bundle", bytes);
	ASSERT_OK(bundle_decode(bytes, &bundle, &err), &err);
	CU_ASSERT_EQUAL(bundle.stamp_ms, CLOCK_MS + 7);
	CU_ASSERT_EQUAL(bundle.batch_count, 2);
	bundle_deinit(&bundle);
	bundle_builder_deinit(&builder);
	batch_builder_deinit(&registration);
	batch_builder_deinit(&batch);
}

static enum status
count_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	*(uint64_t *)context +=
	    first_sequence * 100 + count * 10 + payload.size;
	return STATUS_OK;
}

static void
journal_segment(void)
{
	struct journal_recovery recovery;
	struct journal_options options = {.fs = file_system_real(),
	    .store_id = store_id,
	    .shard = 0,
	    .segment_bytes = 4096};
	struct scratch scratch;
	struct journal *journal;
	struct buffer bytes = {0};
	struct error err;
	uint64_t sum = 0;

	scratch_init(&scratch);
	options.directory = scratch.path;
	ASSERT_OK(journal_open(&options, 0, count_record, &sum, &recovery,
		      &journal, &err),
	    &err);
	ASSERT_OK(
	    journal_append(journal, 1, 2, slice_of("one", 3), &err), &err);
	ASSERT_OK(journal_commit(journal, true, &err), &err);
	ASSERT_OK(
	    journal_append(journal, 3, 1, slice_of("the second", 10), &err),
	    &err);
	ASSERT_OK(journal_commit(journal, true, &err), &err);
	journal_close(journal);
	read_file(scratch_path(&scratch, "0000000000000001.log"), &bytes);
	golden_compare("journal", buffer_slice(&bytes));
	ASSERT_OK(journal_open(&options, 0, count_record, &sum, &recovery,
		      &journal, &err),
	    &err);
	CU_ASSERT_EQUAL(sum, 100 + 20 + 3 + 300 + 10 + 10);
	CU_ASSERT_FALSE(recovery.torn);
	journal_close(journal);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

static struct table_file *
make_table(uint64_t number, unsigned level, const char *first, const char *last)
{
	struct table_summary summary = {.number = number,
	    .size_bytes = 5000 + number,
	    .entry_count = 300,
	    .tombstone_count = 4,
	    .range_count = level == 0,
	    .raw_bytes = 70000,
	    .sequence_min = 10 * number,
	    .sequence_max = 10 * number + 9,
	    .expiring_count = 7,
	    .deadline_min = 77,
	    .deadline_max = 990000,
	    .deadlines = {2, {{80, 3, 300}, {990000, 7, 777}}},
	    .last_unbounded = level == 0};

	buffer_append_slice(&summary.first_key, slice_of_string(first));
	buffer_append_slice(&summary.last_key, slice_of_string(last));
	return table_file_create(&summary, COMPRESSION_LZ4, level);
}

static void
append_edits(struct manifest *manifest)
{
	struct table_file *tables[] = {
	    make_table(12, 0, "a", "m"), make_table(11, 3, "", "zz")};
	struct recovery_point point = {.sequence = 200, .clock_ms = CLOCK_MS};
	const uint64_t removed = 12;
	struct edit edit = {
	    .added = tables, .added_count = 2, .recovery = &point};
	struct error err;

	buffer_append(&point.writers, "state", 5);
	ASSERT_OK(manifest_append(manifest, &edit, &err), &err);
	edit = (struct edit){
	    .removed = &removed, .removed_count = 1, .number_ceiling = 1024};
	ASSERT_OK(manifest_append(manifest, &edit, &err), &err);
	table_file_close(tables[0]);
	table_file_close(tables[1]);
	buffer_deinit(&point.writers);
}

static void
manifest_and_current(void)
{
	struct catalog catalog = {0};
	struct manifest *manifest;
	struct scratch scratch;
	struct buffer bytes = {0};
	struct error err;
	uint64_t number;

	scratch_init(&scratch);
	ASSERT_OK(manifest_open(file_system_real(), scratch.path, store_id,
		      &catalog, &manifest, &err),
	    &err);
	append_edits(manifest);
	manifest_close(manifest);
	read_file(scratch_path(&scratch, "manifest-0000000000000001"), &bytes);
	/* Space may be reserved behind the records. */
	golden_compare("manifest-2", buffer_slice(&bytes));
	/* Version 1 differs only in its header, and is still read. */
	buffer_clear(&bytes, SIZE_MAX);
	read_file(GOLDEN "manifest", &bytes);
	ASSERT_OK(file_put(file_system_real(),
		      scratch_path(&scratch, "manifest-0000000000000001"),
		      buffer_slice(&bytes), &err),
	    &err);
	buffer_clear(&bytes, SIZE_MAX);
	read_file(scratch_path(&scratch, "current"), &bytes);
	golden_compare("current", buffer_slice(&bytes));
	ASSERT_OK(manifest_read(file_system_real(), scratch.path, store_id,
		      &catalog, &number, &err),
	    &err);
	CU_ASSERT_EQUAL(number, 1);
	CU_ASSERT_EQUAL(catalog_table_count(&catalog), 1);
	CU_ASSERT_EQUAL(catalog.recovery.sequence, 200);
	CU_ASSERT_EQUAL(catalog.number_ceiling, 1024);
	CU_ASSERT_EQUAL(catalog.levels[3].tables[0]->summary.number, 11);
	catalog_deinit(&catalog);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

/* Of a store that applies a replicated log. */
static void
edit_with_a_place_in_a_log(void)
{
	struct recovery_point point = {.sequence = 4000,
	    .clock_ms = CLOCK_MS,
	    .applied_index = 700,
	    .applied_term = 12,
	    .applied_batches = 3};
	struct edit edit = {.recovery = &point};
	struct catalog catalog = {0};
	struct buffer bytes = {0};
	struct error err;

	buffer_append(&point.writers, "state", 5);
	edit_encode(&edit, &bytes);
	golden_compare("edit-replicated", buffer_slice(&bytes));
	ASSERT_OK(edit_replay(buffer_slice(&bytes), &catalog, &err), &err);
	CU_ASSERT_EQUAL(catalog.recovery.applied_index, 700);
	CU_ASSERT_EQUAL(catalog.recovery.applied_term, 12);
	CU_ASSERT_EQUAL(catalog.recovery.applied_batches, 3);
	catalog_deinit(&catalog);
	buffer_deinit(&bytes);
	buffer_deinit(&point.writers);
}

static void
view(void)
{
	struct view_description view = {.number = 9,
	    .incarnation = 2,
	    .first_sequence = 300,
	    .store_clock_ms = CLOCK_MS};
	struct view_description again = {0};
	struct view_table table = {.number = 12,
	    .size_bytes = 5012,
	    .sequence_min = 120,
	    .sequence_max = 129,
	    .deadline_min_ms = 77,
	    .first = view_bound_of(slice_of("a", 1)),
	    .last = view_bound_of(
		slice_of_string("a key of more than thirty-two bytes, cut")),
	    .has_ranges = true};
	struct buffer bytes = {0};
	struct error err;

	memcpy(view.store_id, store_id, sizeof(store_id));
	view_description_add_memtable(&view, 31);
	view_description_add_memtable(&view, 30);
	view_description_add_table(&view, &table);
	view_description_encode(&view, &bytes);
	golden_compare("view", buffer_slice(&bytes));
	ASSERT_OK(
	    view_description_decode(buffer_slice(&bytes), &again, &err), &err);
	CU_ASSERT_EQUAL(again.memtables[1], 30);
	CU_ASSERT_EQUAL(again.tables[0].last.key_size, 40);
	view_description_deinit(&view);
	view_description_deinit(&again);
	buffer_deinit(&bytes);
}

static void
control_block(void)
{
	struct control_state state;
	struct control *control;
	struct scratch scratch;
	struct buffer bytes = {0};
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(
	    control_create(file_system_real(),
		scratch_path(&scratch, "control"), 0, store_id, &control, &err),
	    &err);
	control_publish_sequence(control, 700, CLOCK_MS);
	control_publish_view(control, 3);
	control_set_clock_offset(control, -1);
	control_set_write_state(control, CONTROL_WRITES_DELAYED, 250);
	control_close(control);
	read_file(scratch_path(&scratch, "control"), &bytes);
	CU_ASSERT_EQUAL_FATAL(buffer_size(&bytes), 4096);
	golden_compare("control", slice_of(bytes.data, CONTROL_KNOWN_BYTES));
	for (size_t i = CONTROL_KNOWN_BYTES; i < 4096; i++)
		CU_ASSERT_EQUAL(bytes.data[i], 0);
	ASSERT_OK(
	    control_open(scratch_path(&scratch, "control"), 0, &control, &err),
	    &err);
	control_load(control, &state);
	CU_ASSERT_EQUAL(state.published_sequence, 700);
	CU_ASSERT_EQUAL(state.clock_offset_ms, -1);
	CU_ASSERT_EQUAL(state.write_delay_us, 250);
	control_close(control);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

static void
identity(void)
{
	uint8_t bytes[STORE_IDENTITY_BYTES];
	uint8_t id[STORE_ID_BYTES];
	struct error err;

	store_identity_encode(bytes, store_id);
	golden_compare("store", slice_of(bytes, sizeof(bytes)));
	ASSERT_OK(
	    store_identity_decode(slice_of(bytes, sizeof(bytes)), id, &err),
	    &err);
	CU_ASSERT_EQUAL(memcmp(id, store_id, sizeof(id)), 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(batch_reply_and_applied_state),
	    SUITE_CASE(batch_and_applied_state_with_databases),
	    SUITE_CASE(batch_and_applied_state_with_hashes_and_sets),
	    SUITE_CASE(batch_applied_state_and_entries_with_large_values),
	    SUITE_CASE(bundle),
	    SUITE_CASE(journal_segment),
	    SUITE_CASE(manifest_and_current),
	    SUITE_CASE(edit_with_a_place_in_a_log),
	    SUITE_CASE(view),
	    SUITE_CASE(control_block),
	    SUITE_CASE(identity),
	};

	return suite_run("golden", cases, SUITE_COUNT(cases), argc, argv);
}
