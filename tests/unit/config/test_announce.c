#include "config/announce.h"

#include <string.h>

#include "tests/support/suite.h"

static void
ports_are_optional(void)
{
	static const struct {
		const char *text;
		struct announce expected;
	} cases[] = {
	    {"off", {"", 0, 0, 0, 0}},
	    {"kv-1.example.com", {"kv-1.example.com", 0, 0, 0, 0}},
	    {"10.0.0.1:6379", {"10.0.0.1", 6379, 0, 0, 0}},
	    {"h:1:65535", {"h", 1, 65535, 0, 0}},
	    {"[::1]", {"::1", 0, 0, 0, 0}},
	    {"[fd00::a]:6379:26379", {"fd00::a", 6379, 26379, 0, 0}},
	};
	struct announce out;
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		const struct announce *expected = &cases[i].expected;

		ASSERT_OK(announce_parse(cases[i].text, &out, &err), &err);
		CU_ASSERT_STRING_EQUAL(out.host, expected->host);
		CU_ASSERT_EQUAL(out.port, expected->port);
		CU_ASSERT_EQUAL(out.sentinel_port, expected->sentinel_port);
	}
}

static void
unusable_addresses_are_refused(void)
{
	char long_host[ADDRESS_HOST_BYTES_MAX + 1] = {0};
	const char *const texts[] = {"", ":6379", "0.0.0.0", "[::]:1", "::1",
	    "[::1", "[]", "[::1]6379", "a b", "a,b", "h:", "h:0", "h:65536",
	    "h:-1", "h:1:", "h::2", "h:1:2:3", "h:99999999999999999999999",
	    long_host};
	struct announce out;
	struct error err;

	memset(long_host, 'h', ADDRESS_HOST_BYTES_MAX);
	for (size_t i = 0; i < SUITE_COUNT(texts); i++)
		CU_ASSERT_EQUAL(
		    announce_parse(texts[i], &out, &err), STATUS_INVALID);
}

static void
a_shard_announces_three_ports(void)
{
	struct announce out;
	struct error err;

	ASSERT_OK(announce_parse_shard("h:1:2:3", &out, &err), &err);
	CU_ASSERT_EQUAL(out.port, 1);
	CU_ASSERT_EQUAL(out.cluster_port, 2);
	CU_ASSERT_EQUAL(out.http_port, 3);
	CU_ASSERT_EQUAL(
	    announce_parse_shard("h:1:2:3:4", &out, &err), STATUS_INVALID);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(ports_are_optional),
	    SUITE_CASE(unusable_addresses_are_refused),
	    SUITE_CASE(a_shard_announces_three_ports),
	};

	return suite_run("announce", cases, SUITE_COUNT(cases), argc, argv);
}
