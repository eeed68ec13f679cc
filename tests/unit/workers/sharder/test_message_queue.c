#include <string.h>

#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "workers/sharder/message_queue.h"
#include "tests/support/suite.h"

static void
push_sized(struct message_queue *queue, char name, size_t size)
{
	uint8_t *text = mem_new(size + 1);
	const struct shard_message message = {
	    .channel = slice_of(&name, 1), .text = slice_of(text, size)};

	message_queue_push(queue, &message);
	mem_free(text);
}

/* Takes one batch, and checks the channels of its messages. */
static void
expect_batch(const struct message_queue *queue, struct message_cursor *cursor,
    const char *names)
{
	struct slice batch = message_queue_peek(queue, *cursor, cursor);
	struct shard_message message;
	char found[8] = "";

	for (size_t i = 0; i < 7 && shard_message_decode(&batch, &message); i++)
		found[i] = (char)message.channel.data[0];
	CU_ASSERT_EQUAL(batch.size, 0);
	CU_ASSERT_STRING_EQUAL(found, names);
}

static void
each_cursor_gets_every_message_once(void)
{
	struct message_queue queue = {0};
	struct message_cursor fast = {0};
	struct message_cursor slow = {0};

	push_sized(&queue, 'a', 0);
	expect_batch(&queue, &fast, "a");
	push_sized(&queue, 'b', 5);
	push_sized(&queue, 'c', MESSAGE_BATCH_BYTES_MAX);
	push_sized(&queue, 'd', 5);
	expect_batch(&queue, &slow, "ab");
	message_queue_trim(&queue, fast);
	expect_batch(&queue, &fast, "b");
	expect_batch(&queue, &fast, "c");
	expect_batch(&queue, &fast, "d");
	expect_batch(&queue, &fast, "");
	CU_ASSERT_EQUAL(message_queue_skip_dropped(&queue, &slow), 0);
	expect_batch(&queue, &slow, "c");
	message_queue_deinit(&queue);
}

static void
a_lagging_cursor_loses_the_oldest(void)
{
	struct message_queue queue = {0};
	struct message_cursor cursor = {0};

	for (const char *name = "abcde"; *name != '\0'; name++)
		push_sized(&queue, *name, MESSAGE_QUEUE_BYTES_MAX / 3);
	CU_ASSERT_EQUAL(message_queue_skip_dropped(&queue, &cursor), 2);
	expect_batch(&queue, &cursor, "c");
	message_queue_deinit(&queue);
}

static void
one_large_message_does_not_count(void)
{
	struct message_queue queue = {0};
	struct message_cursor cursor = {0};

	push_sized(&queue, 'a', 5);
	push_sized(&queue, 'b', MESSAGE_QUEUE_BYTES_MAX + 1);
	push_sized(&queue, 'c', 5);
	CU_ASSERT_EQUAL(message_queue_skip_dropped(&queue, &cursor), 0);
	push_sized(&queue, 'd', MESSAGE_QUEUE_BYTES_MAX);
	CU_ASSERT_EQUAL(message_queue_skip_dropped(&queue, &cursor), 2);
	expect_batch(&queue, &cursor, "c");
	expect_batch(&queue, &cursor, "d");
	message_queue_deinit(&queue);
}

static void
a_small_memory_limit_shortens_the_queue(void)
{
	struct message_queue queue = {0};

	memory_budget_set_share((uint64_t)64 << 20);
	for (int i = 0; i < 8; i++)
		push_sized(&queue, 'a', 1000000);
	CU_ASSERT_EQUAL(queue.end.count - queue.start.count, 5);
	memory_budget_set_share(UINT64_MAX);
	message_queue_deinit(&queue);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_cursor_gets_every_message_once),
	    SUITE_CASE(a_lagging_cursor_loses_the_oldest),
	    SUITE_CASE(one_large_message_does_not_count),
	    SUITE_CASE(a_small_memory_limit_shortens_the_queue),
	};

	return suite_run(
	    "message_queue", cases, SUITE_COUNT(cases), argc, argv);
}
