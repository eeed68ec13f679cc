/*
 * Three nodes of a cluster in one process, of which one has a disk that does
 * not answer: the others go on, and it comes back by itself. Or all have links
 * on which a large entry takes longer than an election.
 */
#include <stdio.h>

#include "tests/support/cluster/cluster.h"
#include "tests/support/disk/hanging_disk.h"
#include "tests/support/cluster/slow_link.h"
#include "tests/support/transport/node.h"

/* Short, so that the bounds, which are made of it, are. */
#define ELECTION_MS (300 * SLOWNESS)

#define ENTRY_BYTES 1000000
#define LARGE_BYTES ((size_t)12 << 20)
#define DROPPED_MAX 20
/* Of a link, whose large entry takes thrice the election timeout. */
#define LINK_BYTES_PER_S (((size_t)4 << 20) / SLOWNESS)

struct hung {
	struct cluster *cluster;
	struct hanging_disk *disks[MEMBERS];
};

static struct hung
hung_start(void)
{
	struct hung hung = {.cluster = cluster_create()};

	hung.cluster->election_ms = ELECTION_MS;
	for (size_t i = 0; i < MEMBERS; i++) {
		hung.disks[i] = hanging_disk_create();
		hung.cluster->members[i].fs = hanging_disk_table(hung.disks[i]);
	}
	cluster_form(hung.cluster);
	cluster_commit(hung.cluster, 20);
	return hung;
}

static void
hung_end(struct hung *hung)
{
	cluster_await(hung->cluster, cluster_is_answered);
	cluster_commit(hung->cluster, 10);
	cluster_close(hung->cluster);
	for (size_t i = 0; i < MEMBERS; i++)
		hanging_disk_close(hung->disks[i]);
}

/* Of the last entry that was handed in, it is known what became of it. */
static bool
last_is_answered(void *context)
{
	struct cluster *cluster = context;

	return cluster->entries[cluster->entry_count - 1].data == NULL;
}

static bool
another_leads(void *context)
{
	struct cluster *cluster = context;
	const struct member *leader = cluster_leader(cluster);

	return leader != NULL && leader != cluster->awaited;
}

/* Until somebody else has committed one. */
static void
commit_without(struct cluster *cluster, struct member *member)
{
	const struct handed_in *entry;

	cluster->awaited = member;
	do {
		cluster_await(cluster, another_leads);
		entry = member_submit(cluster_leader(cluster), 100);
		cluster_await(cluster, last_is_answered);
	} while (entry->status != STATUS_OK);
}

/* What the others say of how long the awaited one's disk keeps silent. */
static bool
all_name_the_disk(void *context)
{
	struct cluster *cluster = context;
	uint64_t id = member_status(cluster->awaited).id;
	struct replicator_member member;
	size_t count = 0;

	for (size_t i = 0; i < MEMBERS; i++) {
		struct replicator *replicator = cluster->members[i].replicator;

		for (size_t j = 0; replicator_member(replicator, j, &member);
		     j++)
			count += member.server->id == id &&
			    member.hello->disk_wait_ms > ELECTION_MS;
	}
	return count == MEMBERS;
}

static void
leader_whose_disk_hangs_is_replaced(void)
{
	struct hung hung = hung_start();
	struct cluster *cluster = hung.cluster;

	for (unsigned i = 0; i < 2; i++) {
		struct member *old = cluster_await_leader(cluster);

		hanging_disk_set(hung.disks[old->number], true);
		member_submit_many(old, 5);
		cluster->awaited = old;
		cluster_await_failover(cluster, another_leads);
		commit_without(cluster, old);
		cluster_await(cluster, all_name_the_disk);
		/* Nor does it lead again. */
		CU_ASSERT_NOT_EQUAL(member_status(old).role, REPLICATOR_LEADER);
		commit_without(cluster, old);
		hanging_disk_set(hung.disks[old->number], false);
		cluster_await(cluster, cluster_has_applied);
	}
	hung_end(&hung);
}

static void
follower_whose_disk_hangs_holds_up_nobody(void)
{
	struct hung hung = hung_start();
	struct cluster *cluster = hung.cluster;
	struct member *leader = cluster_await_leader(cluster);
	struct member *hanging =
	    &cluster->members[(leader->number + 1) % MEMBERS];
	uint64_t applied = hanging->applied;
	struct error err;

	hanging_disk_set(hung.disks[hanging->number], true);
	for (unsigned i = 0; i < 20; i++)
		commit_without(cluster, hanging);
	/* What is not on its disk is not shown there. */
	CU_ASSERT_EQUAL(hanging->applied, applied);
	cluster_await(cluster, all_name_the_disk);
	leader = cluster_leader(cluster);
	if (leader != NULL &&
	    replicator_transfer(leader->replicator, 0, &err) == STATUS_OK) {
		cluster->awaited = leader;
		cluster_await(cluster, another_leads);
		CU_ASSERT_PTR_NOT_EQUAL(cluster_leader(cluster), hanging);
	}
	hanging_disk_set(hung.disks[hanging->number], false);
	cluster_await(cluster, cluster_has_applied);
	hung_end(&hung);
}

/* What follows is as if it had not arrived: the memory has an end, too. */
static void
follower_whose_disk_hangs_takes_so_much(void)
{
	struct hung hung = hung_start();
	struct cluster *cluster = hung.cluster;
	struct member *leader = cluster_await_leader(cluster);
	struct member *hanging =
	    &cluster->members[(leader->number + 1) % MEMBERS];

	hanging_disk_set(hung.disks[hanging->number], true);
	for (unsigned i = 0; i < 100; i++)
		cluster_commit_size(cluster, 1, ENTRY_BYTES);
	CU_ASSERT_TRUE(member_status(hanging).waiting_bytes <
	    WAITING_BYTES_MAX + 2 * ENTRY_BYTES);
	hanging_disk_set(hung.disks[hanging->number], false);
	cluster_await(cluster, cluster_has_applied);
	hung_end(&hung);
}

/* Each node is reached by the others over a link of its own. */
static void
form_over_links(struct cluster *cluster, struct slow_link *links[MEMBERS])
{
	for (size_t i = 0; i < MEMBERS; i++) {
		links[i] = slow_link_create(
		    cluster->members[i].address, LINK_BYTES_PER_S);
		cluster->members[i].link = slow_link_address(links[i]);
	}
	for (size_t i = 0; i < MEMBERS; i++) {
		size_t one = (i + 1) % MEMBERS;
		size_t two = (i + 2) % MEMBERS;

		snprintf(cluster->members[i].list,
		    sizeof(cluster->members[i].list), "%s=%s,%s=%s",
		    cluster->members[one].name, slow_link_address(links[one]),
		    cluster->members[two].name, slow_link_address(links[two]));
	}
	cluster_form(cluster);
}

/* Elections meanwhile are not counted: a busy machine causes some by itself. */
static void
entry_that_takes_longer_than_an_election_gets_there(void)
{
	struct cluster *cluster = cluster_create();
	struct slow_link *links[MEMBERS];
	struct member *old;

	form_over_links(cluster, links);
	cluster_detect_silence(true);
	cluster_commit_size(cluster, 1, LARGE_BYTES);
	/* Nor is a leader that is gone believed in for long. */
	old = cluster_await_leader(cluster);
	member_submit(old, LARGE_BYTES);
	node_loop_pass(cluster->loop, 500);
	member_stop(old);
	commit_without(cluster, old);
	member_start(old);
	cluster_await(cluster, cluster_has_applied);
	cluster_close(cluster);
	for (size_t i = 0; i < MEMBERS; i++)
		slow_link_close(links[i]);
}

/* What waited for a link and had to go. */
static uint64_t
count_dropped(const struct cluster *cluster)
{
	struct replicator_member member;
	uint64_t dropped = 0;

	for (size_t i = 0; i < MEMBERS; i++) {
		for (size_t j = 0; replicator_member(
			 cluster->members[i].replicator, j, &member);
		     j++)
			dropped += member.has_peer ? member.link.dropped : 0;
	}
	return dropped;
}

/* Together they are more than may wait for a link, and none goes twice. */
static void
many_large_entries_get_there(void)
{
	uint64_t dropped;
	uint64_t bytes = 0;
	struct cluster *cluster = cluster_create();
	struct slow_link *links[MEMBERS];

	form_over_links(cluster, links);
	dropped = count_dropped(cluster);
	cluster_commit_size(cluster, 4, LARGE_BYTES);
	cluster_await(cluster, cluster_has_applied);
	CU_ASSERT_TRUE(count_dropped(cluster) < dropped + DROPPED_MAX);
	for (size_t i = 0; i < MEMBERS; i++)
		bytes += slow_link_bytes(links[i]);
	CU_ASSERT_TRUE(bytes < (4 * (MEMBERS - 1) + 1) * LARGE_BYTES);
	cluster_close(cluster);
	for (size_t i = 0; i < MEMBERS; i++)
		slow_link_close(links[i]);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(leader_whose_disk_hangs_is_replaced),
	    SUITE_CASE(follower_whose_disk_hangs_holds_up_nobody),
	    SUITE_CASE(follower_whose_disk_hangs_takes_so_much),
	    SUITE_CASE(entry_that_takes_longer_than_an_election_gets_there),
	    SUITE_CASE(many_large_entries_get_there),
	};

	return suite_run("hung_nodes", cases, SUITE_COUNT(cases), argc, argv);
}
