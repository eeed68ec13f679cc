/*
 * Three nodes of a cluster, each a storaged, a replicator and a frontend as
 * processes. Clients count keys up through all nodes and read them on all
 * others, while workers are killed and paused: no read may show less than was
 * acknowledged, or shown to anybody, before it began.
 *
 * KVSTORE_BUILD names the build.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/codec/decimal.h"
#include "common/os/clock.h"
#include "common/client/client.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "tests/support/cluster/replica_processes.h"
#include "tests/support/suite.h"

#define NODES 3u
#define PATIENCE_MS 60000u
#define NOBODY NODES
/* Nothing is to be given up because the machine is busy. */
#define LONG_MS 100000u
/* Two and a half times the election timeout. */
#define PAUSE_MS 2500u

struct stage;

/* A client on a thread of its own. */
struct actor {
	struct stage *stage;
	unsigned node; /* through which it speaks */
	bool writes; /* the key of its node; else it reads all of them */
	enum consistency consistency;
	struct rng rng;
	pthread_t thread;
	_Atomic uint64_t done;
	_Atomic uint64_t refused;
};

#define ACTORS_MAX (3 * NODES)

struct stage {
	struct replica_settings settings;
	struct replica_processes nodes[NODES];
	struct buffer json;
	struct actor actors[ACTORS_MAX];
	unsigned actor_count;
	_Atomic bool is_over;
	/* Of each node's key, the most that any client was told. */
	_Atomic uint64_t known[NODES];
	_Atomic uint64_t stale;
};

/* Clients */

static struct client *
connect_to(const struct replica_processes *node)
{
	struct client_options options = {
	    .endpoint = node->door, .timeout_ms = PATIENCE_MS};
	struct client *client = NULL;
	struct error err;

	if (client_open(&options, &client, &err) != STATUS_OK)
		usleep(10000);
	return client;
}

static void
learn(struct stage *stage, unsigned key, uint64_t value)
{
	uint64_t known = atomic_load(&stage->known[key]);

	while (known < value &&
	    !atomic_compare_exchange_weak(&stage->known[key], &known, value))
		continue;
}

static enum status
count_up(struct actor *actor, struct client *client)
{
	char key[2] = {(char)('0' + actor->node)};
	struct frame_request request = {.opcode = FRAME_OPCODE_INCREMENT,
	    .key = slice_of(key, 1),
	    .delta = 1};
	struct frame_reply reply;
	struct error err;

	if (client_call(client, &request, &reply, &err) != STATUS_OK)
		return err.code;
	learn(actor->stage, actor->node, (uint64_t)reply.result.number);
	return STATUS_OK;
}

/* What a read shows must be `least`, or more. */
static void
judge(struct actor *actor, unsigned key, struct slice value, uint64_t least)
{
	int64_t number = 0;

	if (value.size > 0 && !decimal_parse(value, &number))
		number = -1;
	if (number < 0 || (uint64_t)number < least) {
		fprintf(stderr,
		    "node %u, consistency %s: key %u is %lld, and was %llu\n",
		    actor->node, consistency_name(actor->consistency), key,
		    (long long)number, (unsigned long long)least);
		atomic_fetch_add(&actor->stage->stale, 1);
	}
	learn(actor->stage, key, (uint64_t)number);
}

static enum status
read_one(struct actor *actor, struct client *client, uint64_t least[NODES])
{
	unsigned which = (unsigned)rng_below(&actor->rng, NODES);
	char key[2] = {(char)('0' + which)};
	struct frame_request request = {.opcode = FRAME_OPCODE_GET,
	    .flags = frame_consistency_flag(actor->consistency),
	    .key = slice_of(key, 1)};
	struct frame_reply reply;
	struct error err;
	enum status status = client_call(client, &request, &reply, &err);

	if (status == STATUS_NOT_FOUND)
		reply.entry.value = SLICE_EMPTY;
	else if (status != STATUS_OK)
		return status;
	judge(actor, which, reply.entry.value, least[which]);
	return STATUS_OK;
}

static enum status
read_all(struct actor *actor, struct client *client, uint64_t least[NODES])
{
	struct frame_request request = {.opcode = FRAME_OPCODE_MULTI_GET,
	    .flags = frame_consistency_flag(actor->consistency),
	    .count = NODES};
	struct buffer keys = {0};
	struct frame_reply reply;
	struct frame_entry entry;
	struct error err;
	enum status status;

	for (unsigned i = 0; i < NODES; i++) {
		char key[2] = {(char)('0' + i)};

		frame_list_add_key(&keys, slice_of(key, 1));
	}
	request.list = buffer_slice(&keys);
	status = client_call(client, &request, &reply, &err);
	buffer_deinit(&keys);
	if (status != STATUS_OK)
		return status;
	for (unsigned i = 0; i < NODES; i++) {
		CHECK(frame_reply_next_value(&reply.list, &entry));
		judge(actor, i,
		    entry.state == FRAME_KEY_FOUND ? entry.value : SLICE_EMPTY,
		    least[i]);
	}
	return STATUS_OK;
}

static enum status
act(struct actor *actor, struct client *client)
{
	uint64_t least[NODES];

	if (actor->writes)
		return count_up(actor, client);
	for (unsigned i = 0; i < NODES; i++)
		least[i] = atomic_load(&actor->stage->known[i]);
	return rng_below(&actor->rng, 4) == 0 ? read_all(actor, client, least)
					      : read_one(actor, client, least);
}

static void *
actor_run(void *context)
{
	struct actor *actor = context;
	struct stage *stage = actor->stage;
	struct client *client = NULL;

	while (!atomic_load(&stage->is_over)) {
		if (client == NULL)
			client = connect_to(&stage->nodes[actor->node]);
		if (client == NULL)
			continue;
		if (act(actor, client) == STATUS_OK) {
			atomic_fetch_add(&actor->done, 1);
			continue;
		}
		atomic_fetch_add(&actor->refused, 1);
		client_close(client);
		client = NULL;
	}
	client_close(client);
	return NULL;
}

static void
add_actor(struct stage *stage, unsigned node, bool writes,
    enum consistency consistency)
{
	struct actor *actor = &stage->actors[stage->actor_count];

	CU_ASSERT_TRUE_FATAL(stage->actor_count < ACTORS_MAX);
	*actor = (struct actor){.stage = stage,
	    .node = node,
	    .writes = writes,
	    .consistency = consistency,
	    .rng = rng_seeded(suite_seed() + stage->actor_count)};
	stage->actor_count++;
	CU_ASSERT_EQUAL_FATAL(
	    pthread_create(&actor->thread, NULL, actor_run, actor), 0);
}

/* Processes */

static void
start_replicator(struct stage *stage, unsigned node)
{
	replica_start_replicator(&stage->nodes[node], &stage->settings);
}

static void
start_frontend(struct stage *stage, unsigned node)
{
	replica_start_frontend(
	    &stage->nodes[node], "quorum", stage->settings.write_timeout_ms);
}

static struct stage *
set_up(unsigned timeout_ms)
{
	struct stage *stage = mem_new(sizeof(*stage));

	stage->settings =
	    (struct replica_settings){.write_timeout_ms = timeout_ms};
	for (unsigned i = 0; i < NODES; i++)
		replica_processes_init(&stage->nodes[i], i);
	for (unsigned i = 0; i < NODES; i++) {
		replica_introduce(&stage->nodes[i],
		    &stage->nodes[(i + 1) % NODES],
		    &stage->nodes[(i + 2) % NODES]);
		start_replicator(stage, i);
		start_frontend(stage, i);
	}
	return stage;
}

static void
tear_down(struct stage *stage)
{
	atomic_store(&stage->is_over, true);
	for (unsigned i = 0; i < stage->actor_count; i++)
		CU_ASSERT_EQUAL(pthread_join(stage->actors[i].thread, NULL), 0);
	CU_ASSERT_EQUAL(atomic_load(&stage->stale), 0);
	for (unsigned i = 0; i < NODES; i++)
		replica_processes_deinit(&stage->nodes[i]);
	buffer_deinit(&stage->json);
	mem_free(stage);
}

static unsigned
find_leader(struct stage *stage)
{
	for (unsigned i = 0; i < NODES; i++) {
		if (stage->nodes[i].replicator.pid == 0)
			continue;
		worker_process_status(
		    &stage->nodes[i].replicator, &stage->json);
		buffer_append_byte(&stage->json, 0);
		if (strstr((const char *)buffer_slice(&stage->json).data,
			"\"role\":\"leader\"") != NULL)
			return i;
	}
	return NOBODY;
}

static void
check_time(struct stage *stage, uint64_t end_ms)
{
	if (clock_monotonic_ms(&clock_system) < end_ms)
		return;
	for (unsigned i = 0; i < stage->actor_count; i++) {
		const struct actor *actor = &stage->actors[i];

		fprintf(stderr, "node %u %s: %llu answers, %llu refusals\n",
		    actor->node, actor->writes ? "writes" : "reads",
		    (unsigned long long)atomic_load(&actor->done),
		    (unsigned long long)atomic_load(&actor->refused));
	}
	CU_FAIL_FATAL("it does not go on");
}

static unsigned
await_leader(struct stage *stage)
{
	uint64_t end_ms = clock_monotonic_ms(&clock_system) + PATIENCE_MS;
	unsigned leader;

	while ((leader = find_leader(stage)) == NOBODY) {
		check_time(stage, end_ms);
		usleep(20000);
	}
	return leader;
}

/* Until every client, but those of node `but`, has had so many more answers. */
static void
go_on(struct stage *stage, uint64_t count, unsigned but)
{
	uint64_t end_ms = clock_monotonic_ms(&clock_system) + PATIENCE_MS;
	uint64_t goals[ACTORS_MAX];

	for (unsigned i = 0; i < stage->actor_count; i++)
		goals[i] = atomic_load(&stage->actors[i].done) + count;
	for (unsigned i = 0; i < stage->actor_count; i++) {
		const struct actor *actor = &stage->actors[i];

		while (actor->node != but &&
		    atomic_load(&actor->done) < goals[i]) {
			check_time(stage, end_ms);
			usleep(2000);
		}
	}
}

static void
add_clients(struct stage *stage)
{
	for (unsigned i = 0; i < NODES; i++) {
		add_actor(stage, i, true, CONSISTENCY_DEFAULT);
		add_actor(stage, i, false, CONSISTENCY_QUORUM);
		add_actor(stage, i, false, CONSISTENCY_LEASE);
	}
}

/* Cases */

static void
reads_on_every_node_show_what_was_acknowledged(void)
{
	struct stage *stage = set_up(LONG_MS);

	add_clients(stage);
	go_on(stage, 500, NOBODY);
	tear_down(stage);
}

static void
killed_workers_make_no_read_stale(void)
{
	struct stage *stage = set_up(LONG_MS);
	unsigned node;

	add_clients(stage);
	go_on(stage, 50, NOBODY);
	for (unsigned round = 0; round < 3; round++) {
		node = await_leader(stage);
		worker_process_kill(&stage->nodes[node].replicator);
		go_on(stage, 50, node);
		start_replicator(stage, node);
		go_on(stage, 50, NOBODY);
		node = (await_leader(stage) + round) % NODES;
		worker_process_kill(&stage->nodes[node].storaged);
		go_on(stage, 50, node);
		replica_start_storaged(&stage->nodes[node]);
		worker_process_kill(&stage->nodes[node].frontend);
		start_frontend(stage, node);
		go_on(stage, 50, NOBODY);
	}
	tear_down(stage);
}

static void
a_leader_that_was_paused_shows_nothing_old(void)
{
	struct stage *stage = set_up(LONG_MS);

	add_clients(stage);
	go_on(stage, 50, NOBODY);
	for (unsigned round = 0; round < 3; round++) {
		unsigned node = await_leader(stage);
		pid_t pid = stage->nodes[node].replicator.pid;

		CU_ASSERT_EQUAL_FATAL(kill(pid, SIGSTOP), 0);
		usleep(PAUSE_MS * 1000);
		go_on(stage, 50, node);
		CU_ASSERT_EQUAL_FATAL(kill(pid, SIGCONT), 0);
		go_on(stage, 50, NOBODY);
	}
	tear_down(stage);
}

/* Reads key 0 once; *number is 0 where it is absent. */
static enum status
get(struct stage *stage, unsigned node, enum consistency consistency,
    int64_t *number)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_GET,
	    .flags = frame_consistency_flag(consistency),
	    .key = slice_of_string("0")};
	struct client *client = connect_to(&stage->nodes[node]);
	struct frame_reply reply;
	struct error err;
	enum status status;

	CU_ASSERT_PTR_NOT_NULL_FATAL(client);
	*number = 0;
	status = client_call(client, &request, &reply, &err);
	if (status == STATUS_OK)
		CU_ASSERT_TRUE(decimal_parse(reply.entry.value, number));
	client_close(client);
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Adds one to key 0 through node 0. */
static void
add_one(struct stage *stage)
{
	struct actor actor = {.stage = stage, .node = 0};
	struct client *client = connect_to(&stage->nodes[0]);

	CU_ASSERT_PTR_NOT_NULL_FATAL(client);
	CU_ASSERT_EQUAL_FATAL(count_up(&actor, client), STATUS_OK);
	client_close(client);
}

/* Which also shows that what the other cases look for would be found. */
static void
a_local_read_shows_what_the_node_has(void)
{
	struct stage *stage = set_up(LONG_MS);
	pid_t store = stage->nodes[1].storaged.pid;
	int64_t number;

	add_one(stage);
	CU_ASSERT_EQUAL(get(stage, 1, CONSISTENCY_QUORUM, &number), STATUS_OK);
	CU_ASSERT_EQUAL(number, 1);
	CU_ASSERT_EQUAL_FATAL(kill(store, SIGSTOP), 0);
	add_one(stage);
	CU_ASSERT_EQUAL(get(stage, 1, CONSISTENCY_LOCAL, &number), STATUS_OK);
	CU_ASSERT_EQUAL(number, 1);
	CU_ASSERT_EQUAL(get(stage, 2, CONSISTENCY_QUORUM, &number), STATUS_OK);
	CU_ASSERT_EQUAL(number, 2);
	CU_ASSERT_EQUAL_FATAL(kill(store, SIGCONT), 0);
	CU_ASSERT_EQUAL(get(stage, 1, CONSISTENCY_QUORUM, &number), STATUS_OK);
	CU_ASSERT_EQUAL(number, 2);
	tear_down(stage);
}

static void
await_quorum(struct stage *stage)
{
	int64_t number;

	while (get(stage, 0, CONSISTENCY_QUORUM, &number) != STATUS_OK)
		continue;
}

static void
without_a_quorum_only_local_reads_are_answered(void)
{
	struct stage *stage = set_up(2000);
	int64_t number;

	await_quorum(stage);
	worker_process_kill(&stage->nodes[1].replicator);
	worker_process_kill(&stage->nodes[2].replicator);
	CU_ASSERT_EQUAL(
	    get(stage, 0, CONSISTENCY_QUORUM, &number), STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(
	    get(stage, 0, CONSISTENCY_LEASE, &number), STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(get(stage, 0, CONSISTENCY_LOCAL, &number), STATUS_OK);
	/* Nor does it take another process to know that. */
	worker_process_kill(&stage->nodes[0].replicator);
	worker_process_kill(&stage->nodes[0].frontend);
	start_frontend(stage, 0);
	CU_ASSERT_EQUAL(get(stage, 0, CONSISTENCY_LOCAL, &number), STATUS_OK);
	CU_ASSERT_EQUAL(
	    get(stage, 0, CONSISTENCY_QUORUM, &number), STATUS_UNAVAILABLE);
	for (unsigned i = 0; i < NODES; i++)
		start_replicator(stage, i);
	await_quorum(stage);
	tear_down(stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(reads_on_every_node_show_what_was_acknowledged),
	    SUITE_CASE(killed_workers_make_no_read_stale),
	    SUITE_CASE(a_leader_that_was_paused_shows_nothing_old),
	    SUITE_CASE(a_local_read_shows_what_the_node_has),
	    SUITE_CASE(without_a_quorum_only_local_reads_are_answered),
	};

	return suite_run(
	    "cluster_reads", cases, SUITE_COUNT(cases), argc, argv);
}
