#include <stdio.h>
#include <stdlib.h>

#include "common/base/rng.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/view/table_run.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define TABLES_MAX 20
#define KEY_BYTES_MAX 24

/* Few different bytes, so that keys often begin alike for long. */
static struct slice
random_key(struct rng *rng, struct slice begin, uint8_t bytes[KEY_BYTES_MAX])
{
	static const uint8_t alphabet[] = {0x00, 0x01, 'a', 0xff};
	size_t size = begin.size + rng_below(rng, 12);

	if (begin.size > 0)
		memcpy(bytes, begin.data, begin.size);
	for (size_t i = begin.size; i < size; i++)
		bytes[i] = alphabet[rng_below(rng, sizeof(alphabet))];
	return slice_of(bytes, size);
}

static int
compare_summaries(const void *a, const void *b)
{
	const struct table_summary *x = a;
	const struct table_summary *y = b;

	return slice_compare(
	    buffer_slice(&x->first_key), buffer_slice(&y->first_key));
}

static void
check_run(struct rng *rng, struct slice begin)
{
	struct table_summary summaries[TABLES_MAX] = {0};
	struct table_slot slots[TABLES_MAX] = {0};
	uint64_t starts[TABLES_MAX];
	uint8_t bytes[KEY_BYTES_MAX];
	size_t count = rng_below(rng, TABLES_MAX + 1);
	struct table_run run;

	for (size_t i = 0; i < count; i++)
		buffer_append_slice(
		    &summaries[i].first_key, random_key(rng, begin, bytes));
	qsort(summaries, count, sizeof(summaries[0]), compare_summaries);
	for (size_t i = 0; i < count; i++)
		slots[i].summary = &summaries[i];
	run = table_run_of(slots, count, starts);
	for (int round = 0; round < 50; round++) {
		struct slice some = begin;
		struct slice key;
		size_t expected = count;

		/* Also keys that leave the common beginning on any side. */
		some.size = rng_below(rng, begin.size + 1);
		key = random_key(rng, some, bytes);
		for (size_t i = 0; i < count; i++) {
			if (slice_compare(buffer_slice(&summaries[i].first_key),
				key) <= 0)
				expected = i;
		}
		CU_ASSERT_EQUAL_FATAL(table_run_find(&run, key), expected);
	}
	for (size_t i = 0; i < count; i++)
		buffer_deinit(&summaries[i].first_key);
}

static void
found_table_is_the_last_that_starts_by_the_key(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (int i = 0; i < 500; i++) {
		check_run(&rng, SLICE_EMPTY);
		check_run(&rng, slice_of("aaaa\x01", 5));
		check_run(&rng, slice_of("aaaaaaaaaa\xff", 11));
		check_run(&rng, slice_of("\xff\xff\xff\xff\xff\xff\xff", 7));
	}
}

#define RUN_TABLES 6
#define RUN_KEYS 200
#define RUN_RANGES 5

/* Tables whose keys follow one another, and range tombstones over them. */
struct shadowed_run {
	struct scratch scratch;
	struct table_reader *readers[RUN_TABLES];
	struct table_slot slots[RUN_TABLES];
	uint64_t starts[RUN_TABLES];
	struct table_run run;
	uint64_t sequences[RUN_KEYS]; /* of each key */
	struct range_set ranges;
};

static struct slice
numbered_key(unsigned number, char text[8])
{
	snprintf(text, 8, "%05u", number % 100000);
	return slice_of(text, 5);
}

/* Some tables of the run are newer than others, whichever way they lie. */
static void
make_table(struct shadowed_run *shadowed, struct rng *rng, unsigned index,
    unsigned from, unsigned to)
{
	static const uint8_t store_id[16] = {3};
	struct table_options options = {
	    .number = index + 1, .store_id = store_id};
	uint64_t newest = 10 + rng_below(rng, 90);
	struct table_builder *builder;
	struct table_summary summary;
	char path[PATH_BYTES_MAX];
	struct error err;

	snprintf(
	    path, sizeof(path), "%.200s/%u", shadowed->scratch.path, index);
	ASSERT_OK(table_builder_create(
		      file_system_real(), path, &options, &builder, &err),
	    &err);
	for (unsigned i = from; i < to; i++) {
		char text[8];
		struct entry entry = {.key = numbered_key(i, text),
		    .sequence = 1 + rng_below(rng, newest),
		    .kind = ENTRY_PUT};

		shadowed->sequences[i] = entry.sequence;
		ASSERT_OK(table_builder_add(builder, &entry, &err), &err);
	}
	ASSERT_OK(table_builder_finish(builder, &summary, &err), &err);
	table_builder_close(builder);
	table_summary_deinit(&summary);
	ASSERT_OK(table_reader_open(path, index + 1, store_id, 0, NULL,
		      &shadowed->readers[index], &err),
	    &err);
	shadowed->slots[index] = table_slot_of(shadowed->readers[index]);
}

static void
make_shadowed_run(struct shadowed_run *shadowed, struct rng *rng)
{
	unsigned from = 0;

	*shadowed = (struct shadowed_run){0};
	scratch_init(&shadowed->scratch);
	for (unsigned i = 0; i < RUN_TABLES; i++) {
		unsigned left = RUN_TABLES - 1 - i;
		unsigned to = left == 0 ? RUN_KEYS
					: from + 1 +
			(unsigned)rng_below(rng, RUN_KEYS - from - left);

		make_table(shadowed, rng, i, from, to);
		from = to;
	}
	shadowed->run =
	    table_run_of(shadowed->slots, RUN_TABLES, shadowed->starts);
	for (unsigned i = 0; i < RUN_RANGES; i++) {
		unsigned start = (unsigned)rng_below(rng, RUN_KEYS);
		unsigned end = start + 1 + (unsigned)rng_below(rng, 150);
		char texts[2][8];
		struct range_tombstone range = {
		    .start = numbered_key(start, texts[0]),
		    .end = rng_below(rng, 8) == 0 ? SLICE_EMPTY
						  : numbered_key(end, texts[1]),
		    .sequence = 1 + rng_below(rng, 100)};

		range_set_add(&shadowed->ranges, &range);
	}
	range_set_seal(&shadowed->ranges);
}

/* What the run yields from `from` on and no range hides: all that there is. */
static void
check_shadowed_run(struct shadowed_run *shadowed, unsigned from)
{
	struct iterator *it =
	    table_run_iterator_create(shadowed->run, &shadowed->ranges, NULL);
	struct error err;
	char text[8];

	ASSERT_OK(iterator_seek(it, numbered_key(from, text), &err), &err);
	for (unsigned i = from; i < RUN_KEYS; i++) {
		struct slice key = numbered_key(i, text);

		if (shadowed->sequences[i] <=
		    range_set_cover(&shadowed->ranges, key))
			continue;
		while (it->valid && slice_compare(it->entry.key, key) < 0)
			ASSERT_OK(iterator_next(it, &err), &err);
		CU_ASSERT_TRUE_FATAL(
		    it->valid && slice_equal(it->entry.key, key));
		CU_ASSERT_EQUAL(it->entry.sequence, shadowed->sequences[i]);
	}
	iterator_close(it);
}

/* The same backwards from the last key before `to`. */
static void
check_shadowed_run_back(struct shadowed_run *shadowed, unsigned to)
{
	struct iterator *it =
	    table_run_iterator_create(shadowed->run, &shadowed->ranges, NULL);
	struct error err;
	char text[8];

	ASSERT_OK(iterator_seek_way(it,
		      to == RUN_KEYS ? SLICE_EMPTY : numbered_key(to, text),
		      true, &err),
	    &err);
	for (unsigned i = to; i-- > 0;) {
		struct slice key = numbered_key(i, text);

		if (shadowed->sequences[i] <=
		    range_set_cover(&shadowed->ranges, key))
			continue;
		while (it->valid && slice_compare(it->entry.key, key) > 0)
			ASSERT_OK(iterator_next(it, &err), &err);
		CU_ASSERT_TRUE_FATAL(
		    it->valid && slice_equal(it->entry.key, key));
		CU_ASSERT_EQUAL(it->entry.sequence, shadowed->sequences[i]);
	}
	iterator_close(it);
}

static void
a_range_tombstone_hides_nothing_that_is_newer(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (int i = 0; i < 100; i++) {
		struct shadowed_run shadowed;

		make_shadowed_run(&shadowed, &rng);
		check_shadowed_run(&shadowed, 0);
		check_shadowed_run_back(&shadowed, RUN_KEYS);
		for (int k = 0; k < 5; k++) {
			check_shadowed_run(
			    &shadowed, (unsigned)rng_below(&rng, RUN_KEYS));
			check_shadowed_run_back(
			    &shadowed, (unsigned)rng_below(&rng, RUN_KEYS));
		}
		for (unsigned t = 0; t < RUN_TABLES; t++)
			table_reader_close(shadowed.readers[t]);
		range_set_deinit(&shadowed.ranges);
		scratch_deinit(&shadowed.scratch);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(found_table_is_the_last_that_starts_by_the_key),
	    SUITE_CASE(a_range_tombstone_hides_nothing_that_is_newer),
	};

	return suite_run("table_run", cases, SUITE_COUNT(cases), argc, argv);
}
