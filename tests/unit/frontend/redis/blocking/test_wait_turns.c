#include "frontend/redis/blocking/wait_turns.h"

#include "common/base/buffer.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/redis/blocking/wait_table.h"
#include "tests/support/suite.h"

/* A worker that broadcasts claims, and another that receives them. */
struct fixture {
	struct loop *loop;
	struct loop_timer *timer;
	struct settings *settings;
	struct front peer;
	struct front hearer;
	struct wait_turns *claims;
	struct wait_turns *turns;
	uint64_t now_ms;
};

static void
on_message(void *context, const struct message *message)
{
	struct fixture *fixture = context;

	CU_ASSERT_TRUE(wait_turns_on_message(fixture->claims, message));
	CU_ASSERT_TRUE(wait_turns_on_message(fixture->turns, message));
}

static void
stop(void *context)
{
	loop_stop(context);
}

static void
fixture_init(struct fixture *fixture)
{
	struct buffer text = {0};
	struct error err;

	*fixture = (struct fixture){.loop = loop_create()};
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", "/nonexistent");
	ASSERT_OK(settings_parse(buffer_slice(&text), &fixture->settings, &err),
	    &err);
	buffer_deinit(&text);
	fixture->peer.settings = fixture->settings;
	fixture->timer = loop_timer_create(fixture->loop, stop, fixture->loop);
	fixture->peer.loop = fixture->hearer.loop = fixture->loop;
	fixture->peer.messages =
	    messages_create(&fixture->peer, on_message, fixture);
	fixture->claims = wait_turns_create(&fixture->peer);
	fixture->turns = wait_turns_create(&fixture->hearer);
	fixture->now_ms = loop_now_ms(fixture->loop);
}

static void
fixture_deinit(struct fixture *fixture)
{
	wait_turns_close(fixture->claims);
	wait_turns_close(fixture->turns);
	messages_close(fixture->peer.messages);
	loop_timer_close(fixture->timer);
	loop_close(fixture->loop);
	settings_close(fixture->settings);
}

static struct wait_key
key_of(uint8_t database, const char *name)
{
	return (struct wait_key){
	    .named = {.space = database, .name = slice_of_string(name)}};
}

static void
who_has_waited_longest_is_left_some(void)
{
	struct wait_key key = key_of(3, "jobs");
	struct fixture fixture;

	fixture_init(&fixture);
	wait_turns_claim(fixture.claims, &key, NULL, 2, fixture.now_ms - 500);
	/* A local client that blocked earlier has priority. */
	CU_ASSERT_EQUAL(wait_turns_leave(fixture.turns, &key, NULL, 10,
			    fixture.now_ms - 600),
	    0);
	/* Twice as many as wait there, and no more of them than there are. */
	CU_ASSERT_EQUAL(
	    wait_turns_leave(fixture.turns, &key, NULL, 1, fixture.now_ms), 1);
	CU_ASSERT_EQUAL(
	    wait_turns_leave(fixture.turns, &key, NULL, 10, fixture.now_ms), 3);
	CU_ASSERT_EQUAL(
	    wait_turns_leave(fixture.turns, &key, NULL, 10, fixture.now_ms), 0);
	fixture_deinit(&fixture);
}

static void
where_all_wait_long_only_who_is_overdue_is_left_some(void)
{
	struct wait_key key = key_of(0, "jobs");
	struct fixture fixture;

	fixture_init(&fixture);
	wait_turns_claim(fixture.claims, &key, NULL, 1, fixture.now_ms - 500);
	CU_ASSERT_EQUAL(wait_turns_leave(
			    fixture.turns, &key, NULL, 1, fixture.now_ms - 300),
	    0);
	CU_ASSERT_EQUAL(wait_turns_leave(
			    fixture.turns, &key, NULL, 9, fixture.now_ms - 200),
	    2);
	wait_turns_claim(fixture.claims, &key, NULL, 1, fixture.now_ms - 850);
	CU_ASSERT_EQUAL(wait_turns_leave(
			    fixture.turns, &key, NULL, 9, fixture.now_ms - 700),
	    2);
	fixture_deinit(&fixture);
}

static void
nobody_leaves_anything_to_himself_or_for_another_key(void)
{
	struct wait_key key = key_of(0, "jobs");
	struct wait_key others[] = {key_of(1, "jobs"), key_of(0, "mail")};
	struct fixture fixture;

	fixture_init(&fixture);
	wait_turns_claim(fixture.claims, &key, NULL, 1, fixture.now_ms - 500);
	CU_ASSERT_EQUAL(
	    wait_turns_leave(fixture.claims, &key, NULL, 1, fixture.now_ms), 0);
	for (unsigned i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(wait_turns_leave(fixture.turns, &others[i],
				    NULL, 1, fixture.now_ms),
		    0);
	fixture_deinit(&fixture);
}

/* A worker that dies after a claim must not keep elements from others. */
static void
a_claim_ends(void)
{
	struct wait_key key = key_of(0, "jobs");
	struct fixture fixture;

	fixture_init(&fixture);
	wait_turns_claim(fixture.claims, &key, NULL, 1, fixture.now_ms - 500);
	messages_close(fixture.peer.messages);
	fixture.peer.messages = NULL;
	loop_timer_start(fixture.timer, WAIT_CLAIM_MS + 1);
	loop_run(fixture.loop);
	/* An expired claim counts for one more push. */
	CU_ASSERT_EQUAL(wait_turns_leave(fixture.turns, &key, NULL, 1,
			    loop_now_ms(fixture.loop)),
	    1);
	CU_ASSERT_EQUAL(wait_turns_leave(fixture.turns, &key, NULL, 1,
			    loop_now_ms(fixture.loop)),
	    0);
	fixture_deinit(&fixture);
}

static void
other_messages_are_none_of_its(void)
{
	struct message message = {
	    .is_sharded = true, .channel = slice_of_string("news")};
	struct fixture fixture;

	fixture_init(&fixture);
	CU_ASSERT_FALSE(wait_turns_on_message(fixture.turns, &message));
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(who_has_waited_longest_is_left_some),
	    SUITE_CASE(where_all_wait_long_only_who_is_overdue_is_left_some),
	    SUITE_CASE(nobody_leaves_anything_to_himself_or_for_another_key),
	    SUITE_CASE(a_claim_ends),
	    SUITE_CASE(other_messages_are_none_of_its),
	};

	return suite_run("wait_turns", cases, SUITE_COUNT(cases), argc, argv);
}
