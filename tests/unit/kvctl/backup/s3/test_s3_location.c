#include <string.h>

#include "kvctl/backup/s3/s3_location.h"
#include "tests/support/suite.h"

/* Returns "SCHEME ENDPOINT HOST PATH|PREFIX", or the message. */
static const char *
describe(const char *url, const char *endpoint, const char *region)
{
	static char text[2048];
	struct s3_endpoint configured = {.setting = "AWS_ENDPOINT_URL"};
	struct s3_location at;
	struct error err;

	if (endpoint != NULL)
		snprintf(
		    configured.url, sizeof(configured.url), "%s", endpoint);
	if (s3_location_parse(url, &configured, region, &at, &err) != STATUS_OK)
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
each_partition_has_its_domain(void)
{
	static const char *const cases[][2] = {
	    {"eusc-de-east-1", "s3.eusc-de-east-1.amazonaws.eu:443"},
	    {"us-iso-east-1", "s3.us-iso-east-1.c2s.ic.gov:443"},
	    {"us-isob-east-1", "s3.us-isob-east-1.sc2s.sgov.gov:443"},
	    {"us-isof-south-1", "s3.us-isof-south-1.csp.hci.ic.gov:443"},
	    {"eu-isoe-west-1", "s3.eu-isoe-west-1.cloud.adc-e.uk:443"},
	    {"us-gov-west-1", "s3.us-gov-west-1.amazonaws.com:443"},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++)
		CU_ASSERT(strstr(describe("s3://b", NULL, cases[i][0]),
			      cases[i][1]) != NULL);
}

/* Returns the URL of STS for a bucket's endpoint and region, or the message. */
static const char *
default_sts(const char *url, const char *region, bool is_signed)
{
	static struct s3_endpoint sts;
	static struct error err;
	struct s3_endpoint endpoint = {0};
	struct s3_location at;

	sts = (struct s3_endpoint){0};
	snprintf(endpoint.url, sizeof(endpoint.url), "%s", url);
	return s3_location_parse("s3://b", &endpoint, region, &at, &err) ==
		    STATUS_OK &&
		s3_location_default_sts(&at, is_signed, &sts, &err) == STATUS_OK
	    ? sts.url
	    : err.text;
}

static void
sts_is_in_the_partition_of_the_bucket(void)
{
	CU_ASSERT_STRING_EQUAL(default_sts("", "eusc-de-east-1", true),
	    "https://sts.eusc-de-east-1.amazonaws.eu");
	CU_ASSERT_STRING_EQUAL(
	    default_sts("https://bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com",
		"eu-west-1", true),
	    "https://sts.eu-west-1.amazonaws.com");
	CU_ASSERT_STRING_EQUAL(
	    default_sts("https://s3.test", "eu-west-1", false),
	    "https://sts.eu-west-1.amazonaws.com");
}

static void
the_keys_of_another_server_do_not_go_to_aws(void)
{
	CU_ASSERT(strstr(default_sts("https://minio.test", "eu-west-1", true),
		      "set AWS_ENDPOINT_URL_STS") != NULL);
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
	    SUITE_CASE(each_partition_has_its_domain),
	    SUITE_CASE(sts_is_in_the_partition_of_the_bucket),
	    SUITE_CASE(the_keys_of_another_server_do_not_go_to_aws),
	    SUITE_CASE(an_endpoint_selects_path_style),
	    SUITE_CASE(a_rejected_value_is_named_but_not_quoted),
	};

	return suite_run("s3_location", cases, SUITE_COUNT(cases), argc, argv);
}
