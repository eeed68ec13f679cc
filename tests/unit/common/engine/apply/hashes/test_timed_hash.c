/* Hashes with field deadlines: their stored bytes, expiry and reclaiming. */
#include <stdio.h>

#include "common/base/rng.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define FIELDS_MAX 3000u
#define ABSENT UINT64_MAX
#define BYTES(text) slice_of(text, sizeof(text) - 1)

static struct apply_fixture fixture;
static struct reply_command result;

/* Applies the mutation to the key "h", and frees it. */
static enum group_result
send(struct buffer *mutation)
{
	const struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("h"),
	    .value = buffer_slice(mutation),
	    .delta = elements_rules(buffer_slice(mutation))};
	enum group_result outcome =
	    apply_fixture_one(&fixture, &command, &result);

	buffer_deinit(mutation);
	return outcome;
}

/* Changes the fields "0", "1" and so on, from `first` up to `end`. */
static void
change_fields(struct field_change change, unsigned first, unsigned end)
{
	struct buffer mutation = {0};
	char name[16];

	field_change_begin(&mutation, &change);
	for (unsigned i = first; i < end; i++) {
		snprintf(name, sizeof(name), "%u", i);
		elements_add(&mutation, slice_of_string(name), BYTES("v"));
	}
	CU_ASSERT_EQUAL(send(&mutation), GROUP_APPLIED);
}

/* The deadline 0 stands for none. */
static void
set_fields(unsigned first, unsigned end, uint64_t deadline_ms)
{
	change_fields(
	    (struct field_change){.op = ELEMENTS_SET_FIELDS,
		.flags = deadline_ms == 0 ? FIELD_PERSIST : FIELD_ABSOLUTE,
		.time_ms = deadline_ms},
	    first, end);
}

static void
reclaim(uint64_t cutoff_ms)
{
	change_fields((struct field_change){.op = ELEMENTS_RECLAIM,
			  .flags = FIELD_ABSOLUTE,
			  .time_ms = cutoff_ms},
	    0, 0);
}

static uint64_t
count_of(struct slice value)
{
	struct packed packed;
	struct large large;

	if (large_open(value, &large))
		return large.count;
	return packed_open(value, &packed) ? packed.count : 0;
}

static uint64_t
live_count(void)
{
	struct buffer mutation = {0};

	elements_begin(&mutation, ELEMENTS_READ, VALUE_HASH);
	CU_ASSERT_EQUAL(send(&mutation), GROUP_APPLIED);
	return count_of(result.old);
}

static struct slice
stored_value(void)
{
	struct entry entry;

	return apply_fixture_find(&fixture, "h", &entry) ? entry.value
							 : SLICE_EMPTY;
}

static bool
is_scheduled(uint64_t due_ms)
{
	const struct large_key key =
	    large_field_due_key(due_ms, slice_of_string("h"));
	struct arena memory = {0};
	struct entry entry;
	struct slice place;
	bool found =
	    key_space_place(apply_spaces(fixture.apply), ELEMENTS_DATABASE,
		large_key_slice(&key), &memory, &place) &&
	    map_store_find(&fixture.map, place, fixture.now_ms, &entry);

	arena_deinit(&memory);
	return found;
}

static void
the_stored_bytes_never_change(void)
{
	const uint64_t deadline_ms = (uint64_t)1 << 42;
	const struct large_key due =
	    large_field_due_key(deadline_ms, SLICE_EMPTY);
	struct buffer mutation = {0};
	struct slice value;

	field_change_begin(&mutation,
	    &(struct field_change){.op = ELEMENTS_EXPIRE_FIELDS,
		.flags = FIELD_RELATIVE | FIELD_IF_GREATER,
		.time_ms = 258});
	elements_add(&mutation, BYTES("f"), SLICE_EMPTY);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&mutation),
	    BYTES("\x1b\x21\x02\x01\0\0\0\0\0\0\001f")));
	CU_ASSERT_EQUAL(elements_rules(buffer_slice(&mutation)), 7);
	buffer_deinit(&mutation);
	CU_ASSERT_TRUE(slice_equal(large_key_slice(&due),
	    BYTES("\x02\0\0\x04\0\0\0\0\0\x2d\x06\x80\x05\x38\xd3\x94\xc2")));

	apply_fixture_init(&fixture, 1);
	set_fields(0, 2, 0);
	set_fields(1, 2, deadline_ms);
	CU_ASSERT_TRUE(slice_equal(stored_value(),
	    BYTES("\x06\x02"
		  "\x01\0020\0v"
		  "\x01\0101\x80\x80\x80\x80\x80\x80\001v")));
	set_fields(1, 2, 0);
	CU_ASSERT_TRUE(
	    slice_equal(stored_value(), BYTES("\x01\x02\x01\0010v\x01\0011v")));
	CU_ASSERT_FALSE(is_scheduled(deadline_ms));

	/* After version and seed: 500 fields, 2,890 bytes, 11 buckets. */
	set_fields(2, 500, 0);
	set_fields(7, 8, deadline_ms);
	value = stored_value();
	CU_ASSERT_EQUAL_FATAL(value.size, 50);
	CU_ASSERT_EQUAL(value.data[0], 0x26);
	CU_ASSERT_TRUE(slice_equal(slice_of(value.data + 17, value.size - 17),
	    BYTES(
		"\xf4\x03\xca\x16\x0b\0\x01\x80\x80\x80\x80\x80\x80\x01"
		"\x80\x80\x80\x80\x80\x80\x01\0\0\0017\0\0\0\0\0\0\x90\x42")));
	apply_fixture_deinit(&fixture);
}

static void
reclaiming_stops_at_its_cutoff_and_at_the_time(void)
{
	for (unsigned count = 2; count <= 400; count *= 200) {
		const uint64_t start_ms = FIXTURE_START_MS;

		apply_fixture_init(&fixture, 1);
		set_fields(0, count, start_ms + 10);
		set_fields(count, 2 * count, start_ms + 20);
		reclaim(start_ms + 20);
		fixture.now_ms += 30;
		reclaim(start_ms + 9);
		CU_ASSERT_EQUAL(live_count(), 0);
		CU_ASSERT_EQUAL(count_of(stored_value()), 2 * count);
		reclaim(start_ms + 10);
		CU_ASSERT_EQUAL(count_of(stored_value()), count);
		CU_ASSERT_FALSE(is_scheduled(start_ms + 10));
		CU_ASSERT_TRUE(is_scheduled(start_ms + 20));
		reclaim(start_ms + 20);
		CU_ASSERT_EQUAL(stored_value().size, 0);
		CU_ASSERT_FALSE(is_scheduled(start_ms + 20));
		apply_fixture_deinit(&fixture);
	}
}

static void
the_count_is_exact_through_random_changes(void)
{
	static uint64_t deadlines[FIELDS_MAX];
	struct rng rng = {.state = 47};

	apply_fixture_init(&fixture, 1);
	memset(deadlines, 0xff, sizeof(deadlines));
	for (unsigned step = 0; step < 400; step++) {
		unsigned first = (unsigned)rng_below(&rng, FIELDS_MAX - 200);
		unsigned end = first + 1 + (unsigned)rng_below(&rng, 200);
		uint64_t deadline_ms = rng_below(&rng, 8) == 0
		    ? 0
		    : fixture.now_ms + rng_below(&rng, 60);
		uint64_t wanted = 0;

		set_fields(first, end, deadline_ms);
		for (unsigned i = first; i < end; i++)
			deadlines[i] = deadline_ms;
		fixture.now_ms += rng_below(&rng, 3);
		if (rng_below(&rng, 5) == 0)
			reclaim(fixture.now_ms);
		for (unsigned i = 0; i < FIELDS_MAX; i++)
			wanted += deadlines[i] != ABSENT &&
			    (deadlines[i] == 0 ||
				deadlines[i] > fixture.now_ms);
		CU_ASSERT_EQUAL_FATAL(live_count(), wanted);
	}
	apply_fixture_deinit(&fixture);
}

static void
clients_cannot_reclaim_or_set_the_clock(void)
{
	for (enum elements_op op = ELEMENTS_RECLAIM; op <= ELEMENTS_FIELD_CLOCK;
	     op++) {
		struct buffer mutation = {0};

		field_change_begin(&mutation,
		    &(struct field_change){.op = op, .flags = FIELD_ABSOLUTE});
		CU_ASSERT_TRUE(field_change_is_valid(buffer_slice(&mutation)));
		CU_ASSERT_FALSE(elements_check(buffer_slice(&mutation)));
		buffer_deinit(&mutation);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_stored_bytes_never_change),
	    SUITE_CASE(reclaiming_stops_at_its_cutoff_and_at_the_time),
	    SUITE_CASE(the_count_is_exact_through_random_changes),
	    SUITE_CASE(clients_cannot_reclaim_or_set_the_clock),
	};

	return suite_run("timed_hash", cases, SUITE_COUNT(cases), argc, argv);
}
