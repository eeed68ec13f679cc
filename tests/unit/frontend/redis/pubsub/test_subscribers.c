#include "common/base/rng.h"
#include "frontend/redis/pubsub/subscribers.h"
#include "tests/support/suite.h"

#define CLIENTS 20
#define NAMES 300

static struct slice
text(const char *string)
{
	return slice_of_string(string);
}

static void
a_name_has_its_subscribers_in_their_order(void)
{
	struct subscribers subscribers;
	struct resp_subscriber *first;
	struct resp_subscriber *second;
	const struct topic *topic;

	subscribers_init(&subscribers);
	first = resp_subscriber_create(&subscribers, NULL);
	second = resp_subscriber_create(&subscribers, NULL);
	CU_ASSERT_PTR_NOT_NULL(subscribers_add(
	    &subscribers, second, SUBSCRIPTION_CHANNEL, text("a")));
	CU_ASSERT_PTR_NOT_NULL(subscribers_add(
	    &subscribers, first, SUBSCRIPTION_CHANNEL, text("a")));
	CU_ASSERT_PTR_NULL(subscribers_add(
	    &subscribers, first, SUBSCRIPTION_CHANNEL, text("a")));
	/* A pattern of that name is another topic. */
	CU_ASSERT_PTR_NULL(
	    subscribers_find(&subscribers, SUBSCRIPTION_PATTERN, text("a")));
	topic = subscribers_find(&subscribers, SUBSCRIPTION_CHANNEL, text("a"));
	CU_ASSERT_PTR_NOT_NULL_FATAL(topic);
	CU_ASSERT_EQUAL(topic->count, 2);
	CU_ASSERT_PTR_EQUAL(TAILQ_FIRST(&topic->hearings)->subscriber, second);
	CU_ASSERT_FALSE(subscribers_remove(
	    &subscribers, first, SUBSCRIPTION_SHARDED, text("a")));
	CU_ASSERT_TRUE(subscribers_remove(
	    &subscribers, first, SUBSCRIPTION_CHANNEL, text("a")));
	CU_ASSERT_TRUE(subscribers_remove(
	    &subscribers, second, SUBSCRIPTION_CHANNEL, text("a")));
	CU_ASSERT_PTR_NULL(
	    subscribers_find(&subscribers, SUBSCRIPTION_CHANNEL, text("a")));
	resp_subscriber_close(&subscribers, first);
	resp_subscriber_close(&subscribers, second);
	subscribers_deinit(&subscribers);
}

/* Compares with a plain table of each client's subscriptions. */
static void
many_come_and_go(void)
{
	static bool has[CLIENTS][SUBSCRIPTION_KINDS][NAMES];
	struct resp_subscriber *clients[CLIENTS];
	struct rng rng = {suite_seed()};
	struct subscribers subscribers;

	subscribers_init(&subscribers);
	for (size_t i = 0; i < CLIENTS; i++)
		clients[i] = resp_subscriber_create(&subscribers, NULL);
	/* In the end all go. */
	for (uint64_t i = 0; i < 100000 + CLIENTS * SUBSCRIPTION_KINDS * NAMES;
	     i++) {
		uint64_t at = i < 100000
		    ? rng_below(&rng, CLIENTS * SUBSCRIPTION_KINDS * NAMES)
		    : i - 100000;
		bool begins = i < 100000 && rng_below(&rng, 2) == 0;
		uint64_t client = at / (SUBSCRIPTION_KINDS * NAMES);
		enum subscription kind =
		    (enum subscription)(at / NAMES % SUBSCRIPTION_KINDS);
		bool *is_there = &has[client][kind][at % NAMES];
		uint32_t count = clients[client]->counts[kind];
		uint16_t number = (uint16_t)(at % NAMES);
		struct slice name = slice_of(&number, sizeof(number));
		bool has_changed = begins
		    ? subscribers_add(
			  &subscribers, clients[client], kind, name) != NULL
		    : subscribers_remove(
			  &subscribers, clients[client], kind, name);

		if (has_changed != (begins != *is_there))
			CU_FAIL_FATAL("it knows somebody wrongly");
		CU_ASSERT_EQUAL(
		    clients[client]->counts[kind], count + begins - *is_there);
		*is_there = begins;
	}
	for (size_t i = 0; i < CLIENTS; i++)
		resp_subscriber_close(&subscribers, clients[i]);
	CU_ASSERT_EQUAL(subscribers.topics.count, 0);
	CU_ASSERT_TRUE(TAILQ_EMPTY(&subscribers.patterns));
	subscribers_deinit(&subscribers);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_name_has_its_subscribers_in_their_order),
	    SUITE_CASE(many_come_and_go),
	};

	return suite_run("subscribers", cases, SUITE_COUNT(cases), argc, argv);
}
