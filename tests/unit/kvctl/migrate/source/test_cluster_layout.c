#include <string.h>

#include "kvctl/migrate/source/cluster_layout.h"
#include "tests/support/suite.h"

#define MASTER(id, address, slots) \
	id " " address "@1,name master - 0 0 1 connected" slots "\n"
#define REPLICA(id, address, master) \
	id " " address "@1 myself,slave " master " 0 0 1 connected\n"

static uint64_t
fingerprint_of(const char *nodes)
{
	struct cluster_layout layout;
	uint64_t fingerprint;
	struct error err;

	ASSERT_OK(
	    cluster_layout_parse(slice_of_string(nodes), &layout, &err), &err);
	fingerprint = layout.fingerprint;
	cluster_layout_deinit(&layout);
	return fingerprint;
}

static void
shards_are_ordered_and_list_their_replicas(void)
{
	const char *nodes = MASTER("b", "::1:7001", " 100-16383 7")
	    REPLICA("c", "10.0.0.3:7002", "a") MASTER("d", "10.0.0.4:7003", "")
		MASTER("a", "10.0.0.1:7000", " 0-6 8-99");
	struct cluster_layout layout;
	struct error err;

	ASSERT_OK(
	    cluster_layout_parse(slice_of_string(nodes), &layout, &err), &err);
	CU_ASSERT_EQUAL_FATAL(layout.count, 2);
	CU_ASSERT_STRING_EQUAL(
	    layout.shards[0].peers, "10.0.0.1:7000,10.0.0.3:7002");
	CU_ASSERT_STRING_EQUAL(layout.shards[1].endpoint, "[::1]:7001");
	CU_ASSERT_EQUAL(layout.shards[1].first_slot, 7);
	CU_ASSERT_FALSE(slot_set_has(&layout.shards[0].slots, 7));
	CU_ASSERT_TRUE(slot_set_has(&layout.shards[0].slots, 99));
	cluster_layout_deinit(&layout);
}

static void
only_resharding_changes_the_fingerprint(void)
{
	uint64_t before = fingerprint_of(
	    MASTER("a", "h:1", " 0-9") MASTER("b", "h:2", " 10-16383"));

	CU_ASSERT_EQUAL(before,
	    fingerprint_of(
		MASTER("b", "h:2", " 10-16383") MASTER("c", "h:3", " 0-9")));
	CU_ASSERT_NOT_EQUAL(before,
	    fingerprint_of(
		MASTER("a", "h:1", " 0-10") MASTER("b", "h:2", " 11-16383")));
}

static void
an_unsettled_layout_is_refused(void)
{
	static const char *const rows[][2] = {
	    {"", "slot 0 of"},
	    {MASTER("a", "h:1", " 0-16382"), "slot 16383 of"},
	    {MASTER("a", "h:1", " 0-16383 [5->-b]"), "resharded"},
	    {MASTER("a", "h:1", " 0-16384"), "malformed"},
	    {MASTER("a", "h:1", " 0-16383") MASTER("b", "h:2", " 4"), "two"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cluster_layout layout;
		struct error err;

		CU_ASSERT_EQUAL_FATAL(
		    cluster_layout_parse(
			slice_of_string(rows[i][0]), &layout, &err),
		    STATUS_INVALID);
		CU_ASSERT_PTR_NOT_NULL(strstr(err.text, rows[i][1]));
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(shards_are_ordered_and_list_their_replicas),
	    SUITE_CASE(only_resharding_changes_the_fingerprint),
	    SUITE_CASE(an_unsettled_layout_is_refused),
	};

	return suite_run(
	    "cluster_layout", cases, SUITE_COUNT(cases), argc, argv);
}
