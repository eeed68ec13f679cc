/* test_flow_control - how much is sent at a time. */
#include <raft.h>
#include <stdlib.h>

#include "tests/unit/replicator/core/core_script.h"

#define ENTRY_BYTES 8
#define LAST 21
#define LARGE_BYTES ((size_t)1 << 20)

/* What was sent does not leave. */
static void
keep(struct node *node, uint64_t to, struct slice frame)
{
	if (to == 3)
		node->waiting_bytes += frame.size;
}

/* The last entry that goes to a server whose link has so much to carry. */
static uint64_t
last_sent(size_t frame_bytes_max, size_t waiting_bytes)
{
	struct message answer;
	struct node node;

	node_init(&node, 1, 1, "vvv", 0, 0, 0);
	node.options.frame_bytes_max = frame_bytes_max;
	node.waiting_bytes = SIZE_MAX / 2;
	node_restart(&node);
	lead(&node);
	propose(&node, LAST - node.last);
	node.waiting_bytes = waiting_bytes;
	node.post = keep;
	memset(node.was_sent, 0, sizeof(node.was_sent));
	answer = result(1, core_term(node.core), 0, 1);
	give(&node, 3, &answer);
	tick(&node, 150);
	/* The heartbeat goes in any case. */
	CU_ASSERT_TRUE(node.was_sent[RAFT_APPEND_ENTRIES - 1]);
	node_deinit(&node);
	return node.prev_max;
}

static void
entries_wait_for_a_link_that_is_full(void)
{
	CU_ASSERT_EQUAL(last_sent(1000, 0), LAST);
	CU_ASSERT_EQUAL(last_sent(1000, 8000 - 10 * ENTRY_BYTES), 11);
	CU_ASSERT_EQUAL(last_sent(1000, 8000 - 3 * ENTRY_BYTES), 4);
	CU_ASSERT_EQUAL(last_sent(1000, 8000), 0);
}

/* Larger than all that may wait in frames of one byte. */
static void
a_large_entry_goes_alone(void)
{
	CU_ASSERT_EQUAL(last_sent(1, 0), 2);
	CU_ASSERT_EQUAL(last_sent(1, 1), 2);
	CU_ASSERT_EQUAL(last_sent(1, 2), 0);
}

struct count {
	size_t entries; /* to server 3, each as often as it went */
	size_t frames;
};

static void
count(struct node *node, uint64_t to, struct slice bytes)
{
	struct count *count = node->context;
	struct message message;
	struct error err;

	ASSERT_OK(frame_decode(bytes, &message, &err), &err);
	if (to == 3) {
		count->entries += message.entry_count;
		count->frames++;
	}
	message_deinit(&message);
}

/* Makes it the leader, and has server 3 answer once. */
static void
lead_counting(struct node *node, struct count *counted)
{
	struct message answer;

	node_init(node, 1, 1, "vvv", 0, 0, 0);
	node->post = count;
	node->context = counted;
	lead(node);
	answer = result(1, core_term(node->core), 0, node->last);
	give(node, 3, &answer);
	*counted = (struct count){0};
}

/*
 * Server 3 is five heartbeats away, so that between two of them it may well not
 * be heard, as server 2 is.
 */
static void
distance_costs_no_entry_twice(void)
{
	struct count counted;
	struct message answer;
	struct node node;

	lead_counting(&node, &counted);
	propose(&node, 40);
	/* Each by itself, and none waits for an answer. */
	CU_ASSERT_EQUAL(counted.entries, 40);
	for (int i = 0; i < 10; i++) {
		answer = result(1, core_term(node.core), 0, node.last);
		give(&node, 2, &answer);
		tick(&node, 100);
	}
	CU_ASSERT_EQUAL(counted.entries, 40);
	CU_ASSERT_TRUE(counted.frames >= 49);
	node_deinit(&node);
}

/* Each frame behind the lost one is refused; that is one loss. */
static void
what_was_lost_goes_once_more(void)
{
	struct count counted;
	struct message answer;
	struct node node;
	uint64_t first;

	lead_counting(&node, &counted);
	first = node.last + 1;
	propose(&node, 10);
	for (uint64_t prev = first; prev < node.last; prev++) {
		answer = result(1, core_term(node.core), prev, first - 1);
		give(&node, 3, &answer);
	}
	answer = result(1, core_term(node.core), 0, node.last);
	give(&node, 3, &answer);
	CU_ASSERT_EQUAL(counted.entries, 20);
	node_deinit(&node);
}

/*
 * Returns how often an entry is sent if it is lost after `quiet_ms` without any
 * loss. The refusal answers a frame that is `age_ms` old.
 */
static size_t
count_sends_after(uint64_t quiet_ms, uint64_t age_ms)
{
	struct count counted;
	struct message answer;
	struct node node;

	lead_counting(&node, &counted);
	propose(&node, 1);
	node.now_ms += quiet_ms;
	answer = result(1, core_term(node.core), 0, node.last);
	give(&node, 3, &answer);
	counted.entries = 0;
	propose(&node, 1);
	answer = result(1, core_term(node.core), node.last, node.last - 1);
	answer.stamp = (uint32_t)(node.now_ms - age_ms);
	give(&node, 3, &answer);
	node_deinit(&node);
	return counted.entries;
}

/* A frame's stamp has 32 bits of milliseconds, which is 49.7 days. */
static void
a_loss_is_repaired_after_any_time_without_losses(void)
{
	const uint64_t day_ms = UINT64_C(86400000);

	for (uint64_t days = 0; days < 120; days += 5)
		CU_ASSERT_EQUAL(count_sends_after(days * day_ms + 10, 5), 2);
	/* That frame is older than the last retransmission. */
	CU_ASSERT_EQUAL(count_sends_after(10, 11), 1);
}

/*
 * Published messages fill the link, and nobody answers those. No time passes:
 * an entry must not need a heartbeat to go.
 */
static void
entries_gather_only_while_an_answer_is_due(void)
{
	struct count counted;
	struct message answer;
	struct node node;

	lead_counting(&node, &counted);
	node.waiting_bytes = node.options.frame_bytes_max / 2;
	propose(&node, 1);
	CU_ASSERT_EQUAL(counted.entries, 1);
	answer = result(1, core_term(node.core), 0, node.last);
	propose(&node, 5);
	CU_ASSERT_EQUAL(counted.entries, 1);
	give(&node, 3, &answer);
	CU_ASSERT_EQUAL(counted.entries, 6);
	node_deinit(&node);
}

static size_t raft_bytes; /* that libraft has asked for */

static void *
heap_malloc(void *data, size_t size)
{
	raft_bytes += size;
	return malloc(size == 0 ? 1 : size);
}

static void *
heap_calloc(void *data, size_t count, size_t size)
{
	raft_bytes += count * size;
	return calloc(count + 1, size);
}

static void *
heap_realloc(void *data, void *memory, size_t size)
{
	raft_bytes += size;
	return realloc(memory, size == 0 ? 1 : size);
}

static void
heap_free(void *data, void *memory)
{
	free(memory);
}

/* They would be copied for it, on each node. */
static void
commands_stay_out_of_libraft(void)
{
	static struct raft_heap heap = {.malloc = heap_malloc,
	    .free = heap_free,
	    .calloc = heap_calloc,
	    .realloc = heap_realloc};
	struct slice large = slice_of(mem_new(LARGE_BYTES), LARGE_BYTES);
	struct node node;
	uint64_t first;
	struct error err;

	raft_heap_set(&heap);
	node_init(&node, 1, 1, "vvv", 0, 0, 0);
	lead(&node);
	raft_bytes = 0;
	ASSERT_OK(core_propose(node.core, node.now_ms, &large, 1, &first, &err),
	    &err);
	CU_ASSERT_EQUAL(node.entries[first].data.size, LARGE_BYTES);
	CU_ASSERT_TRUE(raft_bytes < LARGE_BYTES / 100);
	node_deinit(&node);
	raft_heap_set_default();
	mem_free((void *)(uintptr_t)large.data);
}

/* Whether a leader that was due says anything after so long. */
static bool
is_heard(struct node *node, uint64_t ms)
{
	memset(node->was_sent, 0, sizeof(node->was_sent));
	tick(node, ms);
	return node->was_sent[RAFT_APPEND_ENTRIES - 1];
}

static void
heartbeats_come_as_often_as_was_said_last(void)
{
	struct node node;

	node_init(&node, 1, 1, "vvv", 0, 0, 0);
	lead(&node);
	CU_ASSERT_TRUE(is_heard(&node, 100));
	CU_ASSERT_FALSE(is_heard(&node, 30));
	core_set_heartbeat(node.core, 30);
	CU_ASSERT_TRUE(is_heard(&node, 30));
	CU_ASSERT_TRUE(is_heard(&node, 30));
	core_set_heartbeat(node.core, 100);
	CU_ASSERT_FALSE(is_heard(&node, 30));
	node_deinit(&node);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(entries_wait_for_a_link_that_is_full),
	    SUITE_CASE(a_large_entry_goes_alone),
	    SUITE_CASE(distance_costs_no_entry_twice),
	    SUITE_CASE(what_was_lost_goes_once_more),
	    SUITE_CASE(a_loss_is_repaired_after_any_time_without_losses),
	    SUITE_CASE(entries_gather_only_while_an_answer_is_due),
	    SUITE_CASE(commands_stay_out_of_libraft),
	    SUITE_CASE(heartbeats_come_as_often_as_was_said_last),
	};

	return suite_run("sending", cases, SUITE_COUNT(cases), argc, argv);
}
