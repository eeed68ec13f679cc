/* These functions only decode text. No case connects to anything. */
#include <string.h>

#include "kvctl/backup/s3/s3_issuers.h"
#include "kvctl/backup/s3/s3_server.h"
#include "tests/support/suite.h"

static struct s3_server
server_at(const char *url)
{
	struct s3_server server;
	struct slice path;

	CU_ASSERT_FATAL(s3_server_parse(slice_of_string(url), &server, &path));
	return server;
}

static void
no_proxy_has_domains_ports_and_networks(void)
{
	static const struct {
		const char *url;
		const char *list;
		bool is_listed;
	} rows[] = {
	    {"http://a.test", "*", true},
	    {"http://a.test", "b.test, A.TEST", true},
	    {"http://b.a.test", "a.test", true},
	    {"http://b.a.test", ".a.test", true},
	    {"http://b.a.test", "*.a.test", true},
	    {"http://ba.test", "a.test", false},
	    {"http://a.test", ",, .", false},
	    {"https://a.test", "a.test:443", true},
	    {"https://a.test:9000", "a.test:443", false},
	    {"http://192.0.2.9", "192.0.2.0/28", true},
	    {"http://192.0.2.17", "192.0.2.0/28", false},
	    {"http://192.0.2.9", "2.9", false},
	    {"http://192.0.2.9:81", "192.0.2.9:81", true},
	    {"http://[::1]:81", "::1", true},
	    {"http://[::1]:81", "[::1]:81", true},
	    {"http://[2001:db8::1]", "2001:db8::/32", true},
	    {"http://[2001:db8::1]", "0.0.0.0/0", false},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct s3_server server = server_at(rows[i].url);

		CU_ASSERT_EQUAL(s3_server_is_listed(&server, rows[i].list),
		    rows[i].is_listed);
	}
}

static void
a_proxy_may_have_a_login(void)
{
	static const char *const rows[][3] = {
	    {"p.test", "p.test:80", ""},
	    {"http://[::1]:3128/\n", "[::1]:3128", ""},
	    {"http://u:a%3Ab@c@p.test:1", "p.test:1", "dTphOmJAYw=="},
	    {"u@p.test:1", "p.test:1", "dTo="},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct s3_server server = {0};
		struct error err;

		CU_ASSERT_EQUAL(
		    s3_server_set_proxy(&server, rows[i][0], &err), STATUS_OK);
		CU_ASSERT_STRING_EQUAL(server.proxy, rows[i][1]);
		CU_ASSERT_STRING_EQUAL(server.proxy_login, rows[i][2]);
	}
}

static void
another_kind_of_proxy_is_refused_without_its_password(void)
{
	static const char *const urls[] = {"socks5://u:hunter@p.test",
	    "https://u:hunter@p.test", "http://u:hunter@p.test:x"};

	for (size_t i = 0; i < SUITE_COUNT(urls); i++) {
		struct s3_server server = {0};
		struct error err;

		CU_ASSERT_EQUAL_FATAL(
		    s3_server_set_proxy(&server, urls[i], &err),
		    STATUS_INVALID);
		CU_ASSERT(strstr(err.text, "hunter") == NULL);
	}
}

static bool
is_agent(const char *url)
{
	struct s3_server server = server_at(url);

	return s3_issuers_is_container_agent(&server);
}

static void
a_token_travels_unencrypted_only_to_a_local_agent(void)
{
	CU_ASSERT(is_agent("http://127.0.0.2:81/a"));
	CU_ASSERT(is_agent("http://localhost"));
	CU_ASSERT(is_agent("https://a.test"));
	CU_ASSERT(!is_agent("http://a.test"));
	CU_ASSERT(!is_agent("http://192.0.2.1"));
	CU_ASSERT(!is_agent("http://127.0.0.1.a.test"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(no_proxy_has_domains_ports_and_networks),
	    SUITE_CASE(a_proxy_may_have_a_login),
	    SUITE_CASE(another_kind_of_proxy_is_refused_without_its_password),
	    SUITE_CASE(a_token_travels_unencrypted_only_to_a_local_agent),
	};

	return suite_run("s3_server", cases, SUITE_COUNT(cases), argc, argv);
}
