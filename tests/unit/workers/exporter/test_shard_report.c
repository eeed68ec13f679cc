#include "workers/exporter/advice.h"
#include "workers/exporter/health.h"
#include "workers/exporter/metrics_page.h"
#include "workers/exporter/shard_report.h"
#include "tests/support/suite.h"
#include "tests/unit/workers/exporter/node_fixture.h"

/* A node of shard 2, and all that the exporter renders for it. */
struct shard_fixture {
	struct node_fixture node;
	struct shard_map map;
	struct buffer pages;
};

static void
add_shard(struct shard_map *map, unsigned number, uint16_t first, uint16_t last)
{
	static const uint8_t id[DEPLOYMENT_ID_BYTES] = {0x0a, 0xff};
	const struct slot_range range = {first, last, SLOTS_SERVED, 1};
	struct shard_info info = {.table = slot_table_create(id, number, 7)};

	slot_table_set(info.table, &range);
	shard_map_put(map, &info);
}

static struct shard_view *
shards_init(struct shard_fixture *fixture, uint16_t last_of_first_shard)
{
	*fixture = (struct shard_fixture){0};
	fixture_init(&fixture->node);
	add_shard(&fixture->map, 1, 0, last_of_first_shard);
	add_shard(&fixture->map, 2, 10000, KEY_SLOTS - 1);
	fixture->node.state.shards = (struct shard_view){.is_enabled = true,
	    .table = shard_map_find(&fixture->map, 2)->table,
	    .map = &fixture->map};
	return &fixture->node.state.shards;
}

static void
shards_deinit(struct shard_fixture *fixture)
{
	buffer_deinit(&fixture->pages);
	shard_map_deinit(&fixture->map);
	fixture_deinit(&fixture->node);
}

static bool
renders(struct shard_fixture *fixture, const char *text)
{
	const struct node_state *node = &fixture->node.state;

	buffer_clear(&fixture->pages, 0);
	metrics_page_append(&fixture->pages, node);
	shard_report_append_json(&fixture->pages, &node->shards, node->now_ms);
	buffer_printf(&fixture->pages, "\nadvice: ");
	advice_append(&fixture->pages, node);
	return text_has(&fixture->pages, text);
}

static void
store_without_shards_reports_none(void)
{
	struct shard_fixture fixture;

	*shards_init(&fixture, 9999) = (struct shard_view){0};
	CU_ASSERT_FALSE(renders(&fixture, "kvstore_shard"));
	CU_ASSERT_TRUE(renders(&fixture, "\nnull\nadvice: []"));
	shards_deinit(&fixture);
}

static void
healthy_shard_needs_no_advice(void)
{
	struct shard_fixture fixture;

	shards_init(&fixture, 9999);
	CU_ASSERT_TRUE(renders(&fixture,
	    "kvstore_shard_info{deployment_id="
	    "\"0aff0000000000000000000000000000"
	    "\",shard_number=\"2\"} 1\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\nkvstore_shard_slots 6384\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\nkvstore_shard_map_shards 2\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\nkvstore_shard_unowned_slots 0\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\"ranges\":[[10000,16383]]"));
	CU_ASSERT_TRUE(renders(&fixture, "advice: []"));
	shards_deinit(&fixture);
}

static void
unowned_slots_are_counted(void)
{
	struct shard_fixture fixture;

	shards_init(&fixture, 9000);
	CU_ASSERT_TRUE(renders(&fixture, "kvstore_shard_unowned_slots 999\n"));
	CU_ASSERT_TRUE(renders(&fixture, "999 of 16384 have no known owner"));
	shards_deinit(&fixture);
}

static void
row_ages_while_it_cannot_be_refreshed(void)
{
	struct shard_fixture fixture;
	struct shard_info *row;

	shards_init(&fixture, 9999);
	CU_ASSERT_TRUE(renders(&fixture, "seconds{peer_shard=\"1\"} 0"));
	CU_ASSERT_FALSE(renders(&fixture, "peer_shard=\"2\""));
	row = &fixture.map.shards[0];
	row->problem = SHARD_LOGIN_REFUSED;
	/* The leader's clock may be ahead. */
	row->problem_since_ms = fixture.node.state.now_ms + 5;
	CU_ASSERT_TRUE(renders(&fixture, "\"age_ms\":0,\"problem\":"));
	row->problem_since_ms = fixture.node.state.now_ms - 31000;
	CU_ASSERT_TRUE(renders(&fixture, "seconds{peer_shard=\"1\"} 31"));
	CU_ASSERT_TRUE(renders(&fixture, "shard 1\",\"text\":\"refuses this"));
	shards_deinit(&fixture);
}

static void
waiting_shard_serves_no_slots_but_is_ready(void)
{
	struct shard_fixture fixture;
	struct shard_view *view = shards_init(&fixture, 9999);
	struct health health;

	view->wait = SHARD_WAITS_REJOIN;
	CU_ASSERT_TRUE(renders(&fixture, "waiting{command=\"rejoin\"} 1\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\nkvstore_shard_slots 0\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\"command\":\"kvctl shard rejoin\""));
	health_check_traffic(&fixture.node.state, &health);
	CU_ASSERT_TRUE(health.is_ready);
	shards_deinit(&fixture);
}

static void
node_is_ready_without_its_sharder(void)
{
	struct shard_fixture fixture;

	shards_init(&fixture, 9999);
	fixture_worker_deinit(&fixture.node, FIXTURE_TCP_1);
	fixture_worker_init(&fixture.node, FIXTURE_TCP_1, "sharder", "sharder",
	    "", METRIC_PLACE_NONE);
	fixture_note(&fixture.node, FIXTURE_TCP_1, false, 1);
	CU_ASSERT_TRUE(renders(&fixture, "\nkvstore_up 1\n"));
	CU_ASSERT_TRUE(renders(&fixture, "\"about\":\"sharder\""));
	shards_deinit(&fixture);
}

static void
missing_setting_is_reported(void)
{
	struct shard_fixture fixture;

	shards_init(&fixture, 9999)->is_enabled = false;
	CU_ASSERT_TRUE(renders(&fixture, "\"about\":\"shards.enabled\""));
	shards_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(store_without_shards_reports_none),
	    SUITE_CASE(healthy_shard_needs_no_advice),
	    SUITE_CASE(unowned_slots_are_counted),
	    SUITE_CASE(row_ages_while_it_cannot_be_refreshed),
	    SUITE_CASE(waiting_shard_serves_no_slots_but_is_ready),
	    SUITE_CASE(node_is_ready_without_its_sharder),
	    SUITE_CASE(missing_setting_is_reported),
	};

	return suite_run("shard_report", cases, SUITE_COUNT(cases), argc, argv);
}
