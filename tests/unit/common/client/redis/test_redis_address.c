#include <stdio.h>
#include <string.h>

#include "common/client/redis/redis_address.h"
#include "tests/support/suite.h"

static const char *
text_of(const struct buffer *part)
{
	return buffer_size(part) > 0 ? (const char *)buffer_slice(part).data
				     : "";
}

static void
a_url_says_where_and_as_whom(void)
{
	static const struct {
		const char *url;
		const char *endpoint;
		const char *user;
		const char *password;
		int database;
		bool is_tls;
	} rows[] = {
	    {"redis://db1", "db1:6379", "", "", -1, false},
	    {"redis://db1:7000/", "db1:7000", "", "", -1, false},
	    {"rediss://db1/3", "db1:6379", "", "", 3, true},
	    {"redis://secret@db1", "db1:6379", "", "secret", -1, false},
	    {"redis://:secret@db1", "db1:6379", "", "secret", -1, false},
	    {"REDIS://app:@db1", "db1:6379", "app", "", -1, false},
	    {"redis://app:a%40b%2Fc%25@db1:1/0", "db1:1", "app", "a@b/c%", 0,
		false},
	    {"redis://app:a@b:c@db1", "db1:6379", "app", "a@b:c", -1, false},
	    {"redis://[::1]", "[::1]:6379", "", "", -1, false},
	    {"redis://[::1]:7000/15", "[::1]:7000", "", "", 15, false},
	    {"unix:///run/a@b.sock", "/run/a@b.sock", "", "", -1, false},
	    {"unix://app:a@/r.sock?db=2", "/r.sock", "app", "a", 2, false},
	    {"redis+sentinel://s1,s2:1/shop", "shop@s1:26379", "", "", -1,
		false},
	    {"rediss+sentinel://a@[::1]:5/shop/3", "shop@[::1]:5", "", "a", 3,
		true},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct redis_address address;
		struct error err;

		CU_ASSERT_TRUE(redis_address_is_url(rows[i].url));
		ASSERT_OK(
		    redis_address_parse(rows[i].url, &address, &err), &err);
		CU_ASSERT_STRING_EQUAL(address.endpoint, rows[i].endpoint);
		CU_ASSERT_STRING_EQUAL(text_of(&address.user), rows[i].user);
		CU_ASSERT_STRING_EQUAL(
		    text_of(&address.password), rows[i].password);
		CU_ASSERT_EQUAL(address.database, rows[i].database);
		CU_ASSERT_EQUAL(address.is_tls, rows[i].is_tls);
		redis_address_deinit(&address);
	}
}

static void
a_wrong_url_is_told_without_its_password(void)
{
	static const char *const urls[] = {"redis://", "redis:///0",
	    "redis://app:secret@", "redis://app:secret@db1/x",
	    "redis://app:secret@db1/-1", "redis://app:secret@db1?db=1",
	    "redis://app:secret%4@db1", "redis://app:secret%00@db1",
	    "unix://secret@r.sock", "redis+sentinel://secret@s1",
	    "redis+sentinel://secret@s1,/shop"};

	for (size_t i = 0; i < sizeof(urls) / sizeof(urls[0]); i++) {
		struct redis_address address;
		struct error err;

		CU_ASSERT_EQUAL(redis_address_parse(urls[i], &address, &err),
		    STATUS_INVALID);
		CU_ASSERT_PTR_NULL(strstr(err.text, "secret"));
	}
	CU_ASSERT_FALSE(redis_address_is_url("redis.txt"));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_url_says_where_and_as_whom),
	    SUITE_CASE(a_wrong_url_is_told_without_its_password),
	};

	return suite_run(
	    "redis_address", cases, SUITE_COUNT(cases), argc, argv);
}
