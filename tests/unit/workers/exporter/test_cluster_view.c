#include <sys/stat.h>

#include "common/ipc/cluster_report.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "workers/exporter/cluster_view.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

struct fixture {
	struct scratch scratch;
	struct buffer report;
	struct cluster_view view;
};

static void
put(struct fixture *fixture, const char *text)
{
	char path[PATH_BYTES_MAX];
	struct error err;

	path_join(path, fixture->scratch.path, CLUSTER_REPORT_NAME);
	ASSERT_OK(
	    file_put(file_system_real(), path, slice_of_string(text), &err),
	    &err);
}

static void
look(struct fixture *fixture, uint64_t later_ms)
{
	cluster_view_read(fixture->scratch.path,
	    clock_wall_ms(&clock_system) + later_ms, &fixture->report,
	    &fixture->view);
}

static void
others_are_counted_and_the_lost_one_is_named(void)
{
	static const char text[] =
	    "{\"members\":[{\"self\":true,\"name\":\"a\",\"up\":true},"
	    "{\"self\":false,\"name\":\"b\",\"up\":true},"
	    "{\"self\":false,\"name\":\"c\",\"up\":false}]}";
	struct fixture fixture = {0};

	scratch_init(&fixture.scratch);
	put(&fixture, text);
	look(&fixture, 0);
	CU_ASSERT_TRUE(slice_equal(fixture.view.report, slice_of_string(text)));
	CU_ASSERT_EQUAL(fixture.view.peer_count, 2);
	CU_ASSERT_EQUAL(fixture.view.up_count, 1);
	CU_ASSERT_STRING_EQUAL(fixture.view.away, "c");
	look(&fixture, 2 * CLUSTER_REPORT_FRESH_MS);
	CU_ASSERT_EQUAL(fixture.view.report.size, 0);
	CU_ASSERT_EQUAL(fixture.view.peer_count, 0);
	buffer_deinit(&fixture.report);
	scratch_deinit(&fixture.scratch);
}

static void
only_a_reachable_peer_counts_as_having_space(void)
{
	struct fixture fixture = {0};

	scratch_init(&fixture.scratch);
	put(&fixture,
	    "{\"members\":[{\"self\":true,\"up\":true,\"space\":\"ok\"},"
	    "{\"up\":true,\"space\":\"hard\"},"
	    "{\"up\":false,\"space\":\"ok\"}]}");
	look(&fixture, 0);
	CU_ASSERT_FALSE(fixture.view.has_peer_with_space);
	put(&fixture,
	    "{\"members\":[{\"up\":true,\"space\":\"soft\"},"
	    "{\"up\":true,\"space\":\"hard\"}]}");
	look(&fixture, 0);
	CU_ASSERT_TRUE(fixture.view.has_peer_with_space);
	buffer_deinit(&fixture.report);
	scratch_deinit(&fixture.scratch);
}

static void
what_is_no_report_tells_nothing(void)
{
	static const char *const texts[] = {
	    "", "{\"members\":[", "{\"members\":[1,{\"name\":2}]} x", "\xff"};
	struct fixture fixture = {0};

	scratch_init(&fixture.scratch);
	look(&fixture, 0);
	CU_ASSERT_EQUAL(fixture.view.report.size, 0);
	for (size_t i = 0; i < SUITE_COUNT(texts); i++) {
		put(&fixture, texts[i]);
		look(&fixture, 0);
		CU_ASSERT_EQUAL(fixture.view.report.size, 0);
		CU_ASSERT_EQUAL(fixture.view.peer_count, 0);
	}
	buffer_deinit(&fixture.report);
	scratch_deinit(&fixture.scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(others_are_counted_and_the_lost_one_is_named),
	    SUITE_CASE(only_a_reachable_peer_counts_as_having_space),
	    SUITE_CASE(what_is_no_report_tells_nothing),
	};

	return suite_run("cluster_view", cases, SUITE_COUNT(cases), argc, argv);
}
