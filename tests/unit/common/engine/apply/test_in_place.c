/*
 * A batch reads each entry of a large collection once, edits it in place, and
 * undoes the edits of a group or a transaction that fails.
 */
#include <stdio.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/types/field_change.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/write_set.h"
#include "tests/support/apply/digest_store.h"
#include "tests/support/suite.h"

#define NOW_MS 1700000000000u
#define ELEMENTS 2000u
#define HOT_MEMBERS 8u

static const enum value_type types[] = {VALUE_HASH, VALUE_SET, VALUE_SORTED_SET,
    VALUE_LIST, VALUE_STREAM, VALUE_TIMED_HASH};

static struct digest_store store;
static struct write_set *writes;
static struct batch_builder builder;
static uint64_t sequence;
static bool has_feed;
static unsigned passed_count;

static void
on_pass(void *context, const struct entry *entry)
{
	struct packed packed;

	CU_ASSERT(packed_open(entry->value, &packed));
	passed_count++;
}

static void
evaluate(void)
{
	static const struct key_spaces spaces = {.since = 1, .mark_bytes = 1};
	const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct buffer reply = {0};
	struct batch batch;
	struct error err;
	const struct evaluation evaluation = {.batch = &batch,
	    .first_sequence = sequence,
	    .now_ms = NOW_MS,
	    .store = &store.store,
	    .spaces = &spaces,
	    .rules = ELEMENTS_RULES_MAX,
	    .is_apply_v2 = true,
	    .writes = writes};

	store.store.pass = has_feed ? on_pass : NULL;
	ASSERT_OK(batch_decode(batch_builder_finish(&builder, &origin, NOW_MS),
		      &batch, &err),
	    &err);
	ASSERT_OK(evaluate_reading(&evaluation, &reply, &err), &err);
	sequence += 1 + batch.command_count;
	batch_builder_reset(&builder);
	buffer_deinit(&reply);
}

/* There are two keys, in two databases. */
static void
add_mutation(unsigned key, struct buffer *mutation)
{
	CHECK(batch_builder_add(&builder,
	    &(struct command){.op = COMMAND_ELEMENTS,
		.database = (uint8_t)(3 * key),
		.key = slice_of_string("key"),
		.value = buffer_slice(mutation),
		.delta = elements_rules(buffer_slice(mutation))}));
	buffer_deinit(mutation);
}

/* `round` varies the score or the deadline of the member. */
static void
add_put(unsigned key, enum value_type type, unsigned member, unsigned round)
{
	struct buffer mutation = {0};
	char name[STREAM_ID_BYTES + 1] = {0};
	uint8_t score[SCORE_BYTES];
	struct slice value = slice_of("\1f\1v", 4);

	score_store(score, member + round % 2 * 0.5);
	if (type != VALUE_STREAM)
		snprintf(name, sizeof(name), "member:%09u", member);
	if (type == VALUE_SORTED_SET)
		value = slice_of(score, sizeof(score));
	if (type == VALUE_TIMED_HASH)
		field_change_begin(&mutation,
		    &(struct field_change){.op = ELEMENTS_SET_FIELDS,
			.flags = FIELD_RELATIVE,
			.time_ms = 1000 + 2 * member + round % 2});
	else if (value_type_is_ordered(type))
		ordered_begin(&mutation,
		    &(struct ordered_change){.type = type,
			.flags = type == VALUE_STREAM ? STREAM_ANY_ID : 0});
	else
		elements_begin(&mutation, ELEMENTS_PUT, type);
	ordered_add(&mutation, value_type_stored(type),
	    slice_of(name, STREAM_ID_BYTES), value);
	add_mutation(key, &mutation);
}

/* Removes the member from a set or a sorted set, or pops from a list. */
static void
add_removal(unsigned key, enum value_type type, unsigned member)
{
	struct buffer mutation = {0};
	char name[STREAM_ID_BYTES + 1];

	snprintf(name, sizeof(name), "member:%09u", member);
	if (type == VALUE_SET) {
		elements_begin(&mutation, ELEMENTS_REMOVE, type);
		elements_add(&mutation, slice_of_string(name), SLICE_EMPTY);
	} else {
		ordered_begin(&mutation,
		    &(struct ordered_change){
			.type = type, .op = ORDERED_TAKE, .first = 1});
	}
	add_mutation(key, &mutation);
}

/* Adds a command that changes the collection, but hardly its size. */
static void
add_change(enum value_type type, unsigned number)
{
	unsigned key = number % 2;
	unsigned member = number / 4 % HOT_MEMBERS * (ELEMENTS / HOT_MEMBERS);

	if ((type == VALUE_SET || type == VALUE_LIST) && number / 2 % 2 == 0)
		add_removal(key, type, member);
	else
		add_put(key, type, member, number / 2 + 1);
}

static void
set_up_with(enum value_type type, unsigned count)
{
	digest_store_init(&store);
	writes = write_set_create();
	sequence = 1;
	for (unsigned i = 0; i < 2 * count; i++) {
		add_put(i % 2, type, i / 2, 0);
		batch_builder_end_group(&builder);
	}
	evaluate();
}

static void
set_up(enum value_type type)
{
	set_up_with(type, ELEMENTS);
}

static void
tear_down(void)
{
	batch_builder_deinit(&builder);
	write_set_close(writes);
	digest_store_deinit(&store);
}

struct cost {
	size_t gets;
	uint64_t copies;
};

static struct cost
cost_of(enum value_type type, unsigned count)
{
	struct cost before;
	struct cost after;

	set_up(type);
	before = (struct cost){store.get_count, write_set_copy_count(writes)};
	for (unsigned i = 0; i < count; i++) {
		add_change(type, i);
		batch_builder_end_group(&builder);
	}
	evaluate();
	after = (struct cost){store.get_count - before.gets,
	    write_set_copy_count(writes) - before.copies};
	tear_down();
	return after;
}

static void
more_commands_read_and_copy_no_more(void)
{
	for (size_t i = 0; types[i] != VALUE_STREAM; i++) {
		const struct cost few = cost_of(types[i], 200);
		const struct cost many = cost_of(types[i], 2000);

		CU_ASSERT(few.copies > 0 && few.copies < 100);
		CU_ASSERT_EQUAL(many.gets, few.gets);
		CU_ASSERT_EQUAL(many.copies, few.copies);
	}
}

/* About twenty entries fill a leaf, which is then split. */
static void
a_stream_copies_only_the_nodes_that_it_outgrows(void)
{
	const struct cost cost = cost_of(VALUE_STREAM, 2000);

	CU_ASSERT(cost.gets <= 8);
	CU_ASSERT(cost.copies < 2000 / 3);
}

/* A command may also write one entry of the schedule. */
static void
a_hash_with_deadlines_is_edited_in_place(void)
{
	const struct cost few = cost_of(VALUE_TIMED_HASH, 200);
	const struct cost many = cost_of(VALUE_TIMED_HASH, 2000);

	CU_ASSERT_EQUAL(many.gets, few.gets);
	CU_ASSERT(many.copies - few.copies < 1800 / 2);
}

/* Adds a command that fails its group, and with `is_limit` its transaction. */
static void
add_failure(bool is_limit)
{
	const struct command commands[] = {
	    {.op = COMMAND_INCREMENT, .key = slice_of_string("key")},
	    {.op = COMMAND_COPY,
		.key = slice_of_string("copy"),
		.value = slice_of_string("key")}};

	CHECK(batch_builder_add(&builder, &commands[is_limit]));
	batch_builder_end_group(&builder);
}

/* Adds changes that are undone, or as many commands that change nothing. */
static void
add_undone(
    enum value_type type, unsigned first, bool is_transaction, bool edits)
{
	const struct batch_mark mark = batch_builder_mark(&builder);
	const struct command nothing = {
	    .op = COMMAND_DELETE, .key = slice_of_string("absent")};

	for (unsigned i = first; i < first + first % 60; i++) {
		if (!edits)
			CHECK(batch_builder_add(&builder, &nothing));
		else if (i % 3 == 0)
			add_change(type, i);
		else
			add_put(i % 2, type, ELEMENTS + i, 0);
		if (is_transaction)
			batch_builder_end_group(&builder);
	}
	add_failure(is_transaction);
	if (is_transaction)
		CHECK(batch_builder_join(&builder, &mark));
}

static uint64_t
digest_with_failures(enum value_type type, bool edits)
{
	uint64_t digest;

	set_up(type);
	for (unsigned i = 0; i < 200; i++) {
		add_change(type, i);
		batch_builder_end_group(&builder);
		add_undone(type, i, i % 3 == 0, edits);
	}
	evaluate();
	digest = store.digest;
	tear_down();
	return digest;
}

static void
failed_groups_and_transactions_leave_no_trace(void)
{
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		CU_ASSERT_EQUAL(digest_with_failures(types[i], true),
		    digest_with_failures(types[i], false));
}

/* Returns the digest of a batch that changes two inline collections. */
static uint64_t
digest_of_inline(enum value_type type, unsigned count, uint64_t *copies)
{
	uint64_t digest;

	set_up_with(type, HOT_MEMBERS);
	*copies = write_set_copy_count(writes);
	for (unsigned i = 0; i < count; i++) {
		add_change(type, i);
		batch_builder_end_group(&builder);
		if (i % 100 == 7)
			add_undone(type, i, false, true);
	}
	evaluate();
	*copies = write_set_copy_count(writes) - *copies;
	digest = store.digest;
	tear_down();
	return digest;
}

static void
inline_collections_are_copied_only_for_the_feed(void)
{
	static const enum value_type ordered[] = {VALUE_SORTED_SET, VALUE_LIST};

	for (size_t i = 0; i < sizeof(ordered) / sizeof(ordered[0]); i++) {
		uint64_t copies;
		uint64_t digest = digest_of_inline(ordered[i], 200, &copies);

		CU_ASSERT(copies >= 2 && copies < 20);
		has_feed = true;
		passed_count = 0;
		CU_ASSERT_EQUAL(
		    digest_of_inline(ordered[i], 200, &copies), digest);
		CU_ASSERT(passed_count > 50);
		has_feed = false;
	}
}

/* Changes a byte of the first key's metadata. */
static void
damage_head(size_t offset)
{
	const struct slice name = slice_of_string("key");
	const struct apply_key key = {name, hash64(name), NOW_MS};
	uint8_t bytes[2 * TREE_ROOT_BYTES_MAX];
	struct entry entry;
	struct error err;
	bool found;

	ASSERT_OK(store.store.get(&store, &key, &entry, &found, &err), &err);
	CU_ASSERT_FATAL(found && entry.value.size <= sizeof(bytes));
	entry.key = name;
	entry.value.data = memcpy(bytes, entry.value.data, entry.value.size);
	bytes[offset] ^= 1;
	store.store.put(&store, &entry, key.hash);
}

/*
 * With a damaged seed, members are found in the buckets of other members. The
 * digest is that of release 0.4.0.
 */
static void
misplaced_members_are_written_as_by_other_releases(void)
{
	struct buffer mutation = {0};

	set_up(VALUE_SORTED_SET);
	damage_head(1 + sizeof(uint64_t));
	ordered_begin(
	    &mutation, &(struct ordered_change){.type = VALUE_SORTED_SET});
	for (unsigned i = 0; i < 100; i++) {
		uint8_t score[SCORE_BYTES];
		char name[STREAM_ID_BYTES + 1];

		snprintf(name, sizeof(name), "member:%09u", i);
		score_store(score, -1);
		ordered_add(&mutation, VALUE_SORTED_SET, slice_of_string(name),
		    slice_of(score, sizeof(score)));
	}
	add_mutation(0, &mutation);
	batch_builder_end_group(&builder);
	evaluate();
	CU_ASSERT_EQUAL(store.digest, UINT64_C(0xb85f5d5358be9e1b));
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(more_commands_read_and_copy_no_more),
	    SUITE_CASE(a_stream_copies_only_the_nodes_that_it_outgrows),
	    SUITE_CASE(a_hash_with_deadlines_is_edited_in_place),
	    SUITE_CASE(failed_groups_and_transactions_leave_no_trace),
	    SUITE_CASE(inline_collections_are_copied_only_for_the_feed),
	    SUITE_CASE(misplaced_members_are_written_as_by_other_releases),
	};

	return suite_run("in_place", cases, SUITE_COUNT(cases), argc, argv);
}
