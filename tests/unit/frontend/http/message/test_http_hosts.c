#include "frontend/http/message/http_hosts.h"
#include "tests/support/suite.h"

static void
expect(const struct http_hosts *hosts, const char *field, bool is_ours)
{
	bool got = http_hosts_has(hosts, slice_of_string(field));

	if (got != is_ours)
		fprintf(stderr, "Host: %s is %s\n", field,
		    got ? "ours" : "not ours");
	CU_ASSERT_EQUAL(got, is_ours);
}

static void
host_answers_to_its_addresses_and_names(void)
{
	static const char *const ours[] = {"localhost", "localhost:8080",
	    "LocalHost.", "localhost.:8080", "127.0.0.1", "127.0.0.1:8080",
	    "192.0.2.7", "[::1]", "[::1]:8080", "[2001:DB8::7]:80", "kv1",
	    "kv1:8080", "KV1.Example.com", "kv1.example.com.:80", ""};
	static const char *const others[] = {"example.com", "evil.example:8080",
	    "localhost.evil.example", "127.0.0.1.evil.example",
	    "kv1.evil.example", "kv", "kv12", "[evil.example]",
	    "127.0.0.1@evil.example", "localhost evil", "none"};
	struct http_hosts *hosts = http_hosts_create("", "kv1.example.com");

	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
		expect(hosts, ours[i], true);
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		expect(hosts, others[i], false);
	http_hosts_close(hosts);
}

static void
names_are_added_as_people_write_them(void)
{
	struct http_hosts *hosts = http_hosts_create(
	    " kv.example.com:443,Store.example.com.  other ,, ", "kv1");

	expect(hosts, "kv.example.com", true);
	expect(hosts, "kv.example.com:8443", true);
	expect(hosts, "store.example.com", true);
	expect(hosts, "other", true);
	expect(hosts, "example.com", false);
	expect(hosts, "a.other", false);
	http_hosts_close(hosts);
}

static void
what_is_no_name_is_not_ours(void)
{
	struct http_hosts *hosts = http_hosts_create("", "kv1");
	char longest[HTTP_HOST_BYTES_MAX + 2];

	memset(longest, 'a', sizeof(longest));
	CU_ASSERT_FALSE(
	    http_hosts_has(hosts, slice_of(longest, sizeof(longest))));
	CU_ASSERT_FALSE(http_hosts_has(hosts, slice_of("kv1\0x", 5)));
	http_hosts_close(hosts);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(host_answers_to_its_addresses_and_names),
	    SUITE_CASE(names_are_added_as_people_write_them),
	    SUITE_CASE(what_is_no_name_is_not_ours),
	};

	return suite_run("http_hosts", cases, SUITE_COUNT(cases), argc, argv);
}
