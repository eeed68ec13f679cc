#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/file.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "config/config.h"
#include "supervisor/plan/plan.h"
#include "tests/support/suite.h"

static const struct plan_facts facts = {
    .data_path = "/d",
    .runtime_path = "/r",
    .store_id = "00112233445566778899aabbccddeeff",
    .node_id = "n",
    .heartbeat_ms = 500,
    .resources = {.memory_bytes = 64ull << 30, .auto_workers = 1},
};

static void
set(struct config *config, enum config_key key, const char *text)
{
	struct error err;

	ASSERT_OK(
	    config_set(config, key, text, CONFIG_FROM_FLAG, "-", &err), &err);
}

static struct plan *
plan_of(const char *http_workers, const char *tcp_workers,
    const char *script_workers, const char *metrics)
{
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_HTTP_WORKERS, http_workers);
	set(&config, CONFIG_TCP_WORKERS, tcp_workers);
	set(&config, CONFIG_SCRIPT_WORKERS, script_workers);
	set(&config, CONFIG_METRICS_ADDR, metrics);
	set(&config, CONFIG_MAX_MEM_SIZE, "1MiB");
	set(&config, CONFIG_STOP_TIMEOUT, "3s");
	plan = plan_create(&config, &facts);
	config_deinit(&config);
	return plan;
}

/* Returns "absent" if the worker does not get it. Valid until the next call. */
static const char *
setting_of(const struct plan *plan, size_t worker, enum config_key key)
{
	static char text[200];
	struct settings *settings;
	struct error err;

	ASSERT_OK(settings_parse(buffer_slice(&plan->workers[worker].settings),
		      &settings, &err),
	    &err);
	snprintf(text, sizeof(text), "%s",
	    settings_string_or(settings, key, "absent"));
	settings_close(settings);
	return text;
}

static bool
has(const struct plan *plan, size_t worker, enum config_key key)
{
	return strcmp(setting_of(plan, worker, key), "absent") != 0;
}

#define ASSERT_SETTING(worker, key, expected) \
	CU_ASSERT_STRING_EQUAL(setting_of(plan, worker, key), expected)

/* Asserts what the descriptor `offset` after the one that `key` names is. */
static void
assert_fd(const struct plan *plan, size_t index, enum config_key key,
    unsigned offset, struct plan_fd expected)
{
	const struct worker_plan *worker = &plan->workers[index];
	size_t place = strtoul(setting_of(plan, index, key), NULL, 10) +
	    offset - CONTROL_FD - 1;

	CU_ASSERT_TRUE_FATAL(place < worker->fd_count);
	CU_ASSERT_EQUAL(worker->fds[place].kind, expected.kind);
	CU_ASSERT_EQUAL(worker->fds[place].which, expected.which);
}

static void
workers_follow_the_configuration_storaged_first(void)
{
	static const char *const names[] = {"storaged-0", "script-0", "http-0",
	    "http-1", "tcp-0", "indexer", "exporter"};
	static const char *const programs[] = {"storaged", "script", "frontend",
	    "frontend", "frontend", "indexer", "exporter"};
	struct plan *plan = plan_of("2", "1", "1", ":2112");

	CU_ASSERT_EQUAL_FATAL(plan->worker_count, SUITE_COUNT(names));
	for (size_t i = 0; i < SUITE_COUNT(names); i++) {
		CU_ASSERT_STRING_EQUAL(plan->workers[i].name, names[i]);
		CU_ASSERT_STRING_EQUAL(
		    roles[plan->workers[i].role].program, programs[i]);
	}
	plan_close(plan);
}

static void
each_role_has_its_own_position_in_the_start_order(void)
{
	static const char *const names[WORKER_ROLE_COUNT] = {"storaged",
	    "replicator", "archiver", "saver", "sharder", "script", "http",
	    "tcp", "indexer", "exporter"};

	for (size_t i = 0; i < WORKER_ROLE_COUNT; i++) {
		CU_ASSERT_FATAL(roles[i].start_order < WORKER_ROLE_COUNT);
		CU_ASSERT_STRING_EQUAL(
		    roles[i].name, names[roles[i].start_order]);
	}
}

static void
workers_follow_the_processors_where_nobody_says_how_many(void)
{
	static const struct {
		unsigned processors;
		unsigned workers;
	} rows[] = {{1, 1}, {4, 2}};
	struct config config;

	config_init(&config);
	set(&config, CONFIG_HTTP_WORKERS, "3");
	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct plan_facts here = facts;
		unsigned counts[WORKER_ROLE_COUNT] = {0};
		struct plan *plan;

		here.resources = memory_plan_resources(
		    &config, facts.resources.memory_bytes, rows[i].processors);
		plan = plan_create(&config, &here);
		for (size_t j = 0; j < plan->worker_count; j++)
			counts[plan->workers[j].role]++;
		CU_ASSERT_EQUAL(counts[WORKER_TCP], rows[i].workers);
		CU_ASSERT_EQUAL(counts[WORKER_HTTP], 3);
		plan_close(plan);
	}
	config_deinit(&config);
}

static void
more_than_two_workers_for_a_processor_are_spare(void)
{
	struct plan_facts here = facts;
	struct config config;
	struct plan *plan;
	unsigned spares = 0;

	here.resources.processors = 2;
	config_init(&config);
	set(&config, CONFIG_HTTP_WORKERS, "4");
	set(&config, CONFIG_TCP_WORKERS, "8");
	plan = plan_create(&config, &here);
	for (size_t i = 0; i < plan->worker_count; i++) {
		if (!has(plan, i, DERIVED_SPARE))
			continue;
		CU_ASSERT_EQUAL(plan->workers[i].role, WORKER_TCP);
		spares++;
	}
	CU_ASSERT_EQUAL(spares, 4);
	plan_close(plan);
	config_deinit(&config);
}

static void
settings_name_each_descriptor_by_its_place(void)
{
	struct plan *plan = plan_of("64", "64", "16", ":2112");
	size_t exporter = plan->worker_count - 1;

	/* All but the replicator, the archiver and the sharder. */
	CU_ASSERT_EQUAL(plan->worker_count, PLAN_WORKERS_MAX - 3);
	ASSERT_SETTING(exporter, DERIVED_SEGMENTS, "147");
	for (unsigned i = 0; i < plan->worker_count; i++) {
		const struct role *role = &roles[plan->workers[i].role];
		const struct plan_fd metrics = {PLAN_FD_METRICS, i};

		assert_fd(plan, exporter, DERIVED_FIRST_SEGMENT, i, metrics);
		assert_fd(plan, i, DERIVED_METRICS_FD, 0, metrics);
		assert_fd(plan, i, DERIVED_LOCK_FD, 0,
		    (struct plan_fd){PLAN_FD_LOCK, 0});
		if (role->has_listener)
			assert_fd(plan, i, DERIVED_LISTEN_FD, 0,
			    (struct plan_fd){PLAN_FD_LISTENER, role->listener});
	}
	plan_close(plan);
}

static void
settings_carry_numbers_in_base_units(void)
{
	struct plan *plan = plan_of("1", "1", "1", ":2112");

	ASSERT_SETTING(0, DERIVED_NAME, "storaged-0");
	ASSERT_SETTING(0, DERIVED_SINK, "/r/sink-0.sock");
	ASSERT_SETTING(0, DERIVED_STORE_ID, facts.store_id);
	ASSERT_SETTING(0, CONFIG_MAX_MEM_SIZE, "1048576");
	ASSERT_SETTING(0, DERIVED_STOP_MS, "1500");
	ASSERT_SETTING(0, DERIVED_HEARTBEAT_MS, "500");
	ASSERT_SETTING(0, CONFIG_JOURNAL_SYNC_INTERVAL, "100");
	plan_close(plan);
}

static void
workers_of_the_tcp_port_serve_the_cluster_port_too(void)
{
	struct plan_facts here = facts;
	unsigned found = 0;
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_TCP_CLUSTER_ADDR, "localhost:7000");
	here.has_listener_2[LISTENER_CLUSTER] = true;
	plan = plan_create(&config, &here);
	for (size_t i = 0; i < plan->worker_count; i++) {
		const struct worker_plan *worker = &plan->workers[i];

		for (size_t j = 0; j < worker->fd_count; j++) {
			if (worker->fds[j].which != LISTENER_CLUSTER ||
			    (worker->fds[j].kind != PLAN_FD_LISTENER &&
				worker->fds[j].kind != PLAN_FD_LISTENER_2))
				continue;
			CU_ASSERT_EQUAL(worker->role, WORKER_TCP);
			found++;
		}
	}
	CU_ASSERT_EQUAL(found, 2);
	plan_close(plan);
	config_deinit(&config);
}

/* Beside the port, and without it. */
static void
workers_of_the_tcp_port_serve_the_unix_socket_too(void)
{
	static const char *const ports[] = {":9090", "off"};

	for (size_t i = 0; i < 2; i++) {
		unsigned found[LISTENER_COUNT] = {0};
		unsigned scripts = 0;
		struct config config;
		struct plan *plan;

		config_init(&config);
		set(&config, CONFIG_TCP_ADDR, ports[i]);
		set(&config, CONFIG_TCP_SOCKET, "/run/kv.sock");
		set(&config, CONFIG_TCP_WORKERS, "3");
		plan = plan_create(&config, &facts);
		for (size_t j = 0; j < plan->worker_count; j++) {
			const struct worker_plan *worker = &plan->workers[j];

			scripts += worker->role == WORKER_SCRIPT;
			for (size_t k = 0; k < worker->fd_count; k++)
				if (worker->role == WORKER_TCP &&
				    worker->fds[k].kind == PLAN_FD_LISTENER)
					found[worker->fds[k].which]++;
		}
		CU_ASSERT_EQUAL(found[LISTENER_SOCKET], 3);
		CU_ASSERT_EQUAL(found[LISTENER_TCP], i == 0 ? 3 : 0);
		CU_ASSERT_EQUAL(scripts, 2);
		plan_close(plan);
		config_deinit(&config);
	}
}

static void
doors_that_are_off_have_no_workers(void)
{
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_HTTP_ADDR, "off");
	set(&config, CONFIG_TCP_ADDR, "off");
	set(&config, CONFIG_METRICS_ADDR, "off");
	plan = plan_create(&config, &facts);
	CU_ASSERT_EQUAL(plan->worker_count, 2);
	CU_ASSERT_EQUAL(plan->workers[0].role, WORKER_STORAGED);
	plan_close(plan);
	config_deinit(&config);
}

static void
in_a_cluster_the_replicator_has_the_sink(void)
{
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_SCRIPT_WORKERS, "0");
	set(&config, CONFIG_REPLICATION_ADDR, ":10001");
	set(&config, CONFIG_PEERS, "b:10002");
	set(&config, CONFIG_QUORUM_SIZE, "2");
	plan = plan_create(&config, &facts);
	CU_ASSERT_EQUAL_FATAL(plan->worker_count, 7);
	CU_ASSERT_STRING_EQUAL(plan->workers[5].name, "indexer");
	ASSERT_SETTING(5, DERIVED_REPLICATED, "1");
	CU_ASSERT_EQUAL(plan->workers[1].role, WORKER_REPLICATOR);
	ASSERT_SETTING(0, DERIVED_SINK, "/r/storaged-0.sock");
	ASSERT_SETTING(0, DERIVED_REPLICATED, "1");
	ASSERT_SETTING(1, DERIVED_STORAGED_SOCKET, "/r/storaged-0.sock");
	ASSERT_SETTING(1, DERIVED_SINK, "/r/sink-0.sock");
	ASSERT_SETTING(1, CONFIG_PEERS, "b:10002");
	ASSERT_SETTING(1, CONFIG_QUORUM_SIZE, "2");
	ASSERT_SETTING(1, CONFIG_TLS_KEY, "absent");
	/* The metrics of the http worker and of the tcp worker. */
	ASSERT_SETTING(1, DERIVED_SEGMENTS, "2");
	ASSERT_SETTING(3, DERIVED_SINK, "/r/sink-0.sock");
	plan_close(plan);
	config_deinit(&config);
}

static void
one_script_worker_remains_without_lua(void)
{
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_SCRIPT_WORKERS, "0");
	plan = plan_create(&config, &facts);
	CU_ASSERT_EQUAL_FATAL(plan->worker_count, 6);
	CU_ASSERT_STRING_EQUAL(plan->workers[1].name, "script-0");
	ASSERT_SETTING(3, DERIVED_SCRIPT_PROCESSES, "1");
	ASSERT_SETTING(3, CONFIG_SCRIPT_WORKERS, "0");
	plan_close(plan);
	config_deinit(&config);
}

/* With its data, until it is asked to found a cluster with them. */
static void
a_node_with_data_goes_on_alone(void)
{
	struct plan_facts with_data = facts;
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_SCRIPT_WORKERS, "0");
	set(&config, CONFIG_REPLICATION_ADDR, ":10001");
	with_data.standing = PLAN_ALONE;
	plan = plan_create(&config, &with_data);
	ASSERT_SETTING(0, DERIVED_SINK, "/r/sink-0.sock");
	ASSERT_SETTING(1, DERIVED_STORAGED_SOCKET, "/r/sink-0.sock");
	ASSERT_SETTING(1, DERIVED_SINK, "/r/replicator-0.sock");
	with_data.standing = PLAN_FORMING;
	plan_replace(plan, plan_create(&config, &with_data));
	ASSERT_SETTING(0, DERIVED_SINK, "/r/storaged-0.sock");
	ASSERT_SETTING(0, DERIVED_FORMING, "1");
	ASSERT_SETTING(1, DERIVED_SINK, "/r/sink-0.sock");
	plan_close(plan);
	config_deinit(&config);
}

static void
an_archive_has_a_worker_that_copies_the_journal(void)
{
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_ARCHIVE, "/archive");
	plan = plan_create(&config, &facts);
	CU_ASSERT_STRING_EQUAL(plan->workers[1].name, "archiver");
	ASSERT_SETTING(1, CONFIG_ARCHIVE, "/archive");
	ASSERT_SETTING(1, CONFIG_ARCHIVE_INTERVAL, "10000");
	ASSERT_SETTING(1, DERIVED_JOURNAL, "/d/shard-0/journal");
	CU_ASSERT_TRUE(has(plan, 0, CONFIG_ARCHIVE_BACKLOG));
	plan_close(plan);
	config_deinit(&config);
}

static void
a_file_that_the_workers_may_not_read_is_a_descriptor(void)
{
	struct plan_facts known = facts;
	const struct worker_plan *http = NULL;
	struct config config;
	struct plan *plan;

	known.copied_ns[CONFIG_PORT_TLS_KEY] = 77;
	config_init(&config);
	set(&config, CONFIG_SCRIPT_WORKERS, "0");
	set(&config, CONFIG_PORT_TLS_CERTIFICATE, "/c.pem");
	set(&config, CONFIG_PORT_TLS_KEY, "/c.key");
	plan = plan_create(&config, &known);
	http = &plan->workers[2];
	ASSERT_SETTING(2, CONFIG_PORT_TLS_CERTIFICATE, "/c.pem");
	ASSERT_SETTING(2, CONFIG_PORT_TLS_KEY, "/proc/self/fd/7");
	CU_ASSERT_EQUAL(http->fds[7 - CONTROL_FD - 1].kind, PLAN_FD_FILE);
	CU_ASSERT_EQUAL(
	    http->fds[7 - CONTROL_FD - 1].which, CONFIG_PORT_TLS_KEY);
	plan_close(plan);
	config_deinit(&config);
}

static void
the_sharder_defaults_to_the_login_and_the_ca_of_its_node(void)
{
	static const struct {
		enum config_key key; /* stays set for the later steps */
		const char *value;
		enum config_key setting;
		const char *expected;
	} steps[] = {
	    {CONFIG_SHARDS_ENABLED, "yes", CONFIG_SHARDS_USER, "absent"},
	    {CONFIG_ACCESS, "users", CONFIG_SHARDS_TLS, "no"},
	    {CONFIG_PASSWORD, "first", CONFIG_SHARDS_PASSWORD, "first"},
	    {CONFIG_FIRST_USER, "admin", CONFIG_SHARDS_USER, "admin"},
	    {CONFIG_SHARDS_USER, "link", CONFIG_SHARDS_USER, "link"},
	    {CONFIG_SHARDS_PASSWORD_FILE, "/file", CONFIG_SHARDS_PASSWORD,
		"absent"},
	    {CONFIG_PORT_TLS_CERTIFICATE, "/pem", CONFIG_SHARDS_TLS, "yes"},
	    {CONFIG_PORT_TLS_AUTHORITY, "/ca", CONFIG_SHARDS_TLS_AUTHORITY,
		"/ca"},
	    {CONFIG_SHARDS_TLS_AUTHORITY, "/own", CONFIG_SHARDS_TLS_AUTHORITY,
		"/own"},
	    {CONFIG_SHARDS_TLS, "no", CONFIG_SHARDS_TLS_AUTHORITY, "absent"},
	};
	struct config config;

	config_init(&config);
	for (size_t i = 0; i < SUITE_COUNT(steps); i++) {
		struct plan *plan;

		set(&config, steps[i].key, steps[i].value);
		plan = plan_create(&config, &facts);
		CU_ASSERT_EQUAL_FATAL(plan->workers[1].role, WORKER_SHARDER);
		ASSERT_SETTING(1, steps[i].setting, steps[i].expected);
		plan_close(plan);
	}
	config_deinit(&config);
}

/* Lists the workers whose settings or files have the value of `secret`. */
static const char *
list_holders(const struct config *config, const struct plan_facts *known,
    enum config_key secret)
{
	static char names[200];
	const char *value = config_text(config, secret);
	struct plan *plan = plan_create(config, known);
	size_t size = 0;

	names[0] = '\0';
	for (size_t i = 0; i < plan->worker_count; i++) {
		const struct worker_plan *worker = &plan->workers[i];
		struct slice text = buffer_slice(&worker->settings);
		bool holds =
		    memmem(text.data, text.size, value, strlen(value)) != NULL;

		for (size_t j = 0; j < worker->fd_count; j++)
			holds |= worker->fds[j].kind == PLAN_FD_FILE &&
			    worker->fds[j].which == secret;
		for (size_t j = 0; j < worker->file_count; j++)
			holds |= worker->files[j].setting == secret;
		if (holds)
			size +=
			    (size_t)snprintf(names + size, sizeof(names) - size,
				"%s%s", size > 0 ? " " : "", worker->name);
	}
	plan_close(plan);
	return names;
}

static void
each_secret_reaches_only_the_workers_that_need_it(void)
{
	static const struct {
		enum config_key key; /* stays set for the later steps */
		const char *value;
		enum config_key secret;
		const char *holders;
	} steps[] = {
	    {CONFIG_PASSWORD, "secret1", CONFIG_PASSWORD, "replicator-0"},
	    {CONFIG_ACCESS, "users", CONFIG_PASSWORD,
		"replicator-0 sharder tcp-0"},
	    {CONFIG_TCP_ADDR, "off", CONFIG_PASSWORD,
		"replicator-0 sharder tcp-0"},
	    {CONFIG_FIRST_USER, "admin", CONFIG_FIRST_USER,
		"replicator-0 sharder http-0 tcp-0 tcp-1 exporter"},
	    {CONFIG_PASSWORD_FILE, "/secret2", CONFIG_PASSWORD, ""},
	    {CONFIG_ACCESS, "users", CONFIG_PASSWORD_FILE,
		"replicator-0 sharder tcp-0"},
	    {CONFIG_SHARDS_PASSWORD, "secret3", CONFIG_SHARDS_PASSWORD,
		"sharder"},
	    {CONFIG_ACCESS, "users", CONFIG_PASSWORD_FILE,
		"replicator-0 tcp-0"},
	    {CONFIG_SHARDS_PASSWORD_FILE, "/secret4",
		CONFIG_SHARDS_PASSWORD_FILE, "sharder"},
	    {CONFIG_ACCESS, "local", CONFIG_SHARDS_PASSWORD, ""},
	    {CONFIG_METRICS_TOKEN_FILE, "/secret5", CONFIG_METRICS_TOKEN_FILE,
		""},
	    {CONFIG_METRICS_ACCESS, "token", CONFIG_METRICS_TOKEN_FILE,
		"exporter"},
	    {CONFIG_PORT_TLS_KEY, "/secret6", CONFIG_PORT_TLS_KEY, ""},
	    {CONFIG_PORT_TLS_CERTIFICATE, "/pem", CONFIG_PORT_TLS_KEY,
		"http-0 tcp-0 tcp-1 exporter"},
	    {CONFIG_TLS_KEY, "/secret7", CONFIG_TLS_KEY, "replicator-0"},
	};
	struct config config;

	/* A worker of every role. */
	config_init(&config);
	set(&config, CONFIG_REPLICATION_ADDR, ":10001");
	set(&config, CONFIG_SHARDS_ENABLED, "yes");
	set(&config, CONFIG_ARCHIVE, "/archive");
	set(&config, CONFIG_RDB_FILE, "/dump.rdb");
	set(&config, CONFIG_TCP_WORKERS, "2");
	for (size_t i = 0; i < SUITE_COUNT(steps); i++) {
		struct plan_facts known = facts;

		set(&config, steps[i].key, steps[i].value);
		/* As a path, and as the copy of a file that only root reads. */
		for (uint64_t ns = 0; ns < 2; ns++) {
			known.copied_ns[steps[i].secret] = ns;
			CU_ASSERT_STRING_EQUAL(
			    list_holders(&config, &known, steps[i].secret),
			    steps[i].holders);
		}
	}
	config_deinit(&config);
}

static void
frontends_stop_before_storaged_and_the_exporter_last(void)
{
	CU_ASSERT_EQUAL(roles[WORKER_HTTP].stop_step, 0);
	CU_ASSERT_EQUAL(roles[WORKER_TCP].stop_step, 0);
	CU_ASSERT_EQUAL(roles[WORKER_REPLICATOR].stop_step, 1);
	CU_ASSERT_EQUAL(roles[WORKER_STORAGED].stop_step, 2);
	CU_ASSERT_EQUAL(roles[WORKER_EXPORTER].stop_step, STOP_STEPS - 1);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(workers_follow_the_configuration_storaged_first),
	    SUITE_CASE(each_role_has_its_own_position_in_the_start_order),
	    SUITE_CASE(
		workers_follow_the_processors_where_nobody_says_how_many),
	    SUITE_CASE(more_than_two_workers_for_a_processor_are_spare),
	    SUITE_CASE(
		the_sharder_defaults_to_the_login_and_the_ca_of_its_node),
	    SUITE_CASE(settings_name_each_descriptor_by_its_place),
	    SUITE_CASE(settings_carry_numbers_in_base_units),
	    SUITE_CASE(workers_of_the_tcp_port_serve_the_cluster_port_too),
	    SUITE_CASE(workers_of_the_tcp_port_serve_the_unix_socket_too),
	    SUITE_CASE(doors_that_are_off_have_no_workers),
	    SUITE_CASE(in_a_cluster_the_replicator_has_the_sink),
	    SUITE_CASE(one_script_worker_remains_without_lua),
	    SUITE_CASE(a_node_with_data_goes_on_alone),
	    SUITE_CASE(an_archive_has_a_worker_that_copies_the_journal),
	    SUITE_CASE(a_file_that_the_workers_may_not_read_is_a_descriptor),
	    SUITE_CASE(each_secret_reaches_only_the_workers_that_need_it),
	    SUITE_CASE(frontends_stop_before_storaged_and_the_exporter_last),
	};

	return suite_run("plan", cases, SUITE_COUNT(cases), argc, argv);
}
