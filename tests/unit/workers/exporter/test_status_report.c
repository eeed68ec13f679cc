#include <jansson.h>

#include "workers/exporter/history.h"
#include "workers/exporter/status_report.h"
#include "tests/support/suite.h"
#include "tests/unit/workers/exporter/node_fixture.h"

/* The report of a node; the caller releases it. */
static json_t *
report(struct node_fixture *fixture, const char *target)
{
	struct history *history = history_create();
	struct buffer out = {0};
	json_t *json;

	for (int i = 0; i < 3; i++) {
		history_take(history, &fixture->state);
		fixture->state.now_ms += 2000;
	}
	fixture->state.history = history;
	status_report_append(&out, &fixture->state, slice_of_string(target));
	json = json_loadb(
	    (const char *)buffer_slice(&out).data, buffer_size(&out), 0, NULL);
	CHECK(json != NULL);
	buffer_deinit(&out);
	history_close(history);
	return json;
}

static size_t
count_samples(const json_t *json)
{
	return json_array_size(json_object_get(
	    json_object_get(json_object_get(json, "history"), "fine"),
	    "samples"));
}

/* Returns the advice about this subject; NULL if there is none. */
static const json_t *
find_advice(const json_t *json, const char *about)
{
	const json_t *advice;
	size_t i;

	json_array_foreach(json_object_get(json, "advice"), i, advice)
	{
		if (strcmp(json_string_value(json_object_get(advice, "about")),
			about) == 0)
			return advice;
	}
	return NULL;
}

static const char *
text_of(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text == NULL ? "" : text;
}

static void
node_that_is_well_needs_no_advice(void)
{
	struct node_fixture fixture;
	json_t *json;

	fixture_init(&fixture);
	json = report(&fixture, "/status.json");
	CU_ASSERT_TRUE(json_is_true(json_object_get(json, "is_ready")));
	CU_ASSERT_STRING_EQUAL(text_of(json, "node"), "node \"a\" <b>");
	CU_ASSERT_EQUAL(json_array_size(json_object_get(json, "advice")), 0);
	CU_ASSERT_EQUAL(json_array_size(json_object_get(json, "workers")),
	    FIXTURE_WORKERS + 1);
	CU_ASSERT_TRUE(json_is_null(json_object_get(json, "cluster")));
	CU_ASSERT_TRUE(json_is_false(json_object_get(json, "is_in_cluster")));
	CU_ASSERT_EQUAL(count_samples(json), 2);
	json_decref(json);
	fixture_deinit(&fixture);
}

static void
only_what_is_new_of_the_history_is_told(void)
{
	struct node_fixture fixture;
	char target[64];
	json_t *json;

	fixture_init(&fixture);
	snprintf(target, sizeof(target), "/status.json?after=%llu",
	    (unsigned long long)fixture.state.now_ms + 2000);
	json = report(&fixture, target);
	CU_ASSERT_EQUAL(count_samples(json), 1);
	json_decref(json);
	json = report(&fixture, "/status.json?after=<b>");
	CU_ASSERT_EQUAL(count_samples(json), 2);
	json_decref(json);
	fixture_deinit(&fixture);
}

static void
each_trouble_comes_with_what_to_type(void)
{
	struct node_fixture fixture;
	const json_t *advice;
	json_t *json;

	fixture_init(&fixture);
	fixture_note(&fixture, FIXTURE_HTTP, false, 2);
	fixture.state.store.control.write_state = CONTROL_WRITES_DELETES_ONLY;
	fixture_set(&fixture, FIXTURE_STORAGED, METRIC_DAMAGED_TABLES, 0, 0, 3);
	fixture.state.backup_s = fixture.state.now_ms / 1000 - 3 * 86400;
	fixture.state.certificate_end_s = fixture.state.now_ms / 1000 + 3600;
	json = report(&fixture, "/status.json");
	CU_ASSERT_TRUE(json_is_false(json_object_get(json, "is_ready")));
	CU_ASSERT_EQUAL(json_array_size(json_object_get(json, "advice")), 5);
	advice = find_advice(json, "http-0");
	CU_ASSERT_TRUE(json_is_true(json_object_get(advice, "is_severe")));
	CU_ASSERT_STRING_EQUAL(text_of(advice, "command"), "kvctl worker list");
	advice = find_advice(json, "writes");
	CU_ASSERT_TRUE(json_is_true(json_object_get(advice, "is_severe")));
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(text_of(advice, "text"), "disk space is low"));
	CU_ASSERT_PTR_NOT_NULL(find_advice(json, "disk"));
	advice = find_advice(json, "backup");
	CU_ASSERT_TRUE(json_is_false(json_object_get(advice, "is_severe")));
	CU_ASSERT_PTR_NOT_NULL(find_advice(json, "clients' certificate"));
	json_decref(json);
	fixture_deinit(&fixture);
}

static void
cluster_is_told_as_its_replicator_has_it(void)
{
	struct node_fixture fixture;
	struct node_fixture other = {0};
	const json_t *advice;
	json_t *json;

	fixture_init(&fixture);
	fixture_worker_init(&other, FIXTURE_TCP_1, "replicator-0", "replicator",
	    "0", METRIC_PLACE_REPLICATOR);
	fixture.workers[FIXTURE_TCP_1] = other.workers[FIXTURE_TCP_1];
	fixture.state.cluster = (struct cluster_view){
	    .report = slice_of_string("{\"leader\":\"<i>\"}"),
	    .peer_count = 2,
	    .up_count = 1,
	    .away = "node3"};
	json = report(&fixture, "/status.json");
	CU_ASSERT_STRING_EQUAL(
	    text_of(json_object_get(json, "cluster"), "leader"), "<i>");
	CU_ASSERT_STRING_EQUAL(text_of(find_advice(json, "node3"), "text"),
	    "unreachable; 1 of 2 other members are reachable");
	/* The command has left the text. */
	advice = find_advice(json, "cluster");
	CU_ASSERT_STRING_EQUAL(text_of(advice, "text"), "no leader is known");
	CU_ASSERT_STRING_EQUAL(
	    text_of(advice, "command"), "kvctl cluster status");
	json_decref(json);
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(node_that_is_well_needs_no_advice),
	    SUITE_CASE(only_what_is_new_of_the_history_is_told),
	    SUITE_CASE(each_trouble_comes_with_what_to_type),
	    SUITE_CASE(cluster_is_told_as_its_replicator_has_it),
	};

	return suite_run(
	    "status_report", cases, SUITE_COUNT(cases), argc, argv);
}
