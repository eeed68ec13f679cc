/*
 * The keys that the store prefetches are those that it then reads and writes.
 */
#include <stdio.h>

#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define MEMBERS 6000u
#define COMMANDS 96u
#define HASHES_MAX 1024u

struct hashes {
	uint64_t list[HASHES_MAX];
	size_t count;
};

static struct apply_fixture fixture;
static struct apply_store plain;
static uint8_t database;
static struct hashes told, asked, told_puts, put;

static void
note(struct hashes *hashes, uint64_t hash)
{
	CU_ASSERT_TRUE_FATAL(hashes->count < HASHES_MAX);
	hashes->list[hashes->count++] = hash;
}

/* How many of the first are among the second. */
static size_t
count_among(const struct hashes *first, const struct hashes *second)
{
	size_t count = 0;

	for (size_t i = 0; i < first->count; i++) {
		size_t at = 0;

		while (at < second->count && second->list[at] != first->list[i])
			at++;
		count += at < second->count;
	}
	return count;
}

static void
on_look_ahead(void *context, const struct apply_key *keys, size_t count)
{
	for (size_t i = 0; i < count; i++)
		note(&told, keys[i].hash);
}

static enum status
on_get(void *context, const struct apply_key *key, struct entry *out,
    bool *found, struct error *err)
{
	note(&asked, key->hash);
	return plain.get(context, key, out, found, err);
}

static void
on_put_ahead(void *context, const uint64_t *hashes, size_t count)
{
	for (size_t i = 0; i < count; i++)
		note(&told_puts, hashes[i]);
}

static void
on_put(void *context, const struct entry *entry, uint64_t hash)
{
	note(&put, hash);
	plain.put(context, entry, hash);
}

static void
add_command(struct buffer *list)
{
	apply_fixture_add_group(&fixture,
	    &(struct command){.op = COMMAND_ELEMENTS,
		.database = database,
		.key = slice_of_string("value"),
		.value = buffer_slice(list),
		.delta = ORDERED_RULES});
	buffer_deinit(list);
}

static void
add_pop(uint32_t flags)
{
	struct buffer list = {0};

	ordered_begin(&list,
	    &(struct ordered_change){.type = VALUE_SORTED_SET,
		.op = ORDERED_TAKE,
		.flags = flags,
		.first = 1});
	add_command(&list);
}

/* Adds a command that puts `count` numbered elements into one value. */
static void
add_put(enum value_type type, unsigned first, unsigned count, double score)
{
	struct buffer list = {0};
	uint8_t bytes[SCORE_BYTES];
	char member[16];

	score_store(bytes, score);
	ordered_begin(
	    &list, &(struct ordered_change){.type = type, .op = ORDERED_PUT});
	for (unsigned i = first; i < first + count; i++) {
		snprintf(member, sizeof(member), "member:%u", i);
		ordered_add(&list, type, slice_of_string(member),
		    slice_of(bytes, type == VALUE_LIST ? 0 : sizeof(bytes)));
	}
	add_command(&list);
}

static void
watch(void)
{
	struct apply_store *store = &fixture.map.store;

	told.count = asked.count = told_puts.count = put.count = 0;
	plain = *store;
	store->look_ahead = on_look_ahead;
	store->get = on_get;
	store->put_ahead = on_put_ahead;
	store->put = on_put;
}

/* Makes a large value, and watches the store from then on. */
static void
set_up(enum value_type type)
{
	apply_fixture_init(&fixture, 1);
	add_put(type, 0, MEMBERS, 1);
	apply_fixture_send(&fixture);
	watch();
}

static void
watch_pipeline(enum value_type type)
{
	set_up(type);
	for (unsigned i = 0; i < COMMANDS; i++)
		add_put(type, i, 1, 2);
	apply_fixture_send(&fixture);
	apply_fixture_deinit(&fixture);
}

/*
 * The first command opens the value. A few of the others find their bucket in
 * the write set.
 */
static void
check_told(void)
{
	CU_ASSERT_TRUE(told.count <= COMMANDS);
	CU_ASSERT_TRUE(told.count > COMMANDS * 3 / 4);
	CU_ASSERT_EQUAL(count_among(&told, &asked), told.count);
}

static void
buckets_of_a_sorted_set_are_told(void)
{
	watch_pipeline(VALUE_SORTED_SET);
	check_told();
}

static void
buckets_of_one_long_command_are_told(void)
{
	set_up(VALUE_SORTED_SET);
	add_put(VALUE_SORTED_SET, 0, COMMANDS, 2);
	apply_fixture_send(&fixture);
	apply_fixture_deinit(&fixture);
	check_told();
}

static void
add_set_members(unsigned count, const char *prefix)
{
	struct buffer list = {0};
	char member[16];

	elements_begin(&list, ELEMENTS_PUT, VALUE_SET);
	for (unsigned i = 0; i < count; i++) {
		snprintf(member, sizeof(member), "%s:%u", prefix, i);
		elements_add(&list, slice_of_string(member), SLICE_EMPTY);
	}
	add_command(&list);
}

static void
buckets_of_one_long_command_on_a_set_are_told(void)
{
	apply_fixture_init(&fixture, 1);
	add_set_members(2 * MEMBERS, "member");
	apply_fixture_send(&fixture);
	watch();
	add_set_members(COMMANDS, "other");
	apply_fixture_send(&fixture);
	apply_fixture_deinit(&fixture);
	check_told();
}

static void
every_database_is_prefetched(void)
{
	database = 3;
	buckets_of_a_sorted_set_are_told();
	database = 0;
}

static void
buckets_of_what_is_popped_are_told(void)
{
	for (uint32_t flags = 0; flags <= TAKE_LAST; flags++) {
		set_up(VALUE_SORTED_SET);
		for (unsigned i = 0; i < COMMANDS; i++)
			add_pop(flags);
		apply_fixture_send(&fixture);
		apply_fixture_deinit(&fixture);
		check_told();
	}
}

static void
a_list_has_no_buckets(void)
{
	watch_pipeline(VALUE_LIST);
	CU_ASSERT_EQUAL(told.count, 0);
}

static void
only_writes_that_are_put_are_told(void)
{
	watch_pipeline(VALUE_SORTED_SET);
	CU_ASSERT_TRUE(told_puts.count > put.count / 2);
	CU_ASSERT_TRUE(told_puts.count <= put.count);
	CU_ASSERT_EQUAL(count_among(&told_puts, &put), told_puts.count);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(buckets_of_a_sorted_set_are_told),
	    SUITE_CASE(buckets_of_one_long_command_are_told),
	    SUITE_CASE(buckets_of_one_long_command_on_a_set_are_told),
	    SUITE_CASE(every_database_is_prefetched),
	    SUITE_CASE(buckets_of_what_is_popped_are_told),
	    SUITE_CASE(a_list_has_no_buckets),
	    SUITE_CASE(only_writes_that_are_put_are_told),
	};

	return suite_run("look_ahead", cases, SUITE_COUNT(cases), argc, argv);
}
