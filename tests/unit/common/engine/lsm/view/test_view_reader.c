#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/sync_point.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/store/store_files.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

struct fixture {
	struct scratch scratch;
	struct mini_store store;
	struct view_reader *reader;
};

static struct fixture *
fixture_create(void)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));

	scratch_init(&fixture->scratch);
	mini_open(&fixture->store, fixture->scratch.path);
	fixture->reader = mini_reader(&fixture->store, &clock_system);
	return fixture;
}

static void
fixture_close(struct fixture *fixture)
{
	view_reader_close(fixture->reader);
	mini_close(&fixture->store);
	scratch_deinit(&fixture->scratch);
	mem_free(fixture);
}

static void
put(struct mini_store *store, const char *key, const char *value)
{
	mini_put(store, slice_of_string(key), slice_of_string(value), 0);
}

/* Expects `value`, or absence where it is NULL, without a refresh. */
static void
expect(struct view_reader *reader, const char *key, const char *value)
{
	struct entry entry;
	enum lookup found;
	struct error err;

	ASSERT_OK(
	    view_reader_get(reader, slice_of_string(key), &entry, &found, &err),
	    &err);
	CU_ASSERT_EQUAL_FATAL(found == LOOKUP_FOUND, value != NULL);
	if (found == LOOKUP_FOUND)
		CU_ASSERT_TRUE(
		    slice_equal(entry.value, slice_of_string(value)));
}

static void
refresh(struct view_reader *reader)
{
	struct error err;

	ASSERT_OK(view_reader_refresh(reader, &err), &err);
}

/* Gets a new memtable and a write while a reader opens its view, once. */
static struct mini_store *overtaking_store;

bool
sync_point_hook(const char *name)
{
	struct mini_store *store = overtaking_store;

	if (store == NULL || strcmp(name, "view-opened") != 0)
		return false;
	overtaking_store = NULL;
	mini_add_memtable(store);
	mini_publish_view(store);
	put(store, "a", "2");
	mini_publish_sequence(store);
	return false;
}

static void
reader_has_all_of_its_sequence_if_a_view_overtakes_it(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;

	mini_publish_view(store);
	put(store, "a", "1");
	mini_publish_sequence(store);
	overtaking_store = store;
	refresh(fixture->reader);
	CU_ASSERT_EQUAL(view_reader_sequence(fixture->reader), 2);
	expect(fixture->reader, "a", "2");
	fixture_close(fixture);
}

static void
write_is_visible_once_its_sequence_is_published(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	struct entry entry;
	enum lookup found;
	struct error err;

	/* Before there is a view, and before a refresh, nothing is read. */
	CU_ASSERT_EQUAL(
	    view_reader_refresh(fixture->reader, &err), STATUS_UNAVAILABLE);
	mini_publish_view(store);
	CU_ASSERT_EQUAL(view_reader_get(fixture->reader, slice_of_string("a"),
			    &entry, &found, &err),
	    STATUS_UNAVAILABLE);
	refresh(fixture->reader);
	put(store, "a", "1");
	refresh(fixture->reader);
	expect(fixture->reader, "a", NULL);
	mini_publish_sequence(store);
	expect(fixture->reader, "a", NULL);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	CU_ASSERT_EQUAL(view_reader_sequence(fixture->reader), 1);
	/* In a new memtable, and with the old one flushed. */
	mini_add_memtable(store);
	mini_publish_view(store);
	put(store, "a", "2");
	put(store, "b", "1");
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	mini_publish_sequence(store);
	mini_flush(store);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "2");
	expect(fixture->reader, "b", "1");
	fixture_close(fixture);
}

static void
adopted_view_reads_on_after_its_files_are_unlinked(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;

	mini_publish_view(store);
	put(store, "a", "1");
	mini_publish_sequence(store);
	mini_add_memtable(store);
	mini_flush(store);
	refresh(fixture->reader);
	mini_compact(store, 1);
	mini_compact(store, 2);
	expect(fixture->reader, "a", "1");
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	fixture_close(fixture);
}

/* How many unlinked files this process has mapped below `folder`. */
static int
count_unlinked(const char *folder)
{
	FILE *maps = fopen("/proc/self/maps", "r");
	char line[2 * PATH_BYTES_MAX];
	int count = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(maps);
	while (fgets(line, sizeof(line), maps) != NULL) {
		if (strstr(line, folder) != NULL &&
		    strstr(line, "(deleted)") != NULL)
			count++;
	}
	CU_ASSERT_EQUAL(fclose(maps), 0);
	return count;
}

static void
idle_refresh_releases_unlinked_files(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	struct error err;

	mini_publish_view(store);
	for (int i = 0; i < 3; i++) {
		put(store, "a", "1");
		mini_publish_sequence(store);
		mini_add_memtable(store);
		mini_publish_view(store);
		refresh(fixture->reader);
		mini_flush(store);
		if (i > 0)
			mini_compact(store, 1);
		CU_ASSERT_TRUE(count_unlinked(fixture->scratch.path) > 0);
		ASSERT_OK(
		    view_reader_idle_refresh(fixture->reader, &err), &err);
		CU_ASSERT_EQUAL(count_unlinked(fixture->scratch.path), 0);
	}
	expect(fixture->reader, "a", "1");
	fixture_close(fixture);
}

static void
view_file(const struct fixture *fixture, char path[PATH_BYTES_MAX])
{
	struct control_state state;

	control_load(view_publisher_control(fixture->store.publisher), &state);
	store_file_path(
	    path, fixture->store.shard_runtime, STORE_VIEW, state.view_number);
}

static void
expect_unavailable(struct view_reader *reader, const char *text)
{
	struct entry entry;
	enum lookup found;
	struct view_scan *scan;
	struct error err;

	CU_ASSERT_EQUAL(view_reader_refresh(reader, &err), STATUS_UNAVAILABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, text));
	CU_ASSERT_EQUAL(
	    view_reader_get(reader, slice_of_string("a"), &entry, &found, &err),
	    STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(
	    view_reader_scan(reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    STATUS_UNAVAILABLE);
	CU_ASSERT_PTR_NULL(scan);
}

static void
damaged_view_is_unavailable_until_the_next_one(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	char path[PATH_BYTES_MAX];
	struct error err;

	mini_publish_view(store);
	put(store, "a", "1");
	mini_publish_sequence(store);
	refresh(fixture->reader);
	mini_publish_view(store);
	view_file(fixture, path);
	ASSERT_OK(file_replace(file_system_real(), path,
		      slice_of_string("rubbish"), &err),
	    &err);
	expect_unavailable(fixture->reader, path);
	/* At once again: the failure is remembered. */
	expect_unavailable(fixture->reader, path);
	mini_publish_view(store);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	/* The file of another view under this one's name. */
	{
		struct buffer bytes = {0};

		view_file(fixture, path);
		ASSERT_OK(file_read_whole(
			      file_system_real(), path, 4096, &bytes, &err),
		    &err);
		mini_publish_view(store);
		view_file(fixture, path);
		ASSERT_OK(file_replace(file_system_real(), path,
			      buffer_slice(&bytes), &err),
		    &err);
		buffer_deinit(&bytes);
	}
	expect_unavailable(fixture->reader, "another view");
	fixture_close(fixture);
}

static void
vanished_files_are_unavailable_until_the_next_view(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	char path[PATH_BYTES_MAX];

	mini_publish_view(store);
	put(store, "a", "1");
	mini_publish_sequence(store);
	mini_add_memtable(store);
	mini_flush(store);
	view_file(fixture, path);
	CU_ASSERT_EQUAL(unlink(path), 0);
	expect_unavailable(fixture->reader, path);
	mini_publish_view(store);
	store_file_path(path, store->shard_runtime, STORE_MEMTABLE,
	    memtable_writer_number(store->memtables[0]));
	CU_ASSERT_EQUAL(unlink(path), 0);
	expect_unavailable(fixture->reader, path);
	mini_add_memtable(store);
	mini_flush(store);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	view_reader_close(fixture->reader);
	fixture->reader = mini_reader(store, &clock_system);
	store_file_path(
	    path, store->tables_folder, STORE_TABLE, store->tables[0].number);
	CU_ASSERT_EQUAL(unlink(path), 0);
	expect_unavailable(fixture->reader, path);
	fixture_close(fixture);
}

static void
shortened_table_fails_one_request_and_not_the_process(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	struct view_scan_limits limits = {10, 1000, 1000, false};
	struct view_scan_page page;
	struct view_scan *scan;
	char path[PATH_BYTES_MAX];
	struct entry entry;
	enum lookup found;
	struct error err;

	mini_publish_view(store);
	put(store, "a", "1");
	mini_publish_sequence(store);
	mini_add_memtable(store);
	mini_flush(store);
	refresh(fixture->reader);
	store_file_path(
	    path, store->tables_folder, STORE_TABLE, store->tables[0].number);
	CU_ASSERT_EQUAL(truncate(path, 0), 0);
	for (int i = 0; i < 3; i++) {
		struct slice key = slice_of_string("a");

		refresh(fixture->reader);
		view_reader_prefetch(fixture->reader, &key, 1);
		CU_ASSERT_EQUAL(view_reader_get(fixture->reader,
				    slice_of_string("a"), &entry, &found, &err),
		    STATUS_IO);
		ASSERT_OK(view_reader_scan(fixture->reader, SLICE_EMPTY,
			      SLICE_EMPTY, &scan, &err),
		    &err);
		CU_ASSERT_EQUAL(
		    view_scan_read(scan, &limits, &page, &err), STATUS_IO);
		view_scan_close(scan);
		put(store, "b", "2");
		mini_publish_sequence(store);
		refresh(fixture->reader);
		expect(fixture->reader, "b", "2");
	}
	fixture_close(fixture);
}

static void
shortened_control_block_is_unavailable(void)
{
	struct fixture *fixture = fixture_create();
	char path[PATH_BYTES_MAX];
	struct error err;

	mini_publish_view(&fixture->store);
	refresh(fixture->reader);
	path_join(path, fixture->store.shard_runtime, VIEW_CONTROL_NAME);
	CU_ASSERT_EQUAL(truncate(path, 0), 0);
	CU_ASSERT_EQUAL(
	    view_reader_refresh(fixture->reader, &err), STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(view_reader_idle_refresh(fixture->reader, &err),
	    STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(truncate(path, 4096), 0);
	fixture_close(fixture);
}

static void
reader_follows_a_control_block_that_was_replaced(void)
{
	struct fixture *fixture = fixture_create();
	struct scratch *scratch = &fixture->scratch;
	struct mini_store *other = mem_new(sizeof(*other));
	char path[PATH_BYTES_MAX];
	struct error err;

	mini_publish_view(&fixture->store);
	put(&fixture->store, "a", "1");
	mini_publish_sequence(&fixture->store);
	refresh(fixture->reader);
	/* Somebody empties the runtime directory, and storaged comes back. */
	path_join(path, fixture->store.shard_runtime, VIEW_CONTROL_NAME);
	CU_ASSERT_EQUAL(unlink(path), 0);
	ASSERT_OK(view_reader_idle_refresh(fixture->reader, &err), &err);
	expect(fixture->reader, "a", "1");
	mini_open(other, scratch->path);
	mini_publish_view(other);
	put(other, "a", "2");
	mini_publish_sequence(other);
	ASSERT_OK(view_reader_idle_refresh(fixture->reader, &err), &err);
	expect(fixture->reader, "a", "2");
	/* A block that is replaced by the rules needs no timer. */
	CU_ASSERT_EQUAL(truncate(path, 4095), 0);
	CU_ASSERT_EQUAL(truncate(path, 4096), 0);
	{
		int fd = open(path, O_WRONLY);

		CU_ASSERT_EQUAL(pwrite(fd, "?", 1, 20), 1);
		CU_ASSERT_EQUAL(close(fd), 0);
	}
	mini_close(other);
	mini_open(other, scratch->path);
	mini_publish_view(other);
	put(other, "a", "3");
	mini_publish_sequence(other);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "3");
	mini_close(other);
	mem_free(other);
	fixture_close(fixture);
}

static void
removed_folder_is_read_on_until_the_next_writer_serves(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *next = mem_new(sizeof(*next));
	char command[PATH_BYTES_MAX + 16];

	mini_publish_view(&fixture->store);
	put(&fixture->store, "a", "1");
	mini_publish_sequence(&fixture->store);
	refresh(fixture->reader);
	snprintf(command, sizeof(command), "rm -r '%s'",
	    fixture->store.shard_runtime);
	CU_ASSERT_EQUAL(system(command), 0);
	/* The writer notices and ends; the reader's timer does not run. */
	mini_close(&fixture->store);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	mini_open(next, fixture->scratch.path);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "1");
	mini_publish_view(next);
	put(next, "a", "2");
	mini_publish_sequence(next);
	refresh(fixture->reader);
	expect(fixture->reader, "a", "2");
	fixture->store = *next;
	mem_free(next);
	fixture_close(fixture);
}

static void
unopened_view_in_a_removed_folder_is_named_in_the_error(void)
{
	struct fixture *fixture = fixture_create();
	char path[PATH_BYTES_MAX];

	mini_publish_view(&fixture->store);
	refresh(fixture->reader);
	mini_publish_view(&fixture->store);
	path_join(path, fixture->store.shard_runtime, VIEW_CONTROL_NAME);
	CU_ASSERT_EQUAL(unlink(path), 0);
	view_file(fixture, path);
	CU_ASSERT_EQUAL(unlink(path), 0);
	expect_unavailable(fixture->reader, path);
	fixture_close(fixture);
}

static void
new_incarnation_leaves_the_last_view_alone_at_first(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	struct mini_store *next = mem_new(sizeof(*next));
	struct view_reader *late;
	char path[PATH_BYTES_MAX];
	struct error err;

	mini_publish_view(store);
	put(store, "a", "1");
	mini_publish_sequence(store);
	put(store, "a", "half a batch, never published");
	refresh(fixture->reader);
	mini_open(next, fixture->scratch.path);
	/* A reader that comes while storaged recovers finds the old state. */
	late = mini_reader(store, &clock_system);
	refresh(late);
	expect(late, "a", "1");
	CU_ASSERT_TRUE(next->memtable_number > store->memtable_number);
	put(next, "a", "1");
	put(next, "a", "2");
	put(next, "b", "1");
	mini_publish_view(next);
	refresh(late);
	expect(late, "a", "1");
	mini_publish_sequence(next);
	ASSERT_OK(view_publisher_sweep(next->publisher, &err), &err);
	store_file_path(path, store->shard_runtime, STORE_MEMTABLE,
	    memtable_writer_number(store->memtables[0]));
	CU_ASSERT_FALSE(path_exists(path));
	refresh(fixture->reader);
	refresh(late);
	expect(fixture->reader, "a", "2");
	expect(late, "b", "1");
	view_reader_close(late);
	mini_close(next);
	mem_free(next);
	fixture_close(fixture);
}

static void
replicas_judge_expiry_by_the_store_clock_alone(void)
{
	struct fixture *fixture = fixture_create();
	struct mini_store *store = &fixture->store;
	struct view_reader_options options = {
	    .runtime_directory = store->runtime,
	    .data_directory = store->data,
	    .clock = &clock_system,
	    .goes_by_store_clock = true};
	struct view_reader *replica = view_reader_create(&options);

	mini_put(store, slice_of_string("a"), slice_of_string("1"), 1000);
	store->clock_ms = 999;
	mini_publish_view(store);
	mini_publish_sequence(store);
	control_set_clock_offset(
	    view_publisher_control(store->publisher), 5000);
	refresh(replica);
	refresh(fixture->reader);
	expect(replica, "a", "1");
	expect(fixture->reader, "a", NULL);
	CU_ASSERT_TRUE(view_reader_lag_ms(replica) >= 4001);
	/* To tell how long a key lives yet it goes on, for a while. */
	CU_ASSERT_EQUAL(
	    view_reader_shown_ms(replica), 999 + CONTROL_IDLE_MS_MAX);
	store->clock_ms = 1000;
	mini_publish_sequence(store);
	refresh(replica);
	expect(replica, "a", NULL);
	view_reader_close(replica);
	fixture_close(fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(write_is_visible_once_its_sequence_is_published),
	    SUITE_CASE(reader_has_all_of_its_sequence_if_a_view_overtakes_it),
	    SUITE_CASE(adopted_view_reads_on_after_its_files_are_unlinked),
	    SUITE_CASE(idle_refresh_releases_unlinked_files),
	    SUITE_CASE(damaged_view_is_unavailable_until_the_next_one),
	    SUITE_CASE(vanished_files_are_unavailable_until_the_next_view),
	    SUITE_CASE(shortened_table_fails_one_request_and_not_the_process),
	    SUITE_CASE(shortened_control_block_is_unavailable),
	    SUITE_CASE(reader_follows_a_control_block_that_was_replaced),
	    SUITE_CASE(removed_folder_is_read_on_until_the_next_writer_serves),
	    SUITE_CASE(unopened_view_in_a_removed_folder_is_named_in_the_error),
	    SUITE_CASE(new_incarnation_leaves_the_last_view_alone_at_first),
	    SUITE_CASE(replicas_judge_expiry_by_the_store_clock_alone),
	};

	return suite_run("view_reader", cases, SUITE_COUNT(cases), argc, argv);
}
