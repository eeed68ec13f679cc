#include <stdio.h>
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
		const struct worker_plan *worker = &plan->workers[i];
		struct settings *settings;
		struct error err;

		ASSERT_OK(settings_parse(
			      buffer_slice(&worker->settings), &settings, &err),
		    &err);
		if (settings_has(settings, "spare")) {
			CU_ASSERT_EQUAL(worker->role, WORKER_TCP);
			spares++;
		}
		settings_close(settings);
	}
	CU_ASSERT_EQUAL(spares, 4);
	plan_close(plan);
	config_deinit(&config);
}

/* Every *_fd of the settings must name a planned descriptor, each once. */
static void
settings_name_each_descriptor_by_its_place(void)
{
	struct plan *plan = plan_of("64", "64", "16", ":2112");
	const struct worker_plan *exporter =
	    &plan->workers[plan->worker_count - 1];
	struct settings *settings;
	struct error err;

	/* All but the replicator, the archiver and the sharder. */
	CU_ASSERT_EQUAL(plan->worker_count, PLAN_WORKERS_MAX - 3);
	ASSERT_OK(
	    settings_parse(buffer_slice(&exporter->settings), &settings, &err),
	    &err);
	CU_ASSERT_EQUAL(settings_u64(settings, "segments"), plan->worker_count);
	for (unsigned i = 0; i < plan->worker_count; i++) {
		char key[32];
		uint64_t place;

		snprintf(key, sizeof(key), "segment_%u_fd", i);
		place = settings_u64(settings, key) - CONTROL_FD - 1;
		CU_ASSERT_TRUE_FATAL(place < exporter->fd_count);
		CU_ASSERT_EQUAL(exporter->fds[place].kind, PLAN_FD_METRICS);
		CU_ASSERT_EQUAL(exporter->fds[place].which, i);
	}
	settings_close(settings);
	for (unsigned i = 0; i < plan->worker_count; i++) {
		const struct worker_plan *worker = &plan->workers[i];
		uint64_t place;

		ASSERT_OK(settings_parse(
			      buffer_slice(&worker->settings), &settings, &err),
		    &err);
		place = settings_u64(settings, "metrics_fd") - CONTROL_FD - 1;
		CU_ASSERT_EQUAL(worker->fds[place].kind, PLAN_FD_METRICS);
		CU_ASSERT_EQUAL(worker->fds[place].which, i);
		place = settings_u64(settings, "lock_fd") - CONTROL_FD - 1;
		CU_ASSERT_EQUAL(worker->fds[place].kind, PLAN_FD_LOCK);
		if (roles[worker->role].has_listener) {
			place = settings_u64(settings, "listen_fd") -
			    CONTROL_FD - 1;
			CU_ASSERT_EQUAL(
			    worker->fds[place].kind, PLAN_FD_LISTENER);
			CU_ASSERT_EQUAL(worker->fds[place].which,
			    roles[worker->role].listener);
		}
		settings_close(settings);
	}
	plan_close(plan);
}

static void
settings_carry_numbers_in_base_units(void)
{
	struct plan *plan = plan_of("1", "1", "1", ":2112");
	struct settings *settings;
	struct error err;

	ASSERT_OK(settings_parse(buffer_slice(&plan->workers[0].settings),
		      &settings, &err),
	    &err);
	CU_ASSERT_STRING_EQUAL(settings_string(settings, "name"), "storaged-0");
	CU_ASSERT_STRING_EQUAL(
	    settings_string(settings, "sink"), "/r/sink-0.sock");
	CU_ASSERT_STRING_EQUAL(
	    settings_string(settings, "store_id"), facts.store_id);
	CU_ASSERT_EQUAL(settings_u64(settings, "max_mem_bytes"), 1 << 20);
	CU_ASSERT_EQUAL(settings_u64(settings, "stop_ms"), 1500);
	CU_ASSERT_EQUAL(settings_u64(settings, "heartbeat_ms"), 500);
	CU_ASSERT_EQUAL(
	    settings_u64(settings, "journal_sync_interval_ms"), 100);
	settings_close(settings);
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

static const char *
setting_of(struct plan *plan, unsigned worker, const char *key)
{
	static char text[200];
	struct settings *settings;
	struct error err;

	ASSERT_OK(settings_parse(buffer_slice(&plan->workers[worker].settings),
		      &settings, &err),
	    &err);
	snprintf(text, sizeof(text), "%s", settings_string(settings, key));
	settings_close(settings);
	return text;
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
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 5, "replicated"), "1");
	CU_ASSERT_EQUAL(plan->workers[1].role, WORKER_REPLICATOR);
	CU_ASSERT_STRING_EQUAL(
	    setting_of(plan, 0, "sink"), "/r/storaged-0.sock");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 0, "replicated"), "1");
	CU_ASSERT_STRING_EQUAL(
	    setting_of(plan, 1, "storaged"), "/r/storaged-0.sock");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 1, "sink"), "/r/sink-0.sock");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 1, "peers"), "b:10002");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 1, "quorum_size"), "2");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 1, "tls_key"), "");
	/* The metrics of the http worker and of the tcp worker. */
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 1, "segments"), "2");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 3, "sink"), "/r/sink-0.sock");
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
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 3, "script_workers"), "1");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 3, "scripts"), "0");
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
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 0, "sink"), "/r/sink-0.sock");
	CU_ASSERT_STRING_EQUAL(
	    setting_of(plan, 1, "storaged"), "/r/sink-0.sock");
	CU_ASSERT_STRING_EQUAL(
	    setting_of(plan, 1, "sink"), "/r/replicator-0.sock");
	with_data.standing = PLAN_FORMING;
	plan_replace(plan, plan_create(&config, &with_data));
	CU_ASSERT_STRING_EQUAL(
	    setting_of(plan, 0, "sink"), "/r/storaged-0.sock");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 0, "forming"), "1");
	CU_ASSERT_STRING_EQUAL(setting_of(plan, 1, "sink"), "/r/sink-0.sock");
	plan_close(plan);
	config_deinit(&config);
}

static void
an_archive_has_a_worker_that_copies_the_journal(void)
{
	const struct worker_plan *archiver = NULL;
	struct settings *settings;
	struct config config;
	struct plan *plan;
	struct error err;

	config_init(&config);
	set(&config, CONFIG_SCRIPT_WORKERS, "0");
	set(&config, CONFIG_ARCHIVE, "/archive");
	plan = plan_create(&config, &facts);
	for (size_t i = 0; i < plan->worker_count; i++)
		if (plan->workers[i].role == WORKER_ARCHIVER)
			archiver = &plan->workers[i];
	CU_ASSERT_PTR_NOT_NULL_FATAL(archiver);
	CU_ASSERT_STRING_EQUAL(archiver->name, "archiver");
	ASSERT_OK(
	    settings_parse(buffer_slice(&archiver->settings), &settings, &err),
	    &err);
	CU_ASSERT_STRING_EQUAL(
	    settings_string(settings, "archive"), "/archive");
	CU_ASSERT_EQUAL(settings_u64(settings, "archive_interval_ms"), 10000);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(settings_string(settings, "journal"), "/shard-0/journal"));
	settings_close(settings);
	ASSERT_OK(settings_parse(buffer_slice(&plan->workers[0].settings),
		      &settings, &err),
	    &err);
	CU_ASSERT_TRUE(settings_has(settings, "archive_backlog_bytes"));
	settings_close(settings);
	plan_close(plan);
	config_deinit(&config);
}

static void
a_file_that_the_workers_may_not_read_is_a_descriptor(void)
{
	struct plan_facts known = facts;
	const struct worker_plan *http = NULL;
	struct settings *settings;
	struct config config;
	struct plan *plan;
	struct error err;

	known.copied_ns[CONFIG_PORT_TLS_KEY] = 77;
	config_init(&config);
	set(&config, CONFIG_SCRIPT_WORKERS, "0");
	set(&config, CONFIG_PORT_TLS_CERTIFICATE, "/c.pem");
	set(&config, CONFIG_PORT_TLS_KEY, "/c.key");
	plan = plan_create(&config, &known);
	http = &plan->workers[2];
	ASSERT_OK(
	    settings_parse(buffer_slice(&http->settings), &settings, &err),
	    &err);
	CU_ASSERT_STRING_EQUAL(
	    settings_string(settings, "tls_certificate"), "/c.pem");
	CU_ASSERT_STRING_EQUAL(
	    settings_string(settings, "tls_key"), "/proc/self/fd/7");
	CU_ASSERT_EQUAL(settings_u64(settings, "tls_key_fd"), 7);
	CU_ASSERT_EQUAL(http->fds[7 - CONTROL_FD - 1].kind, PLAN_FD_FILE);
	CU_ASSERT_EQUAL(
	    http->fds[7 - CONTROL_FD - 1].which, CONFIG_PORT_TLS_KEY);
	settings_close(settings);
	plan_close(plan);
	config_deinit(&config);
}

/* Returns a setting of the sharder, or "absent". */
static const char *
get_sharder_setting(const struct config *config, const char *key)
{
	static char value[64];
	struct plan *plan = plan_create(config, &facts);
	struct settings *settings;
	struct error err;

	CU_ASSERT_EQUAL_FATAL(plan->workers[1].role, WORKER_SHARDER);
	ASSERT_OK(settings_parse(buffer_slice(&plan->workers[1].settings),
		      &settings, &err),
	    &err);
	snprintf(value, sizeof(value), "%s",
	    settings_has(settings, key) ? settings_string(settings, key)
					: "absent");
	settings_close(settings);
	plan_close(plan);
	return value;
}

static void
the_sharder_defaults_to_the_login_and_the_ca_of_its_node(void)
{
	static const struct {
		enum config_key key; /* stays set for the later steps */
		const char *value;
		const char *setting;
		const char *expected;
	} steps[] = {
	    {CONFIG_SHARDS_ENABLED, "yes", "shards_user", "absent"},
	    {CONFIG_ACCESS, "users", "tls_authority", "absent"},
	    {CONFIG_PASSWORD, "first", "password", "first"},
	    {CONFIG_FIRST_USER, "admin", "shards_user", "admin"},
	    {CONFIG_SHARDS_USER, "link", "shards_user", "link"},
	    {CONFIG_SHARDS_PASSWORD_FILE, "/file", "password", "absent"},
	    {CONFIG_PORT_TLS_CERTIFICATE, "/pem", "tls_authority", ""},
	    {CONFIG_PORT_TLS_AUTHORITY, "/ca", "tls_authority", "/ca"},
	    {CONFIG_SHARDS_TLS_AUTHORITY, "/own", "tls_authority", "/own"},
	    {CONFIG_SHARDS_TLS, "no", "tls_authority", "absent"},
	};
	struct config config;

	config_init(&config);
	for (size_t i = 0; i < SUITE_COUNT(steps); i++) {
		set(&config, steps[i].key, steps[i].value);
		CU_ASSERT_STRING_EQUAL(
		    get_sharder_setting(&config, steps[i].setting),
		    steps[i].expected);
	}
	config_deinit(&config);
}

/* The worker with the password; the others only know of the user. */
static const char *
who_makes_the_first_user(const char *tcp_address)
{
	static char maker[32];
	struct config config;
	struct plan *plan;

	config_init(&config);
	set(&config, CONFIG_PASSWORD, "s3cret");
	set(&config, CONFIG_ACCESS, "users");
	set(&config, CONFIG_HTTP_WORKERS, "2");
	set(&config, CONFIG_TCP_ADDR, tcp_address);
	plan = plan_create(&config, &facts);
	maker[0] = '\0';
	for (size_t i = 0; i < plan->worker_count; i++) {
		const struct worker_plan *worker = &plan->workers[i];
		struct settings *settings;
		struct error err;

		ASSERT_OK(settings_parse(
			      buffer_slice(&worker->settings), &settings, &err),
		    &err);
		CU_ASSERT_EQUAL(settings_has(settings, "first_user"),
		    roles[worker->role].has_listener);
		if (settings_has(settings, "first_password")) {
			CU_ASSERT_STRING_EQUAL(maker, "");
			snprintf(maker, sizeof(maker), "%s", worker->name);
		}
		settings_close(settings);
	}
	plan_close(plan);
	config_deinit(&config);
	return maker;
}

static void
one_worker_makes_the_first_user(void)
{
	CU_ASSERT_STRING_EQUAL(who_makes_the_first_user(":9090"), "tcp-0");
	CU_ASSERT_STRING_EQUAL(who_makes_the_first_user("off"), "tcp-0");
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
	    SUITE_CASE(one_worker_makes_the_first_user),
	    SUITE_CASE(frontends_stop_before_storaged_and_the_exporter_last),
	};

	return suite_run("plan", cases, SUITE_COUNT(cases), argc, argv);
}
