#include "workers/sharder/row_update.h"
#include "tests/support/suite.h"

struct description {
	uint8_t deployment;
	unsigned shard; /* 0: no table */
	uint64_t table_instance;
	uint64_t node_instance;
	uint64_t term;
	uint64_t epochs[2]; /* of two ranges */
	uint64_t generation;
};

static struct shard_info
make_info(const struct description *from)
{
	const uint8_t id[DEPLOYMENT_ID_BYTES] = {from->deployment};
	struct shard_info info = {
	    .term = from->term, .generation = from->generation};

	if (from->shard == 0)
		return info;
	info.table = slot_table_create(id, from->shard, from->table_instance);
	slot_table_set(info.table,
	    &(struct slot_range){0, 9, SLOTS_SERVED, from->epochs[0]});
	slot_table_set(info.table,
	    &(struct slot_range){10, 19, SLOTS_SERVED, from->epochs[1]});
	return info;
}

static void
only_a_current_report_of_the_shard_replaces_its_row(void)
{
	static const struct description stored = {1, 2, 7, 7, 5, {3, 3}, 1};
	static const struct {
		struct description report;
		enum shard_problem expected;
	} cases[] = {
	    {{1, 2, 7, 7, 5, {3, 3}, 1}, SHARD_REACHED},
	    {{1, 2, 7, 7, 6, {3, 4}, 1}, SHARD_REACHED},
	    {{1, 2, 7, 7, 4, {3, 3}, 1}, SHARD_UNREACHABLE},
	    {{1, 2, 7, 7, 5, {3, 2}, 1}, SHARD_UNREACHABLE},
	    {{9, 2, 7, 7, 5, {3, 3}, 1}, SHARD_MISMATCH},
	    {{1, 3, 7, 7, 5, {3, 3}, 1}, SHARD_MISMATCH},
	    {{1, 0, 0, 8, 0, {0, 0}, 1}, SHARD_NOT_JOINED},
	    {{1, 2, 7, 8, 9, {3, 3}, 1}, SHARD_NOT_JOINED},
	    {{1, 2, 8, 8, 1, {3, 3}, 2}, SHARD_REACHED},
	    {{1, 2, INSTANCE_REPLACED, 7, 5, {3, 3}, 1}, SHARD_MISMATCH},
	    {{1, 2, 6, 6, 9, {3, 3}, 1}, SHARD_MISMATCH},
	    {{1, 2, 6, 6, 9, {4, 4}, 0}, SHARD_MISMATCH},
	};
	struct shard_info row = make_info(&stored);
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		struct shard_report report = {
		    .instance_id = cases[i].report.node_instance,
		    .info = make_info(&cases[i].report)};

		CU_ASSERT_EQUAL(
		    row_update_check(&row, &report, &err), cases[i].expected);
		shard_report_deinit(&report);
	}
	shard_info_deinit(&row);
}

static void
a_member_without_addresses_keeps_those_of_the_row(void)
{
	struct shard_node old[] = {{.id = "a", .addresses = {"a:1"}},
	    {.id = "b", .is_up = true, .addresses = {"b:1", "b:2"}}};
	struct shard_node nodes[] = {
	    {.id = "b"}, {.id = "a", .addresses = {"new:1"}}, {.id = "c"}};
	const struct shard_info row = {.nodes = old, .node_count = 2};
	struct shard_info fresh = {.nodes = nodes, .node_count = 3};

	row_update_keep_addresses(&row, &fresh);
	CU_ASSERT_STRING_EQUAL(nodes[0].addresses[SHARD_PORT_CLUSTER], "b:2");
	CU_ASSERT_FALSE(nodes[0].is_up);
	CU_ASSERT_STRING_EQUAL(nodes[1].addresses[SHARD_PORT_TCP], "new:1");
	CU_ASSERT_STRING_EQUAL(nodes[2].addresses[SHARD_PORT_TCP], "");
}

static void
the_epoch_of_a_dropped_import_does_not_block_a_row(void)
{
	static const struct description shard = {1, 2, 7, 7, 5, {3, 3}, 1};
	struct shard_report report = {
	    .instance_id = 7, .info = make_info(&shard)};
	struct shard_info row = make_info(&shard);
	struct error err;

	slot_table_set(
	    row.table, &(struct slot_range){20, 39, SLOTS_IMPORTING, 9});
	slot_table_set(
	    report.info.table, &(struct slot_range){20, 29, SLOTS_SERVED, 2});
	CU_ASSERT_EQUAL(row_update_check(&row, &report, &err), SHARD_REACHED);
	shard_report_deinit(&report);
	shard_info_deinit(&row);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_a_current_report_of_the_shard_replaces_its_row),
	    SUITE_CASE(a_member_without_addresses_keeps_those_of_the_row),
	    SUITE_CASE(the_epoch_of_a_dropped_import_does_not_block_a_row),
	};

	return suite_run("row_update", cases, SUITE_COUNT(cases), argc, argv);
}
