#include <stdio.h>

#include "common/base/buffer.h"
#include "common/engine/shard/shard_map.h"
#include "tests/support/suite.h"

static struct shard_info
create_shard(unsigned number, struct slot_range range)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct shard_info info = {
	    .table = slot_table_create(deployment, number, number)};

	slot_table_set(info.table, &range);
	return info;
}

static void
put(struct shard_map *map, unsigned number, struct slot_range range)
{
	struct shard_info info = create_shard(number, range);

	shard_map_put(map, &info);
}

/* Returns "LAST:SHARD" for each run. */
static const char *
describe(const struct shard_map *map)
{
	static char text[200];
	struct slot_run run = {.last = -1};
	size_t size = 0;

	while (run.last + 1 < KEY_SLOTS) {
		run = shard_map_run(map, run.last + 1);
		CU_ASSERT_PTR_EQUAL(shard_map_owner(map, run.last), run.owner);
		size += (size_t)snprintf(text + size, sizeof(text) - size,
		    "%d:%u ", run.last,
		    run.owner != NULL ? run.owner->table->shard : 0);
	}
	return text;
}

static void
the_highest_epoch_wins(void)
{
	struct shard_map map = {0};

	put(&map, 3, (struct slot_range){100, 199, SLOTS_SERVED, 2});
	CU_ASSERT_PTR_NULL(shard_map_owner(&map, SLOT_OTHER_DATABASES));
	put(&map, 1, (struct slot_range){0, 999, SLOTS_SERVED, 1});
	CU_ASSERT_STRING_EQUAL(describe(&map), "99:1 199:3 999:1 16383:0 ");
	CU_ASSERT_PTR_EQUAL(
	    shard_map_owner(&map, SLOT_OTHER_DATABASES), &map.shards[0]);
	/* The claims of 1 and 3 are older than this release. */
	put(&map, 2, (struct slot_range){150, 249, SLOTS_RELEASED, 2});
	CU_ASSERT_STRING_EQUAL(
	    describe(&map), "99:1 149:3 249:0 999:1 16383:0 ");
	put(&map, 3, (struct slot_range){100, 16383, SLOTS_SERVED, 3});
	CU_ASSERT_STRING_EQUAL(describe(&map), "99:1 16383:3 ");
	CU_ASSERT_EQUAL(map.count, 3);
	shard_map_deinit(&map);
}

static void
add_node(struct shard_info *info, const char *address, int rank)
{
	struct shard_node *node = shard_info_add_node(info);

	snprintf(node->addresses[SHARD_PORT_HTTP], SHARD_ADDRESS_BYTES, "%s",
	    address);
	node->is_up = rank > 0;
	node->is_leader = rank != 1;
}

/* Chooses among the nodes after they were encoded and decoded. */
static void
expect_choice(const struct shard_info *info, const char *address)
{
	struct buffer bytes = {0};
	struct shard_info decoded;
	struct error err;

	shard_info_encode(info, &bytes);
	buffer_append_slice(&bytes, slice_of_string("a later field"));
	ASSERT_OK(
	    shard_info_decode(buffer_slice(&bytes), &decoded, &err), &err);
	CU_ASSERT_PTR_NULL(shard_info_choose_node(&decoded, SHARD_PORT_TCP));
	CU_ASSERT_STRING_EQUAL(shard_info_choose_node(&decoded, SHARD_PORT_HTTP)
				   ->addresses[SHARD_PORT_HTTP],
	    address);
	shard_info_deinit(&decoded);
	buffer_deinit(&bytes);
}

static void
clients_are_sent_to_the_leader_if_it_is_up(void)
{
	struct shard_info info =
	    create_shard(1, (struct slot_range){0, 9, SLOTS_SERVED, 1});

	add_node(&info, "down:1", 0);
	add_node(&info, "", 2);
	expect_choice(&info, "down:1");
	add_node(&info, "follower:1", 1);
	expect_choice(&info, "follower:1");
	add_node(&info, "leader:1", 2);
	expect_choice(&info, "leader:1");
	shard_info_deinit(&info);
}

/* An address is copied into MOVED replies and Location headers. */
static void
an_address_cannot_have_a_line_break(void)
{
	struct shard_info info =
	    create_shard(1, (struct slot_range){0, 9, SLOTS_SERVED, 1});
	struct buffer bytes = {0};
	struct shard_info decoded;
	struct error err;

	add_node(&info, "host:1\r\n+OK", 2);
	shard_info_encode(&info, &bytes);
	CU_ASSERT_EQUAL(shard_info_decode(buffer_slice(&bytes), &decoded, &err),
	    STATUS_INVALID);
	shard_info_deinit(&info);
	buffer_deinit(&bytes);
}

static void
redirects_follow_a_handover(void)
{
	struct shard_map map = {0};

	put(&map, 1, (struct slot_range){0, 99, SLOTS_RELEASED, 1});
	map.shards[0].table->successor = 2;
	put(&map, 2, (struct slot_range){100, 199, SLOTS_SERVED, 1});
	CU_ASSERT_STRING_EQUAL(describe(&map), "99:0 199:2 16383:0 ");
	map.follows_handovers = true;
	CU_ASSERT_STRING_EQUAL(describe(&map), "199:2 16383:0 ");
	slot_table_set(
	    map.shards[0].table, &(struct slot_range){0, 99, SLOTS_PURGING, 1});
	CU_ASSERT_STRING_EQUAL(describe(&map), "199:2 16383:0 ");
	/* The target has already passed some slots on. */
	put(&map, 3, (struct slot_range){0, 49, SLOTS_SERVED, 3});
	CU_ASSERT_STRING_EQUAL(describe(&map), "49:3 199:2 16383:0 ");
	/* An import counts only where no shard serves the slots. */
	put(&map, 3, (struct slot_range){150, 249, SLOTS_IMPORTING, 2});
	CU_ASSERT_STRING_EQUAL(describe(&map), "199:2 249:3 16383:0 ");
	shard_map_deinit(&map);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_highest_epoch_wins),
	    SUITE_CASE(clients_are_sent_to_the_leader_if_it_is_up),
	    SUITE_CASE(an_address_cannot_have_a_line_break),
	    SUITE_CASE(redirects_follow_a_handover),
	};

	return suite_run("shard_map", cases, SUITE_COUNT(cases), argc, argv);
}
