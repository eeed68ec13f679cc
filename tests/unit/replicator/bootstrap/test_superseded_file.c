#include "replicator/bootstrap/superseded_file.h"

#include "common/os/file.h"
#include "common/os/small_file.h"
#include "tests/support/golden.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
add_histories(const char *directory, uint64_t count)
{
	struct server_set list = {0};
	struct error err;

	for (uint64_t history = 1; history <= count; history++)
		ASSERT_OK(superseded_file_add(file_system_real(), directory,
			      &list, history, &err),
		    &err);
}

static void
only_the_latest_clusters_are_kept(void)
{
	struct server_set list = {.count = 1};
	struct scratch scratch;
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(
	    superseded_file_load(file_system_real(), scratch.path, &list, &err),
	    &err);
	CU_ASSERT_EQUAL(list.count, 0);
	add_histories(scratch.path, SUPERSEDED_MAX + 1);
	ASSERT_OK(
	    superseded_file_load(file_system_real(), scratch.path, &list, &err),
	    &err);
	CU_ASSERT_EQUAL(list.count, SUPERSEDED_MAX);
	CU_ASSERT_FALSE(server_set_has(&list, 1));
	CU_ASSERT_TRUE(server_set_has(&list, SUPERSEDED_MAX + 1));
	scratch_deinit(&scratch);
}

static void
the_bytes_are_as_specified_and_damage_is_detected(void)
{
	struct buffer bytes = {0};
	struct server_set list;
	struct scratch scratch;
	struct error err;

	scratch_init(&scratch);
	add_histories(scratch.path, 2);
	ASSERT_OK(small_file_read(file_system_real(), scratch.path,
		      "superseded", 1024, &bytes, &err),
	    &err);
	golden_compare("superseded", buffer_slice(&bytes));
	bytes.data[4] ^= 4;
	ASSERT_OK(
	    file_put(file_system_real(), scratch_path(&scratch, "superseded"),
		buffer_slice(&bytes), &err),
	    &err);
	CU_ASSERT_EQUAL(
	    superseded_file_load(file_system_real(), scratch.path, &list, &err),
	    STATUS_CORRUPT);
	CU_ASSERT_EQUAL(list.count, 0);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_the_latest_clusters_are_kept),
	    SUITE_CASE(the_bytes_are_as_specified_and_damage_is_detected),
	};

	return suite_run(
	    "superseded_file", cases, SUITE_COUNT(cases), argc, argv);
}
