#include "frontend/http/message/http_consistency.h"
#include "tests/support/suite.h"

static void
a_query_names_one_consistency_and_nothing_else(void)
{
	static const struct {
		const char *query;
		enum consistency consistency;
		unsigned status;
	} rows[] = {
	    {"", CONSISTENCY_DEFAULT, 0},
	    {"consistency=quorum", CONSISTENCY_QUORUM, 0},
	    {"consistency=LEASE", CONSISTENCY_LEASE, 0},
	    {"consistency=l%6fcal&", CONSISTENCY_LOCAL, 0},
	    {"consistency=", CONSISTENCY_DEFAULT, 400},
	    {"consistency=default", CONSISTENCY_DEFAULT, 400},
	    {"consistency=quorums", CONSISTENCY_DEFAULT, 400},
	    {"consistency=%zz", CONSISTENCY_DEFAULT, 400},
	    {"ttl=5", CONSISTENCY_DEFAULT, 400},
	    {"consistency=local&x", CONSISTENCY_LOCAL, 400},
	};
	struct buffer scratch = {0};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct http_problem problem = {0};
		enum consistency consistency;
		bool ok = http_consistency_take(slice_of_string(rows[i].query),
		    &scratch, &consistency, &problem);

		CU_ASSERT_EQUAL(ok, rows[i].status == 0);
		CU_ASSERT_EQUAL(problem.status, rows[i].status);
		CU_ASSERT_EQUAL(consistency, rows[i].consistency);
	}
	buffer_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_query_names_one_consistency_and_nothing_else),
	};

	return suite_run(
	    "http_consistency", cases, SUITE_COUNT(cases), argc, argv);
}
