#include <stdio.h>
#include <string.h>

#include "replicator/membership/member_change.h"
#include "common/ipc/cluster_report.h"
#include "tests/support/suite.h"

/*
 * Members 1, 2, ... named "a", "b", ... as letters: v voter, d a voter that is
 * down, s a stand-by, x one that is down. Server 1 leads; all have the log.
 */
static struct change_view
view_of(const char *members)
{
	struct change_view view = {
	    .self = 1, .last_index = 1000, .is_settled = true};

	for (size_t i = 0; members[i] != '\0'; i++) {
		struct server *server = &view.now.servers[view.now.count++];

		server->id = i + 1;
		server->role = strchr("vd", members[i]) != NULL
		    ? SERVER_VOTER
		    : SERVER_STANDBY;
		server->name[0] = (char)('a' + i);
		view.members[i].is_up = strchr("vs", members[i]) != NULL;
		view.members[i].match_index = 1000;
	}
	return view;
}

static enum change
plan(const struct change_view *view, enum cluster_verb verb, uint64_t id,
    struct configuration *next, struct error *err)
{
	struct cluster_request request = {.verb = verb, .id = id};

	request.name[0] = (char)('a' + id - 1);
	err->text[0] = '\0';
	return change_plan(view, &request, next, err);
}

static void
expect_refused(
    const char *members, enum cluster_verb verb, uint64_t id, const char *why)
{
	struct change_view view = view_of(members);
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(plan(&view, verb, id, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, why));
}

static void
a_new_server_gets_the_log_first(void)
{
	struct change_view view = view_of("vvv");
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_ADD, 4, &next, &err), CHANGE_MEMBERS);
	CU_ASSERT_EQUAL(next.count, 4);
	CU_ASSERT_EQUAL(next.servers[3].id, 4);
	CU_ASSERT_EQUAL(next.servers[3].role, SERVER_STANDBY);
	CU_ASSERT_STRING_EQUAL(next.servers[3].name, "d");
}

/* However short the log is, what is from before it has to be copied first. */
static void
who_has_not_copied_the_data_does_not_vote(void)
{
	struct change_view view = view_of("vs");
	struct configuration next;
	struct error err;

	view.first_index = 13;
	view.last_index = 20;
	view.members[1].match_index = 1;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 2, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_EQUAL(err.code, STATUS_CONFLICT);
	view.members[1].match_index = 12;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 2, &next, &err), CHANGE_MEMBERS);
}

/* It may not know yet that it is a member, and nothing could be committed. */
static void
who_has_nothing_of_the_log_does_not_vote(void)
{
	struct change_view view = view_of("vs");
	struct configuration next;
	struct error err;

	view.first_index = 1;
	view.last_index = 20;
	view.members[1].match_index = 0;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 2, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_EQUAL(err.code, STATUS_CONFLICT);
	view.members[1].match_index = 1;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 2, &next, &err), CHANGE_MEMBERS);
}

static void
what_is_so_needs_nothing_but_its_commit(void)
{
	struct change_view view = view_of("vvvs");
	struct configuration next;
	struct error err;

	for (int settled = 0; settled < 2; settled++) {
		enum change is_so = settled ? CHANGE_DONE : CHANGE_WAIT;

		view.is_settled = settled != 0;
		CU_ASSERT_EQUAL(
		    plan(&view, CLUSTER_ADD, 4, &next, &err), is_so);
		CU_ASSERT_EQUAL(
		    plan(&view, CLUSTER_PROMOTE, 3, &next, &err), is_so);
		CU_ASSERT_EQUAL(
		    plan(&view, CLUSTER_REMOVE, 5, &next, &err), is_so);
	}
}

static void
another_disk_of_the_same_name_is_refused(void)
{
	struct change_view view = view_of("vvv");
	struct cluster_request request = {
	    .verb = CLUSTER_ADD, .id = 9, .name = "b"};
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(
	    change_plan(&view, &request, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "with another disk"));
}

static void
successor_of_who_is_to_go_is_not_taken_for_gone(void)
{
	struct change_view view = view_of("vvv");
	struct cluster_request request = {
	    .verb = CLUSTER_REMOVE, .id = 9, .name = "b"};
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(
	    change_plan(&view, &request, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(err.text, "the name b now belongs to a different server"));
}

static void
only_who_is_up_to_date_votes(void)
{
	struct change_view view = view_of("vvvs");
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 4, &next, &err), CHANGE_MEMBERS);
	CU_ASSERT_EQUAL(next.servers[3].role, SERVER_VOTER);
	/* A distant member of a busy cluster lacks many entries. */
	view.members[3].match_index = 743;
	view.members[3].lag_ms = CLUSTER_CURRENT_LAG_MS;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 4, &next, &err), CHANGE_MEMBERS);
	view.members[3].lag_ms++;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_PROMOTE, 4, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "up to entry 743 of 1000"));
	expect_refused("vvvx", CLUSTER_PROMOTE, 4, "does not answer");
	expect_refused("vvv", CLUSTER_PROMOTE, 4, "not a member");
}

static void
a_connecting_member_is_waited_for(void)
{
	static const struct {
		const char *members;
		enum cluster_verb verb;
	} cases[] = {{"vvvx", CLUSTER_PROMOTE}, {"vdv", CLUSTER_REMOVE},
	    {"vdv", CLUSTER_DEMOTE}};
	struct configuration next;
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		struct change_view view = view_of(cases[i].members);
		size_t count = view.now.count;

		plan(&view, cases[i].verb, count, &next, &err);
		CU_ASSERT_EQUAL(err.code, STATUS_CONFLICT);
		for (size_t m = 0; m < count; m++)
			view.members[m].is_connecting = !view.members[m].is_up;
		CU_ASSERT_EQUAL(plan(&view, cases[i].verb, count, &next, &err),
		    CHANGE_REFUSED);
		CU_ASSERT_EQUAL(err.code, STATUS_BUSY);
	}
}

static void
who_stays_must_be_able_to_agree(void)
{
	struct change_view view = view_of("vdv");
	struct configuration next;
	struct error err;

	/* The lost one goes. */
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_REMOVE, 2, &next, &err), CHANGE_MEMBERS);
	CU_ASSERT_EQUAL(next.count, 2);
	CU_ASSERT_EQUAL(next.servers[1].id, 3);
	expect_refused("vdv", CLUSTER_REMOVE, 3,
	    "of the 2 remaining voters, 1 answer, but a quorum needs 2");
	expect_refused(
	    "vvddv", CLUSTER_REMOVE, 2, "2 answer, but a quorum needs 3");
	expect_refused("vv", CLUSTER_REMOVE, 2, "one voter would remain");
	expect_refused("v", CLUSTER_REMOVE, 1, "without a voter");
	/* Who has no vote is not missed. */
	view = view_of("vdvs");
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_REMOVE, 4, &next, &err), CHANGE_MEMBERS);
}

static void
who_stays_must_have_the_log(void)
{
	struct change_view view = view_of("vvv");
	struct configuration next;
	struct error err;

	view.members[2].lag_ms = CLUSTER_CURRENT_LAG_MS + 1;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_REMOVE, 2, &next, &err), CHANGE_REFUSED);
	/* It gets there, so this is tried again. */
	CU_ASSERT_EQUAL(err.code, STATUS_BUSY);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "voters, 1 have the newest"));
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_REMOVE, 3, &next, &err), CHANGE_MEMBERS);
}

static void
a_leader_waits_for_a_store_that_can_answer(void)
{
	struct change_view view = view_of("vvv");
	struct configuration next;
	struct error err;

	view.members[1].store_lag_ms = CLUSTER_STORE_LAG_MS_MAX + 1;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_DEMOTE, 1, &next, &err), CHANGE_LEADER);
	view.members[2].store_lag_ms = CLUSTER_STORE_LAG_MS_MAX + 1;
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_DEMOTE, 1, &next, &err), CHANGE_REFUSED);
	CU_ASSERT_EQUAL(err.code, STATUS_BUSY);
}

static void
a_leader_hands_over_before_it_goes(void)
{
	struct change_view view = view_of("vvv");
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_REMOVE, 1, &next, &err), CHANGE_LEADER);
}

static void
demotion_needs_a_quorum_of_the_remaining_voters(void)
{
	struct change_view view = view_of("vdvvvs");
	struct configuration next;
	struct error err;

	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_DEMOTE, 5, &next, &err), CHANGE_MEMBERS);
	CU_ASSERT_EQUAL(next.count, 6);
	CU_ASSERT_EQUAL(next.servers[4].role, SERVER_STANDBY);
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_DEMOTE, 1, &next, &err), CHANGE_LEADER);
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_DEMOTE, 6, &next, &err), CHANGE_DONE);
	CU_ASSERT_EQUAL(
	    plan(&view, CLUSTER_DEMOTE, 7, &next, &err), CHANGE_DONE);
	expect_refused("vddvv", CLUSTER_DEMOTE, 5, "a quorum needs 3");
	expect_refused("vv", CLUSTER_DEMOTE, 2, "only one voter");
}

static void
a_full_cluster_takes_nobody(void)
{
	expect_refused("vvvvvvvvvvvvvvvv", CLUSTER_ADD, 17, "at most 16");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_new_server_gets_the_log_first),
	    SUITE_CASE(who_has_not_copied_the_data_does_not_vote),
	    SUITE_CASE(who_has_nothing_of_the_log_does_not_vote),
	    SUITE_CASE(what_is_so_needs_nothing_but_its_commit),
	    SUITE_CASE(another_disk_of_the_same_name_is_refused),
	    SUITE_CASE(successor_of_who_is_to_go_is_not_taken_for_gone),
	    SUITE_CASE(only_who_is_up_to_date_votes),
	    SUITE_CASE(a_connecting_member_is_waited_for),
	    SUITE_CASE(who_stays_must_be_able_to_agree),
	    SUITE_CASE(who_stays_must_have_the_log),
	    SUITE_CASE(a_leader_waits_for_a_store_that_can_answer),
	    SUITE_CASE(a_leader_hands_over_before_it_goes),
	    SUITE_CASE(demotion_needs_a_quorum_of_the_remaining_voters),
	    SUITE_CASE(a_full_cluster_takes_nobody),
	};

	return suite_run("change", cases, SUITE_COUNT(cases), argc, argv);
}
