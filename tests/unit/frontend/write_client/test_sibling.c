/* When a write client and its sibling wait for each other. */
#include <stdio.h>

#include "common/loop/loop.h"
#include "frontend/write_client/write_submit.h"
#include "tests/support/sink/scripted_sink.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 20000
#define LONG_MS 60000
#define SHORT_MS 300
#define GROUPS_MAX 4

/* Groups have numbers, which are their keys. */
struct fixture {
	struct loop *loop;
	struct loop_timer *timer;
	struct write_client *clients[2];
	struct sink sink;
	enum write_outcome outcomes[GROUPS_MAX];
	unsigned submitted;
	unsigned done;
};

static void
on_result(void *context, void *token, const struct write_result *result)
{
	struct fixture *fixture = context;

	*(enum write_outcome *)token = result->outcome;
	fixture->done++;
}

static void
on_time(void *context)
{
	loop_stop(context);
}

static void
fixture_init(struct fixture *fixture, uint64_t wait_ms)
{
	struct write_client_options options = {.bytes_max = 1 << 20,
	    .wait_ms = wait_ms,
	    .on_result = on_result,
	    .context = fixture};
	struct error err;

	*fixture = (struct fixture){.loop = loop_create()};
	fixture->timer =
	    loop_timer_create(fixture->loop, on_time, fixture->loop);
	sink_init(&fixture->sink, fixture->loop);
	sink_start(&fixture->sink);
	options.path = sink_path(&fixture->sink);
	ASSERT_OK(write_client_create(
		      fixture->loop, &options, &fixture->clients[0], &err),
	    &err);
	fixture->clients[1] = write_client_sibling(fixture->clients[0]);
}

static void
fixture_deinit(struct fixture *fixture)
{
	write_client_close(fixture->clients[0]);
	sink_deinit(&fixture->sink);
	loop_timer_close(fixture->timer);
	loop_close(fixture->loop);
}

static void
submit(struct fixture *fixture, int client)
{
	char key[16];
	struct command command = {.op = COMMAND_PUT};
	struct error err;

	snprintf(key, sizeof(key), "%u", fixture->submitted);
	command.key = slice_of_string(key);
	ASSERT_OK(write_submit_group(fixture->clients[client], &command, 1,
		      &fixture->outcomes[fixture->submitted++], &err),
	    &err);
}

static void
await_count(struct fixture *fixture, const unsigned *counter, unsigned count)
{
	for (int i = 0; i < PATIENCE_MS && *counter < count; i++) {
		loop_timer_start(fixture->timer, 1);
		loop_run(fixture->loop);
	}
	CU_ASSERT_EQUAL_FATAL(*counter, count);
}

/* The sink has a batch of that client, and says nothing. */
static void
have_kept(struct fixture *fixture, int client)
{
	unsigned before = fixture->sink.batches;

	sink_script(&fixture->sink, DEED_KEEP, 1);
	submit(fixture, client);
	await_count(fixture, &fixture->sink.batches, before + 1);
}

/* The batch that the sink kept is resent, and applied. */
static void
restart_sink(struct fixture *fixture)
{
	sink_stop(&fixture->sink);
	sink_start(&fixture->sink);
}

static void
neither_waits_for_what_is_kept_of_the_other(void)
{
	for (int slow = 0; slow < 2; slow++) {
		struct fixture fixture;

		fixture_init(&fixture, LONG_MS);
		have_kept(&fixture, slow);
		submit(&fixture, 1 - slow);
		await_count(&fixture, &fixture.done, 1);
		CU_ASSERT_EQUAL(fixture.sink.applied_count, 1);
		CU_ASSERT_EQUAL(fixture.sink.applied[0], 1);
		CU_ASSERT_FALSE(write_client_is_idle(fixture.clients[0]));
		restart_sink(&fixture);
		await_count(&fixture, &fixture.done, 2);
		CU_ASSERT_EQUAL(fixture.sink.applied_count, 2);
		CU_ASSERT_TRUE(write_client_is_idle(fixture.clients[0]));
		fixture_deinit(&fixture);
	}
}

static void
neither_overtakes_what_is_unknown_of_the_other(void)
{
	for (int slow = 0; slow < 2; slow++) {
		struct fixture fixture;

		fixture_init(&fixture, SHORT_MS);
		have_kept(&fixture, slow);
		await_count(&fixture, &fixture.done, 1);
		CU_ASSERT_EQUAL(fixture.outcomes[0], WRITE_UNKNOWN);
		submit(&fixture, 1 - slow);
		await_count(&fixture, &fixture.done, 2);
		CU_ASSERT_EQUAL(fixture.outcomes[1], WRITE_NOT_APPLIED);
		CU_ASSERT_EQUAL(fixture.sink.batches, 1);
		/* The client continues by itself once that is answered. */
		submit(&fixture, 1 - slow);
		restart_sink(&fixture);
		await_count(&fixture, &fixture.done, 3);
		CU_ASSERT_EQUAL(fixture.outcomes[2], WRITE_EVALUATED);
		CU_ASSERT_EQUAL(fixture.sink.applied_count, 2);
		CU_ASSERT_EQUAL(fixture.sink.applied[0], 0);
		CU_ASSERT_EQUAL(fixture.sink.applied[1], 2);
		fixture_deinit(&fixture);
	}
}

static void
both_go_on_where_both_are_unknown(void)
{
	struct fixture fixture;

	fixture_init(&fixture, SHORT_MS);
	sink_script(&fixture.sink, DEED_KEEP, 2);
	submit(&fixture, 0);
	submit(&fixture, 1);
	await_count(&fixture, &fixture.done, 2);
	CU_ASSERT_EQUAL(fixture.sink.batches, 2);
	restart_sink(&fixture);
	await_count(&fixture, &fixture.sink.batches, 4);
	CU_ASSERT_EQUAL(fixture.sink.applied_count, 2);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(neither_waits_for_what_is_kept_of_the_other),
	    SUITE_CASE(neither_overtakes_what_is_unknown_of_the_other),
	    SUITE_CASE(both_go_on_where_both_are_unknown),
	};

	return suite_run("sibling", cases, SUITE_COUNT(cases), argc, argv);
}
