/* A digest is of the moment that was asked about, while the store goes on. */
#include <string.h>

#include "common/loop/loop.h"
#include "replicator/audit/digester.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

struct fixture {
	struct scratch scratch;
	struct mini_store store;
	uint64_t index; /* of the last entry applied */
	struct loop *loop;
	struct digester *digester;
	bool goes_on; /* the store, as soon as it may */
	bool is_pinned;
	enum status status;
	uint8_t digest[DIGEST_BYTES];
};

/* As when an entry of the log is applied. */
static void
put(struct fixture *fixture, const char *key)
{
	mini_put(&fixture->store, slice_of_string(key), SLICE_EMPTY, 0);
	mini_publish_sequence(&fixture->store);
	control_publish_index(
	    view_publisher_control(fixture->store.publisher), ++fixture->index);
}

static void
on_pinned(void *context)
{
	struct fixture *fixture = context;

	CU_ASSERT_FALSE(fixture->is_pinned);
	fixture->is_pinned = true;
	digester_release(fixture->digester);
	if (fixture->goes_on)
		put(fixture, "later");
}

static void
on_answer(void *context, const struct digester_answer *answer)
{
	struct fixture *fixture = context;

	CU_ASSERT_TRUE(fixture->is_pinned);
	fixture->status = answer->error.code;
	memcpy(fixture->digest, answer->range.digest, DIGEST_BYTES);
	loop_stop(fixture->loop);
}

static void
fixture_init(struct fixture *fixture)
{
	struct digester_options options = {
	    .on_pinned = on_pinned, .on_answer = on_answer, .context = fixture};

	*fixture = (struct fixture){0};
	scratch_init(&fixture->scratch);
	mini_open(&fixture->store, fixture->scratch.path);
	mini_publish_view(&fixture->store);
	fixture->loop = loop_create();
	options.runtime_directory = fixture->store.runtime;
	options.data_directory = fixture->store.data;
	fixture->digester = digester_create(fixture->loop, &options);
	put(fixture, "first");
}

static void
fixture_deinit(struct fixture *fixture)
{
	digester_close(fixture->digester);
	loop_close(fixture->loop);
	mini_close(&fixture->store);
	scratch_deinit(&fixture->scratch);
}

static bool
begin(struct fixture *fixture, uint64_t index)
{
	return digester_ask(fixture->digester, index, SLICE_EMPTY, UINT64_MAX);
}

static enum status
ask(struct fixture *fixture, uint64_t index)
{
	fixture->is_pinned = false;
	CU_ASSERT_TRUE_FATAL(begin(fixture, index));
	CU_ASSERT_FALSE(begin(fixture, index));
	loop_run(fixture->loop);
	return fixture->status;
}

static void
digest_is_of_the_moment_that_was_asked_about(void)
{
	struct fixture fixture;
	uint8_t first[DIGEST_BYTES];

	fixture_init(&fixture);
	CU_ASSERT_EQUAL(ask(&fixture, 1), STATUS_OK);
	memcpy(first, fixture.digest, DIGEST_BYTES);
	fixture.goes_on = true;
	CU_ASSERT_EQUAL(ask(&fixture, 1), STATUS_OK);
	CU_ASSERT_EQUAL(memcmp(first, fixture.digest, DIGEST_BYTES), 0);
	CU_ASSERT_EQUAL(ask(&fixture, 2), STATUS_OK);
	CU_ASSERT_NOT_EQUAL(memcmp(first, fixture.digest, DIGEST_BYTES), 0);
	fixture_deinit(&fixture);
}

static void
another_moment_is_refused(void)
{
	struct fixture fixture;

	fixture_init(&fixture);
	CU_ASSERT_EQUAL(ask(&fixture, 2), STATUS_UNAVAILABLE);
	put(&fixture, "second");
	CU_ASSERT_EQUAL(ask(&fixture, 1), STATUS_UNAVAILABLE);
	CU_ASSERT_EQUAL(ask(&fixture, 2), STATUS_OK);
	fixture_deinit(&fixture);
}

static void
what_is_asked_when_it_closes_is_not_answered(void)
{
	struct fixture fixture;

	fixture_init(&fixture);
	CU_ASSERT_TRUE(begin(&fixture, 1));
	fixture_deinit(&fixture);
	CU_ASSERT_FALSE(fixture.is_pinned);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(digest_is_of_the_moment_that_was_asked_about),
	    SUITE_CASE(another_moment_is_refused),
	    SUITE_CASE(what_is_asked_when_it_closes_is_not_answered),
	};

	return suite_run("digester", cases, SUITE_COUNT(cases), argc, argv);
}
