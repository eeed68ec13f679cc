#include "common/engine/lsm/record/entry_tag.h"
#include "tests/support/suite.h"

static void
assert_tag(const struct entry *entry, uint64_t tag)
{
	struct entry again = {.deadline_ms = entry->deadline_ms};

	CU_ASSERT_EQUAL(entry_tag(entry), tag);
	CU_ASSERT_TRUE(entry_tag_take(tag, &again));
	CU_ASSERT_EQUAL(again.sequence, entry->sequence);
	CU_ASSERT_EQUAL(again.kind, entry->kind);
	CU_ASSERT_EQUAL(again.type, entry->type);
}

static void
strings_and_tombstones_are_as_every_release_has_them(void)
{
	struct entry entry = {.sequence = 0x1234, .kind = ENTRY_PUT};

	assert_tag(&entry, 0x123401);
	entry.deadline_ms = 1;
	assert_tag(&entry, 0x123405);
	entry.deadline_ms = 0;
	entry.kind = ENTRY_TOMBSTONE;
	assert_tag(&entry, 0x123402);
}

/* Releases that know no types refuse a kind that is neither 1 nor 2. */
static void
other_values_have_a_kind_that_older_readers_refuse(void)
{
	struct entry entry = {
	    .sequence = 1, .kind = ENTRY_PUT, .type = VALUE_HASH};

	assert_tag(&entry, 0x10b);
	entry.deadline_ms = 1;
	assert_tag(&entry, 0x10f);
	entry.type = VALUE_SET;
	assert_tag(&entry, 0x117);
	entry.type = VALUE_CHUNKED_STRING;
	assert_tag(&entry, 0x13f);
}

static void
types_from_8_on_leave_the_checksum_bit_alone(void)
{
	struct entry entry = {.sequence = 1, .kind = ENTRY_PUT};
	struct entry again;

	for (unsigned type = 8; type < 16; type++) {
		entry.type = (enum value_type)type;
		CU_ASSERT_EQUAL(entry_tag(&entry), 0x183 | (type - 8) << 3);
		CU_ASSERT_EQUAL(entry_tag_take(entry_tag(&entry), &again),
		    type <= VALUE_TYPE_MAX);
		CU_ASSERT_EQUAL(again.type, type);
	}
}

static void
tags_that_make_no_sense_are_refused(void)
{
	unsigned valid_count = 0;
	struct entry entry;

	for (unsigned flags = 0; flags < 256; flags++)
		valid_count += entry_tag_take(0x100 | flags, &entry);
	/* String, tombstone, and each type; with a deadline and without. */
	CU_ASSERT_EQUAL(valid_count, 2 * (2 + VALUE_TYPE_MAX));
	CU_ASSERT_FALSE(entry_tag_take(ENTRY_PUT, &entry));
	CU_ASSERT_FALSE(entry_tag_take(0x0b, &entry));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(strings_and_tombstones_are_as_every_release_has_them),
	    SUITE_CASE(other_values_have_a_kind_that_older_readers_refuse),
	    SUITE_CASE(types_from_8_on_leave_the_checksum_bit_alone),
	    SUITE_CASE(tags_that_make_no_sense_are_refused),
	};

	return suite_run("entry_tag", cases, SUITE_COUNT(cases), argc, argv);
}
