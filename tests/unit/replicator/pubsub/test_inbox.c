#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/rng.h"
#include "replicator/pubsub/inbox.h"
#include "tests/support/suite.h"

#define SENT 2000u

/* Of the events here only their number matters: each text is its own. */
static struct pubsub_message
events(uint64_t run, uint64_t place)
{
	return (struct pubsub_message){.step = PUBSUB_EVENTS,
	    .message_count = 1,
	    .run = run,
	    .messages = place};
}

/* Takes all that is ready; returns how much that was. */
static unsigned
take_all(struct inbox *inbox, uint64_t now_ms, uint64_t *last)
{
	const struct pubsub_message *message;
	unsigned count = 0;

	while (inbox_next(inbox, now_ms, &message) == INBOX_READY) {
		CU_ASSERT_TRUE(
		    *last == UINT64_MAX || message->messages > *last);
		*last = message->messages;
		inbox_take(inbox);
		count++;
	}
	return count;
}

/* Each is lost, doubled or overtaken; what comes in time is taken once. */
static void
order_is_kept_over_a_bad_network(void)
{
	struct rng rng = rng_seeded(suite_seed());
	uint64_t *due = mem_new_array(2 * SENT, sizeof(*due));
	struct inbox inbox;
	uint64_t last = UINT64_MAX;
	uint64_t now_ms = 1000;
	unsigned sent = 0;
	unsigned taken = 0;

	inbox_init(&inbox);
	for (unsigned i = 0; i < SENT; i++) {
		/* The first one says where to begin. */
		unsigned copies =
		    i == 0 ? 1 : (unsigned)rng_below(&rng, 10) % 9;

		copies = copies > 2 ? 1 : copies;
		sent += copies > 0;
		for (unsigned j = 0; j < copies; j++)
			due[2 * i + j] = now_ms + 1 + i +
			    (i == 0 ? 0 : rng_below(&rng, INBOX_GAP_MS / 2));
	}
	for (; now_ms < 1000 + SENT + 3 * INBOX_GAP_MS; now_ms++) {
		for (unsigned i = 0; i < 2 * SENT; i++) {
			struct pubsub_message message = events(7, i / 2);

			if (due[i] == now_ms)
				inbox_add(&inbox, &message, now_ms);
		}
		taken += take_all(&inbox, now_ms, &last);
	}
	CU_ASSERT_EQUAL(taken, sent);
	CU_ASSERT_EQUAL(inbox.lost + taken, last + 1);
	CU_ASSERT_EQUAL(inbox.bytes, 0);
	inbox_deinit(&inbox);
	mem_free(due);
}

static void
changes_that_are_missed_want_a_table_of_their_moment(void)
{
	struct pubsub_message message = {
	    .step = PUBSUB_EVENTS, .change_count = 2, .run = 7};
	const struct pubsub_message *next;
	struct inbox inbox;

	inbox_init(&inbox);
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_READY);
	CU_ASSERT_TRUE(inbox.has_table);
	inbox_take(&inbox);
	/* 2 to 4 are missing. */
	message.changes = 5;
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_GAP);
	CU_ASSERT_EQUAL(inbox_next(&inbox, INBOX_GAP_MS, &next), INBOX_READY);
	CU_ASSERT_FALSE(inbox.has_table);
	CU_ASSERT_EQUAL(inbox.lost, 0);
	inbox_take(&inbox);
	/* The table arrives after the events that it precedes. */
	message.changes = 7;
	inbox_add(&inbox, &message, 0);
	message.step = PUBSUB_TABLE;
	message.change_count = 0;
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_READY);
	CU_ASSERT_EQUAL(next->step, PUBSUB_TABLE);
	inbox_take(&inbox);
	CU_ASSERT_TRUE(inbox.has_table);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_READY);
	CU_ASSERT_EQUAL(next->step, PUBSUB_EVENTS);
	inbox_take(&inbox);
	/* One that is older than what is known says nothing. */
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_EMPTY);
	inbox_deinit(&inbox);
}

static void
another_run_begins_anew_and_the_former_one_is_over(void)
{
	struct pubsub_message message = events(7, 100);
	const struct pubsub_message *next;
	struct inbox inbox;

	inbox_init(&inbox);
	inbox_add(&inbox, &message, 0);
	message = events(8, 0);
	inbox_add(&inbox, &message, 0);
	for (uint64_t run = 7; run <= 8; run++) {
		CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_READY);
		CU_ASSERT_EQUAL(next->run, run);
		inbox_take(&inbox);
	}
	CU_ASSERT_EQUAL(inbox.lost, 0);
	message = events(7, 101);
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_EMPTY);
	/* Of this one the first five were missed. */
	message = events(9, 5);
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, 0, &next), INBOX_READY);
	CU_ASSERT_EQUAL(inbox.lost, 5);
	inbox_deinit(&inbox);
}

static void
what_waits_is_bounded(void)
{
	const size_t size = (size_t)1 << 20;
	uint8_t *bytes = mem_new(2 * INBOX_BYTES_MAX);
	struct pubsub_message message = events(7, 0);
	const struct pubsub_message *next;
	struct inbox inbox;
	unsigned kept = 0;

	inbox_init(&inbox);
	message.events = slice_of(bytes, size);
	for (; message.messages < 100; message.messages++)
		inbox_add(&inbox, &message, 0);
	CU_ASSERT_TRUE(inbox.bytes <= INBOX_BYTES_MAX);
	while (inbox_next(&inbox, 0, &next) == INBOX_READY) {
		inbox_take(&inbox);
		kept++;
	}
	CU_ASSERT_EQUAL(kept, 23);
	/* A larger message passes, and reveals the loss. */
	message.events = slice_of(bytes, 2 * INBOX_BYTES_MAX);
	inbox_add(&inbox, &message, 0);
	CU_ASSERT_EQUAL(inbox_next(&inbox, INBOX_GAP_MS, &next), INBOX_READY);
	CU_ASSERT_EQUAL(inbox.lost, 77);
	inbox_deinit(&inbox);
	mem_free(bytes);
}

static void
a_resent_message_is_as_old_as_the_one_that_overtook_it(void)
{
	static const uint64_t arrival_order[] = {0, 3, 1, 2, 4};
	static const uint64_t expected_ns[] = {10, 11, 11, 11, 14};
	const struct pubsub_message *next;
	struct inbox inbox;

	inbox_init(&inbox);
	for (size_t i = 0; i < SUITE_COUNT(arrival_order); i++) {
		struct pubsub_message message = events(7, arrival_order[i]);

		message.arrived_ns = 10 + i;
		inbox_add(&inbox, &message, 0);
	}
	for (size_t i = 0; i < SUITE_COUNT(expected_ns); i++) {
		CU_ASSERT_EQUAL_FATAL(
		    inbox_next(&inbox, 0, &next), INBOX_READY);
		CU_ASSERT_EQUAL(next->arrived_ns, expected_ns[i]);
		inbox_take(&inbox);
	}
	inbox_deinit(&inbox);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(order_is_kept_over_a_bad_network),
	    SUITE_CASE(changes_that_are_missed_want_a_table_of_their_moment),
	    SUITE_CASE(another_run_begins_anew_and_the_former_one_is_over),
	    SUITE_CASE(what_waits_is_bounded),
	    SUITE_CASE(a_resent_message_is_as_old_as_the_one_that_overtook_it),
	};

	return suite_run("inbox", cases, SUITE_COUNT(cases), argc, argv);
}
