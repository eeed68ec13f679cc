/* A table under another number is the one that would have been built so. */
#include <string.h>

#include "common/base/buffer.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_renumber.h"
#include "common/os/file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/support/formats/old_table.h"
#include "tests/support/formats/table_sample.h"

#define SIZE_MAX_READ ((size_t)64 << 20)

static const uint8_t other_id[16] = {9, 8, 7};

static void
read_file(const char *path, struct buffer *out)
{
	struct error err;

	buffer_clear(out, SIZE_MAX);
	ASSERT_OK(
	    file_read_whole(file_system_real(), path, SIZE_MAX_READ, out, &err),
	    &err);
}

static void
build(const struct sample *sample, const char *path, uint64_t number,
    const uint8_t *store_id, enum compression compression, bool is_old)
{
	struct table_options options = sample_options(compression, 0);
	struct table_summary summary;
	struct error err;

	options.number = number;
	options.store_id = store_id;
	ASSERT_OK(sample_build(sample, file_system_real(), path, &options,
		      &summary, &err),
	    &err);
	if (is_old)
		old_table_convert(path, &options, &summary);
	table_summary_deinit(&summary);
}

static enum status
renumber(const char *path, uint64_t number, struct error *err)
{
	struct table_owner from = {number, sample_store_id};
	struct table_owner to = {1234, other_id};

	return table_renumber(file_system_real(), path, &from, &to, err);
}

static void
check_sample(const struct sample *sample, enum compression compression)
{
	char moved[PATH_BYTES_MAX];
	char built[PATH_BYTES_MAX];
	struct buffer first = {0};
	struct buffer second = {0};
	struct scratch scratch;
	uint64_t seals[2];
	struct error err;

	scratch_init(&scratch);
	path_join(moved, scratch.path, "moved");
	path_join(built, scratch.path, "built");
	build(sample, moved, 7, sample_store_id, compression, true);
	build(sample, built, 1234, other_id, compression, true);
	ASSERT_OK(renumber(moved, 7, &err), &err);
	read_file(moved, &first);
	read_file(built, &second);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&first), buffer_slice(&second)));
	ASSERT_OK(
	    table_read_seal(file_system_real(), moved, &seals[0], &err), &err);
	ASSERT_OK(
	    table_read_seal(file_system_real(), built, &seals[1], &err), &err);
	CU_ASSERT_EQUAL(seals[0], seals[1]);
	/* It is no longer what it was. */
	CU_ASSERT_EQUAL(renumber(moved, 7, &err), STATUS_CORRUPT);
	buffer_deinit(&first);
	buffer_deinit(&second);
	scratch_deinit(&scratch);
}

/* Its salt stays, so it differs from a table that the other store builds. */
static void
renumbered_table_keeps_its_entry_checksums(void)
{
	struct table_reader *reader;
	struct scratch scratch;
	struct sample sample;
	struct error err;
	char path[PATH_BYTES_MAX];

	scratch_init(&scratch);
	sample_init_large(&sample);
	path_join(path, scratch.path, "moved");
	build(&sample, path, 7, sample_store_id, COMPRESSION_NONE, false);
	ASSERT_OK(renumber(path, 7, &err), &err);
	ASSERT_OK(
	    table_reader_open(path, 1234, other_id, 0, NULL, &reader, &err),
	    &err);
	CU_ASSERT_TRUE(table_reader_summary(reader)->has_entry_checksums);
	ASSERT_OK(table_reader_verify(reader, &err), &err);
	table_reader_close(reader);
	sample_deinit(&sample);
	scratch_deinit(&scratch);
}

static void
renumbered_table_is_as_built_so(void)
{
	struct rng rng = rng_seeded(suite_seed());

	for (int i = 0; i < 12; i++) {
		struct sample sample;

		sample_init_random(&sample, &rng, i == 0 ? 1 : 6000, 900);
		check_sample(
		    &sample, i % 2 == 0 ? COMPRESSION_NONE : COMPRESSION_LZ4);
		sample_deinit(&sample);
	}
}

/* But for the zeroes between sections, which nobody reads. */
static void
flipped_bytes_are_noticed(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct buffer whole = {0};
	struct scratch scratch;
	struct sample sample;
	char path[PATH_BYTES_MAX];
	struct error err;

	scratch_init(&scratch);
	path_join(path, scratch.path, "table");
	sample_init_random(&sample, &rng, 500, 100);
	build(&sample, path, 7, sample_store_id, COMPRESSION_NONE, false);
	read_file(path, &whole);
	for (int i = 0; i < 300; i++) {
		struct slice bytes = buffer_slice(&whole);
		size_t at = (size_t)rng_below(&rng, bytes.size);
		uint8_t before = bytes.data[at];

		if (before == 0)
			continue;
		whole.data[whole.start + at] ^= 1;
		ASSERT_OK(
		    file_replace(file_system_real(), path, bytes, &err), &err);
		CU_ASSERT_NOT_EQUAL(renumber(path, 7, &err), STATUS_OK);
		whole.data[whole.start + at] = before;
	}
	ASSERT_OK(file_replace(file_system_real(), path,
		      slice_of(buffer_slice(&whole).data, 100), &err),
	    &err);
	CU_ASSERT_EQUAL(renumber(path, 7, &err), STATUS_CORRUPT);
	sample_deinit(&sample);
	buffer_deinit(&whole);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(renumbered_table_is_as_built_so),
	    SUITE_CASE(renumbered_table_keeps_its_entry_checksums),
	    SUITE_CASE(flipped_bytes_are_noticed),
	};

	return suite_run(
	    "table_renumber", cases, SUITE_COUNT(cases), argc, argv);
}
