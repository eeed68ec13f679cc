/*
 * Entries of a table that is not in memory, read past its mapping: what they
 * say is the same, and so is what is said when they cannot be read.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/table/table_format.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_reader_private.h"
#include "common/os/path.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/support/formats/table_sample.h"

/* Tests have their files in memory: they say themselves that some is not. */
#define COLD_LOOKS 1000000

/* What the kernel says in its place. */
static bool is_in_memory = true;

static size_t page_bytes = 4096;
/* pread() leaves the page cache empty: only mapped pages are in memory. */
static bool bypasses_page_cache;
static size_t unaligned_count;
static size_t mincore_count;
/* If not NULL, this page is missing whatever `is_in_memory` is. */
static const uint8_t *missing_page;

/* ThreadSanitizer calls this before it is ready to trace a function. */
__attribute__((no_sanitize_thread)) int
getpagesize(void)
{
	return (int)page_bytes;
}

static bool
is_mapped(uintptr_t address)
{
	int fd = open("/proc/self/pagemap", O_RDONLY);
	uint64_t entry = 0;

	CHECK(pread(fd, &entry, sizeof(entry),
		  (off_t)(address / (uintptr_t)sysconf(_SC_PAGESIZE) *
		      sizeof(entry))) == sizeof(entry));
	close(fd);
	return entry >> 63 != 0;
}

int
mincore(void *address, size_t size, unsigned char *present)
{
	unaligned_count += (uintptr_t)address % page_bytes != 0;
	mincore_count++;
	for (size_t i = 0; i * page_bytes < size; i++)
		present[i] = bypasses_page_cache
		    ? is_mapped((uintptr_t)address + i * page_bytes)
		    : is_in_memory &&
			(uint8_t *)address + i * page_bytes != missing_page;
	return 0;
}

int
madvise(void *address, size_t size, int advice)
{
	unaligned_count +=
	    advice == MADV_WILLNEED && (uintptr_t)address % page_bytes != 0;
	return 0;
}

struct subject {
	struct scratch scratch;
	struct sample sample;
	struct table_reader *reader;
	struct table_pin pin;
	size_t read_count; /* of entries, past the mapping */
};

static void
setup_with(struct subject *subject, size_t entry_count_min)
{
	struct table_options options = sample_options(COMPRESSION_NONE, 4096);
	struct table_summary summary = {0};
	struct rng rng = rng_seeded(suite_seed());
	struct error err;

	*subject = (struct subject){0};
	scratch_init(&subject->scratch);
	do {
		sample_deinit(&subject->sample);
		sample_init_random(
		    &subject->sample, &rng, 20 * entry_count_min, 9000);
	} while (subject->sample.count < entry_count_min);
	ASSERT_OK(sample_build(&subject->sample, file_system_real(),
		      scratch_path(&subject->scratch, "table"), &options,
		      &summary, &err),
	    &err);
	ASSERT_OK(table_reader_open(scratch_path(&subject->scratch, "table"),
		      SAMPLE_NUMBER, sample_store_id, summary.size_bytes, NULL,
		      &subject->reader, &err),
	    &err);
	table_summary_deinit(&summary);
	subject->reader->cold_left = COLD_LOOKS;
}

static void
setup(struct subject *subject)
{
	setup_with(subject, 100);
}

static void
teardown(struct subject *subject)
{
	table_pin_release(&subject->pin);
	table_reader_close(subject->reader);
	sample_deinit(&subject->sample);
	scratch_deinit(&subject->scratch);
}

/* The number of entries that could not be read; the others are as they were. */
static size_t
get_all(struct subject *subject)
{
	size_t failed_count = 0;

	for (size_t i = 0; i < subject->sample.count; i++) {
		const struct entry *wanted = &subject->sample.entries[i];
		struct entry entry;
		struct error err;
		enum lookup found;

		table_pin_release(&subject->pin);
		if (table_reader_get(subject->reader, wanted->key,
			hash64(wanted->key), &subject->pin, &entry, &found,
			&err) != STATUS_OK) {
			failed_count++;
			continue;
		}
		CU_ASSERT_EQUAL_FATAL(found, LOOKUP_FOUND);
		CU_ASSERT_TRUE_FATAL(sample_entry_equal(&entry, wanted));
		/* From the mapping only the value is copied, not its page. */
		subject->read_count +=
		    subject->pin.block->size > entry.value.size;
	}
	return failed_count;
}

static void
all_sizes_are_read_as_from_the_mapping(void)
{
	struct subject subject;

	setup(&subject);
	CU_ASSERT_EQUAL(get_all(&subject), 0);
	/* Much larger ones than most have to be mapped. */
	CU_ASSERT(subject.read_count > subject.sample.count / 4);
	teardown(&subject);
}

static void
warm_again_it_keeps_no_file(void)
{
	struct subject subject;

	setup(&subject);
	subject.reader->cold_left = 2;
	while (subject.reader->cold_left > 0)
		CU_ASSERT_EQUAL_FATAL(get_all(&subject), 0);
	CU_ASSERT_PTR_NULL(subject.reader->file);
	subject.read_count = 0;
	CU_ASSERT_EQUAL(get_all(&subject), 0);
	CU_ASSERT_EQUAL(subject.read_count, 0);
	teardown(&subject);
}

static void
removed_file_is_read_on_through_its_mapping(void)
{
	struct subject subject;
	struct error err;

	setup(&subject);
	ASSERT_OK(path_remove(file_system_real(),
		      scratch_path(&subject.scratch, "table"), &err),
	    &err);
	CU_ASSERT_EQUAL(get_all(&subject), 0);
	CU_ASSERT_EQUAL(subject.read_count, 0);
	teardown(&subject);
}

static void
damaged_page_costs_its_entries_alone(void)
{
	/* Longer than a block's trailer, which no lookup reads. */
	static const uint8_t damage[TABLE_PIECE_BYTES / 2] = "damage";
	struct subject subject;
	int fd;
	size_t failed_count;

	setup(&subject);
	fd = open(scratch_path(&subject.scratch, "table"), O_WRONLY);
	CHECK(fd >= 0);
	CHECK(pwrite(fd, damage, sizeof(damage), TABLE_PIECE_BYTES + 100) ==
	    sizeof(damage));
	close(fd);
	failed_count = get_all(&subject);
	CU_ASSERT(failed_count > 0);
	CU_ASSERT(failed_count < subject.sample.count);
	teardown(&subject);
}

static enum status
get_first(struct subject *subject, struct entry *entry, struct error *err)
{
	const struct entry *wanted = &subject->sample.entries[0];
	enum lookup found;
	enum status status = table_reader_get(subject->reader, wanted->key,
	    hash64(wanted->key), &subject->pin, entry, &found, err);

	if (status == STATUS_OK)
		CU_ASSERT_EQUAL(found, LOOKUP_FOUND);
	return status;
}

static void
who_does_not_wait_is_told_what_to_read(void)
{
	struct subject subject;
	struct table_misses misses;
	struct entry entry;
	struct error err;

	setup(&subject);
	subject.reader->cold_left = 0;
	table_misses_init(&misses);
	subject.pin.misses = &misses;
	/* First the index, then the entry: both for the first time. */
	for (int i = 0; i < 2; i++) {
		is_in_memory = false;
		misses.is_new = false;
		CU_ASSERT_EQUAL(get_first(&subject, &entry, &err), STATUS_COLD);
		CU_ASSERT_TRUE(misses.is_new);
		CU_ASSERT_FALSE(STAILQ_EMPTY(&misses.list));
		ASSERT_OK(table_misses_read(&misses, &err), &err);
		table_misses_deinit(&misses);
		is_in_memory = true;
		if (i == 0)
			CU_ASSERT_TRUE(table_section_check(
			    &subject.reader->sections[TABLE_SECTION_INDEX], 0,
			    subject.reader->sections[TABLE_SECTION_INDEX]
				.size));
	}
	ASSERT_OK(get_first(&subject, &entry, &err), &err);
	CU_ASSERT_TRUE(sample_entry_equal(&entry, &subject.sample.entries[0]));
	CU_ASSERT_EQUAL(get_all(&subject), 0);
	/* Who has no list waits. */
	is_in_memory = false;
	subject.pin.misses = NULL;
	CU_ASSERT_EQUAL(get_all(&subject), 0);
	is_in_memory = true;
	teardown(&subject);
}

static void
one_call_covers_many_pages_of_a_warm_table(void)
{
	struct subject subject;
	struct table_misses misses;
	size_t page_count;

	setup_with(&subject, 3000);
	page_count = subject.reader->sections[TABLE_SECTION_BLOCKS].size /
	    TABLE_PIECE_BYTES;
	subject.reader->cold_left = 0;
	table_misses_init(&misses);
	subject.pin.misses = &misses;
	mincore_count = 0;
	CU_ASSERT_EQUAL(get_all(&subject), 0);
	CU_ASSERT(mincore_count < page_count / 2);
	teardown(&subject);
}

static void
missing_page_is_not_covered_by_its_neighbours(void)
{
	struct subject subject;
	struct table_misses misses;
	const struct table_section *blocks;
	struct entry entry;
	struct error err;

	setup(&subject);
	blocks = &subject.reader->sections[TABLE_SECTION_BLOCKS];
	subject.reader->cold_left = 0;
	table_misses_init(&misses);
	subject.pin.misses = &misses;
	missing_page = blocks->data + TABLE_PIECE_BYTES;
	(void)get_first(&subject, &entry, &err);
	CU_ASSERT_FALSE(table_section_is_touched(blocks, TABLE_PIECE_BYTES));
	missing_page = NULL;
	table_misses_deinit(&misses);
	teardown(&subject);
}

/*
 * Goes on from `next` with the entries of the table, of which *count were
 * shown, up to what it would wait for: nothing behind the first entry is in
 * memory.
 */
static enum status
walk_on(struct subject *subject, struct table_misses *misses, bool is_reverse,
    struct buffer *next, size_t *count)
{
	const struct sample *sample = &subject->sample;
	struct iterator *it = table_iterator_create(subject->reader);
	struct error err;
	enum status status;

	table_iterator_defer(it, &misses);
	status = iterator_seek_way(it, buffer_slice(next), is_reverse, &err);
	while (status == STATUS_OK && it->valid) {
		size_t place = (*count)++;

		CU_ASSERT_TRUE_FATAL(sample_entry_equal(&it->entry,
		    &sample->entries[is_reverse ? sample->count - 1 - place
						: place]));
		buffer_clear(next, SIZE_MAX);
		buffer_append_slice(next, it->entry.key);
		if (!is_reverse)
			buffer_append_byte(next, 0);
		is_in_memory = false;
		status = iterator_next(it, &err);
	}
	iterator_close(it);
	return status;
}

static void
check_cold_walk(bool is_reverse)
{
	struct subject subject;
	struct table_misses misses;
	struct buffer next = {0};
	size_t count = 0;
	size_t stops = 0;
	struct error err;

	setup(&subject);
	subject.reader->cold_left = 0;
	table_misses_init(&misses);
	is_in_memory = false;
	while (walk_on(&subject, &misses, is_reverse, &next, &count) ==
	    STATUS_COLD) {
		CU_ASSERT_FALSE(STAILQ_EMPTY(&misses.list));
		ASSERT_OK(table_misses_read(&misses, &err), &err);
		table_misses_deinit(&misses);
		is_in_memory = true;
		stops++;
	}
	is_in_memory = true;
	CU_ASSERT_EQUAL(count, subject.sample.count);
	CU_ASSERT(stops > 2);
	buffer_deinit(&next);
	table_misses_deinit(&misses);
	teardown(&subject);
}

static void
walk_that_does_not_wait_goes_on_where_it_stopped(void)
{
	check_cold_walk(false);
	check_cold_walk(true);
}

static void
pages_of_16_and_64_kib_are_addressed_at_their_start(void)
{
	for (page_bytes = 16 << 10; page_bytes <= 64 << 10; page_bytes *= 4) {
		struct subject subject;

		setup(&subject);
		is_in_memory = false;
		table_reader_read_through(subject.reader, NULL);
		table_reader_bring(subject.reader, TABLE_PIECE_BYTES, 1);
		CU_ASSERT_EQUAL(get_all(&subject), 0);
		CU_ASSERT_EQUAL(unaligned_count, 0);
		is_in_memory = true;
		teardown(&subject);
	}
	page_bytes = 4096;
}

/* A table of which the first entry was missing, and is there now. */
static void
setup_missed(struct subject *subject, struct table_misses *misses)
{
	struct entry entry;
	struct error err;

	setup(subject);
	table_misses_init(misses);
	subject->pin.misses = misses;
	is_in_memory = false;
	CU_ASSERT_EQUAL(get_first(subject, &entry, &err), STATUS_COLD);
	is_in_memory = true;
}

static void
miss_can_be_read_when_its_table_is_closed_and_gone(void)
{
	struct subject subject;
	struct table_misses misses;
	struct error err;

	setup_missed(&subject, &misses);
	ASSERT_OK(path_remove(file_system_real(),
		      scratch_path(&subject.scratch, "table"), &err),
	    &err);
	teardown(&subject);
	ASSERT_OK(table_misses_read(&misses, &err), &err);
	table_misses_deinit(&misses);
}

static void
check_that_misses_are_mapped(bool bypasses)
{
	struct subject subject;
	struct table_misses misses;
	const struct table_miss *miss;
	struct error err;

	setup_missed(&subject, &misses);
	bypasses_page_cache = bypasses;
	ASSERT_OK(table_misses_read(&misses, &err), &err);
	bypasses_page_cache = false;
	STAILQ_FOREACH(miss, &misses.list, link)
		CU_ASSERT_EQUAL(
		    is_mapped((uintptr_t)miss->file->map + miss->offset),
		    bypasses);
	table_misses_deinit(&misses);
	teardown(&subject);
}

static void
miss_is_mapped_only_where_reads_bypass_the_page_cache(void)
{
	check_that_misses_are_mapped(false);
	check_that_misses_are_mapped(true);
}

static void
miss_in_a_file_that_was_cut_is_an_error(void)
{
	struct subject subject;
	struct table_misses misses;
	struct error err;

	setup_missed(&subject, &misses);
	CHECK(truncate(scratch_path(&subject.scratch, "table"), 0) == 0);
	CU_ASSERT_EQUAL(table_misses_read(&misses, &err), STATUS_CORRUPT);
	table_misses_deinit(&misses);
	teardown(&subject);
}

/*
 * Visits every `stride`th piece of the blocks, cyclically from the first, and
 * returns how many of them no earlier miss has read.
 */
static size_t
count_waits(struct subject *subject, size_t count, size_t stride, size_t *read)
{
	uint64_t limit = subject->reader->sections[TABLE_SECTION_BLOCKS].size;
	struct table_misses misses;
	struct table_miss *miss;
	struct error err;
	size_t waits = 0;

	table_reader_leave_file(subject->reader);
	table_misses_init(&misses);
	subject->pin.misses = &misses;
	is_in_memory = false;
	for (size_t i = 0; i < count; i++) {
		uint64_t offset = i * stride % count * TABLE_PIECE_BYTES;

		STAILQ_FOREACH(miss, &misses.list, link)
			if (offset - miss->offset < miss->size_bytes)
				break;
		if (miss == NULL)
			waits +=
			    table_reader_expect(subject->reader, &subject->pin,
				offset, TABLE_PIECE_BYTES, &err) == STATUS_COLD;
	}
	is_in_memory = true;
	ASSERT_OK(table_misses_read(&misses, &err), &err);
	*read = 0;
	STAILQ_FOREACH(miss, &misses.list, link)
		if (miss->offset < limit)
			*read += miss->size_bytes / TABLE_PIECE_BYTES;
	table_misses_deinit(&misses);
	return waits;
}

static void
only_adjacent_misses_read_ahead(void)
{
	struct subject subject;
	size_t count;
	size_t read;

	setup_with(&subject, 3000);
	count = subject.reader->sections[TABLE_SECTION_BLOCKS].size /
	    TABLE_PIECE_BYTES;
	count -= count % 2 == 0;
	CU_ASSERT_FATAL(count > 100);
	CU_ASSERT(count_waits(&subject, count, 1, &read) < 16 + count / 100);
	CU_ASSERT(read <= count + 1);
	CU_ASSERT(
	    count_waits(&subject, count, count - 1, &read) < 16 + count / 100);
	CU_ASSERT_EQUAL(count_waits(&subject, count, count / 2, &read), count);
	CU_ASSERT_EQUAL(read, count);
	teardown(&subject);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(all_sizes_are_read_as_from_the_mapping),
	    SUITE_CASE(warm_again_it_keeps_no_file),
	    SUITE_CASE(removed_file_is_read_on_through_its_mapping),
	    SUITE_CASE(damaged_page_costs_its_entries_alone),
	    SUITE_CASE(who_does_not_wait_is_told_what_to_read),
	    SUITE_CASE(one_call_covers_many_pages_of_a_warm_table),
	    SUITE_CASE(missing_page_is_not_covered_by_its_neighbours),
	    SUITE_CASE(walk_that_does_not_wait_goes_on_where_it_stopped),
	    SUITE_CASE(miss_can_be_read_when_its_table_is_closed_and_gone),
	    SUITE_CASE(pages_of_16_and_64_kib_are_addressed_at_their_start),
	    SUITE_CASE(miss_is_mapped_only_where_reads_bypass_the_page_cache),
	    SUITE_CASE(miss_in_a_file_that_was_cut_is_an_error),
	    SUITE_CASE(only_adjacent_misses_read_ahead),
	};

	return suite_run("table_cold", cases, SUITE_COUNT(cases), argc, argv);
}
