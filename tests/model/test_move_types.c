/*
 * test_move_types - the two invariants on which a move relies, for every type
 * (common/engine/move/README.md, "The interface to the types").
 */
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/move/move_contents.h"
#include "tests/support/move/move_writes.h"
#include "tests/support/suite.h"
#include "tests/support/values/plain_opaque.h"

#define CHANGE_COUNT 300u

static const char *const keys[] = {"key", "another and longer key"};

/* Returns the contents after the group. */
static struct contents
apply_checked(
    struct apply_fixture *fixture, const char *key, struct write_group *group)
{
	struct contents before =
	    contents_of_fixture(fixture, key, fixture->now_ms);
	struct reply_command reply;

	for (size_t i = 0; i < group->count; i++) {
		struct contents after;

		(void)apply_fixture_one(fixture, &group->commands[i], &reply);
		after = contents_of_fixture(fixture, key, fixture->now_ms);
		/* A command that writes a part also writes the key's entry. */
		CU_ASSERT_TRUE(after.digest == before.digest ||
		    after.sequence != before.sequence);
		before = after;
	}
	write_group_deinit(group);
	return before;
}

/* Returns a bit for each type in which the value had parts. */
static unsigned
check_kind(enum sample_kind kind)
{
	struct apply_fixture fixtures[2];
	struct write_group group = {0};
	struct contents contents[2];
	unsigned types = 0;

	for (int i = 0; i < 2; i++) {
		apply_fixture_init(&fixtures[i], 1);
		fixtures[i].sequence += (uint64_t)i << 44;
		write_features(&group);
		(void)apply_checked(&fixtures[i], keys[i], &group);
	}
	for (unsigned change = 0; change < CHANGE_COUNT; change++) {
		for (int i = 0; i < 2; i++) {
			struct rng rng = rng_seeded(change);

			fixtures[i].now_ms += FIELD_LIFETIME_MS / 10;
			if (change % 50 == 0)
				write_fill(&group, kind, keys[i], 0,
				    3 * LARGE_ELEMENT_COUNT);
			else
				write_change(&group, kind, keys[i], &rng);
			contents[i] =
			    apply_checked(&fixtures[i], keys[i], &group);
		}
		/* Parts contain no key, version or sequence. */
		CU_ASSERT_EQUAL(contents[0].digest, contents[1].digest);
		if (contents[0].part_count > 0)
			types |= 1u << contents[0].type;
	}
	apply_fixture_deinit(&fixtures[0]);
	apply_fixture_deinit(&fixtures[1]);
	return types;
}

static void
a_value_is_its_entry_and_its_parts_and_they_change_together(void)
{
	unsigned types = 1u << VALUE_STRING;

	for (int kind = KIND_CHUNKED; kind < KIND_COUNT; kind++) {
		unsigned large_types = check_kind((enum sample_kind)kind);

		CU_ASSERT_NOT_EQUAL(large_types, 0);
		types |= large_types;
	}
	/* A new type needs a kind in move_writes.h. */
	CU_ASSERT_EQUAL(types,
	    1u << VALUE_STRING | 1u << PLAIN_OPAQUE |
		1u << VALUE_CHUNKED_STRING COLLECTION_TYPES(VALUE_BIT));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		a_value_is_its_entry_and_its_parts_and_they_change_together),
	};

	return suite_run("move_types", cases, SUITE_COUNT(cases), argc, argv);
}
