/*
 * Large removals, and batches near the limits of the reply and of expansion:
 * they need little memory, and give the same results as release 0.3.0. So do
 * pipelines of commands with one element.
 *
 * Each case ends with a digest of all writes and replies. The expected digests
 * come from this program linked with the libraries of 0.3.0. They must never
 * change, or replicas of different releases diverge. So the seeds are fixed.
 *
 * Probes make the byte accounting visible. They follow the commands of a batch,
 * and each uses a little of the expansion limit; the reply says how many fit.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/engine/command/batch.h"
#include "common/base/limits.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream.h"
#include "tests/support/apply/digest_store.h"
#include "tests/support/suite.h"

#define MIB ((size_t)1 << 20)
#define NOW_MS 1700000000000u
#define LARGE_BYTES 100000u
#define FILL_BYTES 150000u
#define PROBE_BYTES 4096u
#define FINE_PROBE_BYTES 8u

/* A reply at its limit is collected, and then copied once. */
#define POP_MIB_MAX 150u

static struct digest_store store;
static struct apply *apply;
static struct batch_builder builder;
static struct batch_origin origin;
static uint64_t sequence;
static struct buffer mutation;
static enum value_type type; /* of the key that the case works on */
static struct slice reply;
static uint8_t bytes[MIB];
static struct rng rng;

/* Batches */

static void
send_batch(void)
{
	struct apply_result result;
	struct batch batch;
	struct error err;

	ASSERT_OK(batch_decode(batch_builder_finish(&builder, &origin, NOW_MS),
		      &batch, &err),
	    &err);
	ASSERT_OK(
	    apply_batch(apply, &batch, sequence, &store.store, &result, &err),
	    &err);
	sequence += 1 + batch.command_count;
	origin.answered = origin.number++;
	reply = result.reply;
	digest_store_add(&store, reply);
	batch_builder_reset(&builder);
}

static void
add_command(struct command command, const char *key)
{
	command.key = slice_of_string(key);
	CHECK(batch_builder_add(&builder, &command));
}

static void
end_group(void)
{
	batch_builder_end_group(&builder);
}

/* The group's writes are undone, but still count as expansion. */
static void
fail_group(void)
{
	add_command(
	    (struct command){.op = COMMAND_CHECK, .flags = COMMAND_IF_PRESENT},
	    "absent");
	end_group();
}

static void
add_rewrite(const char *key)
{
	add_command((struct command){.op = COMMAND_EXPIRE,
			.flags = COMMAND_EXPIRY_RELATIVE,
			.expiry_ms = 1000},
	    key);
}

static void
add_probes(const char *key, size_t count)
{
	for (; count > 0; count--) {
		add_rewrite(key);
		fail_group();
	}
}

/* Leaves `left` bytes of the batch's expansion limit. */
static void
add_ballast(size_t left)
{
	size_t size = BATCH_EXPANSION_BYTES_MAX - left;

	for (; size > MIB; size -= MIB)
		add_rewrite("ballast");
	add_command((struct command){.op = COMMAND_OVERWRITE,
			.delta = (int64_t)size - 1,
			.value = slice_of_string("x")},
	    "scratch");
	fail_group();
}

static void
put_string(const char *key, size_t size)
{
	add_command(
	    (struct command){.op = COMMAND_PUT, .value = slice_of(bytes, size)},
	    key);
	end_group();
	send_batch();
}

static void
start(enum value_type new_type)
{
	type = new_type;
	rng.state = type;
	memset(bytes, 'x', sizeof(bytes));
	digest_store_init(&store);
	apply = apply_create();
	origin = (struct batch_origin){.writer = {1}};
	sequence = 1;
	send_batch();
	put_string("ballast", MIB);
	put_string("probe", PROBE_BYTES);
	put_string("fine", FINE_PROBE_BYTES);
}

static void
finish(uint64_t expected)
{
	struct buffer state = {0};

	apply_encode(apply, &state);
	digest_store_add(&store, buffer_slice(&state));
	if (store.digest != expected)
		fprintf(stderr, "digest 0x%016" PRIx64 "\n", store.digest);
	CU_ASSERT_EQUAL(store.digest, expected);
	buffer_deinit(&state);
	buffer_deinit(&mutation);
	batch_builder_deinit(&builder);
	apply_close(apply);
	digest_store_deinit(&store);
}

/* Sends the batch; checks its first group's result, and the heap it took. */
#define EXPECT(result, mib_max) expect(__LINE__, result, mib_max)

static void
expect(int line, enum group_result result, size_t mib_max)
{
	struct reply_group group = {.result = GROUP_REPLY_FULL};
	struct reply_cursor cursor;
	struct reply decoded;
	struct error err;

	add_probes("probe", BATCH_EXPANSION_BYTES_MAX / PROBE_BYTES);
	digest_store_watch_heap(&store);
	send_batch();
	if (reply_decode(reply, &decoded, &err) == STATUS_OK) {
		cursor = reply_cursor_at_start(&decoded);
		CU_ASSERT(reply_cursor_next_group(&cursor, &group));
	}
	if (group.result != result || store.heap_peak > mib_max * MIB)
		fprintf(stderr, "line %d: result %d, %zu MiB\n", line,
		    group.result, store.heap_peak / MIB);
	CU_ASSERT_EQUAL(group.result, result);
	CU_ASSERT(store.heap_peak <= mib_max * MIB);
}

/* Mutations */

static void
begin(int op, uint32_t flags, int64_t first, int64_t second)
{
	buffer_clear(&mutation, SIZE_MAX);
	if (value_type_is_ordered(type))
		ordered_begin(&mutation,
		    &(struct ordered_change){.type = type,
			.op = (enum ordered_op)op,
			.flags = flags,
			.first = first,
			.second = second});
	else
		elements_begin(&mutation, (enum elements_op)op, type);
}

/* In a list, `number` is the element's byte; a stream gets it as an id. */
static void
add_element(uint32_t number, size_t size)
{
	const uint8_t field[] = {1, 'f'};
	struct buffer value = {0};
	uint8_t id[STREAM_ID_BYTES];
	uint8_t score[SCORE_BYTES];

	u32_store(bytes, number);
	score_store(score, (uint32_t)(number / 3));
	stream_id_store(id, (struct stream_id){.ms = 1 + (uint64_t)number});
	if (type == VALUE_STREAM && size > 0) {
		buffer_append(&value, field, sizeof(field));
		buffer_commit(&value,
		    varint_store(
			buffer_reserve(&value, VARINT_BYTES_MAX), size));
		buffer_append(&value, bytes, size);
	}
	if (type == VALUE_STREAM)
		ordered_add(&mutation, type, slice_of(id, sizeof(id)),
		    buffer_slice(&value));
	else if (value_type_is_ordered(type))
		ordered_add(&mutation, type, slice_of(bytes, size),
		    slice_of(score, type == VALUE_LIST ? 0 : sizeof(score)));
	else
		elements_add(&mutation,
		    slice_of(bytes, 4 + size * (type == VALUE_SET)),
		    slice_of(bytes, size));
	buffer_deinit(&value);
}

static void
add_mutation(void)
{
	add_command((struct command){.op = COMMAND_ELEMENTS,
			.value = buffer_slice(&mutation),
			.delta = ORDERED_RULES},
	    "key");
}

static void
add_mutation_group(void)
{
	add_mutation();
	end_group();
}

static void
add_simple(int op, uint32_t flags, int64_t first, int64_t second)
{
	begin(op, flags, first, second);
	add_mutation_group();
}

/* Adds the elements with numbers from `from` up to `end`. */
static void
fill(uint32_t from, uint32_t end, size_t size)
{
	while (from < end) {
		begin(ORDERED_PUT, type == VALUE_LIST ? LIST_RIGHT : 0, 0, 0);
		for (; from < end && buffer_size(&mutation) < FILL_BYTES;
		     from++)
			add_element(type == VALUE_LIST ? from % 3 : from, size);
		add_mutation_group();
		send_batch();
	}
}

/* Names every `stride`th element. */
static void
name_elements(int op, uint32_t count, uint32_t stride, size_t size)
{
	begin(op, 0, 0, 0);
	for (uint32_t i = 0; i < count; i++)
		add_element(i * stride, size);
}

static void
add_lrem(int64_t count, uint32_t number, size_t size)
{
	begin(ORDERED_REMOVE, 0, count, 0);
	add_element(number, size);
	add_mutation_group();
}

static void
push_equal(uint32_t count)
{
	for (; count > 0; count -= 10000) {
		begin(ORDERED_PUT, LIST_RIGHT, 0, 0);
		for (uint32_t i = 0; i < 10000; i++)
			add_element(5, 1);
		add_mutation_group();
	}
	send_batch();
}

/* Cases */

static void
list_of_large_elements(void)
{
	start(VALUE_LIST);
	fill(0, 2100, LARGE_BYTES);
	add_simple(ORDERED_TAKE, 0, 10000, 0);
	EXPECT(GROUP_TOO_LARGE, POP_MIB_MAX / 2);
	/* The elements fit, but not together with the changed nodes. */
	add_simple(ORDERED_TAKE, TAKE_LAST | TAKE_ONCE, 671, 0);
	EXPECT(GROUP_TOO_LARGE, POP_MIB_MAX / 2);
	add_simple(ORDERED_TAKE, TAKE_LAST | TAKE_ONCE, 670, 0);
	EXPECT(GROUP_APPLIED, POP_MIB_MAX);
	/* The second pop would fit a batch of its own. */
	add_simple(ORDERED_TAKE, 0, 200, 0);
	add_simple(ORDERED_TAKE, 0, 600, 0);
	EXPECT(GROUP_APPLIED, POP_MIB_MAX);
	/* Old values leave no room in the reply, though the pop may expand. */
	for (int i = 0; i < 60; i++)
		add_command((struct command){.op = COMMAND_CHECK,
				.flags = COMMAND_RETURN_OLD},
		    "ballast");
	end_group();
	add_simple(ORDERED_TAKE, 0, 41, 0);
	add_simple(ORDERED_TAKE, 0, 1, 0);
	EXPECT(GROUP_APPLIED, POP_MIB_MAX);
	/* Each removal writes the leaf before it again. */
	add_lrem(0, 1, LARGE_BYTES);
	EXPECT(GROUP_APPLIED, 64);
	add_simple(ORDERED_CUT, 0, 400, 401);
	EXPECT(GROUP_APPLIED, 8);
	finish(0xff990949bb7dd3cdu);
}

static void
list_of_tiny_elements(void)
{
	start(VALUE_LIST);
	fill(0, 3000000, 1);
	add_lrem(0, 1, 1);
	EXPECT(GROUP_TOO_LARGE, 8);
	/* More matches than a search lists. */
	push_equal(150000);
	add_lrem(-140000, 5, 1);
	EXPECT(GROUP_APPLIED, 8);
	push_equal(150000);
	add_lrem(0, 5, 1);
	EXPECT(GROUP_APPLIED, 8);
	/* Each group deletes most nodes, and is undone. */
	begin(ORDERED_CUT, 0, 5, 10);
	for (int i = 0; i < 20; i++) {
		add_mutation();
		fail_group();
	}
	EXPECT(GROUP_CONDITION_FAILED, 8);
	/* A pop does not keep the memory of the commands after it. */
	begin(ORDERED_TAKE, 0, 1, 0);
	add_mutation();
	begin(ORDERED_INSERT, 0, 0, 0);
	add_element(7, 1);
	add_element(8, 1);
	for (int i = 0; i < 12; i++)
		add_mutation();
	end_group();
	EXPECT(GROUP_APPLIED, 7);
	add_simple(ORDERED_TAKE, TAKE_LAST, 2000000, 0);
	EXPECT(GROUP_APPLIED, 20);
	add_simple(ORDERED_CUT, 0, 1, 0);
	EXPECT(GROUP_APPLIED, 8);
	push_equal(70000);
	add_lrem(66000, 5, 1);
	EXPECT(GROUP_APPLIED, 8);
	finish(0x81178104392cba60u);
}

static void
sorted_set_of_large_members(void)
{
	start(VALUE_SORTED_SET);
	fill(0, 1000, LARGE_BYTES);
	add_simple(ORDERED_TAKE, 0, 900, 0);
	EXPECT(GROUP_TOO_LARGE, POP_MIB_MAX);
	add_simple(ORDERED_TAKE, TAKE_LAST, 200, 0);
	EXPECT(GROUP_APPLIED, 80);
	add_simple(ORDERED_CUT, 0, 10, -11);
	EXPECT(GROUP_APPLIED, 16);
	add_simple(ORDERED_CUT, 0, 0, -1);
	EXPECT(GROUP_APPLIED, 8);
	finish(0x17ac66d5d2f5f8afu);
}

static void
sorted_set_of_tiny_members(void)
{
	start(VALUE_SORTED_SET);
	fill(0, 700000, 4);
	name_elements(ORDERED_REMOVE, 19000, 31, 4);
	add_mutation_group();
	EXPECT(GROUP_APPLIED, 32);
	add_simple(ORDERED_TAKE, TAKE_LAST, 50000, 0);
	EXPECT(GROUP_APPLIED, 32);
	/* More members than buckets are listed at once. */
	add_simple(ORDERED_CUT, 0, 1000, -20000);
	EXPECT(GROUP_APPLIED, 32);
	add_simple(ORDERED_TAKE, 0, 1000000, 0);
	EXPECT(GROUP_APPLIED, 8);
	finish(0x4c8f57678c581367u);
}

/* Each bucket that loses a member counts, and these are too many. */
static void
sorted_set_of_many_buckets(void)
{
	start(VALUE_SORTED_SET);
	fill(0, 560000, 170);
	add_simple(ORDERED_CUT, 0, 100, -100);
	EXPECT(GROUP_TOO_LARGE, 80);
	finish(0x28a108f8b4584ca5u);
}

static void
stream_with_large_last_entries(void)
{
	start(VALUE_STREAM);
	fill(0, 200000, 1);
	fill(200000, 200700, LARGE_BYTES);
	name_elements(ORDERED_REMOVE, 15000, 13, 0);
	add_mutation_group();
	EXPECT(GROUP_APPLIED, 16);
	/* The remainder would become a new value, and is too large for that. */
	add_simple(ORDERED_CUT, STREAM_BY_COUNT, 700, 0);
	EXPECT(GROUP_TOO_LARGE, POP_MIB_MAX / 2);
	begin(ORDERED_PUT, STREAM_BY_COUNT, 20000, 0);
	add_element(300000, 1);
	add_mutation_group();
	EXPECT(GROUP_APPLIED, 8);
	add_simple(ORDERED_CUT, STREAM_BY_COUNT, 10, 0);
	EXPECT(GROUP_APPLIED, 16);
	finish(0xdf1e45baa3c6c801u);
}

static void
set_of_tiny_members(void)
{
	start(VALUE_SET);
	fill(0, 400000, 0);
	buffer_clear(&mutation, SIZE_MAX);
	elements_pop(&mutation, type, 50000, 1);
	for (int i = 0; i < 6; i++)
		add_mutation_group();
	EXPECT(GROUP_APPLIED, 24);
	name_elements(ELEMENTS_REMOVE, 50000, 7, 0);
	add_mutation_group();
	EXPECT(GROUP_APPLIED, 16);
	finish(0xb1c1b07b6c9a9540u);
}

static void
hash_of_large_values(void)
{
	start(VALUE_HASH);
	fill(0, 800, LARGE_BYTES);
	name_elements(ELEMENTS_READ, 800, 1, 0);
	add_mutation_group();
	EXPECT(GROUP_TOO_LARGE, POP_MIB_MAX);
	name_elements(ELEMENTS_READ, 200, 1, 0);
	add_mutation_group();
	EXPECT(GROUP_APPLIED, POP_MIB_MAX / 2);
	name_elements(ELEMENTS_REMOVE, 200, 3, 0);
	add_mutation_group();
	EXPECT(GROUP_APPLIED, 32);
	finish(0x33dc955f47aaab20u);
}

static size_t
random_size(void)
{
	return rng_below(&rng, 40) == 0 ? 4 + rng_below(&rng, 3000) : 4;
}

static void
add_random_mutation(uint32_t *next_id)
{
	int64_t count = (int64_t)rng_below(&rng, 2U << rng_below(&rng, 10));
	int64_t rank = (int64_t)rng_below(&rng, 3000);
	uint32_t end = (uint32_t)rng_below(&rng, 2);
	uint64_t kind = rng_below(&rng, 6);
	bool is_list = type == VALUE_LIST;
	bool is_stream = type == VALUE_STREAM;

	if (kind < 3) {
		begin(ORDERED_PUT, is_list ? end : 0, 0, 0);
		for (; count >= 0; count--)
			add_element(is_stream
				? ++*next_id
				: (uint32_t)rng_below(&rng, is_list ? 9 : 9000),
			    random_size());
	} else if (kind == 3) {
		begin(ORDERED_REMOVE, 0, is_list ? count - 20 : 0, 0);
		for (count = is_list ? 0 : count; count >= 0; count--)
			add_element(is_stream
				? *next_id - (uint32_t)rng_below(&rng, 3000)
				: (uint32_t)rng_below(&rng, is_list ? 9 : 9000),
			    is_stream ? 0 : 4);
	} else if (is_stream) {
		begin(ORDERED_CUT, STREAM_BY_COUNT, rank, 0);
	} else if (kind == 4) {
		begin(ORDERED_TAKE, end | (rank % 2 == 0 ? 0 : TAKE_ONCE),
		    count, 0);
	} else {
		begin(ORDERED_CUT, 0, is_list ? count : rank,
		    is_list ? -1 - rank / 30 : rank + count);
	}
	add_mutation();
}

/* Random groups, of which some find the expansion limit used up. */
static void
run_near_the_limit(enum value_type new_type, uint64_t expected)
{
	const size_t left_max = 40000;
	uint32_t next_id = 3000;

	start(new_type);
	for (int round = 0; round < 400; round++) {
		bool is_tight = round % 2 == 1;

		if (is_tight)
			add_ballast(rng_below(&rng, left_max));
		for (uint64_t i = 1 + rng_below(&rng, 4); i > 0; i--) {
			for (uint64_t n = 1 + rng_below(&rng, 3); n > 0; n--)
				add_random_mutation(&next_id);
			if (rng_below(&rng, 5) == 0)
				fail_group();
			else
				end_group();
		}
		add_probes("fine", is_tight ? left_max / FINE_PROBE_BYTES : 0);
		send_batch();
	}
	finish(expected);
}

static void
random_batches_near_the_expansion_limit(void)
{
	run_near_the_limit(VALUE_LIST, 0x66282bf981e6b9d5u);
	run_near_the_limit(VALUE_SORTED_SET, 0x2800f7f5eee671f8u);
	run_near_the_limit(VALUE_STREAM, 0xd4ec1658837a5e59u);
}

/* Some members share long prefixes, which makes separator keys long. */
static void
add_member(uint32_t number, double score)
{
	static uint8_t member[800];
	size_t prefix = number % 61 == 0 ? number % 700 : number % 24;
	struct slice name = slice_of(member, prefix + sizeof(number));
	uint8_t value[SCORE_BYTES];

	memset(member, 'm', prefix);
	u32_store(member + prefix, number);
	score_store(value, score);
	if (type == VALUE_SORTED_SET)
		ordered_add(
		    &mutation, type, name, slice_of(value, sizeof(value)));
	else
		elements_add(&mutation, name,
		    slice_of(bytes, rng_below(&rng, 8) * (number % 23)));
}

/* Scores are random, often equal, ascending or descending, by the phase. */
static void
add_point_mutation(uint32_t phase, uint32_t round)
{
	static const uint32_t flags[] = {0, 0, ZSET_ADD, ZSET_IF_GREATER};
	static const int others[] = {
	    ELEMENTS_PUT, ELEMENTS_PUT_NEW, ELEMENTS_READ, ELEMENTS_TAKE};
	double random = (double)rng_below(&rng, 100000);
	const double scores[] = {random, (double)((uint32_t)random % 3),
	    1e6 + round, -(double)round};
	bool removes = phase % 2 == 1 && rng_below(&rng, 50) > 0;
	uint64_t variant = rng_below(&rng, 2) * (round % 4);
	uint64_t count = rng_below(&rng, 10) == 0 ? 2 + rng_below(&rng, 3) : 1;

	if (type == VALUE_SORTED_SET)
		begin(removes ? ORDERED_REMOVE : ORDERED_PUT,
		    removes ? 0 : flags[variant], 0, 0);
	else
		begin(removes ? ELEMENTS_REMOVE : others[variant], 0, 0, 0);
	if (!removes && variant > 0)
		count = 1;
	for (; count > 0; count--)
		add_member((uint32_t)rng_below(&rng, 6000 >> phase / 2),
		    scores[phase / 2]);
	add_mutation();
}

/* The value grows to several levels, and shrinks again, four times. */
static void
run_point_mutations(enum value_type new_type, uint64_t expected)
{
	const size_t left_max = 40000;

	start(new_type);
	for (uint32_t round = 0; round < 8 * 60; round++) {
		bool is_tight = round % 20 == 19;
		uint32_t phase = round / 60;

		if (is_tight)
			add_ballast(rng_below(&rng, left_max));
		for (uint32_t i = 0; i < 300; i++) {
			add_point_mutation(phase, round * 300 + i);
			if (rng_below(&rng, 20) == 0)
				fail_group();
			else if (i == 299 || rng_below(&rng, 4) > 0)
				end_group();
		}
		add_probes("fine", is_tight ? left_max / FINE_PROBE_BYTES : 0);
		send_batch();
	}
	finish(expected);
}

static void
pipelines_of_single_elements(void)
{
	run_point_mutations(VALUE_SORTED_SET, 0x691e92fb7ebd3b4bu);
	run_point_mutations(VALUE_HASH, 0xba89bf9bfd8d279eu);
	run_point_mutations(VALUE_SET, 0x28c0ff4c3a305cbdu);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(list_of_large_elements),
	    SUITE_CASE(list_of_tiny_elements),
	    SUITE_CASE(sorted_set_of_large_members),
	    SUITE_CASE(sorted_set_of_tiny_members),
	    SUITE_CASE(sorted_set_of_many_buckets),
	    SUITE_CASE(stream_with_large_last_entries),
	    SUITE_CASE(set_of_tiny_members),
	    SUITE_CASE(hash_of_large_values),
	    SUITE_CASE(random_batches_near_the_expansion_limit),
	    SUITE_CASE(pipelines_of_single_elements),
	};

	return suite_run(
	    "released_results", cases, SUITE_COUNT(cases), argc, argv);
}
