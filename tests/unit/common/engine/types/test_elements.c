/* test_elements - the effect of mutations on hashes and sets. */
#include <stdio.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/integer.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/packed.h"
#include "tests/support/packed_check.h"
#include "tests/support/suite.h"

#define NAMES 12

/* A value as a plain table: the model, and what lists are checked against. */
struct plain {
	bool has[NAMES];
	char values[NAMES][24];
};

/* A key's value between mutations. */
struct key {
	struct arena memory;
	enum value_type type;
	struct slice value;
};

static enum elements_result
apply(struct key *key, const struct buffer *list, struct elements_edit *edit)
{
	struct slice bytes = buffer_slice(list);
	size_t before = key->memory.size_bytes;
	enum elements_result result;

	CU_ASSERT_TRUE_FATAL(elements_check(bytes));
	result = elements_apply(bytes, key->type,
	    key->value.size > 0 ? &key->value : NULL, &key->memory, edit);
	/* Several allocations are rounded up. */
	CU_ASSERT_TRUE(key->memory.size_bytes - before <=
	    elements_result_bytes_max(bytes, key->value.size) * 2 + 128);
	if (result != ELEMENTS_APPLIED || !edit->is_change)
		return result;
	CU_ASSERT_TRUE(edit->value.size == 0 || packed_is_valid(edit->value));
	key->value = edit->value;
	key->type = edit->type;
	return result;
}

/* The same with members and values in turn, up to NULL. */
static enum elements_result
run(struct key *key, enum elements_op op, enum value_type type,
    const char *const *words, struct elements_edit *edit)
{
	struct buffer list = {0};
	enum elements_result result;

	elements_begin(&list, op, type);
	for (; *words != NULL; words += 2)
		elements_add(&list, slice_of_string(words[0]),
		    slice_of_string(words[1]));
	result = apply(key, &list, edit);
	buffer_deinit(&list);
	return result;
}

#define RUN(key, op, type, edit, ...) \
	run(key, op, type, (const char *const[]){__VA_ARGS__, NULL}, edit)

static bool
is_count(const struct elements_edit *edit, uint64_t wanted)
{
	struct slice rest = edit->reply;
	uint64_t count;

	return varint_take(&rest, &count) && rest.size == 0 && count == wanted;
}

static bool
is_text(struct slice bytes, const char *text)
{
	return slice_equal(bytes, slice_of_string(text));
}

static void
members_named_twice_count_once(void)
{
	struct elements_edit edit;
	struct key key = {0};

	CU_ASSERT_EQUAL(RUN(&key, ELEMENTS_PUT, VALUE_SET, &edit, "a", "", "a",
			    "", "b", ""),
	    ELEMENTS_APPLIED);
	CU_ASSERT_TRUE(is_count(&edit, 2));
	CU_ASSERT_TRUE(is_text(key.value,
	    "\x02\x02\x01"
	    "a\x01"
	    "b"));
	RUN(&key, ELEMENTS_PUT, VALUE_SET, &edit, "b", "");
	CU_ASSERT_FALSE(edit.is_change);
	RUN(&key, ELEMENTS_REMOVE, VALUE_SET, &edit, "a", "", "a", "", "x", "");
	CU_ASSERT_TRUE(is_count(&edit, 1));
	RUN(&key, ELEMENTS_REMOVE, VALUE_SET, &edit, "x", "");
	CU_ASSERT_FALSE(edit.is_change);
	RUN(&key, ELEMENTS_REMOVE, VALUE_SET, &edit, "b", "");
	CU_ASSERT_TRUE(edit.is_change);
	CU_ASSERT_EQUAL(edit.value.size, 0);
	arena_deinit(&key.memory);
}

static void
fields_keep_their_places(void)
{
	struct elements_edit edit;
	struct key key = {0};

	RUN(&key, ELEMENTS_PUT, VALUE_HASH, &edit, "a", "1", "b", "2", "c",
	    "3");
	CU_ASSERT_TRUE(is_count(&edit, 3));
	RUN(&key, ELEMENTS_PUT, VALUE_HASH, &edit, "d", "4", "b", "x", "b",
	    "long");
	CU_ASSERT_TRUE(is_count(&edit, 1));
	CU_ASSERT_TRUE(is_text(key.value,
	    "\x01\x04\x01\x01"
	    "a1\x01\x04"
	    "blong\x01\x01"
	    "c3\x01\x01"
	    "d4"));
	RUN(&key, ELEMENTS_PUT, VALUE_HASH, &edit, "a", "1");
	CU_ASSERT_TRUE(edit.is_change);
	RUN(&key, ELEMENTS_PUT_NEW, VALUE_HASH, &edit, "a", "9");
	CU_ASSERT_TRUE(is_count(&edit, 0));
	CU_ASSERT_FALSE(edit.is_change);
	RUN(&key, ELEMENTS_PUT_NEW, VALUE_HASH, &edit, "e", "9");
	CU_ASSERT_TRUE(is_count(&edit, 1));
	RUN(&key, ELEMENTS_READ, VALUE_HASH, &edit, "e", "", "none", "", "a",
	    "");
	CU_ASSERT_FALSE(edit.is_change);
	CU_ASSERT_TRUE(is_text(edit.reply,
	    "\x01\x02\x01\x01"
	    "a1\x01\x01"
	    "e9"));
	arena_deinit(&key.memory);
}

static void
numbers_are_added_as_to_strings(void)
{
	struct elements_edit edit;
	struct key key = {0};

	RUN(&key, ELEMENTS_ADD, VALUE_HASH, &edit, "n", "-5");
	CU_ASSERT_TRUE(is_text(edit.reply, "-5"));
	RUN(&key, ELEMENTS_ADD, VALUE_HASH, &edit, "n", "9223372036854775807");
	CU_ASSERT_TRUE(is_text(edit.reply, "9223372036854775802"));
	CU_ASSERT_EQUAL(RUN(&key, ELEMENTS_ADD, VALUE_HASH, &edit, "n", "6"),
	    ELEMENTS_REFUSED);
	CU_ASSERT_EQUAL(edit.reason, ELEMENTS_OVERFLOW);
	RUN(&key, ELEMENTS_ADD_FLOAT, VALUE_HASH, &edit, "f", "0.1");
	RUN(&key, ELEMENTS_ADD_FLOAT, VALUE_HASH, &edit, "f", "2e1");
	CU_ASSERT_TRUE(is_text(edit.reply, "20.1"));
	CU_ASSERT_EQUAL(RUN(&key, ELEMENTS_ADD, VALUE_HASH, &edit, "f", "6"),
	    ELEMENTS_REFUSED);
	CU_ASSERT_EQUAL(edit.reason, ELEMENTS_NOT_INTEGER);
	CU_ASSERT_EQUAL(
	    RUN(&key, ELEMENTS_ADD_FLOAT, VALUE_HASH, &edit, "f", "inf"),
	    ELEMENTS_REFUSED);
	CU_ASSERT_EQUAL(edit.reason, ELEMENTS_OVERFLOW);
	RUN(&key, ELEMENTS_PUT, VALUE_HASH, &edit, "f", "x");
	CU_ASSERT_EQUAL(
	    RUN(&key, ELEMENTS_ADD_FLOAT, VALUE_HASH, &edit, "f", "1"),
	    ELEMENTS_REFUSED);
	CU_ASSERT_EQUAL(edit.reason, ELEMENTS_NOT_FLOAT);
	arena_deinit(&key.memory);
}

static void
values_of_other_types_and_forms_are_left_alone(void)
{
	struct slice newer = slice_of("\x22\x01\x01z", 4);
	struct elements_edit edit;
	struct key key = {.value = newer, .type = VALUE_SET};

	CU_ASSERT_EQUAL(RUN(&key, ELEMENTS_PUT, VALUE_SET, &edit, "a", ""),
	    ELEMENTS_REFUSED);
	CU_ASSERT_EQUAL(edit.reason, ELEMENTS_UNKNOWN_FORM);
	CU_ASSERT_EQUAL(
	    run(&key, ELEMENTS_PUT, VALUE_HASH, (const char *[]){NULL}, &edit),
	    ELEMENTS_WRONG_TYPE);
	CU_ASSERT_EQUAL(
	    RUN(&key, ELEMENTS_REPLACE, VALUE_HASH, &edit, "a", "1"),
	    ELEMENTS_APPLIED);
	CU_ASSERT_EQUAL(key.type, VALUE_HASH);
	run(&key, ELEMENTS_REPLACE, VALUE_SET, (const char *[]){NULL}, &edit);
	CU_ASSERT_TRUE(edit.is_change);
	CU_ASSERT_EQUAL(edit.value.size, 0);
	arena_deinit(&key.memory);
}

static void
taking_needs_a_member(void)
{
	struct elements_edit edit;
	struct key key = {0};

	CU_ASSERT_EQUAL(RUN(&key, ELEMENTS_TAKE, VALUE_SET, &edit, "a", ""),
	    ELEMENTS_REFUSED);
	CU_ASSERT_EQUAL(edit.reason, ELEMENTS_ABSENT);
	RUN(&key, ELEMENTS_PUT, VALUE_SET, &edit, "a", "");
	CU_ASSERT_EQUAL(RUN(&key, ELEMENTS_TAKE, VALUE_SET, &edit, "a", ""),
	    ELEMENTS_APPLIED);
	CU_ASSERT_EQUAL(key.value.size, 0);
	arena_deinit(&key.memory);
}

/* To the byte: it decides on every node alike. */
static void
values_end_at_the_limit(void)
{
	static const char bytes[PACKED_BYTES_MAX];
	struct elements_edit edit;

	for (size_t more = 0; more < 2; more++) {
		struct buffer list = {0};
		struct key key = {0};

		/* Behind a head of 2 the sizes take 1 and 3. */
		elements_begin(&list, ELEMENTS_PUT, VALUE_HASH);
		elements_add(&list, slice_of("f", 1),
		    slice_of(bytes, PACKED_BYTES_MAX - 7 + more));
		CU_ASSERT_EQUAL(apply(&key, &list, &edit),
		    more == 0 ? ELEMENTS_APPLIED : ELEMENTS_REFUSED);
		CU_ASSERT_EQUAL(
		    key.value.size, more == 0 ? PACKED_BYTES_MAX : 0);
		CU_ASSERT_EQUAL(
		    edit.reason, more == 0 ? 0 : ELEMENTS_TOO_LARGE);
		buffer_deinit(&list);
		arena_deinit(&key.memory);
	}
}

static void
each_is_popped_as_often_as_others(void)
{
	unsigned counts[5] = {0};
	struct rng rng = rng_seeded(suite_seed());

	for (unsigned i = 0; i < 10000; i++) {
		struct elements_edit edit;
		struct buffer list = {0};
		struct key key = {0};
		struct packed popped = {0};
		struct element element;

		RUN(&key, ELEMENTS_PUT, VALUE_SET, &edit, "0", "", "1", "", "2",
		    "", "3", "", "4", "");
		elements_pop(&list, VALUE_SET, 2, rng_next(&rng));
		CU_ASSERT_EQUAL(apply(&key, &list, &edit), ELEMENTS_APPLIED);
		CU_ASSERT_TRUE_FATAL(packed_open(edit.reply, &popped));
		CU_ASSERT_EQUAL(popped.count, 2);
		while (packed_next(&popped, &element))
			counts[element.member.data[0] - '0']++;
		CU_ASSERT_TRUE_FATAL(packed_open(key.value, &popped));
		CU_ASSERT_EQUAL(popped.count, 3);
		buffer_deinit(&list);
		arena_deinit(&key.memory);
	}
	/* 4000 each, six times 49 to both sides. */
	for (unsigned i = 0; i < 5; i++)
		CU_ASSERT_TRUE(counts[i] > 3700 && counts[i] < 4300);
}

/* The format says which: a log has to come to the same everywhere. */
static void
what_a_number_pops_is_for_ever(void)
{
	struct elements_edit edit;
	struct buffer list = {0};
	struct key key = {0};

	RUN(&key, ELEMENTS_PUT, VALUE_SET, &edit, "a", "", "b", "", "c", "",
	    "d", "", "e", "");
	elements_pop(&list, VALUE_SET, 2, 1);
	apply(&key, &list, &edit);
	CU_ASSERT_TRUE(is_text(edit.reply,
	    "\x02\x02\x01"
	    "a\x01"
	    "c"));
	buffer_clear(&list, 0);
	elements_pop(&list, VALUE_SET, 9, 1);
	apply(&key, &list, &edit);
	CU_ASSERT_EQUAL(edit.reply.size, 8);
	CU_ASSERT_EQUAL(key.value.size, 0);
	buffer_deinit(&list);
	arena_deinit(&key.memory);
}

static void
lists_that_make_no_sense_are_refused(void)
{
	static const struct slice lists[] = {
	    {(const uint8_t *)"", 0},
	    {(const uint8_t *)"\x00\x01z", 3}, /* of strings */
	    {(const uint8_t *)"\x30\x01z", 3}, /* of sorted sets */
	    {(const uint8_t *)"\x29\x01z", 3}, /* operation 9 */
	    {(const uint8_t *)"\x20\x02z", 3}, /* cut short */
	    {(const uint8_t *)"\x10\x01z", 3}, /* a field without a value */
	    {(const uint8_t *)"\x21", 1}, /* PUT_NEW of none */
	    {(const uint8_t *)"\x23\x01z\x01y", 5}, /* TAKE of two */
	    {(const uint8_t *)"\x14\x01\x01zx", 5}, /* ADD of an x */
	    {(const uint8_t *)"\x15\x01\x01zx", 5},
	    {(const uint8_t *)"\x24\x01\x31", 3}, /* ADD in a set */
	    {(const uint8_t *)"\x26\x01\x00\x00\x00", 5}, /* POP by nothing */
	};
	static const uint8_t long_list[ELEMENTS_BYTES_MAX + 1] = {0x20};

	for (size_t i = 0; i < SUITE_COUNT(lists); i++)
		CU_ASSERT_FALSE(elements_check(lists[i]));
	CU_ASSERT_FALSE(elements_check(slice_of(long_list, sizeof(long_list))));
	CU_ASSERT_TRUE(
	    elements_check(slice_of(long_list, sizeof(long_list) - 1)));
}

/* The model does the same to one field or member after the other. */
static uint32_t
model(struct plain *plain, enum elements_op op, enum value_type type,
    unsigned name, const char *value)
{
	bool had = plain->has[name];

	if (op == ELEMENTS_REMOVE) {
		plain->has[name] = false;
		return had;
	}
	plain->has[name] = true;
	snprintf(plain->values[name], sizeof(plain->values[name]), "%s",
	    type == VALUE_HASH ? value : "");
	return !had;
}

static void
compare(const struct key *key, const struct plain *plain)
{
	struct packed packed = {0};
	struct element element;
	uint32_t count = 0;

	if (key->value.size > 0)
		CU_ASSERT_TRUE_FATAL(packed_open(key->value, &packed));
	for (unsigned i = 0; i < NAMES; i++) {
		char name[8];

		snprintf(name, sizeof(name), "%u", i);
		count += plain->has[i];
		CU_ASSERT_EQUAL_FATAL(
		    packed_find(&packed, slice_of_string(name), &element),
		    plain->has[i]);
		if (plain->has[i])
			CU_ASSERT_TRUE(
			    is_text(element.value, plain->values[i]));
	}
	CU_ASSERT_EQUAL(packed.count, count);
}

static void
random_lists_do_what_plain_tables_do(void)
{
	static const enum elements_op ops[] = {
	    ELEMENTS_PUT, ELEMENTS_PUT, ELEMENTS_REMOVE, ELEMENTS_REPLACE};
	struct rng rng = rng_seeded(suite_seed());

	for (unsigned round = 0; round < 2000; round++) {
		enum value_type type = round % 2 == 0 ? VALUE_HASH : VALUE_SET;
		struct plain plain = {0};
		struct key key = {0};

		for (unsigned step = 0; step < 20; step++) {
			enum elements_op op = ops[rng_below(&rng, 4)];
			unsigned count = (unsigned)rng_below(&rng, 20);
			struct elements_edit edit;
			struct buffer list = {0};
			uint32_t wanted = 0;

			if (op == ELEMENTS_REPLACE)
				plain = (struct plain){0};
			elements_begin(&list, op, type);
			for (unsigned i = 0; i < count; i++) {
				unsigned number =
				    (unsigned)rng_below(&rng, NAMES);
				char name[8];
				char value[24];

				snprintf(name, sizeof(name), "%u", number);
				snprintf(value, sizeof(value), "%.*s",
				    (int)rng_below(&rng, 20),
				    "abcdefghijklmnopqrst");
				elements_add(&list, slice_of_string(name),
				    slice_of_string(value));
				wanted +=
				    model(&plain, op, type, number, value);
			}
			CU_ASSERT_EQUAL(
			    apply(&key, &list, &edit), ELEMENTS_APPLIED);
			CU_ASSERT_TRUE(is_count(&edit, wanted));
			compare(&key, &plain);
			buffer_deinit(&list);
		}
		arena_deinit(&key.memory);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(members_named_twice_count_once),
	    SUITE_CASE(fields_keep_their_places),
	    SUITE_CASE(numbers_are_added_as_to_strings),
	    SUITE_CASE(values_of_other_types_and_forms_are_left_alone),
	    SUITE_CASE(taking_needs_a_member),
	    SUITE_CASE(values_end_at_the_limit),
	    SUITE_CASE(each_is_popped_as_often_as_others),
	    SUITE_CASE(what_a_number_pops_is_for_ever),
	    SUITE_CASE(lists_that_make_no_sense_are_refused),
	    SUITE_CASE(random_lists_do_what_plain_tables_do),
	};

	return suite_run("elements", cases, SUITE_COUNT(cases), argc, argv);
}
