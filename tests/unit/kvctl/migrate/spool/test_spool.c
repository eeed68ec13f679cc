#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/os/file.h"
#include "common/os/file_system.h"
#include "common/os/file_tree.h"
#include "kvctl/migrate/spool/spool.h"
#include "kvctl/migrate/spool/spool_piece.h"
#include "kvctl/migrate/spool/spool_reader.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static const struct copy_name first = {
    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", 1000};
static const struct copy_name second = {
    "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", 7};

static const char *
path_of(const struct scratch *scratch)
{
	return scratch_path(scratch, "spool");
}

static struct spool *
open_in(const struct scratch *scratch)
{
	struct spool *spool;
	struct error err;

	ASSERT_OK(
	    spool_open(file_system_real(), path_of(scratch), &spool, &err),
	    &err);
	return spool;
}

static void
begin(struct spool *spool, const struct copy_name *copy)
{
	struct error err;

	ASSERT_OK(spool_begin_copy(spool, copy, &err), &err);
	ASSERT_OK(
	    spool_append_copy(spool, slice_of_string("REDIS"), &err), &err);
	ASSERT_OK(spool_finish_copy(spool, &err), &err);
}

/* Returns the byte of the stream at offset `position`. */
static uint8_t
byte_at(uint64_t position)
{
	return (uint8_t)(position * 31 >> 3);
}

static void
append(struct spool *spool, size_t size)
{
	struct spool_extent extent;
	struct error err;
	uint8_t *bytes = malloc(size);

	extent = spool_look(spool);
	for (size_t i = 0; i < size; i++)
		bytes[i] = byte_at(extent.end + i);
	ASSERT_OK(
	    spool_append(spool, extent.end, slice_of(bytes, size), &err), &err);
	free(bytes);
}

/* Reads everything after a position, and drops the read part now and then. */
static void
check_stream(struct spool *spool, const struct copy_name *copy,
    uint64_t position, uint64_t end)
{
	struct spool_reader reader;
	struct buffer bytes = {0};
	struct error err;
	uint64_t time_ms = 0;
	uint64_t wrong = 0;

	spool_reader_init(&reader, spool, copy, position);
	do {
		buffer_clear(&bytes, SIZE_MAX);
		ASSERT_OK(
		    spool_reader_next(&reader, &bytes, &time_ms, &err), &err);
		for (size_t i = 0; i < buffer_size(&bytes); i++)
			wrong +=
			    buffer_slice(&bytes).data[i] != byte_at(position++);
		CU_ASSERT_TRUE(time_ms <= position);
		ASSERT_OK(spool_drop_until(spool, copy, position, &err), &err);
	} while (buffer_size(&bytes) > 0);
	CU_ASSERT_EQUAL(wrong, 0);
	CU_ASSERT_EQUAL(position, end);
	buffer_deinit(&bytes);
	spool_reader_deinit(&reader);
}

static void
a_stream_is_read_from_any_place_and_goes(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct name_list names = {0};
	struct spool_extent extent;
	struct scratch scratch;
	struct spool *spool;
	struct error err;

	scratch_init(&scratch);
	spool = open_in(&scratch);
	begin(spool, &first);
	for (int i = 0; i < 150; i++)
		append(spool, 1 + rng_below(&rng, SPOOL_PIECE_BYTES_MAX));
	extent = spool_look(spool);
	CU_ASSERT_TRUE(extent.has_copy);
	CU_ASSERT_TRUE(extent.end > first.offset + SPOOL_SEGMENT_BYTES);
	spool_close(spool);
	spool = open_in(&scratch);
	check_stream(spool, &first,
	    first.offset + rng_below(&rng, extent.end - first.offset),
	    extent.end);
	ASSERT_OK(spool_drop_copy(spool, &first, &err), &err);
	ASSERT_OK(name_list_read(path_of(&scratch), &names, &err), &err);
	/* The lock, the state, and what grows. */
	CU_ASSERT_EQUAL(names.count, 3);
	name_list_deinit(&names);
	ASSERT_OK(spool_remove(spool, &err), &err);
	CU_ASSERT_FALSE(path_exists(path_of(&scratch)));
	scratch_deinit(&scratch);
}

/* After a machine crash, the last data may be truncated or garbage. */
static void
what_a_crash_leaves_half_of_comes_again(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct spool_extent extent;
	struct scratch scratch;
	struct spool *spool;
	struct error err;
	char path[PATH_BYTES_MAX];
	struct file *file;
	uint64_t size;

	scratch_init(&scratch);
	for (int i = 0; i < 100; i++) {
		spool = open_in(&scratch);
		begin(spool, &first);
		append(spool, 1000);
		append(spool, 1000);
		spool_close(spool);
		path_join(
		    path, path_of(&scratch), "stream-00000000000000001000");
		ASSERT_OK(
		    file_open_writable(file_system_real(), path, &file, &err),
		    &err);
		ASSERT_OK(file_size(file, &size, &err), &err);
		if (i % 2 == 0)
			ASSERT_OK(file_truncate(file,
				      size - 1 - rng_below(&rng, 1015), &err),
			    &err);
		else
			ASSERT_OK(file_write_at(file,
				      size - 1 - rng_below(&rng, 1015),
				      slice_of("\x01\x02", 1), &err),
			    &err);
		file_close(file);
		spool = open_in(&scratch);
		extent = spool_look(spool);
		CU_ASSERT_TRUE(extent.end == first.offset + 1000 ||
		    (i % 2 == 1 && extent.end == first.offset + 2000));
		append(spool, 500);
		extent = spool_look(spool);
		check_stream(spool, &first, first.offset, extent.end);
		spool_close(spool);
	}
	scratch_deinit(&scratch);
}

static void
another_copy_ends_what_was_read(void)
{
	struct spool_reader reader;
	struct buffer bytes = {0};
	struct spool_extent extent;
	struct scratch scratch;
	struct spool *spool;
	struct spool *other;
	uint64_t time_ms;
	struct error err;

	scratch_init(&scratch);
	spool = open_in(&scratch);
	CU_ASSERT_EQUAL(
	    spool_open(file_system_real(), path_of(&scratch), &other, &err),
	    STATUS_BUSY);
	begin(spool, &first);
	append(spool, 10);
	spool_reader_init(&reader, spool, &first, first.offset);
	ASSERT_OK(spool_reader_next(&reader, &bytes, &time_ms, &err), &err);
	begin(spool, &second);
	CU_ASSERT_EQUAL(spool_reader_next(&reader, &bytes, &time_ms, &err),
	    STATUS_CONFLICT);
	CU_ASSERT_EQUAL(
	    spool_drop_until(spool, &first, 1010, &err), STATUS_CONFLICT);
	spool_reader_deinit(&reader);
	buffer_deinit(&bytes);

	/* A spool that has been applied resumes from that position. */
	ASSERT_OK(spool_resume(spool, &first, second.id, 5000, &err), &err);
	append(spool, 10);
	spool_close(spool);
	spool = open_in(&scratch);
	extent = spool_look(spool);
	CU_ASSERT_TRUE(copy_name_equal(&extent.copy, &first));
	CU_ASSERT_STRING_EQUAL(extent.id, second.id);
	CU_ASSERT_FALSE(extent.has_copy);
	check_stream(spool, &first, 5000, 5010);
	spool_close(spool);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_stream_is_read_from_any_place_and_goes),
	    SUITE_CASE(what_a_crash_leaves_half_of_comes_again),
	    SUITE_CASE(another_copy_ends_what_was_read),
	};

	return suite_run("spool", cases, SUITE_COUNT(cases), argc, argv);
}
