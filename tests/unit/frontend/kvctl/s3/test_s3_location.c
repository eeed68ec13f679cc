#include <string.h>

#include "frontend/kvctl/s3/s3_location.h"
#include "tests/support/suite.h"

/* Returns "SCHEME ENDPOINT HOST PATH|PREFIX", or the message. */
static const char *
describe(const char *url, const char *endpoint, const char *region)
{
	static char text[2048];
	struct s3_location at;
	struct error err;

	if (s3_location_parse(url, endpoint, region, &at, &err) != STATUS_OK)
		snprintf(text, sizeof(text), "%s", err.text);
	else
		snprintf(text, sizeof(text), "%s %s %s %s|%s",
		    at.server.is_tls ? "https" : "http", at.server.endpoint,
		    at.server.host, at.path, at.prefix);
	return text;
}

static void
without_an_endpoint_the_host_is_that_of_aws(void)
{
	CU_ASSERT_STRING_EQUAL(describe("s3://b/p", NULL, NULL),
	    "https b.s3.us-east-1.amazonaws.com:443 "
	    "b.s3.us-east-1.amazonaws.com |p/");
	CU_ASSERT_STRING_EQUAL(describe("s3://b.c", NULL, "cn-north-1"),
	    "https s3.cn-north-1.amazonaws.com.cn:443 "
	    "s3.cn-north-1.amazonaws.com.cn /b.c|");
}

static void
an_endpoint_selects_path_style(void)
{
	CU_ASSERT_STRING_EQUAL(describe("s3://b/p/q//", "http://h:9000/", NULL),
	    "http h:9000 h:9000 /b|p/q/");
	CU_ASSERT_STRING_EQUAL(describe("s3://b/", "https://h:443/v1/s3", NULL),
	    "https h:443 h /v1/s3/b|");
	CU_ASSERT_STRING_EQUAL(describe("s3://b", "http://[::1]", NULL),
	    "http [::1]:80 [::1] /b|");
}

static void
a_rejected_value_is_named_but_not_quoted(void)
{
	static const char *const cases[][4] = {
	    {"s3://", NULL, NULL, "invalid bucket"},
	    {"s3://..", NULL, NULL, "invalid bucket"},
	    {"s3://key:hunter/2@b", NULL, NULL, "invalid bucket"},
	    {"s3://b/p//q", NULL, NULL, "invalid prefix"},
	    {"s3://b/../q", NULL, NULL, "invalid prefix"},
	    {"s3://b/p\r\n", NULL, NULL, "invalid prefix"},
	    {"s3://b", NULL, "a/b", "invalid AWS_REGION"},
	    {"s3://b", "h:9000", NULL, "invalid AWS_ENDPOINT_URL"},
	    {"s3://b", "http://", NULL, "invalid AWS_ENDPOINT_URL"},
	    {"s3://b", "http://h:65536", NULL, "invalid AWS_ENDPOINT_URL"},
	    {"s3://b", "http://[::1]x", NULL, "invalid AWS_ENDPOINT_URL"},
	    {"s3://b", "http://k:hunter@h", NULL, "invalid AWS_ENDPOINT_URL"},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		const char *text =
		    describe(cases[i][0], cases[i][1], cases[i][2]);

		CU_ASSERT(strstr(text, cases[i][3]) == text);
		CU_ASSERT(strstr(text, "hunter") == NULL);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(without_an_endpoint_the_host_is_that_of_aws),
	    SUITE_CASE(an_endpoint_selects_path_style),
	    SUITE_CASE(a_rejected_value_is_named_but_not_quoted),
	};

	return suite_run("s3_location", cases, SUITE_COUNT(cases), argc, argv);
}
