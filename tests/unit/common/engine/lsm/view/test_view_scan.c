#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

/* Expects these keys, of one byte each, in a scan. */
static void
expect_since(struct view_reader *reader, uint64_t since, const char *keys)
{
	static const struct view_scan_limits limits = {
	    .entries_max = 100, .bytes_max = SIZE_MAX, .steps_max = 100};
	struct view_scan_page page;
	struct view_scan *scan;
	struct error err;

	ASSERT_OK(
	    view_reader_scan(reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    &err);
	view_scan_since(scan, since);
	ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
	CU_ASSERT_EQUAL_FATAL(page.count, strlen(keys));
	for (size_t i = 0; i < page.count; i++)
		CU_ASSERT_EQUAL(page.entries[i].key.data[0], keys[i]);
	view_scan_close(scan);
}

static void
scan_since_a_sequence_shows_only_later_writes(void)
{
	static const char written[] = "abcdefghijbcj";
	struct mini_store *store = mem_new(sizeof(*store));
	struct view_reader *reader;
	struct scratch scratch;
	struct view_scan *scan;
	struct key_count count = {0};
	struct error err;
	bool is_end;

	scratch_init(&scratch);
	mini_open(store, scratch.path);
	reader = mini_reader(store, &clock_system);
	store->table_entries = 2;
	mini_publish_view(store);
	for (size_t i = 0; i < strlen(written); i++)
		mini_put(store, slice_of(&written[i], 1), SLICE_EMPTY, 0);
	mini_add_memtable(store);
	mini_publish_sequence(store);
	mini_flush(store);
	mini_compact(store, 2);
	mini_put(store, slice_of_string("e"), SLICE_EMPTY, 0);
	mini_delete(store, slice_of_string("c"));
	mini_publish_sequence(store);
	ASSERT_OK(view_reader_refresh(reader, &err), &err);
	/* Scans reuse the iterator of the previous one. */
	expect_since(reader, 0, "abdefghij");
	expect_since(reader, 10, "bej");
	expect_since(reader, 0, "abdefghij");
	expect_since(reader, store->sequence, "");
	/* The tables are not read: the memtable takes only two steps. */
	ASSERT_OK(
	    view_reader_scan(reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    &err);
	view_scan_since(scan, strlen(written));
	ASSERT_OK(view_scan_count(scan, 3, &count, &is_end, &err), &err);
	CU_ASSERT_TRUE(is_end);
	CU_ASSERT_EQUAL(count.keys, 1);
	view_scan_close(scan);
	view_reader_close(reader);
	mini_close(store);
	mem_free(store);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(scan_since_a_sequence_shows_only_later_writes),
	};

	return suite_run("view_scan", cases, SUITE_COUNT(cases), argc, argv);
}
