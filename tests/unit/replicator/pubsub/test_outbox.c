#include "common/base/mem.h"
#include "replicator/pubsub/outbox.h"
#include "tests/support/suite.h"

static const uint8_t megabyte[1 << 20];

static struct pubsub_message
message_at(uint64_t place, size_t size)
{
	return (struct pubsub_message){.step = PUBSUB_EVENTS,
	    .message_count = 1,
	    .run = 7,
	    .messages = place,
	    .events = slice_of(megabyte, size)};
}

static bool
has(const struct outbox *outbox, uint64_t place)
{
	struct pubsub_message request = message_at(place, 0);

	return outbox_find(outbox, &request) != NULL;
}

static void
old_events_expire(void)
{
	struct outbox outbox;

	outbox_init(&outbox);
	for (uint64_t place = 0; place < 3; place++) {
		struct pubsub_message message = message_at(place, 10);

		outbox_add(&outbox, &message, 1000 + place);
	}
	outbox_expire(&outbox, 1000 + OUTBOX_MS);
	CU_ASSERT_TRUE(!has(&outbox, 0) && has(&outbox, 1) && has(&outbox, 2));
	CU_ASSERT_FALSE(has(&outbox, 3));
	outbox_deinit(&outbox);
}

static void
the_oldest_events_make_room(void)
{
	struct outbox outbox;

	outbox_init(&outbox);
	for (uint64_t place = 0; place < 20; place++) {
		struct pubsub_message message =
		    message_at(place, sizeof(megabyte));

		outbox_add(&outbox, &message, 1000);
		CU_ASSERT_TRUE(
		    outbox.bytes <= OUTBOX_BYTES_MAX + sizeof(megabyte));
	}
	CU_ASSERT_TRUE(
	    !has(&outbox, 11) && has(&outbox, 12) && has(&outbox, 19));
	outbox_deinit(&outbox);
}

static void
one_large_item_does_not_count(void)
{
	static const size_t sizes[] = {
	    5, 2 * OUTBOX_BYTES_MAX, 5, OUTBOX_BYTES_MAX};
	uint8_t *events = mem_new(2 * OUTBOX_BYTES_MAX);
	struct outbox outbox;

	outbox_init(&outbox);
	for (uint64_t i = 0; i < 4; i++) {
		struct pubsub_message message = message_at(i, 0);

		message.events = slice_of(events, sizes[i]);
		outbox_add(&outbox, &message, 1000);
		CU_ASSERT_TRUE(has(&outbox, i));
		CU_ASSERT_EQUAL(has(&outbox, 0), i < 3);
	}
	CU_ASSERT_TRUE(!has(&outbox, 1) && has(&outbox, 2));
	outbox_deinit(&outbox);
	mem_free(events);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(old_events_expire),
	    SUITE_CASE(the_oldest_events_make_room),
	    SUITE_CASE(one_large_item_does_not_count),
	};

	return suite_run("outbox", cases, SUITE_COUNT(cases), argc, argv);
}
