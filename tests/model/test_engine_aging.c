/*
 * Stores live for years, under drawn mixes of workloads, and keep no more than
 * their live data accounts for (tests/simulation/aging_bounds.h).
 *
 * A life has a disk, settings and a few workloads. It consists of periods, in
 * each of which some of the workloads write at one pace. Life n has the seed
 * TEST_SEED + n. TEST_LIVES is the number of long lives.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/log/log.h"
#include "tests/simulation/aging_bounds.h"
#include "tests/simulation/aging_workloads.h"
#include "tests/support/suite.h"

#define WORKLOADS_MAX 4
#define BATCH_BYTES (32 * KIB)

enum pace {
	PACE_FLOOD, /* as fast as compaction, or faster */
	PACE_STEADY, /* the memtable is flushed for its age */
	PACE_TRICKLE, /* one write for each flush */
	PACE_IDLE,
	PACE_COUNT
};

struct life_size {
	unsigned workloads_max;
	unsigned period_count;
	uint64_t writes_max; /* in a period at a slow pace */
	uint64_t capacity_bytes_max;
};

struct life {
	const struct life_size *size;
	struct aging_world world;
	struct aging_limits limits;
	struct workload workloads[WORKLOADS_MAX];
	unsigned workload_count;
	unsigned first_active; /* the workloads that write at present */
	unsigned active_count;
	uint64_t peak_bytes; /* of the compacted data */
};

static uint64_t
draw_between(struct life *life, uint64_t least, uint64_t most)
{
	return least + rng_below(&life->world.rng, most - least + 1);
}

static struct aging_settings
draw_settings(struct rng *rng)
{
	static const uint64_t disks[] = {
	    25 * MIB, 25 * MIB, 50 * MIB, 8192 * MIB};
	struct aging_settings settings = {.table_bytes = MIB};

	settings.disk_bytes = disks[rng_below(rng, SUITE_COUNT(disks))];
	/* A smaller level 1 stands for a larger store, with more levels. */
	settings.level1_bytes = (16 * MIB) >> (2 * rng_below(rng, 3));
	settings.compaction_bytes_per_s = (2 + rng_below(rng, 5)) * MIB;
	settings.compression =
	    rng_below(rng, 4) == 0 ? COMPRESSION_LZ4 : COMPRESSION_NONE;
	return settings;
}

/* Consecutive seeds take turns with the first workload, so that all occur. */
static void
begin_life(struct life *life, const struct life_size *size, uint64_t seed)
{
	struct rng rng = rng_seeded(seed);
	struct aging_settings settings = draw_settings(&rng);
	uint64_t kind = 5 * (seed % WORKLOAD_KIND_COUNT);
	uint64_t stride = 1 + rng_below(&rng, WORKLOAD_KIND_COUNT - 1);
	uint64_t capacity =
	    u64_min(settings.disk_bytes * 6 / 10, size->capacity_bytes_max);

	if (rng_below(&rng, 2) == 0)
		capacity >>= 1 + rng_below(&rng, 4);
	*life = (struct life){.size = size,
	    .limits = {.base = aging_measure_process(),
		.capacity_bytes = capacity,
		.model_bytes = capacity / 8},
	    .workload_count =
		1 + (unsigned)rng_below(&rng, size->workloads_max)};
	aging_world_open(&life->world, &settings, rng_next(&rng));
	printf("seed %" PRIu64 ": %" PRIu64 " KiB on %" PRIu64 " MiB:", seed,
	    capacity / KIB, settings.disk_bytes / MIB);
	for (unsigned i = 0; i < life->workload_count; i++, kind += stride) {
		workload_init(&life->workloads[i], &life->world,
		    kind % WORKLOAD_KIND_COUNT,
		    capacity / life->workload_count);
		printf(" %s", workload_name(life->workloads[i].kind));
	}
	printf("\n");
	(void)fflush(stdout);
}

/* Sends a batch of at least one write, and lets `pause_ms` pass. */
static void
write_batch(struct life *life, uint64_t bytes, uint64_t pause_ms)
{
	for (uint64_t added = 0; added < bytes;) {
		uint64_t index = life->first_active +
		    rng_below(&life->world.rng, life->active_count);

		added += workload_add_write(
		    &life->workloads[index % life->workload_count],
		    &life->world);
	}
	aging_world_send(&life->world);
	aging_world_run(&life->world, pause_ms);
}

static void
flood(struct life *life, uint64_t bytes)
{
	uint64_t pause_ms = draw_between(life, 5, 100);

	for (uint64_t sent = 0; sent < bytes; sent += BATCH_BYTES)
		write_batch(life, BATCH_BYTES, pause_ms);
}

static void
write_at_pace(struct life *life, enum pace pace)
{
	uint64_t capacity = life->limits.capacity_bytes;
	uint64_t count = draw_between(
	    life, life->size->writes_max / 2, life->size->writes_max);
	uint64_t bytes = 64u << draw_between(life, 0, 9);
	uint64_t pause_ms = 2 * MINUTE_MS << draw_between(life, 0, 8);

	if (pace == PACE_FLOOD)
		flood(life, draw_between(life, capacity / 8, 2 * capacity));
	else if (pace == PACE_IDLE)
		aging_world_run(
		    &life->world, draw_between(life, 1, 300) * DAY_MS);
	for (uint64_t i = 0; i < count && pace == PACE_STEADY; i++)
		write_batch(life, bytes, MINUTE_MS / 3);
	for (uint64_t i = 0; i < count && pace == PACE_TRICKLE; i++) {
		if (i % 4 == 0)
			aging_world_change_writer(&life->world);
		write_batch(life, 1, pause_ms);
	}
}

static void
check_life(struct life *life, bool is_rested)
{
	life->peak_bytes = u64_max(life->peak_bytes,
	    aging_check_bounds(&life->world, &life->limits, is_rested));
}

static void
live_period(struct life *life, enum pace pace)
{
	struct aging_world *world = &life->world;

	/* The first workload writes most often. */
	life->first_active = (unsigned)draw_between(
	    life, 0, draw_between(life, 0, life->workload_count - 1));
	life->active_count =
	    draw_between(life, 0, 3) == 0 ? life->workload_count : 1;
	write_at_pace(life, pace);
	check_life(life, false);
	if (draw_between(life, 0, 9) == 0)
		workload_clear(
		    &life->workloads[life->first_active % life->workload_count],
		    world);
	if (draw_between(life, 0, 2) == 0) {
		aging_world_restart(world, draw_between(life, 0, DAY_MS));
		aging_check_start(world);
	}
	if (draw_between(life, 0, 2) > 0) {
		for (int i = 0; i < 10; i++)
			aging_world_run(world, MINUTE_MS);
		check_life(life, true);
	}
	for (unsigned i = 0; i < life->workload_count; i++)
		workload_verify(&life->workloads[i], world);
}

/* Returns its length in days. */
static uint64_t
live(const struct life_size *size, uint64_t seed)
{
	static struct life life;
	struct aging_world *world = &life.world;
	uint64_t written_bytes = aging_world_written_bytes();
	uint64_t order = 0;
	uint64_t days;

	begin_life(&life, size, seed);
	life.active_count = life.workload_count;
	flood(
	    &life, draw_between(&life, 0, 3) * life.limits.capacity_bytes / 2);
	/* Each round has every pace, in a drawn order. */
	for (unsigned i = 0; i < size->period_count; i++) {
		if (i % PACE_COUNT == 0)
			order = draw_between(&life, 0, PACE_COUNT - 1);
		live_period(&life, (i % PACE_COUNT) ^ order);
	}
	days = world->clock.since_boot_ms / DAY_MS;
	printf("    %" PRIu64 " days, at most %" PRIu64 " KiB live; %" PRIu64
	       " MiB sent, %" PRIu64 " MiB written; %" PRIu64
	       " refusals, longest wait %" PRIu64 " ms\n",
	    days, life.peak_bytes / KIB, world->sent_bytes / MIB,
	    (aging_world_written_bytes() - written_bytes) / MIB,
	    world->refusal_count, world->longest_wait_ms);
	for (unsigned i = 0; i < life.workload_count; i++)
		workload_deinit(&life.workloads[i]);
	aging_world_close(world);
	return days;
}

static void
live_lives(const struct life_size *size, uint64_t count)
{
	uint64_t days = 0;

	for (uint64_t i = 0; i < count; i++)
		days += live(size, suite_seed() + i);
	suite_count(days / 365, "simulated years");
}

static void
each_workload_stays_within_its_bounds(void)
{
	static const struct life_size size = {1, PACE_COUNT, 100, MIB};

	live_lives(&size, 2 * (uint64_t)WORKLOAD_KIND_COUNT);
}

static void
small_mixes_stay_within_their_bounds(void)
{
	static const struct life_size size = {
	    WORKLOADS_MAX, PACE_COUNT, 140, MIB};

	live_lives(&size, 3);
}

static void
long_lives_on_full_disks_stay_within_their_bounds(void)
{
	static const struct life_size size = {
	    WORKLOADS_MAX, 3 * PACE_COUNT, 400, 30 * MIB};
	const char *count = getenv("TEST_LIVES");

	live_lives(&size, count == NULL ? 1 : strtoull(count, NULL, 10));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_workload_stays_within_its_bounds),
	    SUITE_CASE(small_mixes_stay_within_their_bounds),
	    SUITE_CASE(long_lives_on_full_disks_stay_within_their_bounds),
	};

	log_set_level(LOG_ERROR);
	return suite_run("engine_aging", cases, SUITE_COUNT(cases), argc, argv);
}
