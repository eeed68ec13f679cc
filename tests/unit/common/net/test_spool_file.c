#include <sys/resource.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/net/spool_file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define QUEUES 3
#define MIB (1u << 20)

struct fixture {
	struct scratch scratch;
	struct spool_file *spool;
};

static void
fixture_init(struct fixture *fixture)
{
	struct error err;

	scratch_init(&fixture->scratch);
	ASSERT_OK(spool_file_open(scratch_path(&fixture->scratch, "."),
		      &fixture->spool, &err),
	    &err);
}

static void
fixture_deinit(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(spool_file_bytes(fixture->spool), 0);
	spool_file_close(fixture->spool);
	scratch_deinit(&fixture->scratch);
}

static void
append_random(struct rng *rng, struct spool_buffer *queue, struct buffer *model)
{
	size_t size = rng_below(rng, 100000);
	uint8_t *bytes = buffer_reserve(model, size + 1);

	for (size_t i = 0; i < size; i++)
		bytes[i] = (uint8_t)rng_below(rng, 256);
	CU_ASSERT_TRUE_FATAL(spool_buffer_append(queue, slice_of(bytes, size)));
	buffer_commit(model, size);
}

static void
queues_keep_their_bytes_and_return_their_room(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct spool_buffer *queues[QUEUES];
	struct buffer models[QUEUES] = {0};
	struct fixture fixture;

	fixture_init(&fixture);
	for (int i = 0; i < QUEUES; i++)
		queues[i] = spool_buffer_create(fixture.spool);
	for (int round = 0; round < 300; round++) {
		struct spool_buffer *queue = queues[round % QUEUES];
		struct buffer *model = &models[round % QUEUES];

		append_random(&rng, queue, model);
		while (buffer_size(model) > 50000) {
			struct slice bytes = spool_buffer_read(queue);
			size_t size = 1 + rng_below(&rng, bytes.size);

			CU_ASSERT_TRUE_FATAL(
			    slice_starts_with(buffer_slice(model), bytes));
			spool_buffer_consume(queue, size);
			buffer_consume(model, size);
		}
		CU_ASSERT_EQUAL(spool_buffer_size(queue), buffer_size(model));
		CU_ASSERT_TRUE(spool_file_bytes(fixture.spool) <= 2 * MIB);
	}
	for (int i = 0; i < QUEUES; i++) {
		spool_buffer_close(queues[i]);
		buffer_deinit(&models[i]);
	}
	fixture_deinit(&fixture);
}

static void
a_mapped_buffer_grows_to_its_limit(void)
{
	static const uint8_t zeros[MIB];
	struct spool_buffer *buffer;
	struct fixture fixture;

	fixture_init(&fixture);
	buffer = spool_buffer_create_mapped(
	    fixture.spool, slice_of_string("ab"), MIB / 2, MIB);
	CU_ASSERT_EQUAL(spool_file_bytes(fixture.spool), MIB / 2);
	CU_ASSERT_FALSE(spool_buffer_append(buffer, slice_of(zeros, MIB)));
	CU_ASSERT_TRUE(spool_buffer_append(buffer, slice_of_string("c")));
	CU_ASSERT_TRUE(
	    slice_equal(spool_buffer_slice(buffer), slice_of_string("abc")));
	CU_ASSERT_TRUE(spool_buffer_append(buffer, slice_of(zeros, MIB - 3)));
	CU_ASSERT_EQUAL(spool_file_bytes(fixture.spool), MIB);
	spool_buffer_close(buffer);
	fixture_deinit(&fixture);
}

static void
the_total_is_limited(void)
{
	const size_t size = SPOOL_BYTES_MAX / 16;
	struct spool_buffer *buffers[17];
	struct fixture fixture;

	fixture_init(&fixture);
	for (size_t i = 0; i < SUITE_COUNT(buffers); i++)
		buffers[i] = spool_buffer_create_mapped(
		    fixture.spool, SLICE_EMPTY, size, size);
	CU_ASSERT_PTR_NULL(buffers[16]);
	CU_ASSERT_TRUE(spool_file_bytes(fixture.spool) <= SPOOL_BYTES_MAX);
	for (size_t i = 0; i < SUITE_COUNT(buffers); i++)
		spool_buffer_close(buffers[i]);
	fixture_deinit(&fixture);
}

static void
no_region_is_beyond_the_limit_on_file_sizes(void)
{
	struct spool_buffer *buffer;
	struct fixture fixture;
	struct rlimit before;

	CHECK(getrlimit(RLIMIT_FSIZE, &before) == 0);
	CHECK(setrlimit(RLIMIT_FSIZE,
		  &(struct rlimit){SPOOL_REGION_BYTES, before.rlim_max}) == 0);
	fixture_init(&fixture);
	CHECK(setrlimit(RLIMIT_FSIZE, &before) == 0);
	for (int i = 0; i < 2; i++) {
		buffer = spool_buffer_create(fixture.spool);
		CU_ASSERT_PTR_NOT_NULL(buffer);
		CU_ASSERT_PTR_NULL(spool_buffer_create(fixture.spool));
		spool_buffer_close(buffer);
	}
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(queues_keep_their_bytes_and_return_their_room),
	    SUITE_CASE(a_mapped_buffer_grows_to_its_limit),
	    SUITE_CASE(the_total_is_limited),
	    SUITE_CASE(no_region_is_beyond_the_limit_on_file_sizes),
	};

	return suite_run("spool", cases, SUITE_COUNT(cases), argc, argv);
}
