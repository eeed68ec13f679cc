#include <jansson.h>

#include "workers/exporter/history.h"
#include "tests/support/suite.h"
#include "tests/unit/workers/exporter/node_fixture.h"

#define FINE_MS 2000
#define COARSE_MS 30000
#define SAMPLES_MAX 150

struct fixture {
	struct node_fixture node;
	struct history *history;
	json_t *json; /* its last output */
};

static void
fixture_open(struct fixture *fixture)
{
	fixture_init(&fixture->node);
	fixture->history = history_create();
	fixture->json = NULL;
	history_take(fixture->history, &fixture->node.state);
}

static void
fixture_close(struct fixture *fixture)
{
	json_decref(fixture->json);
	history_close(fixture->history);
	fixture_deinit(&fixture->node);
}

static void
pass(struct fixture *fixture, uint64_t ms)
{
	fixture->node.state.now_ms += ms;
	history_take(fixture->history, &fixture->node.state);
}

/* The samples of a track, borrowed until the next call. */
static const json_t *
tell(struct fixture *fixture, const char *track, uint64_t after_ms)
{
	struct buffer out = {0};

	history_append(&out, fixture->history, after_ms);
	json_decref(fixture->json);
	fixture->json = json_loadb(
	    (const char *)buffer_slice(&out).data, buffer_size(&out), 0, NULL);
	CHECK(fixture->json != NULL);
	buffer_deinit(&out);
	return json_object_get(
	    json_object_get(fixture->json, track), "samples");
}

/* A value of the newest sample; NULL: it is not known. */
static const json_t *
find(struct fixture *fixture, const char *name)
{
	const json_t *samples = tell(fixture, "fine", 0);
	const json_t *sample =
	    json_array_get(samples, json_array_size(samples) - 1);
	const json_t *value = NULL;
	const json_t *other;
	size_t i;

	json_array_foreach(json_object_get(fixture->json, "names"), i, other)
	{
		if (strcmp(json_string_value(other), name) == 0)
			value = json_array_get(sample, i + 1);
	}
	CHECK(value != NULL);
	return json_is_null(value) ? NULL : value;
}

static void
rates_of_peers_are_averaged_over_each_sample(void)
{
	struct fixture fixture;

	fixture_open(&fixture);
	pass(&fixture, FINE_MS);
	CU_ASSERT_PTR_NULL(find(&fixture, "hit_ratio"));
	fixture.node.state.cluster.load =
	    (struct peer_load){.reads = 40, .writes = 300, .hits = 30};
	pass(&fixture, FINE_MS / 2);
	fixture.node.state.cluster.load = (struct peer_load){.misses = 10};
	pass(&fixture, FINE_MS / 2);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "reads_peers")), 20);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "writes_peers")), 150);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "hit_ratio")), 0.75);
	fixture_close(&fixture);
}

static void
operations_become_rates_and_latencies(void)
{
	struct fixture fixture;

	fixture_open(&fixture);
	fixture_set(&fixture.node, FIXTURE_TCP, METRIC_OPERATIONS,
	    METRIC_OPERATION_GET, METRIC_PROTOCOL_RESP, 100);
	fixture_set(&fixture.node, FIXTURE_TCP_1, METRIC_OPERATIONS,
	    METRIC_OPERATION_SCAN, METRIC_PROTOCOL_RESP, 20);
	fixture_set(&fixture.node, FIXTURE_HTTP, METRIC_OPERATIONS,
	    METRIC_OPERATION_PUT, METRIC_PROTOCOL_HTTP, 8);
	/* 98 within the third bound, 2 within the ninth. */
	fixture_set_part(&fixture.node, FIXTURE_TCP, METRIC_OPERATION_SECONDS,
	    METRIC_OPERATION_GET, METRIC_PROTOCOL_RESP, 1 + 2, 98);
	fixture_set_part(&fixture.node, FIXTURE_TCP, METRIC_OPERATION_SECONDS,
	    METRIC_OPERATION_GET, METRIC_PROTOCOL_RESP, 1 + 8, 2);
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "reads_resp")), 60);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "writes_http")), 4);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "writes_resp")), 0);
	CU_ASSERT_TRUE(json_number_value(find(&fixture, "read_median_s")) >
	    metric_bucket_bound(METRIC_KIND_SECONDS, 1));
	CU_ASSERT_TRUE(json_number_value(find(&fixture, "read_median_s")) <
	    metric_bucket_bound(METRIC_KIND_SECONDS, 2));
	CU_ASSERT_TRUE(json_number_value(find(&fixture, "read_p99_s")) >
	    metric_bucket_bound(METRIC_KIND_SECONDS, 7));
	CU_ASSERT_PTR_NULL(find(&fixture, "write_median_s"));
	CU_ASSERT_PTR_NULL(find(&fixture, "lag_s"));
	/* Nothing more comes. */
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "reads_resp")), 0);
	CU_ASSERT_PTR_NULL(find(&fixture, "read_median_s"));
	fixture_close(&fixture);
}

static void
samples_are_kept_for_an_hour_and_told_from_a_moment_on(void)
{
	struct fixture fixture;
	uint64_t start_ms;

	fixture_open(&fixture);
	start_ms = fixture.node.state.now_ms;
	CU_ASSERT_EQUAL(json_array_size(tell(&fixture, "fine", 0)), 0);
	for (unsigned i = 0; i < 2 * 3600; i++)
		pass(&fixture, 1000);
	CU_ASSERT_EQUAL(
	    json_array_size(tell(&fixture, "fine", 0)), SAMPLES_MAX);
	CU_ASSERT_EQUAL(
	    json_array_size(tell(&fixture, "coarse", 0)), SAMPLES_MAX);
	CU_ASSERT_EQUAL(
	    json_integer_value(json_array_get(
		json_array_get(tell(&fixture, "coarse", 0), SAMPLES_MAX - 1),
		0)),
	    (json_int_t)(start_ms + 2 * 3600 * 1000));
	CU_ASSERT_EQUAL(json_array_size(tell(&fixture, "fine",
			    fixture.node.state.now_ms - 3 * FINE_MS)),
	    3);
	CU_ASSERT_EQUAL(json_array_size(tell(&fixture, "coarse",
			    fixture.node.state.now_ms - 2 * COARSE_MS)),
	    2);
	fixture_close(&fixture);
}

static void
clock_that_is_set_back_makes_no_sample(void)
{
	struct fixture fixture;

	fixture_open(&fixture);
	fixture.node.state.now_ms -= 3600000;
	pass(&fixture, 0);
	CU_ASSERT_EQUAL(json_array_size(tell(&fixture, "fine", 0)), 0);
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_array_size(tell(&fixture, "fine", 0)), 1);
	fixture_close(&fixture);
}

static void
follower_tells_for_how_long_it_is_behind(void)
{
	struct node_fixture other = {0};
	struct fixture fixture;

	fixture_open(&fixture);
	fixture_worker_init(&other, FIXTURE_TCP_1, "replicator-0", "replicator",
	    "0", METRIC_PLACE_REPLICATOR);
	fixture.node.workers[FIXTURE_TCP_1] = other.workers[FIXTURE_TCP_1];
	fixture_set(&other, FIXTURE_TCP_1, METRIC_REPLICATION_TERM, 0, 0, 3);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_APPLIED_INDEX, 0, 0, 10);
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "lag_s")), 0);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_APPLY_LAG, 0, 0, 5);
	pass(&fixture, FINE_MS);
	pass(&fixture, FINE_MS);
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "lag_s")), 4);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_APPLIED_INDEX, 0, 0, 15);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_APPLY_LAG, 0, 0, 0);
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "lag_s")), 0);
	/* A leader knows those of others. */
	fixture_name_peer(&other, FIXTURE_TCP_1, 1, "node2");
	fixture_set(&other, FIXTURE_TCP_1, METRIC_PEER_LAG_SECONDS, 1, 0,
	    UINT64_C(7500000000));
	pass(&fixture, FINE_MS);
	CU_ASSERT_EQUAL(json_number_value(find(&fixture, "lag_s")), 7.5);
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_close(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(rates_of_peers_are_averaged_over_each_sample),
	    SUITE_CASE(operations_become_rates_and_latencies),
	    SUITE_CASE(samples_are_kept_for_an_hour_and_told_from_a_moment_on),
	    SUITE_CASE(clock_that_is_set_back_makes_no_sample),
	    SUITE_CASE(follower_tells_for_how_long_it_is_behind),
	};

	return suite_run("history", cases, SUITE_COUNT(cases), argc, argv);
}
