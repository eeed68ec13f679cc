/*
 * What is left of damaged tables: nothing but what was written, and all of it
 * whose pages are intact.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/rng.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/engine/lsm/table/table_salvage.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define NUMBER 77
#define ENTRIES 3000
#define VALUE_BYTES 100
/* Those of a page, and of the blocks that end or begin in it. */
#define LOST_MAX (3 * 4096 / VALUE_BYTES)

static const uint8_t store_id[16] = {5};

struct subject {
	struct scratch scratch;
	struct buffer intact; /* the file as it was written */
	struct table_footer footer;
	/* Of the last salvage: */
	size_t entry_count;
	size_t gap_count;
	size_t range_count;
	bool ranges_lost;
	int last; /* entry */
};

static void
make_entry(int i, char key[16], char value[VALUE_BYTES + 1], struct entry *out)
{
	snprintf(key, 16, "%08d", i);
	snprintf(value, VALUE_BYTES + 1, "%0*d", VALUE_BYTES, i * 7);
	*out = (struct entry){.key = slice_of(key, 8),
	    .value = slice_of(value, VALUE_BYTES),
	    .sequence = (uint64_t)i + 1,
	    .kind = ENTRY_PUT};
}

static void
setup(struct subject *subject, enum compression compression)
{
	struct table_options options = {
	    .number = NUMBER, .store_id = store_id, .compression = compression};
	struct range_tombstone range = {.start = slice_of_string("a"),
	    .end = slice_of_string("b"),
	    .sequence = 9000};
	struct table_builder *builder;
	struct table_summary summary;
	struct slice bytes;
	struct error err;

	*subject = (struct subject){0};
	scratch_init(&subject->scratch);
	ASSERT_OK(table_builder_create(file_system_real(),
		      scratch_path(&subject->scratch, "table"), &options,
		      &builder, &err),
	    &err);
	for (int i = 0; i < ENTRIES; i++) {
		char key[16];
		char value[VALUE_BYTES + 1];
		struct entry entry;

		make_entry(i, key, value, &entry);
		ASSERT_OK(table_builder_add(builder, &entry, &err), &err);
	}
	ASSERT_OK(table_builder_add_range(builder, &range, &err), &err);
	ASSERT_OK(table_builder_finish(builder, &summary, &err), &err);
	table_summary_deinit(&summary);
	table_builder_close(builder);
	ASSERT_OK(file_read_whole(file_system_real(),
		      scratch_path(&subject->scratch, "table"), 1 << 24,
		      &subject->intact, &err),
	    &err);
	bytes = buffer_slice(&subject->intact);
	ASSERT_OK(
	    table_footer_decode(bytes.data + bytes.size - TABLE_FOOTER_BYTES,
		bytes.size, &subject->footer, &err),
	    &err);
}

static void
teardown(struct subject *subject)
{
	buffer_deinit(&subject->intact);
	scratch_deinit(&subject->scratch);
}

static enum status
on_entry(void *context, const struct entry *entry, struct error *err)
{
	struct subject *subject = context;
	char key[16];
	char value[VALUE_BYTES + 1];
	struct entry wanted;
	int i;

	(void)err;
	CU_ASSERT_EQUAL_FATAL(entry->key.size, 8);
	memcpy(key, entry->key.data, 8);
	key[8] = '\0';
	CU_ASSERT_EQUAL_FATAL(sscanf(key, "%8d", &i), 1);
	CU_ASSERT_TRUE_FATAL(i > subject->last);
	make_entry(i, key, value, &wanted);
	CU_ASSERT_TRUE(slice_equal(entry->value, wanted.value));
	CU_ASSERT_EQUAL(entry->sequence, wanted.sequence);
	subject->last = i;
	subject->entry_count++;
	return STATUS_OK;
}

static void
on_gap(void *context)
{
	((struct subject *)context)->gap_count++;
}

static enum status
on_range(void *context, const struct range_tombstone *range, struct error *err)
{
	(void)err;
	CU_ASSERT_EQUAL(range->sequence, 9000);
	((struct subject *)context)->range_count++;
	return STATUS_OK;
}

/* Overwrites `size` bytes at each of `count` places, and salvages the rest. */
static void
salvage(
    struct subject *subject, const uint64_t *places, size_t count, size_t size)
{
	struct table_salvage_options options = {
	    .path = scratch_path(&subject->scratch, "damaged"),
	    .number = NUMBER,
	    .on_entry = on_entry,
	    .on_gap = on_gap,
	    .on_range = on_range,
	    .context = subject,
	};
	struct slice intact = buffer_slice(&subject->intact);
	uint8_t *bytes = mem_dup(intact.data, intact.size);
	struct table_salvage_report report;
	struct error err;

	for (size_t i = 0; i < count; i++)
		for (size_t at = 0; at < size; at++)
			bytes[places[i] + at] ^= 0x55;
	ASSERT_OK(file_replace(file_system_real(), options.path,
		      slice_of(bytes, intact.size), &err),
	    &err);
	subject->entry_count = subject->gap_count = subject->range_count = 0;
	subject->last = -1;
	ASSERT_OK(table_salvage(&options, &report, &err), &err);
	subject->ranges_lost = report.ranges_lost;
	CU_ASSERT_EQUAL(subject->range_count, !report.ranges_lost);
	mem_free(bytes);
}

static uint64_t
place_of(const struct subject *subject, enum table_section_id id)
{
	return subject->footer.sections[id].offset;
}

static void
intact_table_comes_whole(void)
{
	for (unsigned kind = 0; kind < COMPRESSION_COUNT; kind++) {
		struct subject subject;

		setup(&subject, (enum compression)kind);
		salvage(&subject, NULL, 0, 0);
		CU_ASSERT_EQUAL(subject.entry_count, ENTRIES);
		CU_ASSERT_EQUAL(subject.gap_count, 0);
		CU_ASSERT_FALSE(subject.ranges_lost);
		teardown(&subject);
	}
}

static void
damaged_page_costs_what_lies_in_it(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct subject subject;

	setup(&subject, COMPRESSION_NONE);
	for (int i = 0; i < 50; i++) {
		uint64_t place = rng_below(
		    &rng, subject.footer.sections[TABLE_SECTION_BLOCKS].size);

		salvage(&subject, &place, 1, 1);
		CU_ASSERT_TRUE(subject.entry_count < ENTRIES);
		CU_ASSERT_TRUE(subject.entry_count >= ENTRIES - LOST_MAX);
		CU_ASSERT_TRUE(subject.gap_count > 0);
		/* The same of a checksum: it vouches for nothing. */
		place = place_of(&subject, TABLE_SECTION_PAGE_SUMS) +
		    place / TABLE_PIECE_BYTES * TABLE_CHECKSUM_BYTES;
		salvage(&subject, &place, 1, 1);
		CU_ASSERT_TRUE(subject.entry_count < ENTRIES);
		CU_ASSERT_TRUE(subject.entry_count >= ENTRIES - LOST_MAX);
	}
	teardown(&subject);
}

/* Without footer, tail or block table blocks are known by their shape. */
static void
lost_map_costs_nothing_where_nothing_is_compressed(void)
{
	struct subject subject;
	uint64_t places[4];

	setup(&subject, COMPRESSION_NONE);
	places[0] = buffer_size(&subject.intact) - TABLE_FOOTER_BYTES;
	places[1] = subject.footer.tail.offset;
	places[2] = place_of(&subject, TABLE_SECTION_BLOCK_TABLE);
	for (size_t i = 0; i < 3; i++) {
		salvage(&subject, &places[i], 1, 16);
		CU_ASSERT_EQUAL(subject.entry_count, ENTRIES);
		CU_ASSERT_EQUAL(subject.ranges_lost, i < 2);
	}
	salvage(&subject, places, 3, 16);
	CU_ASSERT_EQUAL(subject.entry_count, ENTRIES);
	/* The checksums are found although the first of them are wrong. */
	places[3] = place_of(&subject, TABLE_SECTION_PAGE_SUMS);
	salvage(&subject, places, 4, 16);
	CU_ASSERT_TRUE(subject.entry_count < ENTRIES);
	CU_ASSERT_TRUE(subject.entry_count >= ENTRIES - 3 * LOST_MAX);
	teardown(&subject);
}

static void
whatever_is_damaged_what_comes_was_written(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (unsigned kind = 0; kind < COMPRESSION_COUNT; kind++) {
		struct subject subject;

		setup(&subject, (enum compression)kind);
		for (int i = 0; i < 100; i++) {
			size_t size = 1 + (size_t)rng_below(&rng, 100);
			uint64_t places[8];
			size_t count = 1 + (size_t)rng_below(&rng, 8);

			for (size_t k = 0; k < count; k++)
				places[k] = rng_below(
				    &rng, buffer_size(&subject.intact) - size);
			salvage(&subject, places, count, size);
			CU_ASSERT_TRUE(subject.entry_count == ENTRIES ||
			    subject.gap_count > 0);
		}
		teardown(&subject);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(intact_table_comes_whole),
	    SUITE_CASE(damaged_page_costs_what_lies_in_it),
	    SUITE_CASE(lost_map_costs_nothing_where_nothing_is_compressed),
	    SUITE_CASE(whatever_is_damaged_what_comes_was_written),
	};

	return suite_run(
	    "table_salvage", cases, SUITE_COUNT(cases), argc, argv);
}
