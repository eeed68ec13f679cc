/*
 * test_engine_shard - an engine that becomes a shard: the jump of its
 * sequences, and what readers, the feed and the offline tools see of its slots.
 */
#include <string.h>

#include "common/engine/command/sequence_jump.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/lsm/view/view_largest.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/engine/shard/slot_table.h"
#include "kvctl/backup/bucket/provenance.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_check.h"
#include "storaged/inspect/db_dump.h"
#include "storaged/inspect/db_repair.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

/* The slot of "b" is 3300, and that of "a" is 15495. */
#define LOWER_HALF_LAST 8191
#define SHARD 255u
#define JUMPED ((SHARD - 1) * SHARD_SEQUENCES)

static struct store_folders folders;
static struct engine_driver driver;
static struct error err;
static char seen[2000];

static void
start(void)
{
	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	store_folders_identify(&folders, driver.options.store_id);
}

static void
finish(void)
{
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
}

/* As after a kill: nothing is flushed first. */
static void
restart(void)
{
	engine_driver_stop(&driver);
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	ASSERT_OK(view_reader_refresh(driver.reader, &err), &err);
}

static void
send_command(struct command command)
{
	ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
	ASSERT_OK(view_reader_refresh(driver.reader, &err), &err);
}

static void
put(uint8_t database, const char *key)
{
	static const uint8_t value[LARGEST_BYTES_MIN + 1];

	send_command((struct command){.op = COMMAND_PUT,
	    .database = database,
	    .key = slice_of_string(key),
	    .value = slice_of(value, sizeof(value))});
}

/* The shard serves the lower half of the slots, and the upper has `state`. */
static void
assign(enum slot_state state, uint64_t epoch)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct slot_table *table = slot_table_create(deployment, SHARD, 7);
	struct buffer bytes = {0};

	slot_table_set(
	    table, &(struct slot_range){0, LOWER_HALF_LAST, SLOTS_SERVED, 1});
	slot_table_set(table,
	    &(struct slot_range){
		LOWER_HALF_LAST + 1, KEY_SLOTS - 1, state, epoch});
	slot_table_encode(table, &bytes);
	send_command((struct command){.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .value = buffer_slice(&bytes),
	    .delta = SLOTS_ASSIGN});
	buffer_deinit(&bytes);
	slot_table_close(table);
}

/* Leaves "b" served, and "a" stored but foreign. */
static void
start_with_foreign_key(void)
{
	start();
	assign(SLOTS_SERVED, 1);
	put(0, "a");
	put(0, "b");
	assign(SLOTS_RELEASED, 1);
}

static uint64_t
sequence_of(const char *key)
{
	struct entry entry;
	enum lookup found;

	ASSERT_OK(view_reader_get(driver.reader, slice_of_string(key), &entry,
		      &found, &err),
	    &err);
	CU_ASSERT_EQUAL_FATAL(found, LOOKUP_FOUND);
	return entry.sequence;
}

static void
note(struct slice text)
{
	strncat(seen, (const char *)text.data,
	    text.size < sizeof(seen) - 1 - strlen(seen) ? text.size : 0);
}

/* Returns the keys from "a" to "z" that a scan shows, concatenated. */
static const char *
scan_keys(struct view_reader *reader)
{
	static const struct view_scan_limits limits = {
	    .entries_max = 10, .bytes_max = SIZE_MAX, .steps_max = 100};
	const struct key_spaces spaces = view_reader_spaces(reader);
	struct view_scan_page page;
	struct view_scan *scan;

	ASSERT_OK(view_reader_scan(reader, slice_of_string("a"),
		      slice_of_string("z"), &scan, &err),
	    &err);
	view_scan_hide_foreign(scan, view_reader_slots(reader), &spaces);
	ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
	seen[0] = '\0';
	for (size_t i = 0; i < page.count; i++)
		note(page.entries[i].key);
	view_scan_close(scan);
	return seen;
}

static void
the_jump_survives_recovery_and_a_flush(void)
{
	start();
	put(0, "a");
	assign(SLOTS_SERVED, 1);
	CU_ASSERT_EQUAL(view_reader_sequence(driver.reader), JUMPED);
	put(0, "b");
	CU_ASSERT_EQUAL(sequence_of("b"), JUMPED + 2);
	restart();
	CU_ASSERT_EQUAL(view_reader_sequence(driver.reader), JUMPED + 2);
	assign(SLOTS_SERVED, 2);
	put(0, "c");
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	ASSERT_OK(engine_settle(driver.engine, &err), &err);
	restart();
	CU_ASSERT_TRUE(sequence_of("a") < 10);
	CU_ASSERT_EQUAL(sequence_of("b"), JUMPED + 2);
	CU_ASSERT_EQUAL(sequence_of("c"), JUMPED + 6);
	finish();
}

static void
a_reader_has_the_table_of_its_view(void)
{
	struct view_reader *pinned;

	start();
	put(0, "a");
	put(0, "b");
	CU_ASSERT_PTR_NULL(view_reader_slots(driver.reader));
	assign(SLOTS_SERVED, 1);
	pinned = view_reader_pin(driver.reader);
	assign(SLOTS_RELEASED, 1);
	CU_ASSERT_STRING_EQUAL(scan_keys(driver.reader), "b");
	CU_ASSERT_STRING_EQUAL(scan_keys(pinned), "ab");
	CU_ASSERT_TRUE(
	    view_reader_is_foreign(driver.reader, slice_of_string("a")));
	CU_ASSERT_FALSE(view_reader_is_foreign(pinned, slice_of_string("a")));
	view_reader_close(pinned);
	assign(SLOTS_SERVED, 2);
	CU_ASSERT_STRING_EQUAL(scan_keys(driver.reader), "ab");
	finish();
}

/* The reader misses a change, which the next engine finds only in a table. */
static void
a_reader_follows_the_table_across_a_restart(void)
{
	struct view_reader *reader;

	start_with_foreign_key();
	reader = driver.reader;
	driver.reader = NULL;
	restart();
	ASSERT_OK(view_reader_refresh(reader, &err), &err);
	CU_ASSERT_STRING_EQUAL(scan_keys(reader), "b");
	assign(SLOTS_SERVED, 2);
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	restart();
	ASSERT_OK(view_reader_refresh(reader, &err), &err);
	CU_ASSERT_STRING_EQUAL(scan_keys(reader), "ab");
	view_reader_close(reader);
	finish();
}

static void
the_largest_keys_are_not_foreign(void)
{
	const struct large_entry *found;
	struct view_largest *largest;
	bool is_done = false;

	start_with_foreign_key();
	ASSERT_OK(view_reader_largest(driver.reader, &largest, &err), &err);
	while (!is_done)
		ASSERT_OK(
		    view_largest_run(largest, NULL, &is_done, &err), &err);
	CU_ASSERT_EQUAL_FATAL(view_largest_found(largest, &found), 1);
	CU_ASSERT_TRUE(slice_equal(found->key, slice_of_string("b")));
	view_largest_close(largest);
	finish();
}

/* Returns what a reader that starts before the assignment gets first. */
static enum feed_result
watch_assignment(struct feed *feed, enum slot_state state, uint64_t epoch)
{
	struct feed_reader *reader;
	enum feed_result result;
	struct change change;
	uint64_t sequence;

	CU_ASSERT_TRUE_FATAL(feed_is_live(feed, &sequence));
	CU_ASSERT_TRUE_FATAL(feed_reader_open(feed, sequence, &reader));
	assign(state, epoch);
	put(0, "b");
	/* The replay of the journal must not report an old gap again. */
	restart();
	result = feed_reader_next(reader, &change, &sequence);
	feed_reader_close(reader);
	return result;
}

static void
the_feed_has_a_gap_where_the_served_slots_change(void)
{
	char folder[PATH_BYTES_MAX];
	struct feed *feed;

	start();
	driver.options.feed_bytes = 1u << 20;
	restart();
	path_join(folder, folders.runtime, "shard-0");
	ASSERT_OK(feed_open(folder, &feed, &err), &err);
	manual_clock_advance(&driver.clock, 200);
	ASSERT_OK(engine_tick(driver.engine, &err), &err);
	CU_ASSERT_EQUAL(watch_assignment(feed, SLOTS_SERVED, 1), FEED_GAP);
	CU_ASSERT_EQUAL(watch_assignment(feed, SLOTS_SERVED, 2), FEED_CHANGE);
	CU_ASSERT_EQUAL(watch_assignment(feed, SLOTS_RELEASED, 2), FEED_GAP);
	CU_ASSERT_EQUAL(watch_assignment(feed, SLOTS_RELEASED, 3), FEED_CHANGE);
	CU_ASSERT_EQUAL(watch_assignment(feed, SLOTS_SERVED, 4), FEED_GAP);
	feed_close(feed);
	finish();
}

static struct data_folder *
open_stopped(void)
{
	struct data_folder *folder;

	engine_driver_stop(&driver);
	ASSERT_OK(data_folder_open(folders.data, &folder, &err), &err);
	seen[0] = '\0';
	return folder;
}

static bool
note_key(void *context, const struct db_dump_entry *entry)
{
	note(entry->key);
	return true;
}

static void
note_finding(void *context, bool is_damage, const char *text)
{
	note(slice_of_string(text));
}

static void
note_repair(void *context, enum db_repair_word word, const char *text)
{
	note(slice_of_string(text));
}

static struct db_check_report
check_stopped(void)
{
	const struct db_check_options options = {.on_finding = note_finding};
	struct data_folder *folder = open_stopped();
	struct db_check_report report;

	ASSERT_OK(db_check_run(folder, &options, &report, &err), &err);
	data_folder_close(folder);
	return report;
}

static void
a_dump_skips_foreign_keys(void)
{
	const struct db_dump_options options = {.database = DB_DUMP_ALL,
	    .now_ms = driver.clock.now_ms,
	    .on_entry = note_key};
	struct data_folder *folder;

	start_with_foreign_key();
	folder = open_stopped();
	ASSERT_OK(db_dump_run(folder, &options, &err), &err);
	CU_ASSERT_STRING_EQUAL(seen, "b");
	data_folder_close(folder);
	finish();
}

static void
a_check_reports_the_table(void)
{
	struct db_check_report report;

	start_with_foreign_key();
	report = check_stopped();
	CU_ASSERT_EQUAL(report.damage_count, 0);
	CU_ASSERT_EQUAL(report.last_sequence, JUMPED + 6);
	CU_ASSERT_PTR_NOT_NULL(strstr(seen, "shard 255"));
	restart();
	put(SYSTEM_DATABASE, SLOTS_KEY);
	CU_ASSERT_EQUAL(check_stopped().damage_count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(seen, "slot table is malformed"));
	finish();
}

static void
the_provenance_has_the_journals_table_and_own_keys(void)
{
	struct provenance provenance;

	start_with_foreign_key();
	put(0, "{b}2");
	engine_driver_stop(&driver);
	provenance_inspect(folders.data, &provenance);
	CU_ASSERT_TRUE(provenance.is_recorded);
	CU_ASSERT_PTR_NOT_NULL_FATAL(provenance.table);
	CU_ASSERT_EQUAL(provenance.table->shard, SHARD);
	CU_ASSERT_EQUAL(provenance.table->served_count, LOWER_HALF_LAST + 1);
	CU_ASSERT_EQUAL(provenance.key_count, 2);
	CU_ASSERT_EQUAL(provenance.instance_id, 0);
	provenance_deinit(&provenance);
	finish();
}

static void
a_rebuilt_manifest_keeps_the_table_and_the_jump(void)
{
	const struct db_repair_options options = {
	    .apply = true, .on_line = note_repair};
	struct path_list files = {0};
	struct db_repair_report report;
	struct data_folder *folder;

	start_with_foreign_key();
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	folder = open_stopped();
	store_files_list(&files, folders.data, "shard-0");
	for (size_t i = 0; i < files.count; i++)
		if (strstr(files.paths[i], "/manifest-") != NULL)
			ASSERT_OK(path_remove(
				      file_system_real(), files.paths[i], &err),
			    &err);
	ASSERT_OK(db_repair_run(folder, &options, &report, &err), &err);
	data_folder_close(folder);
	CU_ASSERT_PTR_NOT_NULL(strstr(seen, "kvctl shard rejoin"));
	restart();
	CU_ASSERT_STRING_EQUAL(scan_keys(driver.reader), "b");
	CU_ASSERT_TRUE(view_reader_sequence(driver.reader) >= JUMPED + 6);
	finish();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_jump_survives_recovery_and_a_flush),
	    SUITE_CASE(a_reader_has_the_table_of_its_view),
	    SUITE_CASE(a_reader_follows_the_table_across_a_restart),
	    SUITE_CASE(the_largest_keys_are_not_foreign),
	    SUITE_CASE(the_feed_has_a_gap_where_the_served_slots_change),
	    SUITE_CASE(a_dump_skips_foreign_keys),
	    SUITE_CASE(a_check_reports_the_table),
	    SUITE_CASE(the_provenance_has_the_journals_table_and_own_keys),
	    SUITE_CASE(a_rebuilt_manifest_keeps_the_table_and_the_jump),
	};

	return suite_run("engine_shard", cases, SUITE_COUNT(cases), argc, argv);
}
