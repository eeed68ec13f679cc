/*
 * Caches on short disks: the free space, the plan, compaction and the members'
 * reports together, with a manual clock and the default limits.park_timeout.
 *
 * A disk has 32 MiB, and a memtable 1 MiB. Writes are refused at about 3.5 MiB
 * of free space beside the reserve file, and deletes at 2 MiB.
 */
#include "tests/support/disk/cache_world.h"
#include "tests/support/suite.h"

#define KIB (UINT64_C(1) << 10)
#define MIB (UINT64_C(1) << 20)

#define LIMIT (6 * MIB)
#define ONE_CACHE "1=6291456:allkeys-lru"
#define ENDLESS_CACHE "1=10000000000:allkeys-lru"

/* Above the soft limit, but with less than the reserve for a full cache. */
#define TIGHT_BYTES (7 * MIB)

#define MINUTE_MS 60000

static const struct usage_quota *
quota_of(const struct cache_world *world, unsigned member, unsigned database)
{
	return &world->members[member].usage.page->quotas[database];
}

/* Returns a world whose cache is nearly full, and has evicted nothing. */
static struct cache_world *
open_filled(unsigned member_count)
{
	struct cache_world *world = cache_world_open(member_count, ONE_CACHE);

	cache_world_write(world, 1, LIMIT - MIB);
	cache_world_run(world, MINUTE_MS + 5000);
	return world;
}

static void
assert_not_shrunk(const struct cache_world *world)
{
	for (unsigned i = 0; i < world->member_count; i++)
		CU_ASSERT_EQUAL(quota_of(world, i, 1)->target_bytes, LIMIT);
	CU_ASSERT_TRUE(quota_of(world, 0, 1)->bytes >= LIMIT - MIB);
}

static void
assert_shrunk(const struct cache_world *world)
{
	for (unsigned i = 0; i < world->member_count; i++) {
		const struct usage_quota *quota = quota_of(world, i, 1);

		CU_ASSERT_TRUE(quota->target_bytes < LIMIT - MIB);
		CU_ASSERT_TRUE(quota->bytes <= quota->target_bytes);
		CU_ASSERT_TRUE(quota->bytes > MIB);
	}
}

static void
a_cache_that_fits_keeps_its_size_through_turnovers(void)
{
	for (unsigned members = 1; members <= 3; members += 2) {
		struct cache_world *world = open_filled(members);

		world->clients[0].bytes_per_s = 20 * KIB;
		for (int i = 0; i < 8; i++) {
			cache_world_write(world, 1, LIMIT);
			assert_not_shrunk(world);
		}
		CU_ASSERT_EQUAL(world->clients[0].refusals, 0);
		CU_ASSERT_TRUE(
		    world->clients[1].longest_wait_ms < WORLD_PARK_MS / 3);
		cache_world_close(world);
	}
}

static void
a_stalled_compaction_holds_writes_and_shrinks_nothing(void)
{
	struct cache_world *world = open_filled(1);

	world->members[0].is_stalled = true;
	world->clients[0].bytes_per_s = 10 * KIB;
	world->clients[1].bytes_per_s = 4 * MIB;
	cache_world_run(world, 2 * MINUTE_MS);
	CU_ASSERT_TRUE(world->clients[1].waited_ms > MINUTE_MS);
	CU_ASSERT_EQUAL(world->clients[0].refusals, 0);
	assert_not_shrunk(world);
	world->members[0].is_stalled = false;
	world->clients[1].waited_ms = 0;
	cache_world_write(world, 1, 2 * LIMIT);
	assert_not_shrunk(world);
	cache_world_close(world);
}

static void
a_cache_gives_way_to_other_files_and_grows_back(void)
{
	struct cache_world *world = open_filled(1);

	cache_world_fill_disk(&world->members[0], TIGHT_BYTES);
	cache_world_run(world, WORLD_PARK_MS);
	assert_shrunk(world);
	cache_world_write(world, 1, LIMIT);
	CU_ASSERT_TRUE(quota_of(world, 0, 1)->bytes > MIB);
	cache_world_free_disk(&world->members[0]);
	cache_world_write(world, 1, LIMIT);
	assert_not_shrunk(world);
	cache_world_close(world);
}

/* At some of these sizes a merge looks as if it fits, and fails. */
static void
writes_resume_in_time_at_any_free_space(void)
{
	for (uint64_t bytes = 6 * MIB; bytes <= 14 * MIB; bytes += MIB) {
		struct cache_world *world = cache_world_open(1, ONE_CACHE);

		cache_world_write(world, 1, 2 * LIMIT);
		cache_world_fill_disk(&world->members[0], bytes);
		cache_world_write(world, 1, LIMIT);
		CU_ASSERT_TRUE(quota_of(world, 0, 1)->bytes > MIB);
		cache_world_close(world);
	}
}

static void
a_cache_that_cannot_help_keeps_its_keys(void)
{
	struct cache_world *world = open_filled(1);
	struct world_client *client = &world->clients[1];

	cache_world_fill_disk(&world->members[0], 0);
	cache_world_run(world, 5000);
	client->bytes_per_s = 100 * KIB;
	cache_world_run(world, MINUTE_MS);
	CU_ASSERT_TRUE(client->refusals > 0);
	CU_ASSERT_EQUAL(client->waited_ms, 0);
	client->bytes_per_s = 0;
	cache_world_free_disk(&world->members[0]);
	cache_world_run(world, WORLD_PARK_MS);
	CU_ASSERT_EQUAL(client->evicted_bytes, 0);
	assert_not_shrunk(world);
	cache_world_close(world);
}

static void
the_largest_cache_gives_way_to_durable_data(void)
{
	struct cache_world *world =
	    cache_world_open(1, ENDLESS_CACHE ",2=10000000000:allkeys-lru");
	uint64_t before;

	cache_world_write(world, 2, 3 * MIB / 2);
	cache_world_write(world, 1, WORLD_DISK_BYTES);
	before = quota_of(world, 0, 1)->bytes;
	CU_ASSERT_TRUE(before > 5 * MIB);
	world->clients[0].bytes_per_s = 400 * KIB;
	world->clients[1].bytes_per_s = MIB;
	cache_world_write(world, 0, 8 * MIB);
	cache_world_write(world, 1, 4 * MIB);
	CU_ASSERT_TRUE(quota_of(world, 0, 1)->bytes < before - 2 * MIB);
	CU_ASSERT_TRUE(quota_of(world, 0, 1)->bytes > 3 * MIB / 2);
	CU_ASSERT_TRUE(world->clients[1].longest_wait_ms < WORLD_PARK_MS);
	CU_ASSERT_EQUAL(world->clients[2].evicted_bytes, 0);
	cache_world_close(world);
}

static void
keys_without_a_deadline_do_not_count_as_cache(void)
{
	struct cache_world *world =
	    cache_world_open(1, "1=10000000000:volatile-lru");
	struct world_client *client = &world->clients[1];

	cache_world_write(world, 1, LIMIT);
	client->oldest_key = client->next_key;
	client->sets_deadlines = true;
	cache_world_write(world, 1, MIB / 2);
	cache_world_run(world, MINUTE_MS + 5000);
	cache_world_fill_disk(&world->members[0], 5 * MIB);
	cache_world_run(world, MINUTE_MS);
	cache_world_write(world, 1, 100 * KIB);
	CU_ASSERT_EQUAL(client->evicted_bytes, 0);
	cache_world_close(world);
}

static void
a_cache_whose_tables_are_in_a_backup_keeps_its_keys(void)
{
	struct cache_world *world = open_filled(1);
	struct world_member *member = &world->members[0];
	char target[PATH_BYTES_MAX];
	struct engine_checkpoint made;
	struct error err;

	ASSERT_OK(engine_settle(member->engine, &err), &err);
	path_join(target, member->folders.scratch.path, "backup");
	ASSERT_OK(engine_checkpoint_begin(member->engine, target, &err), &err);
	while (!engine_checkpoint_take(member->engine, &made, &err))
		cache_world_run(world, 100);
	ASSERT_OK(err.code, &err);
	cache_world_fill_disk(member, TIGHT_BYTES);
	cache_world_run(world, MINUTE_MS);
	CU_ASSERT_EQUAL(world->clients[1].evicted_bytes, 0);
	cache_world_close(world);
}

static void
a_stalled_follower_falls_behind(void)
{
	struct cache_world *world = open_filled(3);
	struct world_member *follower = &world->members[2];

	follower->is_stalled = true;
	for (int i = 0; i < 6; i++) {
		cache_world_write(world, 1, LIMIT);
		assert_not_shrunk(world);
	}
	CU_ASSERT_TRUE(follower->applied_index < world->log_count);
	cache_world_close(world);
}

/* The first member evicts, as a leader does. */
/* An empty entry takes a sequence number, and causes no flush. */
static void
an_idle_cluster_shrinks_its_cache(void)
{
	struct cache_world *world = open_filled(3);

	cache_world_tick(world);
	for (unsigned i = 0; i < world->member_count; i++)
		cache_world_fill_disk(&world->members[i], TIGHT_BYTES);
	cache_world_run(world, WORLD_PARK_MS);
	assert_shrunk(world);
	cache_world_close(world);
}

static void
only_a_majority_of_short_disks_shrinks_the_cache(void)
{
	for (unsigned first = 0; first < 2; first++) {
		struct cache_world *world = open_filled(3);

		cache_world_fill_disk(&world->members[first], TIGHT_BYTES);
		cache_world_run(world, MINUTE_MS);
		world->clients[1].longest_wait_ms = 0;
		cache_world_write(world, 1, 200 * KIB);
		CU_ASSERT_EQUAL(world->clients[1].longest_wait_ms, 0);
		world->members[2].is_down = true;
		cache_world_run(world, WORLD_PARK_MS);
		cache_world_write(world, 1, 4 * KIB);
		CU_ASSERT_EQUAL(world->clients[1].evicted_bytes, 0);
		assert_not_shrunk(world);
		world->members[2].is_down = false;
		cache_world_fill_disk(&world->members[2], TIGHT_BYTES);
		cache_world_run(world, WORLD_PARK_MS);
		assert_shrunk(world);
		cache_world_free_disk(&world->members[2]);
		cache_world_write(world, 1, 4 * KIB);
		cache_world_run(world, WORLD_PARK_MS);
		CU_ASSERT_EQUAL(quota_of(world, 0, 1)->target_bytes, LIMIT);
		cache_world_close(world);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_cache_that_fits_keeps_its_size_through_turnovers),
	    SUITE_CASE(an_idle_cluster_shrinks_its_cache),
	    SUITE_CASE(a_stalled_compaction_holds_writes_and_shrinks_nothing),
	    SUITE_CASE(a_cache_gives_way_to_other_files_and_grows_back),
	    SUITE_CASE(writes_resume_in_time_at_any_free_space),
	    SUITE_CASE(a_cache_that_cannot_help_keeps_its_keys),
	    SUITE_CASE(the_largest_cache_gives_way_to_durable_data),
	    SUITE_CASE(keys_without_a_deadline_do_not_count_as_cache),
	    SUITE_CASE(a_cache_whose_tables_are_in_a_backup_keeps_its_keys),
	    SUITE_CASE(a_stalled_follower_falls_behind),
	    SUITE_CASE(only_a_majority_of_short_disks_shrinks_the_cache),
	};

	return suite_run("cache_disk", cases, SUITE_COUNT(cases), argc, argv);
}
