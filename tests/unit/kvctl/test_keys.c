/* kvctl's operations on several keys at once. */
#include "tests/unit/kvctl/fixture.h"

static void
fill(struct fixture *fixture, const char *prefix, unsigned count)
{
	memory_server_stop(fixture->server);
	for (unsigned i = 0; i < count; i++) {
		char key[32];

		snprintf(key, sizeof(key), "%s%05u", prefix, i);
		memory_store_put(
		    fixture->store, slice_of_string(key), SLICE_EMPTY);
	}
	fixture->server = memory_server_start(fixture->store);
}

static void
run_several(struct fixture *fixture)
{
	RUN("put", "a", "one");
	RUN("put", "b", "tab\t");
	CU_ASSERT_EQUAL(RUN("get", "b", "a"), EXIT_DONE);
	EXPECT_OUT("b\ttab\\t\na\tone\n");
	CU_ASSERT_EQUAL(RUN("get", "a", "x\n", "b"), EXIT_NOT_FOUND);
	EXPECT_OUT("a\tone\nb\ttab\\t\n");
	CU_ASSERT_STRING_EQUAL(fixture->err, "kvctl: not found: x\\n\n");
	CU_ASSERT_EQUAL(RUN("get", "x", "a", "-o", "json"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(
	    strncmp(fixture->out, "{\"key\":\"a\",\"value\":\"one\",", 25), 0);
	CU_ASSERT_EQUAL(RUN("delete", "a", "x", "-o", "json"), EXIT_NOT_FOUND);
	EXPECT_OUT("{\"key\":\"a\",\"deleted\":true}\n"
		   "{\"key\":\"x\",\"deleted\":false}\n");
	RUN("put", "a", "one");
	CU_ASSERT_EQUAL(RUN("delete", "a", "b"), EXIT_DONE);
	EXPECT_OUT("");
	CU_ASSERT_EQUAL(RUN("get", "a", "b"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(RUN("get", "a", "", "--escaped"), EXIT_REFUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "\\q", "--escaped"), EXIT_MISUSED);
}

static void
several_keys_have_a_line_each(void)
{
	with_fixture(run_several);
}

/* Values that do not fit in one reply. */
static void
run_large(struct fixture *fixture)
{
	size_t size = 12u << 20;
	char *value = malloc(size);
	char key[] = "a";

	memset(value, 'v', size);
	for (; key[0] <= 'f'; key[0]++)
		CU_ASSERT_EQUAL(
		    run_with(fixture, slice_of(value, size), "put", key, NULL),
		    EXIT_DONE);
	free(value);
	CU_ASSERT_EQUAL(
	    RUN("get", "-o", "json", "a", "b", "c", "d", "e", "f", "x"),
	    EXIT_NOT_FOUND);
	CU_ASSERT_STRING_EQUAL(fixture->err, "kvctl: not found: x\n");
}

static void
values_that_do_not_fit_are_asked_for_again(void)
{
	with_fixture(run_large);
}

static void
run_sequence(struct fixture *fixture)
{
	char sequence[32];
	const char *place;

	RUN("put", "k", "1");
	RUN("get", "k", "-o", "json");
	place = strstr(fixture->out, "\"sequence\":");
	CU_ASSERT_PTR_NOT_NULL_FATAL(place);
	snprintf(sequence, sizeof(sequence), "%llu",
	    strtoull(place + strlen("\"sequence\":"), NULL, 10));
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "2", "--if-sequence", sequence), EXIT_DONE);
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "3", "--if-sequence", sequence), EXIT_REFUSED);
	CU_ASSERT_EQUAL(
	    RUN("delete", "k", "--if-sequence", sequence), EXIT_REFUSED);
	RUN("get", "k");
	EXPECT_OUT("2");
	CU_ASSERT_EQUAL(RUN("delete", "k", "--if-sequence", "x"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(
	    RUN("delete", "k", "l", "--if-sequence", sequence), EXIT_MISUSED);
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "4", "--if-absent", "--if-sequence", sequence),
	    EXIT_MISUSED);
}

static void
writes_may_depend_on_a_sequence(void)
{
	with_fixture(run_sequence);
}

static void
run_prefix(struct fixture *fixture)
{
	fill(fixture, "cart:", 5500);
	RUN("put", "dog", "stays");
	CU_ASSERT_EQUAL(
	    RUN("delete", "--prefix", "cart:", "--dry-run"), EXIT_DONE);
	EXPECT_OUT("5500 keys would be deleted\n");
	CU_ASSERT_EQUAL(RUN("delete", "--prefix", "cart:0000", "--dry-run",
			    "--yes", "-o", "json"),
	    EXIT_DONE);
	EXPECT_OUT("{\"would_delete\":10}\n");
	/* Without a terminal there is no prompt. */
	CU_ASSERT_EQUAL(RUN("delete", "--prefix", "cart:"), EXIT_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->err, "5500 keys begin with cart:; nothing"));
	CU_ASSERT_EQUAL(
	    RUN("delete", "--prefix", "cart:00001", "--yes"), EXIT_DONE);
	EXPECT_OUT("1 key deleted\n");
	CU_ASSERT_EQUAL(
	    RUN("delete", "--prefix=cart:", "--yes", "-o", "json"), EXIT_DONE);
	EXPECT_OUT("{\"deleted\":5499}\n");
	RUN("scan", "--keys");
	EXPECT_OUT("dog\n");
	CU_ASSERT_EQUAL(RUN("delete", "--prefix", "cart:"), EXIT_DONE);
	EXPECT_OUT("0 keys deleted\n");
}

static void
prefix_is_counted_and_deleted(void)
{
	with_fixture(run_prefix);
}

static void
run_guards(struct fixture *fixture)
{
	RUN("put", "k", "stays");
	CU_ASSERT_EQUAL(RUN("delete", "--prefix", "", "--yes"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->err, "an empty prefix matches all keys"));
	CU_ASSERT_EQUAL(RUN("delete"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("delete", "k", "--dry-run"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(
	    RUN("delete", "k", "--prefix", "k", "--yes"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("delete", "--if-sequence=1", "--prefix=k", "--yes"),
	    EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "k"), EXIT_DONE);
	memory_server_set_mode(fixture->server, MEMORY_SERVER_SILENT);
	CU_ASSERT_EQUAL(
	    RUN("delete", "--prefix", "k", "--yes", "--timeout", "50ms"),
	    EXIT_UNREACHABLE);
	EXPECT_OUT("");
}

static void
what_is_hardly_meant_deletes_nothing(void)
{
	with_fixture(run_guards);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(several_keys_have_a_line_each),
	    SUITE_CASE(values_that_do_not_fit_are_asked_for_again),
	    SUITE_CASE(writes_may_depend_on_a_sequence),
	    SUITE_CASE(prefix_is_counted_and_deleted),
	    SUITE_CASE(what_is_hardly_meant_deletes_nothing),
	};

	return suite_run("kvctl keys", cases, SUITE_COUNT(cases), argc, argv);
}
