/* test_batch_numbers - the 32-bit numbers of a write client's batches. */
#include "frontend/write_client/write_client_state.h"
#include "tests/support/suite.h"

/* Queues the batches `number` and `number` + 1. */
static void
check_queue_at(uint32_t number)
{
	struct write_client client = {.last_place = number + 1};
	struct write_batch first = {.place = number, .is_closed = true};
	struct write_batch last = {.place = number + 1, .is_closed = true};

	TAILQ_INIT(&client.queue);
	TAILQ_INSERT_TAIL(&client.queue, &first, link);
	TAILQ_INSERT_TAIL(&client.queue, &last, link);
	CU_ASSERT_FALSE(write_client_has_answered(&client, first.place));
	CU_ASSERT_FALSE(write_client_has_answered(&client, last.place));
	CU_ASSERT_FALSE(
	    write_client_has_answered(&client, write_client_next(&client)));
	for (uint64_t age = 1; age < UINT32_MAX - 2; age += 1 + age / 8)
		CU_ASSERT_TRUE(
		    write_client_has_answered(&client, number - (uint32_t)age));
}

/* A quota or an idle connection keeps a batch number for any length of time. */
static void
old_numbers_stay_answered_when_numbers_wrap(void)
{
	check_queue_at(1);
	check_queue_at(INT32_MAX);
	check_queue_at(UINT32_MAX - 1);
	check_queue_at(UINT32_MAX);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(old_numbers_stay_answered_when_numbers_wrap),
	};

	return suite_run(
	    "batch_numbers", cases, SUITE_COUNT(cases), argc, argv);
}
