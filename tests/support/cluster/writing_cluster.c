#include "tests/support/cluster/writing_cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "tests/support/suite.h"
#include "tests/support/transport/node.h"

#define PATIENCE_MS 120000
#define NOBODY SIZE_MAX

/* Processes */

void
writing_cluster_start_replicator(
    struct writing_cluster *stage, struct node_processes *node)
{
	replica_start_replicator(&node->replica, &stage->settings);
}

static void
prepare_node(struct writing_cluster *stage, unsigned number)
{
	struct node_processes *node = &stage->nodes[number];
	struct view_reader_options reader = {
	    .clock = &clock_system, .cache_bytes = 1 << 16};

	replica_processes_init(&node->replica, number);
	reader.runtime_directory = node->replica.folders.runtime;
	reader.data_directory = node->replica.folders.data;
	node->reader = view_reader_create(&reader);
}

struct writing_cluster *
writing_cluster_create(const struct replica_settings *settings)
{
	struct writing_cluster *stage = mem_new(sizeof(*stage));

	stage->loop = loop_create();
	stage->settings = *settings;
	stage->rng = rng_seeded(suite_seed());
	for (unsigned i = 0; i < NODES; i++)
		prepare_node(stage, i);
	for (unsigned i = 0; i < NODES; i++) {
		struct node_processes *node = &stage->nodes[i];

		replica_introduce(&node->replica,
		    &stage->nodes[(i + 1) % NODES].replica,
		    &stage->nodes[(i + 2) % NODES].replica);
		writing_cluster_start_replicator(stage, node);
		writing_client_init(&node->client, stage->loop,
		    node->replica.name, node->replica.sink,
		    rng_next(&stage->rng));
	}
	return stage;
}

void
writing_cluster_close(struct writing_cluster *stage)
{
	for (unsigned i = 0; i < NODES; i++) {
		struct node_processes *node = &stage->nodes[i];

		view_reader_close(node->reader);
		writing_client_deinit(&node->client);
		replica_processes_deinit(&node->replica);
	}
	loop_close(stage->loop);
	buffer_deinit(&stage->json);
	mem_free(stage);
}

void
writing_cluster_ask(struct writing_cluster *stage,
    const struct node_processes *node, struct asking *asking)
{
	asking_init(asking, stage->loop, node->replica.sink);
	asking->patience_ms = PATIENCE_MS;
}

/* Waiting */

void
writing_cluster_await(
    struct writing_cluster *stage, bool (*is_done)(void *context))
{
	CU_ASSERT_TRUE_FATAL(
	    node_loop_await(stage->loop, is_done, stage, PATIENCE_MS));
}

static bool
all_reached(void *context)
{
	struct writing_cluster *stage = context;

	for (unsigned i = 0; i < NODES; i++) {
		if (stage->nodes[i].client.applied < stage->nodes[i].goal)
			return false;
	}
	return true;
}

static bool
all_idle(void *context)
{
	struct writing_cluster *stage = context;

	for (unsigned i = 0; i < NODES; i++) {
		if (!writing_client_is_idle(&stage->nodes[i].client))
			return false;
	}
	return true;
}

/* Until each client of a node that serves has written so many more. */
void
writing_cluster_write(struct writing_cluster *stage, uint64_t count)
{
	for (unsigned i = 0; i < NODES; i++) {
		struct node_processes *node = &stage->nodes[i];

		writing_client_go(&node->client);
		node->goal = node->client.applied;
		if (node->replica.replicator.pid != 0 &&
		    node->replica.storaged.pid != 0)
			node->goal += count;
	}
	writing_cluster_await(stage, all_reached);
}

bool
writing_cluster_says(struct writing_cluster *stage, struct node_processes *node,
    const char *text)
{
	worker_process_status(&node->replica.replicator, &stage->json);
	buffer_append_byte(&stage->json, 0);
	return strstr((const char *)buffer_slice(&stage->json).data, text) !=
	    NULL;
}

uint64_t
writing_cluster_number(
    struct writing_cluster *stage, struct node_processes *node, const char *key)
{
	char text[64];
	const char *found;

	snprintf(text, sizeof(text), "\"%s\":", key);
	CU_ASSERT_TRUE_FATAL(writing_cluster_says(stage, node, text));
	found = strstr((const char *)buffer_slice(&stage->json).data, text);
	return strtoull(found + strlen(text), NULL, 10);
}

static size_t
find_leader(struct writing_cluster *stage)
{
	for (size_t i = 0; i < NODES; i++) {
		if (stage->nodes[i].replica.replicator.pid != 0 &&
		    writing_cluster_says(
			stage, &stage->nodes[i], "\"role\":\"leader\""))
			return i;
	}
	return NOBODY;
}

static bool
has_leader(void *context)
{
	return find_leader(context) != NOBODY;
}

size_t
writing_cluster_await_leader(struct writing_cluster *stage)
{
	writing_cluster_await(stage, has_leader);
	return find_leader(stage);
}

/* Content */

static void
dump(struct node_processes *node, struct buffer *out)
{
	const struct view_scan_limits limits = {
	    .entries_max = 1000, .bytes_max = 8 << 20, .steps_max = 1000};
	struct view_scan_page page;
	struct view_scan *scan;
	struct error err;

	buffer_clear(out, SIZE_MAX);
	ASSERT_OK(view_reader_refresh(node->reader, &err), &err);
	ASSERT_OK(view_reader_scan(
		      node->reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    &err);
	do {
		ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
		for (size_t i = 0; i < page.count; i++) {
			const struct entry *entry = &page.entries[i];

			buffer_append_slice(out, entry->key);
			buffer_append_byte(out, '=');
			buffer_append_slice(out, entry->value);
			buffer_printf(out, " %llu\n",
			    (unsigned long long)entry->sequence);
		}
	} while (!page.is_end);
	view_scan_close(scan);
}

static bool
stores_are_equal(void *context)
{
	struct writing_cluster *stage = context;
	struct buffer first = {0};
	struct buffer other = {0};
	bool are_equal = true;

	dump(&stage->nodes[0], &first);
	for (size_t i = 1; i < NODES && are_equal; i++) {
		dump(&stage->nodes[i], &other);
		are_equal =
		    slice_equal(buffer_slice(&first), buffer_slice(&other));
	}
	buffer_deinit(&first);
	buffer_deinit(&other);
	return are_equal;
}

static uint64_t
counter(struct writing_cluster *stage, const char *name)
{
	struct entry value;
	struct error err;
	enum lookup found;
	char text[32] = "";

	ASSERT_OK(view_reader_refresh(stage->nodes[0].reader, &err), &err);
	ASSERT_OK(view_reader_get(stage->nodes[0].reader, slice_of_string(name),
		      &value, &found, &err),
	    &err);
	if (found == LOOKUP_ABSENT)
		return 0;
	CU_ASSERT_TRUE_FATAL(value.value.size < sizeof(text));
	memcpy(text, value.value.data, value.value.size);
	return strtoull(text, NULL, 10);
}

/* Lets what is under way come to its end; then all stores hold the same. */
void
writing_cluster_check(struct writing_cluster *stage)
{
	for (size_t i = 0; i < NODES; i++)
		writing_client_pause(&stage->nodes[i].client);
	writing_cluster_await(stage, all_idle);
	writing_cluster_await(stage, stores_are_equal);
	for (size_t i = 0; i < NODES; i++) {
		const struct writing_client *client = &stage->nodes[i].client;
		uint64_t counted = counter(stage, client->name);

		CU_ASSERT_TRUE(counted >= client->applied);
		CU_ASSERT_TRUE(counted <= client->applied + client->unknown);
		CU_ASSERT_TRUE(client->repeated > 0 || client->applied < 50);
	}
}
