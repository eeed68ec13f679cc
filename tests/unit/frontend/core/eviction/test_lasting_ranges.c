#include <stdio.h>

#include "frontend/core/eviction/lasting_run.h"
#include "tests/support/suite.h"

#define DATABASE 3
#define KEYS 50000u
#define SEED 1u

/* A database whose keys are the numbers below KEYS, in five digits. */
struct world {
	bool has_deadline[KEYS];
	struct lasting_ranges ranges;
	uint32_t random;
};

struct name {
	char bytes[16]; /* the database, then the key */
};

static unsigned
draw(struct world *world, unsigned limit)
{
	world->random = world->random * 1664525u + 1013904223u;
	return (world->random >> 8) % limit;
}

static struct slice
key_of(unsigned number, struct name *name)
{
	snprintf(name->bytes, sizeof(name->bytes), "%c%05u", DATABASE, number);
	return slice_of_string(name->bytes + 1);
}

static void
give_deadline(struct world *world, unsigned number)
{
	struct name name;

	world->has_deadline[number] = true;
	(void)key_of(number, &name);
	lasting_ranges_exclude(&world->ranges, slice_of_string(name.bytes));
}

/* Returns the first key from `first` on that is not before `key`. */
static unsigned
seek(unsigned first, struct slice key)
{
	unsigned end = KEYS;
	struct name name;

	while (first < end) {
		unsigned middle = (first + end) / 2;

		if (slice_compare(key_of(middle, &name), key) < 0)
			first = middle + 1;
		else
			end = middle;
	}
	return first;
}

/* Walks up to `steps_max` keys from *next on. Returns how many it inspected. */
static unsigned
walk(struct world *world, unsigned *next, unsigned steps_max)
{
	struct buffer target = {0};
	struct lasting_run run;
	unsigned steps = 0;
	struct name name;

	lasting_run_init(
	    &run, &world->ranges, KEYS, DATABASE, key_of(*next, &name));
	while (*next < KEYS && steps < steps_max) {
		if (lasting_run_skip(&run, &target)) {
			for (unsigned end = seek(*next, buffer_slice(&target));
			     *next < end; ++*next)
				if (world->has_deadline[*next])
					CU_FAIL_FATAL("a deadline is skipped");
			continue;
		}
		if (world->has_deadline[*next])
			lasting_run_end(&run);
		else
			(void)lasting_run_add(&run, key_of(*next, &name));
		++*next;
		steps++;
	}
	lasting_run_deinit(&run);
	buffer_deinit(&target);
	return steps;
}

/* Walks all keys, in parts of random lengths. */
static unsigned
walk_lap(struct world *world)
{
	unsigned steps = 0;

	for (unsigned next = 0; next < KEYS;)
		steps += walk(world, &next, 100 + draw(world, 5000));
	return steps;
}

static void
a_lap_finds_every_deadline_and_few_other_keys(void)
{
	static struct world world = {.random = SEED};
	unsigned numbers[40] = {0};

	printf("seed %u\n", SEED);
	CU_ASSERT_EQUAL(walk_lap(&world), KEYS);
	for (unsigned i = 0; i < 400; i++) {
		unsigned *number = &numbers[i % 40];

		world.has_deadline[*number] = false;
		*number = draw(&world, KEYS);
		give_deadline(&world, *number);
		if (i % 10 == 0)
			CU_ASSERT(walk_lap(&world) < 60 * 64);
	}
	CU_ASSERT(world.ranges.count <= 100);
	lasting_ranges_deinit(&world.ranges);
}

static void
rising_names_leave_no_ranges_between_them(void)
{
	static struct world world = {.random = SEED};

	(void)walk_lap(&world);
	for (unsigned i = 20000; i < 21000; i++)
		give_deadline(&world, i);
	CU_ASSERT(world.ranges.count > 1000);
	CU_ASSERT(walk_lap(&world) < 2500);
	(void)walk_lap(&world);
	CU_ASSERT(world.ranges.count < 20);
	lasting_ranges_deinit(&world.ranges);
}

static void
a_full_set_drops_new_ranges(void)
{
	struct lasting_ranges set = {0};
	struct key_range found;
	struct name name;

	lasting_ranges_replace(&set, slice_of_string("0"),
	    &(struct key_range){slice_of_string("0"), slice_of_string("9")});
	for (unsigned i = 0; i < KEYS; i++)
		lasting_ranges_exclude(&set, key_of(i, &name));
	CU_ASSERT_EQUAL(set.count, LASTING_RANGES_MAX);
	for (unsigned i = 0; i < KEYS; i++)
		if (lasting_ranges_find(&set, key_of(i, &name), &found))
			CU_FAIL_FATAL("an excluded name is in a range");
	lasting_ranges_deinit(&set);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_lap_finds_every_deadline_and_few_other_keys),
	    SUITE_CASE(rising_names_leave_no_ranges_between_them),
	    SUITE_CASE(a_full_set_drops_new_ranges),
	};

	return suite_run(
	    "lasting_ranges", cases, SUITE_COUNT(cases), argc, argv);
}
