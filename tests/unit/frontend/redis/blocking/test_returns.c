#include "frontend/redis/blocking/returns.h"

#include "common/loop/loop.h"
#include "common/engine/types/packed.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "frontend/write_client/write_client.h"
#include "tests/support/sink/scripted_sink.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 20000
#define LOOK_MS 5

struct fixture {
	struct front front;
	struct sink sink;
	struct loop_timer *look;
	struct loop_timer *end;
	size_t wanted; /* groups that are to be applied */
};

static void
on_result(void *context, void *token, const struct write_result *result)
{
	struct write_waiter *waiter = token;

	(void)context;
	waiter->on_result(waiter, result);
}

static void
on_look(void *context)
{
	struct fixture *fixture = context;

	if (fixture->sink.applied_count >= fixture->wanted)
		loop_stop(fixture->front.loop);
	else
		loop_timer_start(fixture->look, LOOK_MS);
}

static void
on_end(void *context)
{
	loop_stop(context);
}

static void
fixture_init(struct fixture *fixture)
{
	struct write_client_options options = {.bytes_max = 1 << 20,
	    .wait_ms = PATIENCE_MS,
	    .on_result = on_result};
	struct loop *loop = loop_create();
	struct error err;

	*fixture = (struct fixture){.front = {.loop = loop}};
	fixture->look = loop_timer_create(loop, on_look, fixture);
	fixture->end = loop_timer_create(loop, on_end, loop);
	sink_init(&fixture->sink, loop);
	sink_start(&fixture->sink);
	options.path = sink_path(&fixture->sink);
	ASSERT_OK(write_client_create(
		      loop, &options, &fixture->front.write_client, &err),
	    &err);
}

static void
fixture_deinit(struct fixture *fixture)
{
	write_client_close(fixture->front.write_client);
	sink_deinit(&fixture->sink);
	loop_timer_close(fixture->look);
	loop_timer_close(fixture->end);
	loop_close(fixture->front.loop);
}

/* Runs until `wanted` groups are applied, or the timeout. */
static void
run(struct fixture *fixture, size_t wanted)
{
	fixture->wanted = wanted;
	loop_timer_start(fixture->look, LOOK_MS);
	loop_timer_start(fixture->end, PATIENCE_MS);
	loop_run(fixture->front.loop);
	loop_timer_stop(fixture->end);
	CU_ASSERT_EQUAL_FATAL(fixture->sink.applied_count, wanted);
}

/* Gives back an element of the list with this number for a name. */
static void
give_back(struct returns *returns, const char *name)
{
	const struct element element = {.member = slice_of_string("a")};
	uint8_t bytes[PACKED_HEAD_BYTES_MAX + 8];
	uint8_t *elements = bytes + PACKED_HEAD_BYTES_MAX;
	struct packed taken;

	CU_ASSERT_TRUE_FATAL(packed_open(
	    packed_finish(elements,
		element_store(elements, VALUE_LIST, &element), VALUE_LIST, 1),
	    &taken));
	returns_add(returns, 0, slice_of_string(name), taken, true);
}

static void
what_was_refused_is_sent_again(void)
{
	struct returns *returns;
	struct fixture fixture;

	fixture_init(&fixture);
	returns = returns_create(&fixture.front);
	give_back(returns, "1");
	run(&fixture, 1);
	fixture.sink.refusal = STATUS_NO_SPACE;
	sink_script(&fixture.sink, DEED_REFUSE, 3);
	give_back(returns, "2");
	give_back(returns, "3");
	run(&fixture, 3);
	CU_ASSERT_EQUAL(fixture.sink.deeds_left, 0);
	CU_ASSERT_EQUAL(
	    fixture.sink.applied[1] + fixture.sink.applied[2], 2 + 3);
	returns_close(returns);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_was_refused_is_sent_again),
	};

	return suite_run("returns", cases, SUITE_COUNT(cases), argc, argv);
}
