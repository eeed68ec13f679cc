#include "common/health/health_survey.h"
#include "tests/support/suite.h"

#define NOW_MS 100000

static void
add(struct health_survey *survey, const char *worker, uint64_t silent_ms,
    enum health_class class, struct health_figures figures)
{
	struct health_record record = {.progress_ms = NOW_MS - silent_ms};

	record.classes[class] = figures;
	health_survey_add(survey, worker, &record, NOW_MS);
}

static enum health_trouble
trouble_of_silence(const char *worker, uint64_t ms, enum health_class class)
{
	struct health_survey survey = {0};

	add(&survey, worker, ms, class, (struct health_figures){0});
	return health_survey_find(&survey, class).trouble;
}

static void
only_workers_that_requests_need_can_stall_them(void)
{
	CU_ASSERT_EQUAL(
	    trouble_of_silence("storaged-0", 4999, HEALTH_WRITES), HEALTH_OK);
	CU_ASSERT_EQUAL(trouble_of_silence("storaged-0", 5000, HEALTH_WRITES),
	    HEALTH_HANGS);
	CU_ASSERT_EQUAL(
	    trouble_of_silence("storaged-0", 5000, HEALTH_READS), HEALTH_OK);
	CU_ASSERT_EQUAL(
	    trouble_of_silence("http-11", 5000, HEALTH_READS), HEALTH_HANGS);
	CU_ASSERT_EQUAL(
	    trouble_of_silence("archiver", 9000, HEALTH_WRITES), HEALTH_OK);
	CU_ASSERT_EQUAL(
	    trouble_of_silence("script-0", 9000, HEALTH_SCRIPTS), HEALTH_OK);
}

static void
scripts_stall_unless_their_workers_make_progress(void)
{
	const struct health_figures none = {0};
	struct health_survey survey = {0};

	add(&survey, "tcp-0", 0, HEALTH_SCRIPTS,
	    (struct health_figures){.waited_ms = 5000});
	CU_ASSERT_EQUAL(
	    health_survey_find(&survey, HEALTH_SCRIPTS).trouble, HEALTH_STALLS);
	add(&survey, "script-0", 0, HEALTH_SCRIPTS, none);
	CU_ASSERT_EQUAL(
	    health_survey_find(&survey, HEALTH_SCRIPTS).trouble, HEALTH_OK);
	add(&survey, "script-1", 5000, HEALTH_SCRIPTS, none);
	CU_ASSERT_EQUAL(
	    health_survey_find(&survey, HEALTH_SCRIPTS).trouble, HEALTH_STALLS);
}

static void
failures_are_weighed_against_the_requests_of_all_frontends(void)
{
	static const struct {
		uint64_t failing_ms, failed, no_space, others;
		enum health_trouble trouble;
	} rows[] = {
	    {4000, 2, 0, 0, HEALTH_OK},
	    {3000, 1000, 0, 0, HEALTH_OK},
	    {4000, 3, 0, 1000, HEALTH_OK},
	    {4000, 10, 0, 990, HEALTH_FAILS_IN_PART},
	    {4000, 10, 0, 11, HEALTH_FAILS_IN_PART},
	    {4000, 10, 0, 10, HEALTH_FAILS},
	    {4000, 3, 1, 0, HEALTH_FAILS},
	    {4000, 3, 2, 0, HEALTH_LACKS_SPACE},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct health_survey survey = {0};

		add(&survey, "tcp-0", 0, HEALTH_WRITES,
		    (struct health_figures){.failing_ms = rows[i].failing_ms,
			.request_count = rows[i].failed,
			.failure_count = rows[i].failed,
			.no_space_count = rows[i].no_space});
		add(&survey, "http-0", 0, HEALTH_WRITES,
		    (struct health_figures){.request_count = rows[i].others});
		CU_ASSERT_EQUAL(
		    health_survey_find(&survey, HEALTH_WRITES).trouble,
		    rows[i].trouble);
		CU_ASSERT_EQUAL(
		    health_survey_find(&survey, HEALTH_READS).trouble,
		    HEALTH_OK);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_workers_that_requests_need_can_stall_them),
	    SUITE_CASE(scripts_stall_unless_their_workers_make_progress),
	    SUITE_CASE(
		failures_are_weighed_against_the_requests_of_all_frontends),
	};

	return suite_run(
	    "health_survey", cases, SUITE_COUNT(cases), argc, argv);
}
