#include "kvctl/cli/time_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "tests/support/suite.h"

#define NOW_MS UINT64_C(1797850000000)

static void
moments_are_read_in_all_usual_forms(void)
{
	static const struct {
		const char *text;
		uint64_t ms;
	} rows[] = {
	    {"2026-12-21T10:00:05Z", 1797847205000},
	    {"2026-12-21T10:00:05.25Z", 1797847205250},
	    {"2026-12-21 10:00:05 UTC", 1797847205000},
	    {"2026-12-21T11:00:05+01:00", 1797847205000},
	    {"2026-12-21T04:30:05-0530", 1797847205000},
	    {"2026-12-21T10-00-05Z", 1797847205000},
	    {"2026-12-21 12:00:05", 1797847205000},
	    {"2026-12-21T12:00:05.001", 1797847205001},
	    {"2026-12-21 12:00", 1797847200000},
	    {"2026-12-21", 1797804000000},
	    {"1797847205", 1797847205000},
	    {"1797847205.5", 1797847205500},
	    {"now", NOW_MS},
	    {"10 minutes ago", NOW_MS - 600000},
	    {"1h30m ago", NOW_MS - 5400000},
	};

	setenv("TZ", "XYZ-2", 1);
	tzset();
	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct error err;
		uint64_t ms = 0;

		ASSERT_OK(
		    time_text_parse(rows[i].text, NOW_MS, &ms, &err), &err);
		if (ms != rows[i].ms)
			fprintf(stderr, "%s\n", rows[i].text);
		CU_ASSERT_EQUAL(ms, rows[i].ms);
	}
}

static void
what_is_no_moment_is_refused(void)
{
	static const char *const texts[] = {"", "soon", "2026", "2026-02-31",
	    "2026-12-21T10:00:05X", "2026-12-21T25:00", "10 ago", "ago",
	    "12:00 tomorrow", "-5"};

	for (size_t i = 0; i < SUITE_COUNT(texts); i++) {
		struct error err;
		uint64_t ms;

		if (time_text_parse(texts[i], NOW_MS, &ms, &err) == STATUS_OK)
			fprintf(stderr, "%s\n", texts[i]);
		CU_ASSERT_EQUAL(time_text_parse(texts[i], NOW_MS, &ms, &err),
		    STATUS_INVALID);
	}
}

static void
what_is_printed_is_read_again(void)
{
	char text[TIME_TEXT_BYTES];
	struct error err;
	uint64_t ms;

	time_text_format(1797847205007, text);
	CU_ASSERT_STRING_EQUAL(text, "2026-12-21T10:00:05.007Z");
	ASSERT_OK(time_text_parse(text, NOW_MS, &ms, &err), &err);
	CU_ASSERT_EQUAL(ms, 1797847205007);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(moments_are_read_in_all_usual_forms),
	    SUITE_CASE(what_is_no_moment_is_refused),
	    SUITE_CASE(what_is_printed_is_read_again),
	};

	return suite_run("time_text", cases, SUITE_COUNT(cases), argc, argv);
}
