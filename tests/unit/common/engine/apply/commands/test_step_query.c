/* Queries in a batch: their answers, their bounds, and what they leave. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/engine/command/fence.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/key_query.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define MEMBERS 3000
#define SCORES 500
#define ABSENT (-1)
#define STEPS 30
#define KEY "z"

static struct apply_fixture fixture;
static struct apply_store plain_store;
static size_t stored_count;

static void
count_put(void *context, const struct entry *entry, uint64_t hash)
{
	stored_count++;
	plain_store.put(context, entry, hash);
}

static void
start(void)
{
	const struct command rules = command_enable_apply_v5();

	apply_fixture_init(&fixture, 7);
	apply_fixture_add_group(&fixture, &rules);
	apply_fixture_send(&fixture);
	plain_store = fixture.map.store;
	fixture.map.store.put = count_put;
}

/* Members sort like their numbers. */
static struct slice
member_of(uint32_t number, size_t size)
{
	static uint8_t bytes[KEY_ANSWER_ELEMENT_BYTES_MAX];

	bytes[0] = (uint8_t)(number >> 8U);
	bytes[1] = (uint8_t)number;
	return slice_of(bytes, size);
}

static void
add_change(enum ordered_op op, struct slice member, int score)
{
	struct buffer mutation = {0};
	uint8_t bytes[SCORE_BYTES];

	score_store(bytes, score);
	ordered_begin(&mutation,
	    &(struct ordered_change){.type = VALUE_SORTED_SET, .op = op});
	ordered_add(&mutation, VALUE_SORTED_SET, member,
	    slice_of(bytes, sizeof(bytes)));
	apply_fixture_add_group(&fixture,
	    &(struct command){.op = COMMAND_ELEMENTS,
		.key = slice_of_string(KEY),
		.value = buffer_slice(&mutation),
		.delta = ORDERED_RULES});
	buffer_deinit(&mutation);
}

static struct command
command_of(const struct key_query *query)
{
	static uint8_t bytes[KEY_QUERY_BYTES_MAX];

	return (struct command){.op = COMMAND_CHECK,
	    .key = slice_of_string(KEY),
	    .value = key_query_encode(query, bytes)};
}

static void
add_query(const struct key_query *query)
{
	const struct command command = command_of(query);

	apply_fixture_add_group(&fixture, &command);
}

/* Returns false if the next group has no answer. */
static bool
take_answer(struct key_answer *out)
{
	struct reply_command result;

	*out = (struct key_answer){0};
	CU_ASSERT_EQUAL_FATAL(
	    apply_fixture_next(&fixture, &result), GROUP_APPLIED);
	CU_ASSERT_FALSE(result.affected);
	if (result.has_old)
		CU_ASSERT_TRUE_FATAL(key_answer_decode(result.old, out));
	return result.has_old;
}

static bool
ask(const struct key_query *query, struct key_answer *out)
{
	add_query(query);
	apply_fixture_send(&fixture);
	return take_answer(out);
}

static struct key_query
ranks(int64_t first, int64_t last)
{
	return (struct key_query){
	    .kind = KEY_QUERY_RANGE, .range = {.first = first, .last = last}};
}

static void
fill(uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		add_change(ORDERED_PUT, member_of(i, 2), (int)i);
	apply_fixture_send(&fixture);
}

/* Comparison with a plain array */

static int scores[MEMBERS];

static int
compare_numbers(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

/* Lists score * MEMBERS + number in the order of the set. */
static int
list_model(int order[MEMBERS])
{
	int count = 0;

	for (int i = 0; i < MEMBERS; i++)
		if (scores[i] != ABSENT)
			order[count++] = scores[i] * MEMBERS + i;
	qsort(order, (size_t)count, sizeof(*order), compare_numbers);
	return count;
}

static void
expect_rank(struct rng *rng, struct key_answer *expected)
{
	int number = (int)rng_below(rng, MEMBERS);
	const struct key_query query = {.kind = KEY_QUERY_RANK,
	    .member = member_of((uint32_t)number, 2),
	    .range.is_backwards = rng_below(rng, 2) == 0};

	add_query(&query);
	expected->has_member = scores[number] != ABSENT;
	if (!expected->has_member)
		return;
	expected->score = scores[number];
	for (int i = 0; i < MEMBERS; i++)
		expected->number += scores[i] != ABSENT && i != number &&
		    (scores[i] * MEMBERS + i > scores[number] * MEMBERS +
			    number) == query.range.is_backwards;
}

/* Selects at most 20 elements with a score from some value on. */
static void
expect_range(struct rng *rng, struct key_answer *expected, struct buffer *row)
{
	int least = (int)rng_below(rng, SCORES);
	uint8_t bounds[2][SCORE_BYTES];
	const struct key_query query = {.kind = KEY_QUERY_RANGE,
	    .range = {.flags = ZSET_BY_SCORE,
		.from.value = slice_of(bounds[0], SCORE_BYTES),
		.to.value = slice_of(bounds[1], SCORE_BYTES),
		.is_backwards = rng_below(rng, 2) == 0,
		.has_limit = true,
		.offset = rng_below(rng, 200),
		.limit = rng_below(rng, 21)}};
	int order[MEMBERS];
	int count = list_model(order);
	int first = 0;

	score_store(bounds[0], least);
	score_store(bounds[1], INFINITY);
	add_query(&query);
	while (first < count && order[first] < least * MEMBERS)
		first++;
	for (int i = first; i < count; i++) {
		uint64_t place =
		    (uint64_t)(query.range.is_backwards ? count - 1 - i
							: i - first);
		int score = order[i] / MEMBERS;

		if (place - query.range.offset >= query.range.limit)
			continue;
		score_store(bounds[0], score);
		ordered_add(row, VALUE_SORTED_SET,
		    member_of((uint32_t)(order[i] % MEMBERS), 2),
		    query.range.from.value);
		expected->number++;
	}
	expected->elements = buffer_slice(row);
}

/* Longer runs of puts defer their edits. */
static unsigned
add_changes(struct rng *rng, bool grows)
{
	unsigned count = (unsigned)rng_below(rng, 12);

	for (unsigned i = 0; i < count; i++) {
		uint32_t number = (uint32_t)rng_below(rng, MEMBERS);
		bool puts = rng_below(rng, 30) < (grows ? 29U : 1U);

		scores[number] = puts ? (int)rng_below(rng, SCORES) : ABSENT;
		add_change(puts ? ORDERED_PUT : ORDERED_REMOVE,
		    member_of(number, 2), scores[number]);
	}
	return count;
}

static void
check_random_batch(struct rng *rng, bool grows)
{
	struct key_answer expected[STEPS] = {0};
	struct buffer rows[STEPS] = {0};
	unsigned change_counts[STEPS];
	struct reply_command ignored;
	struct key_answer answer;

	for (unsigned i = 0; i < STEPS; i++) {
		change_counts[i] = add_changes(rng, grows);
		if (rng_below(rng, 2) == 0)
			expect_rank(rng, &expected[i]);
		else
			expect_range(rng, &expected[i], &rows[i]);
	}
	apply_fixture_send(&fixture);
	for (unsigned i = 0; i < STEPS; i++) {
		while (change_counts[i]-- > 0)
			(void)apply_fixture_next(&fixture, &ignored);
		CU_ASSERT_TRUE_FATAL(take_answer(&answer));
		CU_ASSERT_EQUAL_FATAL(answer.number, expected[i].number);
		CU_ASSERT_EQUAL(answer.has_member, expected[i].has_member);
		CU_ASSERT_EQUAL(answer.score, expected[i].score);
		CU_ASSERT_TRUE(
		    slice_equal(answer.elements, expected[i].elements));
		buffer_deinit(&rows[i]);
	}
}

static void
answers_have_the_earlier_writes_and_no_later_ones(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (int i = 0; i < MEMBERS; i++)
		scores[i] = ABSENT;
	start();
	for (unsigned i = 0; i < 100; i++)
		check_random_batch(&rng, i < 40);
	apply_fixture_deinit(&fixture);
}

/* Bounds */

static void
a_range_is_bounded_in_elements_and_bytes(void)
{
	const size_t longest = KEY_ANSWER_ELEMENT_BYTES_MAX - 2 - SCORE_BYTES;
	struct key_query query = ranks(1, KEY_ANSWER_ELEMENTS_MAX);
	struct key_answer answer;

	start();
	fill(MEMBERS);
	CU_ASSERT_TRUE(ask(&query, &answer));
	CU_ASSERT_EQUAL(answer.number, KEY_ANSWER_ELEMENTS_MAX);
	query.range.first = 0;
	CU_ASSERT_FALSE(ask(&query, &answer));
	add_change(ORDERED_PUT, member_of(0, longest), -1);
	add_change(ORDERED_PUT, member_of(0, longest + 1), -2);
	apply_fixture_send(&fixture);
	query = ranks(1, 1);
	CU_ASSERT_TRUE(ask(&query, &answer));
	CU_ASSERT_EQUAL(answer.elements.size, KEY_ANSWER_ELEMENT_BYTES_MAX);
	query = ranks(0, 0);
	CU_ASSERT_FALSE(ask(&query, &answer));
	query.is_required = true;
	add_query(&query);
	apply_fixture_send(&fixture);
	CU_ASSERT_EQUAL(
	    apply_fixture_next(&fixture, &(struct reply_command){0}),
	    GROUP_TOO_LARGE);
	apply_fixture_deinit(&fixture);
}

/* Returns the entries that ten writes store, with the query after each. */
static size_t
count_stored(const struct key_query *query)
{
	start();
	fill(MEMBERS);
	stored_count = 0;
	for (int i = 0; i < 10; i++) {
		add_change(ORDERED_PUT, member_of(0, 2), -1 - i);
		if (query != NULL)
			add_query(query);
	}
	apply_fixture_send(&fixture);
	apply_fixture_deinit(&fixture);
	return stored_count;
}

static void
only_a_query_without_an_answer_keeps_versions(void)
{
	const struct key_query few = ranks(0, 9);
	const struct key_query all = ranks(0, -1);
	size_t alone = count_stored(NULL);

	CU_ASSERT_EQUAL(count_stored(&few), alone);
	CU_ASSERT_EQUAL(count_stored(&all), 10 * alone);
}

static void
the_arguments_bound_the_elements(void)
{
	static const struct {
		int64_t first;
		int64_t last;
		uint64_t most;
	} rows[] = {{0, 9, 10}, {-10, -1, 10}, {5, 4, 0}, {-1, -2, 0},
	    {-1000, 3, 4}, {0, -1, UINT64_MAX},
	    {INT64_MIN, -1, UINT64_C(1) << 63U},
	    {0, INT64_MAX, UINT64_C(1) << 63U}};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		const struct key_query query =
		    ranks(rows[i].first, rows[i].last);

		CU_ASSERT_EQUAL(key_query_elements_max(&query), rows[i].most);
	}
}

/* Other keys */

static void
put_string(uint64_t deadline_ms)
{
	apply_fixture_add_group(&fixture,
	    &(struct command){.op = COMMAND_PUT,
		.flags = COMMAND_EXPIRY_ABSOLUTE,
		.key = slice_of_string(KEY),
		.expiry_ms = (int64_t)deadline_ms});
	apply_fixture_send(&fixture);
}

static void
deadlines_count_from_the_time_of_the_batch(void)
{
	struct key_query query = {.kind = KEY_QUERY_DEADLINE};
	uint64_t deadline_ms = FIXTURE_START_MS + 500;
	struct key_answer answer;

	start();
	put_string(deadline_ms);
	fixture.now_ms = deadline_ms - 1;
	CU_ASSERT_TRUE(ask(&query, &answer) && answer.has_key);
	CU_ASSERT_EQUAL(answer.number, deadline_ms);
	CU_ASSERT_EQUAL(answer.ttl_ms, 1);
	fixture.now_ms = deadline_ms;
	CU_ASSERT_TRUE(ask(&query, &answer) && !answer.has_key);
	put_string(deadline_ms + DEADLINE_HOLD_MS);
	CU_ASSERT_FALSE(ask(&query, &answer));
	query.is_required = true;
	CU_ASSERT_TRUE(ask(&query, &answer));
	apply_fixture_deinit(&fixture);
}

static void
another_type_is_an_answer(void)
{
	const struct key_query query = ranks(0, 1);
	struct key_answer answer;

	start();
	put_string(FIXTURE_START_MS + 500);
	CU_ASSERT_TRUE(ask(&query, &answer) && answer.is_wrong_type);
	apply_fixture_deinit(&fixture);
}

/* Damage */

static bool is_damaged;

static enum status
get_unless_damaged(void *context, const struct apply_key *key,
    struct entry *out, bool *found, struct error *err)
{
	if (is_damaged && slice_equal(key->key, slice_of_string(KEY)))
		return error_set(err, STATUS_CORRUPT, "damaged");
	return plain_store.get(context, key, out, found, err);
}

/* Applies the query, a write, and `read_count` reads of its 1 MiB. */
static enum status
apply_with_damage(const struct key_query *query, unsigned read_count)
{
	static const uint8_t value[1U << 20U];
	const struct slice key = slice_of_string("other");
	struct batch_origin origin = fixture.origin;
	struct apply_result result;
	enum status status;
	struct batch batch;
	struct error err;

	add_query(query);
	apply_fixture_add_group(&fixture,
	    &(struct command){.op = COMMAND_PUT,
		.key = key,
		.value = slice_of(value, sizeof(value))});
	while (read_count-- > 0)
		apply_fixture_add_group(&fixture,
		    &(struct command){.op = COMMAND_CHECK,
			.flags = COMMAND_RETURN_OLD,
			.key = key});
	origin.answered = origin.number++;
	ASSERT_OK(batch_decode(batch_builder_finish(
				   &fixture.builder, &origin, fixture.now_ms),
		      &batch, &err),
	    &err);
	is_damaged = true;
	status = apply_batch(fixture.apply, &batch, fixture.sequence,
	    &fixture.map.store, &result, &err);
	is_damaged = false;
	if (status == STATUS_OK) {
		ASSERT_OK(
		    reply_decode(result.reply, &fixture.reply, &err), &err);
		fixture.cursor = reply_cursor_at_start(&fixture.reply);
	}
	return status;
}

static void
damage_fails_a_logged_batch_only_if_the_answer_might_matter(void)
{
	static const struct {
		struct key_query query;
		unsigned read_count;
		bool can_refuse;
		bool is_applied;
	} rows[] = {{{.kind = KEY_QUERY_RANGE}, .is_applied = true},
	    {{.kind = KEY_QUERY_RANK, .is_required = true}, 1, false, true},
	    {{.kind = KEY_QUERY_RANK}, .can_refuse = true},
	    {{.kind = KEY_QUERY_RANGE, .is_required = true}, .read_count = 0},
	    {{.kind = KEY_QUERY_RANK}, .read_count = 63}};
	struct key_answer answer;
	struct entry entry;

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		start();
		fill(MEMBERS);
		fixture.map.store.get = get_unless_damaged;
		fixture.map.store.can_refuse = rows[i].can_refuse;
		CU_ASSERT_EQUAL_FATAL(
		    apply_with_damage(&rows[i].query, rows[i].read_count),
		    rows[i].is_applied ? STATUS_OK : STATUS_CORRUPT);
		CU_ASSERT_EQUAL(apply_fixture_find(&fixture, "other", &entry),
		    rows[i].is_applied);
		if (rows[i].is_applied)
			CU_ASSERT_TRUE(
			    take_answer(&answer) && answer.is_unreadable);
		apply_fixture_deinit(&fixture);
	}
}

/* The encoding */

static void
a_query_has_fixed_bytes_and_needs_the_newest_rules(void)
{
	static const uint8_t bytes[] = {0x15, 0, 0, 0, 18};
	struct key_query query = ranks(0, 9);
	struct command command;
	struct error err;

	query.range.is_backwards = true;
	command = command_of(&query);
	CU_ASSERT_TRUE(
	    slice_equal(command.value, slice_of(bytes, sizeof(bytes))));
	CU_ASSERT_EQUAL(command_check(&command, &err), STATUS_OK);
	CU_ASSERT_TRUE((command_features(&command) & FEATURE_APPLY_V5) != 0);
	command.flags = COMMAND_RETURN_OLD;
	CU_ASSERT_EQUAL(command_check(&command, &err), STATUS_INVALID);
	command.flags = 0;
	command.database = SYSTEM_DATABASE;
	CU_ASSERT_EQUAL(command_check(&command, &err), STATUS_INVALID);
	command.database = 0;
	while (--command.value.size > 0)
		CU_ASSERT_EQUAL(command_check(&command, &err), STATUS_INVALID);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(answers_have_the_earlier_writes_and_no_later_ones),
	    SUITE_CASE(a_range_is_bounded_in_elements_and_bytes),
	    SUITE_CASE(only_a_query_without_an_answer_keeps_versions),
	    SUITE_CASE(the_arguments_bound_the_elements),
	    SUITE_CASE(deadlines_count_from_the_time_of_the_batch),
	    SUITE_CASE(another_type_is_an_answer),
	    SUITE_CASE(
		damage_fails_a_logged_batch_only_if_the_answer_might_matter),
	    SUITE_CASE(a_query_has_fixed_bytes_and_needs_the_newest_rules),
	};

	return suite_run("step_query", cases, SUITE_COUNT(cases), argc, argv);
}
