#include <stdio.h>
#include <string.h>

#include "common/ipc/lease_page.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
what_is_settled_outlives_its_writer(void)
{
	struct scratch scratch;
	struct lease_page *writer;
	struct lease_page *reader;
	struct error err;

	scratch_init(&scratch);
	CU_ASSERT_EQUAL(
	    lease_page_open(scratch.path, &reader, &err), STATUS_NOT_FOUND);
	ASSERT_OK(lease_page_create(scratch.path, &writer, &err), &err);
	ASSERT_OK(lease_page_open(scratch.path, &reader, &err), &err);
	CU_ASSERT_EQUAL(lease_page_settled_index(reader), 0);
	CU_ASSERT_EQUAL(lease_page_history(reader), 0);
	lease_page_settle(writer, 7);
	lease_page_set_history(writer, 11);
	CU_ASSERT_EQUAL(lease_page_settled_index(reader), 7);
	CU_ASSERT_EQUAL(lease_page_history(reader), 11);
	lease_page_close(writer);
	ASSERT_OK(lease_page_create(scratch.path, &writer, &err), &err);
	CU_ASSERT_EQUAL(lease_page_settled_index(writer), 7);
	lease_page_settle(writer, 9);
	CU_ASSERT_EQUAL(lease_page_settled_index(reader), 9);
	lease_page_close(writer);
	lease_page_close(reader);
	scratch_deinit(&scratch);
}

static void
put(const char *path, struct slice bytes)
{
	struct file *file;
	struct error err;

	ASSERT_OK(file_create(file_system_real(), path, &file, &err), &err);
	ASSERT_OK(file_write_at(file, 0, bytes, &err), &err);
	file_close(file);
}

static void
a_page_that_is_none_is_refused_and_replaced(void)
{
	static const uint8_t zeroes[4096];
	static const uint8_t later[4096] = {
	    0x6b, 0x76, 0x73, 0x74, 0x61, 0x6e, 0x64, 0x00, 2};
	const struct {
		struct slice bytes;
		enum status status;
	} rows[] = {
	    {slice_of(zeroes, 100), STATUS_CORRUPT},
	    {slice_of(zeroes, sizeof(zeroes)), STATUS_CORRUPT},
	    {slice_of(later, sizeof(later)), STATUS_VERSION},
	};
	struct scratch scratch;
	struct lease_page *lease_page;
	struct error err;
	char path[PATH_BYTES_MAX];

	scratch_init(&scratch);
	path_join(path, scratch.path, "standing");
	for (size_t i = 0; i < 3; i++) {
		put(path, rows[i].bytes);
		CU_ASSERT_EQUAL(
		    lease_page_open(scratch.path, &lease_page, &err),
		    rows[i].status);
		CU_ASSERT_PTR_NULL(lease_page);
		ASSERT_OK(
		    lease_page_create(scratch.path, &lease_page, &err), &err);
		CU_ASSERT_EQUAL(lease_page_settled_index(lease_page), 0);
		lease_page_close(lease_page);
	}
	scratch_deinit(&scratch);
}

static uint64_t now_ns;
static struct lease_page *restarting; /* during a clock read */

static uint64_t
tell_ns(const struct clock *clock)
{
	if (restarting != NULL) {
		lease_page_update(restarting, 0, 0);
		lease_page_update(restarting, 4, 0);
	}
	return now_ns;
}

static void
a_lease_holds_until_its_time(void)
{
	const struct clock clock = {.monotonic_ns = tell_ns};
	struct scratch scratch;
	struct lease_page *writer;
	struct lease_page *reader;
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(lease_page_create(scratch.path, &writer, &err), &err);
	ASSERT_OK(lease_page_open(scratch.path, &reader, &err), &err);
	now_ns = UINT64_C(4999999999);
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 0);
	lease_page_update(writer, 9, 5000);
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 9);
	now_ns++;
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 0);
	lease_page_update(writer, 10, 6000);
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 10);
	lease_page_update(writer, 11, 0);
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 0);
	lease_page_update(writer, 11, 6000);
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 11);
	/* The replicator restarts during a read. */
	restarting = writer;
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 0);
	restarting = NULL;
	lease_page_update(writer, 11, 6000);
	lease_page_close(writer);
	/* The next replicator does not lead. */
	ASSERT_OK(lease_page_create(scratch.path, &writer, &err), &err);
	CU_ASSERT_EQUAL(lease_page_leased_index(reader, &clock), 0);
	lease_page_close(writer);
	lease_page_close(reader);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_is_settled_outlives_its_writer),
	    SUITE_CASE(a_lease_holds_until_its_time),
	    SUITE_CASE(a_page_that_is_none_is_refused_and_replaced),
	};

	return suite_run("lease_page", cases, SUITE_COUNT(cases), argc, argv);
}
