#include "frontend/core/session/reservations.h"

#include "common/engine/command/range_check.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/messaging/messages.h"
#include "tests/support/suite.h"

/* A worker that reserves, and another that receives its messages. */
struct fixture {
	struct loop *loop;
	struct settings *settings;
	struct front holder;
	struct front other;
};

static void
on_message(void *context, const struct message *message)
{
	struct fixture *fixture = context;

	CU_ASSERT_TRUE(
	    reservations_on_message(fixture->holder.reservations, message));
	CU_ASSERT_TRUE(
	    reservations_on_message(fixture->other.reservations, message));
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
	/* No third worker is found. */
	settings_add(&text, CONFIG_RUNTIME_DIR, "%s", "/nonexistent");
	ASSERT_OK(settings_parse(buffer_slice(&text), &fixture->settings, &err),
	    &err);
	buffer_deinit(&text);
	fixture->holder.settings = fixture->settings;
	fixture->holder.loop = fixture->other.loop = fixture->loop;
	fixture->holder.messages =
	    messages_create(&fixture->holder, on_message, fixture);
	fixture->holder.reservations =
	    reservations_create(&fixture->holder, stop, fixture->loop);
	fixture->other.reservations =
	    reservations_create(&fixture->other, stop, fixture->loop);
}

static void
fixture_deinit(struct fixture *fixture)
{
	reservations_close(fixture->holder.reservations);
	reservations_close(fixture->other.reservations);
	messages_close(fixture->holder.messages);
	settings_close(fixture->settings);
	loop_close(fixture->loop);
}

/* Reserves as a group does that has read `name` in database 3. */
static uint64_t
reserve(struct fixture *fixture, uint64_t ticket, const char *name)
{
	const struct command read = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_ABSENT,
	    .database = 3,
	    .key = slice_of_string(name)};
	const struct command blind = {
	    .op = COMMAND_PUT, .database = 3, .key = slice_of_string("blind")};
	struct batch_builder batch = {0};
	struct buffer keys = {0};

	CU_ASSERT_TRUE(batch_builder_add(&batch, &read));
	CU_ASSERT_TRUE(batch_builder_add(&batch, &blind));
	batch_builder_end_group(&batch);
	reservation_keys_add(
	    &keys, batch_builder_since(&batch, &(struct batch_mark){0}));
	ticket = reservations_make(
	    fixture->holder.reservations, ticket, buffer_slice(&keys), 1);
	buffer_deinit(&keys);
	batch_builder_deinit(&batch);
	return ticket;
}

static bool
holds(const struct front *front, struct command command, uint64_t ticket)
{
	struct batch_builder batch = {0};
	bool is_held;

	CU_ASSERT_TRUE(batch_builder_add(&batch, &command));
	batch_builder_end_group(&batch);
	is_held = reservations_hold(front->reservations,
	    batch_builder_since(&batch, &(struct batch_mark){0}), ticket);
	batch_builder_deinit(&batch);
	return is_held;
}

static struct command
command_of(enum command_op op, uint8_t database, const char *name)
{
	return (struct command){
	    .op = op, .database = database, .key = slice_of_string(name)};
}

static void
writes_of_what_was_read_wait(void)
{
	const struct command write = command_of(COMMAND_PUT, 3, "jobs");
	struct fixture fixture;
	const struct front *other = &fixture.other;
	uint64_t ticket;

	fixture_init(&fixture);
	ticket = reserve(&fixture, TICKET_NONE, "jobs");
	CU_ASSERT_TRUE(other->has_reservations);
	CU_ASSERT_TRUE(holds(other, write, TICKET_NONE));
	CU_ASSERT_TRUE(holds(&fixture.holder, write, TICKET_NONE));
	CU_ASSERT_FALSE(
	    holds(other, command_of(COMMAND_CHECK, 3, "jobs"), TICKET_NONE));
	CU_ASSERT_FALSE(
	    holds(other, command_of(COMMAND_PUT, 2, "jobs"), TICKET_NONE));
	CU_ASSERT_FALSE(
	    holds(other, command_of(COMMAND_PUT, 3, "blind"), TICKET_NONE));
	reservations_end(fixture.holder.reservations, ticket);
	CU_ASSERT_FALSE(other->has_reservations);
	CU_ASSERT_FALSE(fixture.holder.has_reservations);
	CU_ASSERT_FALSE(holds(other, write, TICKET_NONE));
	fixture_deinit(&fixture);
}

/* Reserves as a group does that has listed "job:" in database 3. */
static uint64_t
reserve_range(struct fixture *fixture, bool is_widened)
{
	const struct key_range range = {
	    slice_of_string("job:"), slice_of_string("job;")};
	struct batch_builder batch = {0};
	struct buffer ranges = {0};
	struct buffer name = {0};
	struct buffer keys = {0};
	struct command check;
	uint64_t ticket;

	range_list_add(&ranges, 3, &range);
	check = range_check_encode(
	    &(struct range_check){.ranges = buffer_slice(&ranges)}, &name);
	CU_ASSERT_TRUE(batch_builder_add(&batch, &check));
	batch_builder_end_group(&batch);
	reservation_keys_add(
	    &keys, batch_builder_since(&batch, &(struct batch_mark){0}));
	if (is_widened)
		reservation_keys_widen(&keys);
	ticket = reservations_make(
	    fixture->holder.reservations, TICKET_NONE, buffer_slice(&keys), 1);
	buffer_deinit(&ranges);
	buffer_deinit(&name);
	buffer_deinit(&keys);
	batch_builder_deinit(&batch);
	return ticket;
}

static void
writes_to_a_listed_range_wait(void)
{
	struct fixture fixture;
	const struct front *other = &fixture.other;

	fixture_init(&fixture);
	for (int is_widened = 0; is_widened < 2; is_widened++) {
		uint64_t ticket = reserve_range(&fixture, is_widened);

		CU_ASSERT_TRUE(holds(
		    other, command_of(COMMAND_PUT, 3, "job:1"), TICKET_NONE));
		CU_ASSERT_TRUE(holds(other,
		    command_of(COMMAND_DELETE_RANGE, 3, "a"), TICKET_NONE));
		CU_ASSERT_EQUAL(holds(other, command_of(COMMAND_PUT, 3, "jobs"),
				    TICKET_NONE),
		    is_widened);
		CU_ASSERT_EQUAL(
		    holds(other, command_of(COMMAND_PUT, 2, "job:1"),
			TICKET_NONE),
		    is_widened);
		CU_ASSERT_FALSE(holds(other,
		    command_of(COMMAND_PUT, SYSTEM_DATABASE, "job:1"),
		    TICKET_NONE));
		reservations_end(fixture.holder.reservations, ticket);
		CU_ASSERT_FALSE(other->has_reservations);
	}
	fixture_deinit(&fixture);
}

static void
the_older_ticket_goes_first(void)
{
	const struct command write = command_of(COMMAND_PUT, 3, "jobs");
	struct fixture fixture;

	fixture_init(&fixture);
	(void)reserve(&fixture, 7, "jobs");
	(void)reserve(&fixture, 5, "jobs");
	CU_ASSERT_FALSE(holds(&fixture.other, write, 5));
	CU_ASSERT_TRUE(holds(&fixture.other, write, 7));
	CU_ASSERT_EQUAL(reserve(&fixture, 5, "others"), 5);
	CU_ASSERT_FALSE(holds(&fixture.other, write, 7));
	CU_ASSERT_TRUE(holds(&fixture.other, write, TICKET_NONE));
	fixture_deinit(&fixture);
}

static void
one_that_is_not_renewed_ends(void)
{
	struct fixture fixture;
	struct message message = {.is_sharded = true,
	    .channel = slice_of_string(MESSAGES_OWN_PREFIX "reservations"),
	    .text = slice_of_string("a ticket, a key and a rest")};
	uint64_t begun_ms;

	fixture_init(&fixture);
	begun_ms = loop_now_ms(fixture.loop);
	CU_ASSERT_TRUE(
	    reservations_on_message(fixture.other.reservations, &message));
	CU_ASSERT_TRUE(fixture.other.has_reservations);
	loop_run(fixture.loop);
	CU_ASSERT_FALSE(fixture.other.has_reservations);
	CU_ASSERT_TRUE(
	    loop_now_ms(fixture.loop) >= begun_ms + RESERVATION_LEASE_MS);
	message.is_sharded = false;
	CU_ASSERT_FALSE(
	    reservations_on_message(fixture.other.reservations, &message));
	fixture_deinit(&fixture);
}

static void
one_whose_time_is_over_ends(void)
{
	struct fixture fixture;
	uint64_t ticket;

	fixture_init(&fixture);
	ticket = reserve(&fixture, TICKET_NONE, "jobs");
	loop_run(fixture.loop);
	CU_ASSERT_FALSE(fixture.holder.has_reservations);
	CU_ASSERT_FALSE(fixture.other.has_reservations);
	reservations_end(fixture.holder.reservations, ticket);
	fixture_deinit(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(writes_of_what_was_read_wait),
	    SUITE_CASE(writes_to_a_listed_range_wait),
	    SUITE_CASE(the_older_ticket_goes_first),
	    SUITE_CASE(one_that_is_not_renewed_ends),
	    SUITE_CASE(one_whose_time_is_over_ends),
	};

	return suite_run("reservations", cases, SUITE_COUNT(cases), argc, argv);
}
