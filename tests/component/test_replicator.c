/*
 * Three nodes of a cluster in one process, over real connections and on real
 * disks: they form it, elect, commit, lose their leader, start again, and
 * catch up. What was acknowledged is handed out everywhere, at its index.
 */
#include "common/base/mem.h"
#include "common/log/log.h"
#include "replicator/log/log_entry.h"
#include "tests/support/cluster/cluster.h"
#include "tests/support/transport/node.h"

/* The leader has heard that all have all on disk. */
static bool
quorum_has_all(void *context)
{
	struct cluster *cluster = context;
	const struct member *leader = cluster_leader(cluster);

	return leader != NULL &&
	    member_status(leader).quorum_index ==
	    member_status(leader).last_index;
}

static void
three_nodes_form_a_cluster_and_commit(void)
{
	struct cluster *cluster = cluster_start();
	struct member *leader;
	struct member *follower;
	struct replicator_status status;
	struct replicator_member member;
	const struct handed_in *refused;

	cluster_commit(cluster, 300);
	cluster_await(cluster, quorum_has_all);
	leader = cluster_await_leader(cluster);
	follower = &cluster->members[(leader->number + 1) % MEMBERS];
	refused = member_submit(follower, 8);
	cluster_await(cluster, cluster_is_answered);
	CU_ASSERT_EQUAL(refused->status, STATUS_NOT_LEADER);

	status = member_status(leader);
	CU_ASSERT_EQUAL(status.handed_index, status.commit_index);
	CU_ASSERT_EQUAL(status.first_index, 1);
	CU_ASSERT_EQUAL(status.quorum_size, MEMBERS);
	CU_ASSERT_EQUAL(status.quorum_index, status.last_index);
	CU_ASSERT_EQUAL(status.pending_bytes, 0);
	CU_ASSERT_STRING_EQUAL(
	    member_status(follower).leader_name, leader->name);
	CU_ASSERT_TRUE(follower->roles > 0);
	for (size_t i = 0; i < MEMBERS; i++) {
		CU_ASSERT_TRUE_FATAL(
		    replicator_member(leader->replicator, i, &member));
		CU_ASSERT_EQUAL(member.match_index, status.last_index);
		CU_ASSERT_EQUAL(member.is_self, i == leader->number);
		CU_ASSERT_EQUAL(member.has_peer, i != leader->number);
	}
	CU_ASSERT_FALSE(
	    replicator_member(leader->replicator, MEMBERS, &member));
	cluster_close(cluster);
}

static void
entries_of_all_sizes_are_committed(void)
{
	struct cluster *cluster = cluster_start();
	struct member *leader;
	uint8_t *bytes = mem_new((size_t)LOG_ENTRY_BYTES_MAX + 1);
	struct handed_in wrong[2] = {{.cluster = cluster}};

	cluster_commit_size(cluster, 1, 0);
	cluster_commit_size(cluster, 1, 1);
	cluster_commit_size(cluster, 1, (size_t)3 << 20);
	cluster_commit_size(cluster, 1, (size_t)5 << 20);
	cluster_commit_size(cluster, 1, 7);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	leader = cluster_await_leader(cluster);
	for (size_t i = 0; i < 2; i++) {
		wrong[i].cluster = cluster;
		wrong[i].data = mem_new(1);
		wrong[i].submission = (struct submission){
		    .entry = slice_of(
			bytes, i == 0 ? 0 : (size_t)LOG_ENTRY_BYTES_MAX + 1),
		    .on_done = cluster_on_answer,
		    .context = &wrong[i],
		};
		member_propose(leader, &wrong[i], 1);
		cluster->answered--;
	}
	cluster_await(cluster, cluster_is_answered);
	for (size_t i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(wrong[i].status, STATUS_INVALID);
	mem_free(bytes);
	cluster_close(cluster);
}

static void
leader_that_stops_is_replaced_and_catches_up(void)
{
	struct cluster *cluster = cluster_create();
	struct member *old;

	/* So that what it lacks is read back from the others' disks. */
	cluster->held_bytes_max = 4096;
	cluster_form(cluster);
	cluster_commit(cluster, 100);
	old = cluster_await_leader(cluster);
	member_stop(old);
	CU_ASSERT_PTR_NOT_EQUAL(cluster_await_leader(cluster), old);
	cluster_commit(cluster, 400);
	CU_ASSERT_TRUE(old->applied < cluster->history_last);
	member_start(old);
	cluster_await_leader(cluster);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	CU_ASSERT_EQUAL(old->applied, cluster->history_last);
	cluster_close(cluster);
}

static void
all_stop_and_nothing_is_lost(void)
{
	struct cluster *cluster = cluster_start();

	cluster_commit(cluster, 200);
	for (size_t i = 0; i < MEMBERS; i++)
		member_stop(&cluster->members[i]);
	cluster->held_bytes_max = 4096;
	for (size_t i = 0; i < MEMBERS; i++) {
		/* One has to apply all anew. */
		if (i == 0)
			cluster->members[i].applied = 0;
		member_start(&cluster->members[i]);
	}
	member_submit_many(cluster_await_leader(cluster), 50);
	cluster_await(cluster, cluster_is_answered);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	cluster_close(cluster);
}

static bool
all_logs_are_cut(void *context)
{
	struct cluster *cluster = context;

	for (size_t i = 0; i < MEMBERS; i++) {
		if (cluster->members[i].replicator != NULL &&
		    member_status(&cluster->members[i]).first_index == 1)
			return false;
	}
	return true;
}

/* Segments have 1 MiB, and 128 entries about as much. */
static void
logs_are_cut_behind_who_has_them(void)
{
	struct cluster *cluster = cluster_create();
	struct member *slow;

	cluster->log_bytes_min = (uint64_t)1 << 20;
	cluster->log_bytes_max = (uint64_t)64 << 20;
	cluster->held_bytes_max = 4096;
	cluster_form(cluster);
	cluster_commit(cluster, 600);
	cluster_await(cluster, all_logs_are_cut);
	slow = &cluster->members[(cluster_await_leader(cluster)->number + 1) %
	    MEMBERS];
	member_stop(slow);
	/* The leader keeps what that one lacks. */
	cluster_commit(cluster, 900);
	CU_ASSERT_TRUE(
	    member_status(cluster_await_leader(cluster)).first_index <=
	    slow->applied + 1);
	member_start(slow);
	cluster_await_leader(cluster);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	for (size_t i = 0; i < MEMBERS; i++)
		member_stop(&cluster->members[i]);
	for (size_t i = 0; i < MEMBERS; i++)
		member_start(&cluster->members[i]);
	CU_ASSERT_TRUE(all_logs_are_cut(cluster));
	cluster_commit(cluster, 50);
	cluster_close(cluster);
}

/* What the awaited one lacks is in no log any more that leads. */
static bool
logs_gave_up(void *context)
{
	struct cluster *cluster = context;
	const struct member *leader = cluster_leader(cluster);

	return leader != NULL &&
	    member_status(leader).first_index > cluster->awaited->applied + 1;
}

/* By a copy of what another has applied; then the log goes on from there. */
static void
who_lacks_what_logs_gave_up_begins_behind_it(void)
{
	struct cluster *cluster = cluster_create();
	struct member *slow;

	cluster->segment_bytes = (uint64_t)64 << 10;
	cluster->log_bytes_min = (uint64_t)64 << 10;
	cluster->log_bytes_max = (uint64_t)256 << 10;
	cluster_form(cluster);
	cluster_commit(cluster, 20);
	slow = &cluster->members[(cluster_await_leader(cluster)->number + 1) %
	    MEMBERS];
	for (unsigned i = 0; i < 3; i++) {
		member_stop(slow);
		cluster_commit(cluster, 200);
		cluster->awaited = slow;
		cluster_await(cluster, logs_gave_up);
		member_start(slow);
		cluster_await_leader(cluster);
		cluster_await(cluster, cluster_has_applied);
		CU_ASSERT_TRUE(slow->skips > i);
		cluster_commit(cluster, 20);
	}
	cluster_close(cluster);
}

static void
without_a_majority_nothing_is_acknowledged(void)
{
	struct cluster *cluster = cluster_create();
	struct member *leader;
	size_t before;

	cluster->submit_timeout_ms = 1000;
	for (size_t i = 0; i < MEMBERS; i++)
		member_start(&cluster->members[i]);
	leader = cluster_await_leader(cluster);
	member_submit_many(leader, 20);
	cluster_await(cluster, cluster_is_answered);
	before = cluster->entry_count;
	for (size_t i = 1; i < MEMBERS; i++)
		member_stop(&cluster->members[(leader->number + i) % MEMBERS]);
	member_submit_many(leader, 20);
	cluster_await(cluster, cluster_is_answered);
	for (size_t i = before; i < cluster->entry_count; i++)
		CU_ASSERT_NOT_EQUAL(cluster->entries[i].status, STATUS_OK);
	for (size_t i = 1; i < MEMBERS; i++)
		member_start(&cluster->members[(leader->number + i) % MEMBERS]);
	cluster_await_leader(cluster);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	cluster_close(cluster);
}

static bool
another_leads(void *context)
{
	struct cluster *cluster = context;
	const struct member *leader = cluster_leader(cluster);

	return leader != NULL && leader != cluster->awaited &&
	    member_status(leader).commit_index ==
	    member_status(leader).last_index;
}

/* What the old leader took in meanwhile is known to be void, not lost. */
static void
leader_that_is_cut_off_learns_what_was_replaced(void)
{
	struct cluster *cluster = cluster_start();
	struct member *old;
	const struct handed_in *orphans[100];

	cluster_commit(cluster, 20);
	old = cluster_await_leader(cluster);
	cluster_cut(cluster, old, true);
	/* More than the others come to: most stand beyond their logs. */
	for (size_t i = 0; i < 100; i++)
		orphans[i] = member_submit(old, 100);
	cluster->awaited = old;
	cluster_await_failover(cluster, another_leads);
	member_submit_many(cluster_leader(cluster), 20);
	cluster_await(cluster, another_leads);
	cluster_cut(cluster, NULL, false);
	cluster_await(cluster, cluster_is_answered);
	for (size_t i = 0; i < 100; i++)
		CU_ASSERT_EQUAL(orphans[i]->status, STATUS_NOT_LEADER);
	cluster_await_leader(cluster);
	cluster_await(cluster, cluster_has_applied);
	CU_ASSERT_TRUE(cluster_check(cluster) >= 20);
	cluster_close(cluster);
}

/*
 * The one that lacks the newest entries still follows the leader that is lost:
 * it has to give that up, and vote for the one that has them.
 */
static void
leader_is_replaced_while_a_follower_is_behind(void)
{
	struct cluster *cluster = cluster_start();
	struct member *old;
	struct member *behind;

	for (unsigned i = 0; i < 3; i++) {
		cluster_commit(cluster, 20);
		old = cluster_await_leader(cluster);
		behind = &cluster->members[(old->number + 1 + i % 2) % MEMBERS];
		cluster_cut(cluster, behind, true);
		member_submit_many(old, 1 + 10 * i);
		cluster_await(cluster, cluster_is_answered);
		cluster_cut(cluster, behind, false);
		cluster_cut(cluster, old, true);
		cluster->awaited = old;
		cluster_await_failover(cluster, another_leads);
		CU_ASSERT_PTR_NOT_EQUAL(cluster_leader(cluster), behind);
		member_submit_many(cluster_leader(cluster), 20);
		cluster_await(cluster, cluster_is_answered);
		cluster_cut(cluster, NULL, false);
		cluster_await_leader(cluster);
		cluster_await(cluster, cluster_has_applied);
		cluster_check(cluster);
	}
	cluster_close(cluster);
}

static void
leadership_is_handed_over(void)
{
	struct cluster *cluster = cluster_start();
	struct member *old;
	struct member *next;
	struct error err;

	cluster_commit(cluster, 20);
	old = cluster_await_leader(cluster);
	next = &cluster->members[(old->number + 1) % MEMBERS];
	CU_ASSERT_EQUAL(
	    replicator_transfer(next->replicator, member_status(old).id, &err),
	    STATUS_UNAVAILABLE);
	ASSERT_OK(
	    replicator_transfer(old->replicator, member_status(next).id, &err),
	    &err);
	cluster->awaited = old;
	cluster_await(cluster, another_leads);
	member_submit_many(cluster_await_leader(cluster), 20);
	cluster_await(cluster, cluster_is_answered);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	cluster_close(cluster);
}

/* On any node a read learns how far it must see, and who is cut off nothing. */
static void
reads_see_what_was_acknowledged(void)
{
	struct cluster *cluster = cluster_create();
	struct reader *readers[MEMBERS];
	struct member *old;

	cluster->submit_timeout_ms = 3000;
	cluster_form(cluster);
	for (unsigned i = 0; i < 20; i++) {
		cluster_commit(cluster, 3);
		for (size_t j = 0; j < MEMBERS; j++)
			readers[j] = member_read(&cluster->members[j]);
		cluster_await(cluster, cluster_is_answered);
	}
	old = cluster_await_leader(cluster);
	cluster_cut(cluster, old, true);
	readers[0] = member_read(old);
	cluster->awaited = old;
	cluster_await_failover(cluster, another_leads);
	readers[1] = member_read(old);
	cluster_await(cluster, cluster_is_answered);
	CU_ASSERT_EQUAL(readers[0]->status, STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(readers[1]->status, STATUS_UNAVAILABLE);
	cluster_cut(cluster, NULL, false);
	cluster_await_leader(cluster);
	do {
		readers[0] = member_read(old);
		cluster_await(cluster, cluster_is_answered);
	} while (readers[0]->status != STATUS_OK);
	cluster_close(cluster);
}

/* No list changes, so the last member needs its remembered addresses. */
static void
all_get_another_port_one_after_the_other(void)
{
	struct cluster *cluster = cluster_start();

	cluster_commit(cluster, 20);
	cluster_move(cluster);
	/* A member is tried at its new address once the old one is silent. */
	cluster_detect_silence(true);
	for (size_t i = 0; i < MEMBERS; i++) {
		member_stop(&cluster->members[i]);
		member_start(&cluster->members[i]);
		(void)cluster_await_leader(cluster);
		/* All have applied it. */
		cluster_commit(cluster, 20);
		/* They dial the new address, and note it once a second. */
		if (i + 1 < MEMBERS)
			node_loop_pass(cluster->loop, 5000);
	}
	cluster_close(cluster);
}

/* A member with an empty peer list learns the addresses from its peers. */
static void
member_that_lists_nobody_finds_the_others(void)
{
	struct cluster *cluster = cluster_start();
	struct member *member = &cluster->members[0];

	cluster_commit(cluster, 20);
	member_stop(member);
	cluster_commit(cluster, 20);
	member->list[0] = '\0';
	member_start(member);
	cluster_await_leader(cluster);
	cluster_await(cluster, cluster_has_applied);
	cluster_check(cluster);
	CU_ASSERT_EQUAL(member->applied, cluster->history_last);
	cluster_close(cluster);
}

static size_t
count_seen(const struct cluster *cluster)
{
	size_t seen = 0;

	for (size_t i = 0; i < cluster->reader_count; i++)
		seen += cluster->readers[i].status == STATUS_OK;
	return seen;
}

/* Nodes stop, start, and are cut off, while entries come; then all is well. */
static void
trouble_loses_nothing_that_was_acknowledged(void)
{
	struct cluster *cluster = cluster_create();
	size_t acknowledged;

	cluster->submit_timeout_ms = 2000;
	cluster_detect_silence(true);
	cluster->loss_percent = 5;
	cluster->held_bytes_max = 65536;
	cluster->segment_bytes = (uint64_t)16 << 10;
	cluster->log_bytes_min = (uint64_t)16 << 10;
	cluster->log_bytes_max = (uint64_t)32 << 10;
	for (size_t i = 0; i < MEMBERS; i++)
		member_start(&cluster->members[i]);
	cluster_await_leader(cluster);
	for (unsigned i = 0; i < 25; i++) {
		struct member *member =
		    &cluster->members[cluster_below(cluster, MEMBERS)];
		uint64_t dice = cluster_below(cluster, 4);

		for (unsigned j = 0; j < 40; j++) {
			struct member *to = cluster_below(cluster, 4) == 0
			    ? &cluster->members[cluster_below(cluster, MEMBERS)]
			    : cluster_leader(cluster);

			if (to != NULL && to->replicator != NULL)
				member_submit(to,
				    8 * (size_t)cluster_below(cluster, 300));
			to = &cluster->members[cluster_below(cluster, MEMBERS)];
			if (to->replicator != NULL)
				member_read(to);
			node_loop_pass(cluster->loop, 5);
		}
		if (member->replicator == NULL)
			member_start(member);
		else if (dice == 0)
			cluster_cut(cluster, member, true);
		else if (dice == 1)
			cluster_cut(cluster, NULL, false);
		else
			member_stop(member);
	}
	for (size_t i = 0; i < MEMBERS; i++) {
		if (cluster->members[i].replicator == NULL)
			member_start(&cluster->members[i]);
	}
	cluster_cut(cluster, NULL, false);
	cluster_await(cluster, cluster_is_answered);
	cluster_await_leader(cluster);
	cluster_await(cluster, cluster_has_applied);
	acknowledged = cluster_check(cluster);
	suite_count(acknowledged, "entries acknowledged, none lost");
	CU_ASSERT_TRUE(acknowledged > 0);
	suite_count(count_seen(cluster), "reads answered, none too early");
	for (size_t i = 0; i < MEMBERS; i++)
		suite_count(cluster->members[i].skips,
		    "times that a member skipped what logs gave up");
	cluster_close(cluster);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(three_nodes_form_a_cluster_and_commit),
	    SUITE_CASE(entries_of_all_sizes_are_committed),
	    SUITE_CASE(leader_that_stops_is_replaced_and_catches_up),
	    SUITE_CASE(all_stop_and_nothing_is_lost),
	    SUITE_CASE(logs_are_cut_behind_who_has_them),
	    SUITE_CASE(who_lacks_what_logs_gave_up_begins_behind_it),
	    SUITE_CASE(without_a_majority_nothing_is_acknowledged),
	    SUITE_CASE(leader_that_is_cut_off_learns_what_was_replaced),
	    SUITE_CASE(leader_is_replaced_while_a_follower_is_behind),
	    SUITE_CASE(leadership_is_handed_over),
	    SUITE_CASE(reads_see_what_was_acknowledged),
	    SUITE_CASE(all_get_another_port_one_after_the_other),
	    SUITE_CASE(member_that_lists_nobody_finds_the_others),
	    SUITE_CASE(trouble_loses_nothing_that_was_acknowledged),
	};

	log_open("test", LOG_ERROR);
	return suite_run("replicator", cases, SUITE_COUNT(cases), argc, argv);
}
