/*
 * test_engine_opaque - a detached opaque value in an engine: what readers, the
 * feed and the offline tools see of it.
 */
#include <string.h>

#include "common/engine/feed/feed_reader.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/view_largest.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/engine/types/chunked_string.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_check.h"
#include "storaged/inspect/db_dump.h"
#include "storaged/inspect/db_repair.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"
#include "tests/support/values/plain_opaque.h"

#define KEY slice_of_string("k")

static struct store_folders folders;
static struct engine_driver driver;
static struct error err;
static uint8_t value[STRING_INLINE_BYTES_MAX + LARGEST_BYTES_MIN] = {
    PLAIN_OPAQUE, 'a', 'b'};
static char lines[4000];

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
start(void)
{
	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	store_folders_identify(&folders, driver.options.store_id);
	send_command(command_enable_chunks());
	send_command(command_enable_apply_v2());
}

static void
finish(void)
{
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
}

static void
put(size_t size)
{
	send_command((struct command){.op = COMMAND_EXTENSION,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .key = KEY,
	    .value = slice_of(value, size),
	    .expiry_ms = 3600000,
	    .delta = EXTENSION_PUT_ANY_TYPE});
}

static void
renew(void)
{
	send_command((struct command){.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .key = KEY,
	    .expiry_ms = 7200000});
}

static struct data_folder *
open_stopped(void)
{
	struct data_folder *folder;

	engine_driver_stop(&driver);
	ASSERT_OK(data_folder_open(folders.data, &folder, &err), &err);
	return folder;
}

static bool
count_value(void *context, const struct db_dump_entry *entry)
{
	CU_ASSERT_EQUAL(entry->type, PLAIN_OPAQUE);
	CU_ASSERT_PTR_NULL(entry->elements);
	CU_ASSERT_TRUE(
	    slice_equal(entry->value, slice_of(value, sizeof(value))));
	++*(unsigned *)context;
	return true;
}

static void
note_finding(void *context, bool is_damage, const char *text)
{
	strncat(lines, text, sizeof(lines) - 1 - strlen(lines));
}

static void
note_repair(void *context, enum db_repair_word word, const char *text)
{
	note_finding(context, true, text);
}

/* Checks the store, and returns the number of its keys. */
static unsigned
check_and_dump(void)
{
	unsigned count = 0;
	const struct db_check_options check = {.on_finding = note_finding};
	const struct db_dump_options dump = {
	    .on_entry = count_value, .context = &count};
	struct data_folder *folder = open_stopped();
	struct db_check_report report;

	ASSERT_OK(db_check_run(folder, &check, &report, &err), &err);
	CU_ASSERT_EQUAL(report.damage_count, 0);
	ASSERT_OK(db_dump_run(folder, &dump, &err), &err);
	data_folder_close(folder);
	return count;
}

/* Removes the files whose paths contain `part`, and repairs the store. */
static void
repair_without(const char *part)
{
	const struct db_repair_options options = {
	    .apply = true, .on_line = note_repair};
	struct data_folder *folder = open_stopped();
	struct path_list files = {0};
	struct db_repair_report report;

	store_files_list_all(&files, folders.data);
	for (size_t i = 0; i < files.count; i++)
		if (strstr(files.paths[i], part) != NULL)
			ASSERT_OK(path_remove(
				      file_system_real(), files.paths[i], &err),
			    &err);
	lines[0] = '\0';
	ASSERT_OK(db_repair_run(folder, &options, &report, &err), &err);
	CU_ASSERT_TRUE(report.damage_count > 0);
	data_folder_close(folder);
}

static void
the_value_and_its_feature_survive_a_kill_and_a_lost_manifest(void)
{
	start();
	CU_ASSERT_FALSE(view_reader_features(driver.reader) & FEATURE_OPAQUE);
	put(sizeof(value));
	CU_ASSERT_EQUAL(check_and_dump(), 1);
	restart();
	renew();
	CU_ASSERT_EQUAL(check_and_dump(), 1);
	restart();
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	repair_without("/manifest-");
	CU_ASSERT_EQUAL(check_and_dump(), 1);
	restart();
	CU_ASSERT_TRUE(view_reader_features(driver.reader) & FEATURE_OPAQUE);
	finish();
}

/* The last renewal puts the metadata into another table than its chunk. */
static void
a_repair_deletes_a_value_whose_bytes_are_lost(void)
{
	struct path_list files = {0};
	const char *newest = "";

	start();
	put(sizeof(value));
	renew();
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	store_files_list(&files, folders.data, "shard-0/tables");
	for (size_t i = 0; i < files.count; i++)
		if (strcmp(files.paths[i], newest) > 0)
			newest = files.paths[i];
	renew();
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	repair_without(newest);
	CU_ASSERT_PTR_NOT_NULL(strstr(lines, "bytes, which are missing"));
	CU_ASSERT_EQUAL(check_and_dump(), 0);
	finish();
}

static void
the_largest_values_are_listed_under_their_keys(void)
{
	const struct large_entry *found;
	struct view_largest *largest;
	bool is_done = false;

	start();
	put(sizeof(value));
	renew();
	ASSERT_OK(view_reader_largest(driver.reader, &largest, &err), &err);
	while (!is_done)
		ASSERT_OK(
		    view_largest_run(largest, NULL, &is_done, &err), &err);
	CU_ASSERT_EQUAL_FATAL(view_largest_found(largest, &found), 1);
	CU_ASSERT_TRUE(slice_equal(found->key, KEY));
	view_largest_close(largest);
	finish();
}

static struct change
next_change(struct feed_reader *reader)
{
	struct change change = {0};
	uint64_t sequence;

	CU_ASSERT_EQUAL(
	    feed_reader_next(reader, &change, &sequence), FEED_CHANGE);
	CU_ASSERT_TRUE(slice_equal(change.key, KEY));
	CU_ASSERT_EQUAL(change.type, PLAIN_OPAQUE);
	return change;
}

static void
the_feed_has_an_inline_value_but_no_metadata(void)
{
	char folder[PATH_BYTES_MAX];
	struct feed_reader *reader;
	struct change change;
	struct feed *feed;
	uint64_t sequence;

	start();
	driver.options.feed_bytes = 1u << 20;
	restart();
	path_join(folder, folders.runtime, "shard-0");
	ASSERT_OK(feed_open(folder, &feed, &err), &err);
	manual_clock_advance(&driver.clock, 200);
	ASSERT_OK(engine_tick(driver.engine, &err), &err);
	CU_ASSERT_TRUE_FATAL(feed_is_live(feed, &sequence));
	CU_ASSERT_TRUE_FATAL(feed_reader_open(feed, sequence, &reader));
	put(3);
	put(sizeof(value));
	renew();
	change = next_change(reader);
	CU_ASSERT_EQUAL(change.op, COMMAND_EXTENSION);
	CU_ASSERT_EQUAL(change.variant, CHANGE_WITH_DEADLINE);
	CU_ASSERT_TRUE(slice_equal(change.value, slice_of(value, 3)));
	(void)next_change(reader);
	change = next_change(reader);
	CU_ASSERT_EQUAL(change.op, COMMAND_EXPIRE);
	CU_ASSERT_FALSE(change.has_value);
	feed_reader_close(reader);
	feed_close(feed);
	finish();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		the_value_and_its_feature_survive_a_kill_and_a_lost_manifest),
	    SUITE_CASE(a_repair_deletes_a_value_whose_bytes_are_lost),
	    SUITE_CASE(the_largest_values_are_listed_under_their_keys),
	    SUITE_CASE(the_feed_has_an_inline_value_but_no_metadata),
	};

	log_open("test", LOG_ERROR);
	return suite_run(
	    "engine_opaque", cases, SUITE_COUNT(cases), argc, argv);
}
