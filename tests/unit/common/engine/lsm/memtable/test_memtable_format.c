#include <stdio.h>

#include "common/codec/checksum.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define CAPACITY_BYTES (64 << 10)

/* Of the whole file, as release 0.1.0 writes it. */
#define CHECKSUM UINT64_C(0xb08dd04d7493c836)

static void
add(struct memtable_writer *writer, unsigned number, uint64_t sequence)
{
	char key[32];
	char value[32];
	struct entry entry = {.key = slice_of(key,
				  (size_t)snprintf(key, sizeof(key), "key%u",
				      number * 7919 % 1000)),
	    .value = slice_of(value,
		(size_t)snprintf(value, sizeof(value), "value %u", number)),
	    .sequence = sequence,
	    .deadline_ms = number % 3 == 0 ? 1700000000000 + number : 0,
	    .kind = ENTRY_PUT};

	if (number % 5 == 0) {
		entry.kind = ENTRY_TOMBSTONE;
		entry.value = SLICE_EMPTY;
		entry.deadline_ms = 0;
	}
	memtable_writer_add(writer, &entry, hash64(entry.key));
}

/*
 * Frontends read the memtables of a storaged that may be of another build. Who
 * changes a byte here gives the format another version.
 */
static void
bytes_are_those_that_every_build_reads(void)
{
	static const uint8_t store_id[16] = "0123456789abcdef";
	struct memtable_options options = {7, store_id, 0, 1, CAPACITY_BYTES};
	struct range_tombstone range = {.start = slice_of_string("key3"),
	    .end = slice_of_string("key4"),
	    .sequence = 1000};
	struct memtable_writer *writer;
	struct buffer bytes = {0};
	struct scratch scratch;
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(memtable_writer_create(file_system_real(),
		      scratch_path(&scratch, "m"), &options, &writer, &err),
	    &err);
	/* Enough for the order to have several runs; some keys come again. */
	for (unsigned i = 0; i < 300; i++)
		add(writer, i, i + 1);
	for (unsigned i = 0; i < 300; i += 11)
		add(writer, i, i + 400);
	memtable_writer_add_range(writer, &range);
	ASSERT_OK(
	    file_read_whole(file_system_real(), scratch_path(&scratch, "m"),
		CAPACITY_BYTES, &bytes, &err),
	    &err);
	CU_ASSERT_EQUAL(hash64(buffer_slice(&bytes)), CHECKSUM);
	buffer_deinit(&bytes);
	memtable_writer_close(writer);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(bytes_are_those_that_every_build_reads),
	};

	return suite_run(
	    "memtable_format", cases, SUITE_COUNT(cases), argc, argv);
}
