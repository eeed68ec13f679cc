#include <stdio.h>
#include <string.h>

#include "common/metrics/metrics.h"
#include "common/protocols/access/command_set.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_server_stats.h"
#include "tests/support/suite.h"

static uint64_t
failures(const char *name)
{
	return (*metrics_row(name))->numbers[ROW_FAILED];
}

static void
commands_are_counted_by_name(void)
{
	const struct metrics_row *first;
	struct resp_stats stats;

	resp_stats_init(&stats);
	resp_stats_answered(&stats, &stats.rows[0]);
	resp_stats_answered(&stats, &stats.rows[0]);
	resp_stats_answered(&stats, &stats.rows[1]);
	resp_stats_turn(&stats, 3000);
	resp_stats_answered(&stats, &stats.rows[0]);
	resp_stats_turn(&stats, 2000);
	first = *metrics_row(command_set_name(0));
	CU_ASSERT_EQUAL(metrics_row_calls(first), 3);
	CU_ASSERT_EQUAL(first->numbers[ROW_NS], 8000);
	CU_ASSERT_EQUAL(first->numbers[ROW_BUCKETS + 2], 1);
	CU_ASSERT_EQUAL(first->numbers[ROW_BUCKETS + 3], 2);
	CU_ASSERT_EQUAL(
	    metrics_row_calls(*metrics_row(command_set_name(1))), 1);
	resp_stats_deinit(&stats);
}

static void
errors_are_counted_by_code(void)
{
	struct resp_stats stats;

	resp_stats_init(&stats);
	resp_stats_error(
	    &stats, NULL, ROW_FAILED, slice_of_string("ERR x\r\n"));
	resp_stats_error(&stats, NULL, ROW_FAILED, slice_of_string("ERR"));
	resp_stats_error(
	    &stats, NULL, ROW_FAILED, slice_of_string("WRONGTYPE y\r\n"));
	resp_stats_error(
	    &stats, NULL, ROW_FAILED, slice_of_string("RATE_LIMITED:2 y\r\n"));
	resp_stats_error(
	    &stats, NULL, ROW_FAILED, slice_of_string("without blanks in it"));
	resp_stats_error(&stats, NULL, ROW_FAILED,
	    slice_of_string("what-is-longer-than-any-code-is-none y\r\n"));
	CU_ASSERT_EQUAL(failures("-ERR"), 3);
	CU_ASSERT_EQUAL(failures("-without"), 1);
	CU_ASSERT_EQUAL(failures("-RATE_LIMITED_2"), 1);
	CU_ASSERT_EQUAL(failures("-WRONGTYPE"), 1);
	resp_stats_deinit(&stats);
}

/* Clients cannot invent error codes, but many codes may be added. */
static void
errors_without_a_place_of_their_own_are_counted_together(void)
{
	struct resp_stats stats;

	resp_stats_init(&stats);
	for (unsigned i = 0; i < 2 * RESP_ERROR_CODES_MAX; i++) {
		char code[] = {
		    (char)('A' + i / 26), (char)('A' + i % 26), ' ', 0};

		resp_stats_error(
		    &stats, NULL, ROW_FAILED, slice_of_string(code));
	}
	CU_ASSERT_EQUAL(failures("-AA"), 1);
	CU_ASSERT_EQUAL(failures("-OTHER"), RESP_ERROR_CODES_MAX + 1);
	resp_stats_deinit(&stats);
}

/* CLIENT TRACKING finds the worker of a REDIRECT target from its ID. */
static void
client_ids_wrap_within_the_range_of_their_worker(void)
{
	static struct resp_server server;
	uint64_t previous = 0;

	for (server.worker = 0; server.worker < 2; server.worker++)
		for (uint64_t number = RESP_WORKER_NUMBERS - 2;
		     number < RESP_WORKER_NUMBERS + 2; number++) {
			uint64_t id = resp_server_number(&server, number);

			CU_ASSERT_EQUAL(
			    id / RESP_WORKER_NUMBERS, server.worker);
			CU_ASSERT_TRUE(id != 0 && id != previous);
			previous = id;
		}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(commands_are_counted_by_name),
	    SUITE_CASE(errors_are_counted_by_code),
	    SUITE_CASE(
		errors_without_a_place_of_their_own_are_counted_together),
	    SUITE_CASE(client_ids_wrap_within_the_range_of_their_worker),
	};

	return suite_run(
	    "resp_server_figures", cases, SUITE_COUNT(cases), argc, argv);
}
