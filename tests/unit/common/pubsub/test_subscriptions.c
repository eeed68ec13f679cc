#include <stdio.h>

#include "common/base/check.h"
#include "common/base/rng.h"
#include "common/pubsub/subscriptions.h"
#include "tests/support/suite.h"

#define NAMES 200u
#define OTHERS 3u

/* The expected contents of the tables. */
struct model {
	uint64_t own[SUBSCRIPTION_KINDS][NAMES];
	uint64_t others[OTHERS][SUBSCRIPTION_KINDS][NAMES];
};

static const enum subscriber subscribers[OTHERS] = {
    SUBSCRIBER_NODE, SUBSCRIBER_NODE, SUBSCRIBER_CLUSTER};

static struct slice
name_of(unsigned number, char text[16])
{
	snprintf(text, 16, "%u", number);
	return slice_of_string(text);
}

static void
compare(const struct subscriptions *all, const struct model *model)
{
	for (unsigned kind = 0; kind < SUBSCRIPTION_KINDS; kind++) {
		size_t expected = 0;
		size_t place = 0;
		const uint64_t *counts;
		struct slice name;

		for (unsigned i = 0; i < NAMES; i++) {
			uint64_t node = model->others[0][kind][i] +
			    model->others[1][kind][i];
			uint64_t cluster = model->others[2][kind][i];
			char text[16];

			name = name_of(i, text);
			CU_ASSERT_EQUAL(subscriptions_count(
					    all, kind, name, SUBSCRIBER_OWN),
			    model->own[kind][i]);
			CU_ASSERT_EQUAL(subscriptions_count(
					    all, kind, name, SUBSCRIBER_NODE),
			    node);
			CU_ASSERT_EQUAL(subscriptions_count(all, kind, name,
					    SUBSCRIBER_CLUSTER),
			    cluster);
			expected += model->own[kind][i] + node + cluster > 0;
		}
		while (subscriptions_next(all, kind, &place, &name, &counts))
			CU_ASSERT_TRUE(counts[0] + counts[1] + counts[2] > 0);
		CU_ASSERT_EQUAL(place, expected);
	}
}

static void
change_own(struct subscriptions *all, struct model *model, struct rng *rng)
{
	unsigned kind = (unsigned)rng_below(rng, SUBSCRIPTION_KINDS);
	unsigned number = (unsigned)rng_below(rng, NAMES);
	uint64_t *count = &model->own[kind][number];
	bool begins = *count == 0 || rng_below(rng, 2) == 0;
	char text[16];

	*count = begins ? *count + 1 : *count - 1;
	subscriptions_change(
	    all, kind, name_of(number, text), SUBSCRIBER_OWN, begins);
}

static void
counts_follow_every_change_and_who_leaves(void)
{
	struct rng rng = {.state = suite_seed()};
	struct subscriptions *all = subscriptions_create(NULL, NULL);
	struct subscriptions *told[OTHERS];
	struct model model = {0};

	for (unsigned i = 0; i < OTHERS; i++)
		told[i] = subscriptions_create(NULL, NULL);
	for (unsigned round = 1; round <= 20000; round++) {
		unsigned other = (unsigned)rng_below(&rng, OTHERS);
		unsigned kind = (unsigned)rng_below(&rng, SUBSCRIPTION_KINDS);
		unsigned number = (unsigned)rng_below(&rng, NAMES);
		uint64_t count = rng_below(&rng, 3);
		char text[16];

		change_own(all, &model, &rng);
		subscriptions_set_peer_count(all, subscribers[other],
		    told[other], kind, name_of(number, text), count);
		model.others[other][kind][number] = count;
		if (rng_below(&rng, 500) == 0) {
			subscriptions_forget(
			    all, subscribers[other], told[other]);
			memset(model.others[other], 0,
			    sizeof(model.others[other]));
		}
		if (round % 1000 == 0)
			compare(all, &model);
	}
	for (unsigned i = 0; i < OTHERS; i++)
		subscriptions_close(told[i]);
	subscriptions_close(all);
}

static void
names_are_any_bytes(void)
{
	struct subscriptions *all = subscriptions_create(NULL, NULL);
	const struct slice names[] = {
	    SLICE_EMPTY, slice_of("\0", 1), slice_of("\0\0", 2)};

	for (size_t i = 0; i < SUITE_COUNT(names); i++)
		for (size_t j = 0; j <= i; j++)
			subscriptions_change(all, SUBSCRIPTION_PATTERN,
			    names[i], SUBSCRIBER_OWN, true);
	for (size_t i = 0; i < SUITE_COUNT(names); i++)
		CU_ASSERT_EQUAL(subscriptions_count(all, SUBSCRIPTION_PATTERN,
				    names[i], SUBSCRIBER_OWN),
		    i + 1);
	subscriptions_close(all);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(counts_follow_every_change_and_who_leaves),
	    SUITE_CASE(names_are_any_bytes),
	};

	return suite_run(
	    "subscriptions", cases, SUITE_COUNT(cases), argc, argv);
}
