#include <string.h>

#include "frontend/core/worker/client_limits.h"
#include "tests/support/suite.h"

#define SECOND_NS UINT64_C(1000000000)
#define START_NS (1000 * SECOND_NS)

static const struct client_rates rates = {
    .connections = 2, .requests = 100, .bytes = 1000};

/* Returns how many requests of this size are accepted at once. */
static unsigned
ask(struct client_limits *limits, struct client_use *use, uint64_t bytes,
    uint64_t now_ns)
{
	struct error err;
	unsigned count = 0;

	while (count < 1000 &&
	    client_limits_check(limits, use, now_ns, &err) == STATUS_OK) {
		client_limits_charge(limits, use, 1, bytes, now_ns);
		count++;
	}
	return count;
}

static void
a_second_allows_so_much(void)
{
	struct client_limits limits = {.rates = rates};
	struct client_use *use = client_limits_enter(&limits, 1);
	struct client_use *other = client_limits_enter(&limits, 2);
	struct error err;

	/* The last one is taken while there is any left. */
	CU_ASSERT_EQUAL(ask(&limits, use, 1, START_NS), 101);
	CU_ASSERT_EQUAL(
	    client_limits_check(&limits, use, START_NS, &err), STATUS_LIMITED);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text,
	    "100 requests per second per client (limits.client_requests)"));
	CU_ASSERT_EQUAL(ask(&limits, other, 1, START_NS), 101);
	CU_ASSERT_EQUAL(ask(&limits, use, 1, START_NS + SECOND_NS / 2), 50);
	CU_ASSERT_EQUAL(ask(&limits, use, 1, START_NS + 9 * SECOND_NS), 101);
	client_limits_leave(use);
	client_limits_leave(other);
	client_limits_deinit(&limits);
}

static void
a_large_request_is_taken_and_paid_for(void)
{
	struct client_limits limits = {.rates = rates};
	struct client_use *use = client_limits_enter(&limits, 1);

	CU_ASSERT_EQUAL(ask(&limits, use, 10000, START_NS), 1);
	CU_ASSERT_EQUAL(ask(&limits, use, 1, START_NS + 8 * SECOND_NS), 0);
	CU_ASSERT_EQUAL(ask(&limits, use, 10000, START_NS + 9 * SECOND_NS), 1);
	client_limits_leave(use);
	client_limits_deinit(&limits);
}

static void
connections_are_counted_until_they_end(void)
{
	struct client_limits limits = {.rates = rates};
	struct client_use *use = client_limits_enter(&limits, 1);
	struct error err;

	CU_ASSERT_PTR_EQUAL(client_limits_enter(&limits, 1), use);
	ASSERT_OK(client_limits_check_connections(&limits, use, &err), &err);
	CU_ASSERT_PTR_EQUAL(client_limits_enter(&limits, 1), use);
	CU_ASSERT_EQUAL(client_limits_check_connections(&limits, use, &err),
	    STATUS_LIMITED);
	client_limits_leave(use);
	ASSERT_OK(client_limits_check_connections(&limits, use, &err), &err);
	client_limits_leave(use);
	client_limits_leave(use);
	client_limits_leave(NULL);
	client_limits_deinit(&limits);
}

static void
who_comes_back_has_not_paid_by_going(void)
{
	struct client_limits limits = {.rates = rates};
	struct client_use *use = client_limits_enter(&limits, 1);

	CU_ASSERT_EQUAL(ask(&limits, use, 1, START_NS), 101);
	client_limits_leave(use);
	client_limits_sweep(&limits, START_NS);
	use = client_limits_enter(&limits, 1);
	CU_ASSERT_EQUAL(ask(&limits, use, 1, START_NS), 0);
	client_limits_leave(use);
	client_limits_sweep(&limits, START_NS + 2 * SECOND_NS);
	use = client_limits_enter(&limits, 1);
	CU_ASSERT_EQUAL(use->requests_until_ns, 0);
	client_limits_leave(use);
	client_limits_deinit(&limits);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_second_allows_so_much),
	    SUITE_CASE(a_large_request_is_taken_and_paid_for),
	    SUITE_CASE(connections_are_counted_until_they_end),
	    SUITE_CASE(who_comes_back_has_not_paid_by_going),
	};

	return suite_run(
	    "client_limits", cases, SUITE_COUNT(cases), argc, argv);
}
