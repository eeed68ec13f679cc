#include "workers/exporter/health.h"
#include "tests/support/suite.h"
#include "tests/unit/workers/exporter/node_fixture.h"

/* Judges the node and compares the text; returns whether it is ready. */
static bool
judge(const struct node_fixture *fixture, const char *wanted)
{
	struct buffer out = {0};
	struct health health;
	bool equal;

	health_judge(&fixture->state, &health);
	health_append(&out, &health);
	equal = slice_equal(buffer_slice(&out), slice_of_string(wanted));
	if (!equal)
		fprintf(stderr, "got:\n%.*s\n", (int)buffer_size(&out),
		    (char *)out.data);
	CU_ASSERT_TRUE(equal);
	buffer_deinit(&out);
	return health.is_ready;
}

static void
node_is_ready_when_all_is_well(void)
{
	struct node_fixture fixture;

	fixture_init(&fixture);
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n"
	    "[+] storaged: 1 of 1 up\n"
	    "[+] http: 1 of 1 up\n"
	    "[+] tcp: 2 of 2 up\n"
	    "[+] reads: view 7 is open, sequence 99\n"
	    "[+] writes: taken\n"));
	fixture_deinit(&fixture);
}

static void
role_serves_as_long_as_one_of_its_workers_is_up(void)
{
	struct node_fixture fixture;

	fixture_init(&fixture);
	fixture_note(&fixture, FIXTURE_TCP, false, 1);
	fixture_note(&fixture, FIXTURE_EXPORTER, false, 1);
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n"
	    "[+] storaged: 1 of 1 up\n"
	    "[+] http: 1 of 1 up\n"
	    "[+] tcp: 1 of 2 up\n"
	    "[+] reads: view 7 is open, sequence 99\n"
	    "[+] writes: taken\n"));
	fixture_note(&fixture, FIXTURE_HTTP, false, 1);
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n"
	    "[+] storaged: 1 of 1 up\n"
	    "[-] http: 0 of 1 up\n"
	    "[+] tcp: 1 of 2 up\n"
	    "[+] reads: view 7 is open, sequence 99\n"
	    "[+] writes: taken\n"));
	fixture_deinit(&fixture);
}

static void
dead_storaged_takes_no_writes_whatever_it_said_last(void)
{
	struct node_fixture fixture;

	fixture_init(&fixture);
	fixture_note(&fixture, FIXTURE_STORAGED, false, 1);
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n"
	    "[-] storaged: 0 of 1 up\n"
	    "[+] http: 1 of 1 up\n"
	    "[+] tcp: 2 of 2 up\n"
	    "[+] reads: view 7 is open, sequence 99\n"
	    "[-] writes: storaged is down; writes are waiting for it\n"));
	fixture_deinit(&fixture);
}

#define WORKERS                     \
	"[+] storaged: 1 of 1 up\n" \
	"[+] http: 1 of 1 up\n"     \
	"[+] tcp: 2 of 2 up\n"      \
	"[+] reads: view 7 is open, sequence 99\n"

static void
state_of_writes_is_told_with_its_reason(void)
{
	struct node_fixture fixture;
	struct control_state *control = &fixture.state.store.control;

	fixture_init(&fixture);
	fixture_set(&fixture, FIXTURE_STORAGED, METRIC_COMPACTION_DEBT_BYTES, 0,
	    0, 5000);
	fixture_set(
	    &fixture, FIXTURE_STORAGED, METRIC_DISK_FREE_BYTES, 0, 0, 1000);
	control->write_state = CONTROL_WRITES_DELAYED;
	control->write_delay_us = 250;
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n" WORKERS
	    "[+] writes: delayed by 250 us, so that compaction keeps up "
	    "(5000 bytes behind)\n"));
	control->write_state = CONTROL_WRITES_READ_ONLY;
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n" WORKERS
	    "[-] writes: read-only: disk space or memory is low (1000 bytes "
	    "free on disk, compaction 5000 bytes behind)\n"));
	control->write_state = CONTROL_WRITES_DOWN;
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n" WORKERS
	    "[-] writes: not taken: storaged is recovering or has stopped\n"));
	fixture_deinit(&fixture);
}

#define CLUSTER_WORKERS               \
	"[+] storaged: 1 of 1 up\n"   \
	"[+] http: 1 of 1 up\n"       \
	"[+] tcp: 1 of 1 up\n"        \
	"[+] replicator: 1 of 1 up\n" \
	"[+] reads: view 7 is open, sequence 99\n"

/* Makes the node one of a cluster; `other` has its replicator. */
static void
join_cluster(struct node_fixture *fixture, struct node_fixture *other)
{
	memset(other, 0, sizeof(*other));
	fixture_init(fixture);
	fixture_worker_init(other, FIXTURE_TCP_1, "replicator-0", "replicator",
	    "0", METRIC_PLACE_REPLICATOR);
	fixture->workers[FIXTURE_TCP_1] = other->workers[FIXTURE_TCP_1];
}

static void
node_of_a_cluster_needs_a_leader_and_sound_data(void)
{
	struct node_fixture fixture;
	struct node_fixture other;

	join_cluster(&fixture, &other);
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n" CLUSTER_WORKERS
	    "[-] writes: not taken: waiting for a leader\n"
	    "[-] cluster: no leader is known: kvctl cluster status\n"
	    "[+] members: unknown: this node's replicator has not reported "
	    "yet\n"
	    "[+] data: no known difference from the other nodes\n"));
	fixture_set(&other, FIXTURE_TCP_1, METRIC_HAS_LEADER, 0, 0, 1);
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n" CLUSTER_WORKERS "[+] writes: taken\n"
	    "[+] cluster: a leader is known\n"
	    "[+] members: unknown: this node's replicator has not reported "
	    "yet\n"
	    "[+] data: no known difference from the other nodes\n"));
	fixture_set(&other, FIXTURE_TCP_1, METRIC_REPLICA_WRONG, 0, 0, 1);
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n" CLUSTER_WORKERS "[+] writes: taken\n"
	    "[+] cluster: a leader is known\n"
	    "[+] members: unknown: this node's replicator has not reported "
	    "yet\n"
	    "[-] data: this node's data differs from the majority: kvctl "
	    "cluster status\n"));
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_deinit(&fixture);
}

static bool
warns(const struct health *health)
{
	for (size_t i = 0; i < health->check_count; i++)
		if (health->checks[i].warns)
			return true;
	return false;
}

/* Its worker may be down: the node serves without it. */
static void
node_with_an_old_archive_serves_and_warns(void)
{
	struct node_fixture fixture;
	struct health health;

	fixture_init(&fixture);
	health_judge(&fixture.state, &health);
	CU_ASSERT_FALSE(warns(&health));
	fixture.workers[FIXTURE_TCP_1].role[0] = '\0';
	strcat(fixture.workers[FIXTURE_TCP_1].role, "archiver");
	fixture.workers[FIXTURE_TCP_1].worker.up = false;
	fixture.state.archive.archived_s = fixture.state.now_ms / 1000 - 20;
	health_judge(&fixture.state, &health);
	CU_ASSERT_TRUE(health.is_ready);
	CU_ASSERT_FALSE(warns(&health));
	fixture.state.archive.gap_s = 1;
	health_judge(&fixture.state, &health);
	CU_ASSERT_TRUE(health.is_ready);
	CU_ASSERT_TRUE(warns(&health));
	fixture.state.archive.gap_s = 0;
	fixture.state.archive.archived_s -= 300;
	health_judge(&fixture.state, &health);
	CU_ASSERT_TRUE(health.is_ready);
	CU_ASSERT_TRUE(warns(&health));
	fixture_deinit(&fixture);
}

static void
every_node_warns_of_members_that_do_not_answer(void)
{
	struct node_fixture fixture;
	struct node_fixture other;

	join_cluster(&fixture, &other);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_HAS_LEADER, 0, 0, 1);
	fixture.state.cluster =
	    (struct cluster_view){.report = slice_of_string("{}"),
		.peer_count = 2,
		.up_count = 1,
		.away = "node3"};
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n" CLUSTER_WORKERS "[+] writes: taken\n"
	    "[+] cluster: a leader is known\n"
	    "[!] members: 1 of 2 peers are reachable, node3 is not: kvctl "
	    "cluster status\n"
	    "[+] data: no known difference from the other nodes\n"));
	fixture.state.cluster.up_count = 2;
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n" CLUSTER_WORKERS "[+] writes: taken\n"
	    "[+] cluster: a leader is known\n"
	    "[+] members: 2 of 2 peers are reachable\n"
	    "[+] data: no known difference from the other nodes\n"));
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_deinit(&fixture);
}

static void
node_that_awaits_promotion_is_not_ready(void)
{
	struct node_fixture fixture;
	struct node_fixture other;

	join_cluster(&fixture, &other);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_HAS_LEADER, 0, 0, 1);
	fixture.state.cluster = (struct cluster_view){
	    .report = slice_of_string("{}"), .awaits_promotion = true};
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n" CLUSTER_WORKERS "[+] writes: taken\n"
	    "[+] cluster: a leader is known\n"
	    "[-] members: this node is not a voter: kvctl cluster status\n"
	    "[+] data: no known difference from the other nodes\n"));
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_deinit(&fixture);
}

static bool
takes_traffic(const struct node_fixture *fixture)
{
	struct health health;

	health_check_traffic(&fixture->state, &health);
	return health.is_ready;
}

static void
node_that_is_short_of_space_takes_traffic(void)
{
	struct node_fixture fixture;
	struct node_fixture other;
	struct control_state *control = &fixture.state.store.control;

	join_cluster(&fixture, &other);
	control->write_state = CONTROL_WRITES_DELETES_ONLY;
	CU_ASSERT_FALSE(takes_traffic(&fixture));
	fixture_set(&other, FIXTURE_TCP_1, METRIC_HAS_LEADER, 0, 0, 1);
	CU_ASSERT_TRUE(takes_traffic(&fixture));
	control->write_state = CONTROL_WRITES_READ_ONLY;
	CU_ASSERT_TRUE(takes_traffic(&fixture));
	control->write_state = CONTROL_WRITES_DOWN;
	CU_ASSERT_FALSE(takes_traffic(&fixture));

	fixture.state.cluster.has_peer_with_space = true;
	control->write_state = CONTROL_WRITES_READ_ONLY;
	CU_ASSERT_FALSE(takes_traffic(&fixture));
	control->write_state = CONTROL_WRITES_DELETES_ONLY;
	CU_ASSERT_TRUE(takes_traffic(&fixture));
	fixture_set(&other, FIXTURE_TCP_1, METRIC_LOG_FULL, 0, 0, 1);
	CU_ASSERT_FALSE(takes_traffic(&fixture));
	fixture_set(&other, FIXTURE_TCP_1, METRIC_LOG_FULL, 0, 0, 0);
	fixture_note(&fixture, FIXTURE_STORAGED, false, 1);
	CU_ASSERT_FALSE(takes_traffic(&fixture));
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_deinit(&fixture);
}

static void
node_that_is_catching_up_is_ready_but_takes_no_traffic(void)
{
	struct node_fixture fixture;
	struct node_fixture other;
	struct health health;

	join_cluster(&fixture, &other);
	fixture_set(&other, FIXTURE_TCP_1, METRIC_HAS_LEADER, 0, 0, 1);
	fixture.state.cluster.is_catching_up = true;
	CU_ASSERT_FALSE(takes_traffic(&fixture));
	health_judge(&fixture.state, &health);
	CU_ASSERT_TRUE(health.is_ready);
	fixture_worker_deinit(&other, FIXTURE_TCP_1);
	fixture_deinit(&fixture);
}

static void
store_that_cannot_be_read_is_told_with_its_error(void)
{
	struct node_fixture fixture;
	struct node_store *store = &fixture.state.store;

	fixture_init(&fixture);
	error_set(&store->view_error, STATUS_UNAVAILABLE, "table 3: gone");
	error_set(&store->control_error, STATUS_CORRUPT, "control: damaged");
	CU_ASSERT_FALSE(judge(&fixture,
	    "not ready\n"
	    "[+] storaged: 1 of 1 up\n"
	    "[+] http: 1 of 1 up\n"
	    "[+] tcp: 2 of 2 up\n"
	    "[-] reads: table 3: gone\n"
	    "[-] writes: control: damaged\n"));
	fixture_deinit(&fixture);
}

static void
door_that_is_off_is_not_waited_for(void)
{
	struct node_fixture fixture;

	fixture_init(&fixture);
	fixture.state.worker_count = 2;
	CU_ASSERT_TRUE(judge(&fixture,
	    "ready\n"
	    "[+] storaged: 1 of 1 up\n"
	    "[+] http: 1 of 1 up\n"
	    "[+] reads: view 7 is open, sequence 99\n"
	    "[+] writes: taken\n"));
	fixture_deinit(&fixture);
}

static void
node_is_alive_whatever_its_workers_do(void)
{
	struct node_fixture fixture;
	struct buffer out = {0};

	fixture_init(&fixture);
	fixture_note(&fixture, FIXTURE_HTTP, false, 12);
	health_append_alive(&out, &fixture.state);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&out),
	    slice_of_string("alive\n"
			    "[+] storaged-0: up, restarted 0 times\n"
			    "[-] http-0: down, restarted 12 times\n"
			    "[+] tcp-0: up, restarted 0 times\n"
			    "[+] tcp-1: up, restarted 0 times\n"
			    "[+] exporter: up, restarted 0 times\n")));
	buffer_deinit(&out);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(node_is_ready_when_all_is_well),
	    SUITE_CASE(role_serves_as_long_as_one_of_its_workers_is_up),
	    SUITE_CASE(dead_storaged_takes_no_writes_whatever_it_said_last),
	    SUITE_CASE(state_of_writes_is_told_with_its_reason),
	    SUITE_CASE(node_of_a_cluster_needs_a_leader_and_sound_data),
	    SUITE_CASE(node_with_an_old_archive_serves_and_warns),
	    SUITE_CASE(node_that_awaits_promotion_is_not_ready),
	    SUITE_CASE(node_that_is_short_of_space_takes_traffic),
	    SUITE_CASE(node_that_is_catching_up_is_ready_but_takes_no_traffic),
	    SUITE_CASE(every_node_warns_of_members_that_do_not_answer),
	    SUITE_CASE(store_that_cannot_be_read_is_told_with_its_error),
	    SUITE_CASE(door_that_is_off_is_not_waited_for),
	    SUITE_CASE(node_is_alive_whatever_its_workers_do),
	};

	return suite_run("health", cases, SUITE_COUNT(cases), argc, argv);
}
