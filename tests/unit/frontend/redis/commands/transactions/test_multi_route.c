/* test_multi_route - every reason for the route of a MULTI. */
#include "frontend/redis/commands/transactions/multi_route.h"

#include <string.h>

#include "tests/support/suite.h"

#define WRITES(...)                         \
	{                                   \
		.writes = true, __VA_ARGS__ \
	}
#define TOO_MUCH (MULTI_REWRITTEN_BYTES_MAX + 1)

/* In order of precedence. */
static const struct row {
	struct multi_facts facts;
	const char *reason;
	enum resp_route route;
} rows[] = {
    {{.stores_cursor = true}, "stores_cursor", ROUTE_TRANSACTION},
    {{.is_slow_read = true}, "slow_read", ROUTE_TRANSACTION},
    {{.scans_keys = true, .is_among_scripts = true}, "no_write", ROUTE_READ},
    {WRITES(.has_no_valid_write = true, .has_invalid_mutation = true),
	"no_valid_write", ROUTE_READ},
    {WRITES(.is_among_scripts = true), "among_scripts", ROUTE_TRANSACTION},
    {WRITES(.has_worker_command = true), "worker_command", ROUTE_TRANSACTION},
    {WRITES(.is_import = true), "import", ROUTE_TRANSACTION},
    {WRITES(.scans_keys = true), "scans_keys", ROUTE_TRANSACTION},
    {WRITES(.reply_may_fail = true), "reply_may_fail", ROUTE_TRANSACTION},
    {WRITES(.has_bulk_write = true), "bulk_write", ROUTE_TRANSACTION},
    {WRITES(.has_invalid_mutation = true), "invalid_mutation",
	ROUTE_TRANSACTION},
    {WRITES(.lacks_room_to_join = true), "no_room_to_join", ROUTE_TRANSACTION},
    {WRITES(.reads_without_touch = true), "no_touch", ROUTE_TRANSACTION},
    {WRITES(.may_drain_queue = true), "may_drain_queue", ROUTE_TRANSACTION},
    {WRITES(.reads_chunks = true), "reads_chunks", ROUTE_TRANSACTION},
    {WRITES(.rewritten_bytes = TOO_MUCH), "rewrites_much", ROUTE_TRANSACTION},
    {WRITES(.rewritten_bytes = TOO_MUCH - 1), "fits_batch", ROUTE_WRITE},
};

static void
each_fact_has_its_route_and_reason(void)
{
	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct multi_facts facts = rows[i].facts;
		struct multi_route chosen = multi_route_choose(&facts);

		CU_ASSERT_EQUAL(chosen.route, rows[i].route);
		CU_ASSERT_STRING_EQUAL(chosen.reason, rows[i].reason);
	}
}

static bool
has_row(struct multi_route chosen)
{
	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		if (strcmp(rows[i].reason, chosen.reason) == 0)
			return rows[i].route == chosen.route;
	return false;
}

/* All facts before `rewritten_bytes` are flags. */
static void
no_combination_has_another_reason_or_an_unsafe_batch(void)
{
	const size_t count = offsetof(struct multi_facts, reads_chunks) + 1;
	bool is_known = true;
	bool is_safe = true;

	for (uint32_t bits = 0; bits < 2u << count; bits++) {
		struct multi_facts facts = {
		    .rewritten_bytes = bits >> count != 0 ? TOO_MUCH : 0};
		struct multi_route chosen;

		for (size_t i = 0; i < count; i++)
			((uint8_t *)&facts)[i] = (bits >> i) & 1;
		chosen = multi_route_choose(&facts);
		is_known &= has_row(chosen);
		is_safe &= chosen.route != ROUTE_WRITE ||
		    !(facts.lacks_room_to_join || facts.reply_may_fail);
	}
	CU_ASSERT_TRUE(is_known);
	CU_ASSERT_TRUE(is_safe);
}

static const struct suite_case cases[] = {
    SUITE_CASE(each_fact_has_its_route_and_reason),
    SUITE_CASE(no_combination_has_another_reason_or_an_unsafe_batch),
};

int
main(int argc, char **argv)
{
	return suite_run("multi_route", cases, SUITE_COUNT(cases), argc, argv);
}
