/*
 * Damaged tables: whatever happens to the bytes, a reader answers with the
 * truth or an error, never with a wrong or silently missing value.
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/codec/integer.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/record/string_part.h"
#include "common/engine/lsm/table/block_cache.h"
#include "common/engine/lsm/table/table_format.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/support/formats/old_table.h"
#include "tests/support/formats/table_sample.h"

struct subject {
	struct scratch scratch;
	struct sample sample;
	struct table_summary summary;
	int fd; /* the file, to damage it */
	struct table_reader *reader;
	struct table_pin pin;
	struct iterator *it;
	bool is_old; /* a table without entry checksums */
};

static const char *
path_of(const struct subject *subject)
{
	return scratch_path(&subject->scratch, "table");
}

static void
build(struct subject *subject, enum compression compression)
{
	struct table_options options = sample_options(compression, 512);
	struct error err;

	table_summary_deinit(&subject->summary);
	ASSERT_OK(
	    path_remove(file_system_real(), path_of(subject), &err), &err);
	ASSERT_OK(sample_build(&subject->sample, file_system_real(),
		      path_of(subject), &options, &subject->summary, &err),
	    &err);
	if (subject->is_old)
		old_table_convert(
		    path_of(subject), &options, &subject->summary);
	if (subject->fd >= 0)
		close(subject->fd);
	subject->fd = open(path_of(subject), O_RDWR);
	CHECK(subject->fd >= 0);
}

static void
setup(struct subject *subject)
{
	*subject = (struct subject){.fd = -1};
	scratch_init(&subject->scratch);
	sample_init_small(&subject->sample);
}

static void
teardown(struct subject *subject)
{
	close(subject->fd);
	table_summary_deinit(&subject->summary);
	sample_deinit(&subject->sample);
	scratch_deinit(&subject->scratch);
}

static enum status
open_subject(struct subject *subject, uint64_t size_bytes,
    struct block_cache *cache, struct error *err)
{
	return table_reader_open(path_of(subject), SAMPLE_NUMBER,
	    sample_store_id, size_bytes, cache, &subject->reader, err);
}

/* STATUS_OK only if every key is found as it is, and others are not. */
static enum status
get_all(struct subject *subject, struct error *err)
{
	const struct sample *sample = &subject->sample;
	enum status status = STATUS_OK;

	for (size_t i = 0; i < 2 * sample->count; i++) {
		const struct entry *wanted = &sample->entries[i / 2];
		uint8_t longer[TABLE_KEY_BYTES_MAX + 1];
		struct slice key = wanted->key;
		struct entry entry;
		struct error one;
		enum lookup found;

		if (i % 2 != 0) {
			memcpy(longer, key.data, key.size);
			longer[key.size] = '!';
			key = slice_of(longer, key.size + 1);
			if (i / 2 + 1 < sample->count &&
			    slice_compare(wanted[1].key, key) <= 0)
				continue;
		}
		if (table_reader_get(subject->reader, key, hash64(key),
			&subject->pin, &entry, &found, &one) != STATUS_OK) {
			status = error_copy(err, &one);
			continue;
		}
		CU_ASSERT_EQUAL_FATAL(found == LOOKUP_FOUND, i % 2 == 0);
		if (found == LOOKUP_FOUND)
			CU_ASSERT_TRUE_FATAL(
			    sample_entry_equal(&entry, wanted));
	}
	return status;
}

/* From each entry on, or back; STATUS_OK only if all come as they are. */
static enum status
walk_all(struct subject *subject, bool is_reverse, struct error *err)
{
	const struct sample *sample = &subject->sample;
	enum status status = STATUS_OK;

	for (size_t start = 0; start < 2 * sample->count; start++) {
		struct slice key = sample->entries[start / 2].key;
		struct error one;
		enum status step;
		size_t i;

		/* Every second seek is for a key that is probably absent. */
		key.size -= start % 2 != 0 && key.size > 1;
		/* Before the first entry it is the greatest number. */
		i = sample_find(sample, key) - is_reverse;
		step = iterator_seek_way(subject->it, key, is_reverse, &one);

		while (step == STATUS_OK && subject->it->valid) {
			const struct entry *entry = &subject->it->entry;

			CU_ASSERT_FATAL(i < sample->count);
			if (entry->unverified_in != NULL &&
			    (step = table_reader_verify_value(
				 entry->unverified_in, entry->value, &one)) !=
				STATUS_OK)
				break;
			CU_ASSERT_TRUE_FATAL(sample_entry_equal(
			    &subject->it->entry, &sample->entries[i]));
			i += is_reverse ? SIZE_MAX : 1;
			step = iterator_next(subject->it, &one);
		}
		if (step != STATUS_OK) {
			status = error_copy(err, &one);
			continue;
		}
		CU_ASSERT_EQUAL_FATAL(i, is_reverse ? SIZE_MAX : sample->count);
	}
	return status;
}

static enum status
ranges_all(struct subject *subject, struct error *err)
{
	const struct sample *sample = &subject->sample;
	struct range_set set = {0};
	enum status status = table_reader_ranges(subject->reader, &set, err);

	if (status == STATUS_OK) {
		range_set_seal(&set);
		for (size_t i = 0; i < sample->count; i++)
			CU_ASSERT_EQUAL_FATAL(
			    range_set_cover(&set, sample->entries[i].key),
			    sample_cover(sample, sample->entries[i].key));
	}
	range_set_deinit(&set);
	return status;
}

/* Everything that a reader can do; the last failure. */
static enum status
read_everything(void *context, struct error *err)
{
	struct subject *subject = context;
	enum status status = STATUS_OK;
	struct error one;

	if (get_all(subject, &one) != STATUS_OK)
		status = error_copy(err, &one);
	for (int way = 0; way < 2; way++)
		if (walk_all(subject, way != 0, &one) != STATUS_OK)
			status = error_copy(err, &one);
	if (ranges_all(subject, &one) != STATUS_OK)
		status = error_copy(err, &one);
	return status;
}

static bool
is_refusal(enum status status)
{
	return status == STATUS_CORRUPT || status == STATUS_INVALID ||
	    status == STATUS_VERSION;
}

/*
 * Opens and reads everything. What comes must be true, whatever is wrong;
 * returns whether the thorough check finds something wrong, as it must where
 * the other reads did.
 */
static bool
damage_is_found(struct subject *subject)
{
	struct error err;
	enum status status = open_subject(subject, 0, NULL, &err);
	enum status verified;

	if (status != STATUS_OK) {
		CU_ASSERT_TRUE_FATAL(is_refusal(status));
		return true;
	}
	subject->it = table_iterator_create(subject->reader);
	status = read_everything(subject, &err);
	CU_ASSERT_TRUE_FATAL(status == STATUS_OK || is_refusal(status));
	iterator_close(subject->it);
	table_pin_release(&subject->pin);
	verified = table_reader_verify(subject->reader, &err);
	CU_ASSERT_TRUE_FATAL(verified == STATUS_OK || is_refusal(verified));
	CU_ASSERT_FALSE_FATAL(status != STATUS_OK && verified == STATUS_OK);
	table_reader_close(subject->reader);
	return verified != STATUS_OK;
}

static void
flip_bit(const struct subject *subject, uint64_t bit)
{
	off_t offset = (off_t)(bit / 8);
	uint8_t byte;

	CHECK(pread(subject->fd, &byte, 1, offset) == 1);
	byte ^= (uint8_t)(1u << bit % 8);
	CHECK(pwrite(subject->fd, &byte, 1, offset) == 1);
}

/* Each compression, with entry checksums and without. */
#define VARIANT_COUNT (2 * COMPRESSION_COUNT)

static void
build_variant(struct subject *subject, unsigned variant)
{
	subject->is_old = variant % 2 != 0;
	build(subject, (enum compression)(variant / 2));
}

static void
every_flipped_bit_is_found(void)
{
	struct subject subject;

	setup(&subject);
	for (unsigned variant = 0; variant < VARIANT_COUNT; variant++) {
		build_variant(&subject, variant);
		CU_ASSERT_FALSE(damage_is_found(&subject));
		for (uint64_t i = 0; i < subject.summary.size_bytes * 8; i++) {
			flip_bit(&subject, i);
			CU_ASSERT_TRUE_FATAL(damage_is_found(&subject));
			flip_bit(&subject, i);
		}
	}
	teardown(&subject);
}

/*
 * One reader reads everything while the table is intact, and again while a bit
 * is flipped, for every `step`th bit. Returns how many of the flips it met.
 */
static uint64_t
flip_under_reader(
    struct subject *subject, struct block_cache *cache, uint64_t step)
{
	uint64_t failures = 0;
	struct error err;

	ASSERT_OK(open_subject(subject, 0, cache, &err), &err);
	subject->it = table_iterator_create(subject->reader);
	if (cache != NULL)
		table_iterator_defer_values(subject->it);
	ASSERT_OK(read_everything(subject, &err), &err);
	for (uint64_t i = 0; i < subject->summary.size_bytes * 8; i += step) {
		enum status status;

		flip_bit(subject, i);
		status = read_everything(subject, &err);
		CU_ASSERT_TRUE_FATAL(
		    status == STATUS_OK || status == STATUS_CORRUPT);
		CU_ASSERT_EQUAL_FATAL(table_reader_take_damage(subject->reader),
		    status != STATUS_OK);
		failures += status != STATUS_OK;
		flip_bit(subject, i);
	}
	ASSERT_OK(read_everything(subject, &err), &err);
	iterator_close(subject->it);
	table_pin_release(&subject->pin);
	table_reader_close(subject->reader);
	return failures;
}

static void
bit_that_flips_after_the_first_read_is_never_served(void)
{
	struct block_cache *cache = block_cache_create(1 << 20);
	struct subject subject;

	setup(&subject);
	sample_deinit(&subject.sample);
	sample_init_large(&subject.sample);
	for (unsigned variant = 0; variant < VARIANT_COUNT; variant++) {
		build_variant(&subject, variant);
		CU_ASSERT(flip_under_reader(&subject, NULL, 7) > 100);
		CU_ASSERT(flip_under_reader(&subject, cache, 7) > 10);
	}
	CU_ASSERT_EQUAL(block_cache_counts(cache).block_count, 0);
	block_cache_close(cache);
	teardown(&subject);
}

/* Enough blocks for the separators to matter, and some pages of each kind. */
static void
flips_in_a_larger_table_are_never_served(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct block_cache *cache = block_cache_create(1 << 14);
	struct subject subject;

	setup(&subject);
	do {
		sample_deinit(&subject.sample);
		sample_init_random(&subject.sample, &rng, 40, 1500);
	} while (subject.sample.count < 25);
	for (unsigned variant = 0; variant < 4; variant++) {
		build_variant(&subject, variant);
		CU_ASSERT(
		    flip_under_reader(&subject, variant < 2 ? cache : NULL,
			subject.summary.size_bytes / 150 | 1) > 0);
	}
	block_cache_close(cache);
	teardown(&subject);
}

/* A scan can wait for its client between two pages. */
static void
entry_stays_intact_while_an_iterator_stands_on_it(void)
{
	struct subject subject;
	struct error err;

	setup(&subject);
	for (unsigned variant = 0; variant < 2; variant++) {
		const struct entry *wanted = &subject.sample.entries[1];

		build_variant(&subject, variant);
		ASSERT_OK(open_subject(&subject, 0, NULL, &err), &err);
		subject.it = table_iterator_create(subject.reader);
		ASSERT_OK(iterator_seek(subject.it, wanted->key, &err), &err);
		for (uint64_t byte = 0; byte < 512; byte++)
			flip_bit(&subject, byte * 8);
		CU_ASSERT(sample_entry_equal(&subject.it->entry, wanted));
		CU_ASSERT_EQUAL(
		    iterator_next(subject.it, &err), STATUS_CORRUPT);
		iterator_close(subject.it);
		table_reader_close(subject.reader);
	}
	teardown(&subject);
}

static void
every_replaced_byte_is_found(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct subject subject;

	setup(&subject);
	build(&subject, COMPRESSION_LZ4);
	for (uint64_t i = 0; i < subject.summary.size_bytes; i++) {
		uint8_t values[3] = {0, 0xff, (uint8_t)rng_next(&rng)};
		uint8_t byte;

		CHECK(pread(subject.fd, &byte, 1, (off_t)i) == 1);
		for (int n = 0; n < 3; n++) {
			CHECK(pwrite(subject.fd, &values[n], 1, (off_t)i) == 1);
			CU_ASSERT_EQUAL_FATAL(
			    damage_is_found(&subject), values[n] != byte);
		}
		CHECK(pwrite(subject.fd, &byte, 1, (off_t)i) == 1);
	}
	teardown(&subject);
}

static void
file_of_another_length_is_refused(void)
{
	struct subject subject;
	struct error err;

	setup(&subject);
	build(&subject, COMPRESSION_NONE);
	CHECK(
	    pwrite(subject.fd, "", 1, (off_t)subject.summary.size_bytes) == 1);
	CU_ASSERT_EQUAL(open_subject(&subject, 0, NULL, &err), STATUS_CORRUPT);
	for (uint64_t size = subject.summary.size_bytes; size > 0; size--) {
		CHECK(ftruncate(subject.fd, (off_t)size - 1) == 0);
		CU_ASSERT_EQUAL_FATAL(
		    open_subject(&subject, 0, NULL, &err), STATUS_CORRUPT);
		CU_ASSERT_PTR_NULL(subject.reader);
	}
	teardown(&subject);
}

static void
table_of_another_name_store_or_size_is_refused(void)
{
	static const uint8_t other_id[16] = "another store...";
	struct subject subject;
	uint64_t size;
	struct error err;

	setup(&subject);
	build(&subject, COMPRESSION_NONE);
	size = subject.summary.size_bytes;
	CU_ASSERT_EQUAL(table_reader_open(path_of(&subject), SAMPLE_NUMBER + 1,
			    sample_store_id, 0, NULL, &subject.reader, &err),
	    STATUS_INVALID);
	CU_ASSERT_EQUAL(table_reader_open(path_of(&subject), SAMPLE_NUMBER,
			    other_id, 0, NULL, &subject.reader, &err),
	    STATUS_INVALID);
	CU_ASSERT_EQUAL(
	    open_subject(&subject, size + 1, NULL, &err), STATUS_CORRUPT);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, path_of(&subject)));
	ASSERT_OK(open_subject(&subject, size, NULL, &err), &err);
	table_reader_close(subject.reader);
	CU_ASSERT_EQUAL(table_reader_open("/nowhere/at/all", 1, sample_store_id,
			    0, NULL, &subject.reader, &err),
	    STATUS_NOT_FOUND);
	teardown(&subject);
}

static void
newer_format_is_refused_as_such(void)
{
	uint8_t version[4];
	struct subject subject;
	struct error err;

	setup(&subject);
	build(&subject, COMPRESSION_NONE);
	u32_store(version, TABLE_FORMAT_VERSION + 1);
	CHECK(pwrite(subject.fd, version, 4,
		  (off_t)subject.summary.size_bytes - 16) == 4);
	CU_ASSERT_EQUAL(open_subject(&subject, 0, NULL, &err), STATUS_VERSION);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "version 4"));
	u32_store(version, 0);
	CHECK(pwrite(subject.fd, version, 4,
		  (off_t)subject.summary.size_bytes - 16) == 4);
	CU_ASSERT_EQUAL(open_subject(&subject, 0, NULL, &err), STATUS_CORRUPT);
	teardown(&subject);
}

static enum status
verify(void *context, struct error *err)
{
	return table_reader_verify(((struct subject *)context)->reader, err);
}

/* The pages go away under the mapping at once, or after some were used. */
static void
check_lost_pages(struct subject *subject, struct block_cache *cache, bool warm)
{
	struct error err;

	ASSERT_OK(open_subject(subject, 0, cache, &err), &err);
	subject->it = table_iterator_create(subject->reader);
	if (warm)
		ASSERT_OK(bus_guard_run(read_everything, subject, &err), &err);
	CHECK(ftruncate(subject->fd, 0) == 0);
	for (int i = 0; i < 3; i++) {
		CU_ASSERT_EQUAL(
		    bus_guard_run(verify, subject, &err), STATUS_IO);
		if (cache == NULL || !warm)
			CU_ASSERT_EQUAL(
			    bus_guard_run(read_everything, subject, &err),
			    STATUS_IO);
	}
	iterator_close(subject->it);
	table_pin_release(&subject->pin);
	table_reader_close(subject->reader);
}

static void
file_cut_under_its_mapping_is_an_io_error(void)
{
	struct block_cache *cache = block_cache_create(1 << 20);
	struct subject subject;

	bus_guard_install();
	setup(&subject);
	for (unsigned kind = 0; kind < COMPRESSION_COUNT; kind++) {
		for (unsigned round = 0; round < 4; round++) {
			build(&subject, (enum compression)kind);
			check_lost_pages(&subject,
			    round % 2 == 0 ? NULL : cache, round >= 2);
		}
	}
	CU_ASSERT_EQUAL(block_cache_counts(cache).block_count, 0);
	block_cache_close(cache);
	teardown(&subject);
}

#define PART_BYTES_MAX 5000
#define LONG_BYTES (20 * PART_BYTES_MAX)

/* Returns false if the lookup fails. Otherwise the part must be intact. */
static bool
get_part(struct subject *subject, const struct entry *wanted, size_t offset,
    size_t size)
{
	static uint8_t bytes[LONG_BYTES];
	const struct string_part part = {offset, size, bytes};
	struct entry entry;
	enum status status;
	enum lookup found;
	struct error err;

	subject->pin.part = &part;
	status = table_reader_get(subject->reader, wanted->key,
	    hash64(wanted->key), &subject->pin, &entry, &found, &err);
	subject->pin.part = NULL;
	if (status != STATUS_OK)
		return false;
	CU_ASSERT_EQUAL_FATAL(found, LOOKUP_FOUND);
	CU_ASSERT_EQUAL_FATAL(entry.value.size, wanted->value.size);
	CU_ASSERT_FATAL(entry.value.data == (size < LONG_BYTES ? NULL : bytes));
	CU_ASSERT_EQUAL_FATAL(
	    memcmp(bytes, wanted->value.data + offset, size), 0);
	return true;
}

/* Flips a bit in a random part, then one in the whole file. */
static void
flip_around_parts(
    struct subject *subject, const struct entry *wanted, struct rng *rng)
{
	size_t file_size = subject->summary.size_bytes;
	uint8_t *file = mem_new(file_size);
	unsigned survived_count = 0;
	size_t start;

	CHECK(pread(subject->fd, file, file_size, 0) == (ssize_t)file_size);
	start = (size_t)((uint8_t *)memmem(file, file_size, wanted->value.data,
			     wanted->value.size) -
	    file);
	for (unsigned i = 0; i < 1000; i++) {
		size_t size = 1 + rng_below(rng, PART_BYTES_MAX);
		size_t offset = rng_below(rng, wanted->value.size - size + 1);
		uint64_t bit = 8 * (start + offset) + rng_below(rng, 8 * size);

		CU_ASSERT_FATAL(get_part(subject, wanted, offset, size));
		flip_bit(subject, bit);
		CU_ASSERT_FALSE_FATAL(get_part(subject, wanted, offset, size));
		CU_ASSERT_FALSE_FATAL(get_part(subject, wanted, 0, LONG_BYTES));
		flip_bit(subject, bit);
		CU_ASSERT_FATAL(get_part(subject, wanted, 0, LONG_BYTES));
		bit = rng_below(rng, 8 * file_size);
		flip_bit(subject, bit);
		survived_count += get_part(subject, wanted, offset, size);
		flip_bit(subject, bit);
	}
	/* Most of those bits are in pages that the part does not need. */
	CU_ASSERT(survived_count > 500);
	mem_free(file);
}

static void
damaged_part_of_a_string_is_never_served(void)
{
	static uint8_t value[LONG_BYTES];
	struct rng rng = rng_seeded(suite_seed());
	struct subject subject;
	struct entry *wanted;
	struct error err;

	setup(&subject);
	for (size_t i = 0; i < sizeof(value); i++)
		value[i] = (uint8_t)rng_below(&rng, 256);
	wanted = subject.sample.entries +
	    sample_find(&subject.sample, slice_of_string("cherry"));
	wanted->value = slice_of(value, sizeof(value));
	for (unsigned i = 0; i < 2; i++) {
		subject.is_old = i > 0;
		build(&subject, COMPRESSION_NONE);
		ASSERT_OK(open_subject(&subject, 0, NULL, &err), &err);
		flip_around_parts(&subject, wanted, &rng);
		table_pin_release(&subject.pin);
		table_reader_close(subject.reader);
	}
	teardown(&subject);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(every_flipped_bit_is_found),
	    SUITE_CASE(bit_that_flips_after_the_first_read_is_never_served),
	    SUITE_CASE(flips_in_a_larger_table_are_never_served),
	    SUITE_CASE(entry_stays_intact_while_an_iterator_stands_on_it),
	    SUITE_CASE(damaged_part_of_a_string_is_never_served),
	    SUITE_CASE(every_replaced_byte_is_found),
	    SUITE_CASE(file_of_another_length_is_refused),
	    SUITE_CASE(table_of_another_name_store_or_size_is_refused),
	    SUITE_CASE(newer_format_is_refused_as_such),
	    SUITE_CASE(file_cut_under_its_mapping_is_an_io_error),
	};

	return suite_run("table_damage", cases, SUITE_COUNT(cases), argc, argv);
}
