#include "workers/exporter/outage.h"
#include "tests/support/suite.h"
#include "tests/unit/workers/exporter/node_fixture.h"

#define HOLD_MS 5000
#define HOUR_MS 3600000
#define REPLICATOR FIXTURE_TCP_1

/* A member of a healthy cluster of three. */
struct member {
	struct node_fixture node;
	struct node_fixture other; /* owns the replicator's segment */
	struct outage outage;
};

static void
set_leader(struct member *member, bool has_leader)
{
	fixture_set(
	    &member->other, REPLICATOR, METRIC_HAS_LEADER, 0, 0, has_leader);
}

static void
member_init(struct member *member)
{
	memset(member, 0, sizeof(*member));
	fixture_init(&member->node);
	fixture_worker_init(&member->other, REPLICATOR, "replicator-0",
	    "replicator", "0", METRIC_PLACE_REPLICATOR);
	member->node.workers[REPLICATOR] = member->other.workers[REPLICATOR];
	member->node.workers[REPLICATOR].worker.started_ms =
	    member->node.state.now_ms - HOUR_MS;
	member->node.state.cluster.peer_count = 2;
	member->node.state.cluster.up_count = 2;
	set_leader(member, true);
}

static void
member_deinit(struct member *member)
{
	fixture_worker_deinit(&member->other, REPLICATOR);
	fixture_deinit(&member->node);
}

static bool
holds_at(struct member *member, uint64_t now_ms)
{
	outage_update(&member->outage, &member->node.state, now_ms, HOLD_MS);
	return member->node.state.holds_requests;
}

static void
election_holds_requests_until_they_time_out(void)
{
	struct member member;

	member_init(&member);
	CU_ASSERT_FALSE(holds_at(&member, 100));
	set_leader(&member, false);
	member.node.state.cluster.up_count = 1;
	CU_ASSERT_TRUE(holds_at(&member, 99 + HOLD_MS));
	CU_ASSERT_FALSE(holds_at(&member, 100 + HOLD_MS));
	member_deinit(&member);
}

static void
cold_start_holds_nothing(void)
{
	struct member member;

	member_init(&member);
	member.node.state.cluster.is_catching_up = true;
	CU_ASSERT_FALSE(holds_at(&member, 100));
	member_deinit(&member);
}

static void
node_that_was_cut_off_holds_nothing_until_it_has_served(void)
{
	struct member member;

	member_init(&member);
	CU_ASSERT_FALSE(holds_at(&member, 100));
	set_leader(&member, false);
	member.node.state.cluster.up_count = 0;
	CU_ASSERT_FALSE(holds_at(&member, 101));
	member.node.state.cluster.up_count = 2;
	CU_ASSERT_FALSE(holds_at(&member, 102));
	member_deinit(&member);
}

static void
new_replicator_is_not_cut_off_at_once(void)
{
	struct member member;

	member_init(&member);
	CU_ASSERT_FALSE(holds_at(&member, 100));
	set_leader(&member, false);
	member.node.state.cluster.up_count = 0;
	member.node.workers[REPLICATOR].worker.pid++;
	member.node.workers[REPLICATOR].worker.started_ms =
	    member.node.state.now_ms;
	CU_ASSERT_TRUE(holds_at(&member, 101));
	member.node.state.now_ms += HOUR_MS;
	outage_resume(&member.outage, &member.node.state, 102);
	CU_ASSERT_FALSE(holds_at(&member, 102));
	member_deinit(&member);
}

static void
unreadable_store_holds_nothing(void)
{
	struct member member;

	member_init(&member);
	CU_ASSERT_FALSE(holds_at(&member, 100));
	fixture_note(&member.node, FIXTURE_STORAGED, false, 0);
	CU_ASSERT_TRUE(holds_at(&member, 101));
	error_set(&member.node.state.store.view_error, STATUS_IO, "gone");
	CU_ASSERT_FALSE(holds_at(&member, 102));
	member_deinit(&member);
}

static void
new_exporter_tolerates_a_restart_but_not_a_crash(void)
{
	struct member member;

	member_init(&member);
	fixture_note(&member.node, FIXTURE_STORAGED, false, 0);
	outage_resume(&member.outage, &member.node.state, 100);
	CU_ASSERT_TRUE(holds_at(&member, 101));
	member.node.workers[FIXTURE_STORAGED].worker.failures = 1;
	outage_resume(&member.outage, &member.node.state, 100);
	CU_ASSERT_FALSE(holds_at(&member, 101));
	member_deinit(&member);
}

static void
stall_writes(struct member *member)
{
	const struct health_record record = {
	    .classes[HEALTH_WRITES].waited_ms = 5000};

	health_survey_add(&member->node.state.requests, "tcp-0", &record, 0);
}

static void
stall_without_a_restart_holds_nothing(void)
{
	struct member member;

	member_init(&member);
	CU_ASSERT_FALSE(holds_at(&member, 100));
	stall_writes(&member);
	CU_ASSERT_FALSE(holds_at(&member, 101));
	/* The watchdog has killed the worker. */
	fixture_note(&member.node, FIXTURE_STORAGED, false, 0);
	CU_ASSERT_FALSE(holds_at(&member, 102));
	member_deinit(&member);
}

static void
stall_during_an_election_is_held_until_requests_time_out(void)
{
	struct member member;

	member_init(&member);
	CU_ASSERT_FALSE(holds_at(&member, 100));
	set_leader(&member, false);
	stall_writes(&member);
	CU_ASSERT_TRUE(holds_at(&member, 101));
	/* The frontend reports the end of its wait up to a second later. */
	set_leader(&member, true);
	CU_ASSERT_TRUE(holds_at(&member, 99 + HOLD_MS));
	CU_ASSERT_FALSE(holds_at(&member, 100 + HOLD_MS));
	member_deinit(&member);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(election_holds_requests_until_they_time_out),
	    SUITE_CASE(cold_start_holds_nothing),
	    SUITE_CASE(node_that_was_cut_off_holds_nothing_until_it_has_served),
	    SUITE_CASE(new_replicator_is_not_cut_off_at_once),
	    SUITE_CASE(unreadable_store_holds_nothing),
	    SUITE_CASE(new_exporter_tolerates_a_restart_but_not_a_crash),
	    SUITE_CASE(stall_without_a_restart_holds_nothing),
	    SUITE_CASE(
		stall_during_an_election_is_held_until_requests_time_out),
	};

	return suite_run("outage", cases, SUITE_COUNT(cases), argc, argv);
}
