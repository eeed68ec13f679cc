#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/ipc/ipc_server.h"
#include "common/loop/loop.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/verbs.h"
#include "tests/support/suite.h"
#include "tests/unit/kvctl/fixture.h"

static void
run_put_get_delete(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("put", "mykey", "myvalue"), EXIT_DONE);
	EXPECT_OUT("");
	CU_ASSERT_EQUAL(RUN("get", "mykey"), EXIT_DONE);
	EXPECT_OUT("myvalue");
	CU_ASSERT_EQUAL(RUN("get", "mykey", "-o", "json"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->out, "{\"key\":\"mykey\",\"value\":\"myvalue\","));
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "\"ttl_ms\":null}\n"));
	CU_ASSERT_EQUAL(RUN("delete", "mykey"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("delete", "mykey"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(RUN("delete", "mykey", "-o", "json"), EXIT_NOT_FOUND);
	EXPECT_OUT("{\"deleted\":false}\n");
	CU_ASSERT_EQUAL(RUN("get", "mykey"), EXIT_NOT_FOUND);
	EXPECT_OUT("");
}

static void
put_get_and_delete(void)
{
	with_fixture(run_put_get_delete);
}

static void
run_negative(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("put", "k", "-5"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("get", "k"), EXIT_DONE);
	EXPECT_OUT("-5");
	CU_ASSERT_EQUAL(RUN("ttl", "k", "-1"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "use never for a key"));
}

static void
negative_numbers_are_no_options(void)
{
	with_fixture(run_negative);
}

static void
run_binary(struct fixture *fixture)
{
	static const char bytes[] = "\0\xff\n\r\t binary";
	struct slice value = slice_of(bytes, sizeof(bytes));

	CU_ASSERT_EQUAL(run_with(fixture, value, "put", "k", NULL), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("get", "k"), EXIT_DONE);
	CU_ASSERT_TRUE(
	    slice_equal(slice_of(fixture->out, fixture->out_bytes), value));
	CU_ASSERT_EQUAL(run_with(fixture, value, "put", "-o", "json", "--",
			    "-k", "-", NULL),
	    EXIT_DONE);
	CU_ASSERT_EQUAL(strncmp(fixture->out, "{\"sequence\":", 12), 0);
	CU_ASSERT_EQUAL(RUN("-o=json", "get", "--", "-k"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->out, "\"value_b64\":\"AP8KDQkgYmluYXJ5AA==\""));
}

static void
values_pass_through_byte_for_byte(void)
{
	with_fixture(run_binary);
}

/* As in `while read -r key value; do kvctl put $key $value; done < FILE`. */
static void
run_loop(struct fixture *fixture)
{
	struct slice input = slice_of_string("a\nb 2\nc 3\n");

	fixture->read_bytes = 2;
	CU_ASSERT_EQUAL(
	    run_with(fixture, input, "put", "a", NULL), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "quote \"$VALUE\""));
	CU_ASSERT_EQUAL(RUN("get", "a"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(
	    run_with(fixture, input, "put", "a", "", NULL), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("get", "a"), EXIT_DONE);
	EXPECT_OUT("");
	CU_ASSERT_EQUAL(
	    run_with(fixture, input, "put", "rest", "-", NULL), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("get", "rest"), EXIT_DONE);
	EXPECT_OUT("b 2\nc 3\n");
	/* At the end of the file there is nothing to be taken by mistake. */
	fixture->read_bytes = (off_t)input.size;
	CU_ASSERT_EQUAL(run_with(fixture, input, "put", "c", NULL), EXIT_DONE);
	fixture->read_bytes = 0;
	CU_ASSERT_EQUAL(
	    run_with(fixture, input, "put", "file", NULL), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("get", "file"), EXIT_DONE);
	EXPECT_OUT("a\nb 2\nc 3\n");
}

static void
input_of_a_loop_is_no_value(void)
{
	with_fixture(run_loop);
}

static void
run_windows(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("put", "k\r", "v"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->err, "\"k\" ends in a carriage return"));
	CU_ASSERT_EQUAL(RUN("get", "\ufeffk"), EXIT_NOT_FOUND);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "a byte-order mark"));
	CU_ASSERT_EQUAL(RUN("get", "k\\r", "--escaped"), EXIT_DONE);
	EXPECT_OUT("v");
	CU_ASSERT_STRING_EQUAL(fixture->err, "");
}

static void
words_of_windows_files_are_noted(void)
{
	with_fixture(run_windows);
}

static void
run_large_value(struct fixture *fixture)
{
	size_t size = VALUE_BYTES_MAX + 1;
	char *bytes = calloc(1, size);

	CU_ASSERT_EQUAL(
	    run_with(fixture, slice_of(bytes, size), "put", "k", NULL),
	    EXIT_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->err, "the limit of 16777216 bytes"));
	free(bytes);
}

static void
limit_of_a_value_is_the_one_that_is_named(void)
{
	with_fixture(run_large_value);
}

static void
run_ttl(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("put", "k", "v", "--ttl", "90"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("ttl", "k"), EXIT_DONE);
	EXPECT_OUT("90.000\n");
	CU_ASSERT_EQUAL(RUN("ttl", "k", "1m500ms"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("ttl", "k"), EXIT_DONE);
	EXPECT_OUT("60.500\n");
	CU_ASSERT_EQUAL(RUN("ttl", "k", "59.250", "--timeout", "9"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("ttl", "k"), EXIT_DONE);
	EXPECT_OUT("59.250\n");
	CU_ASSERT_EQUAL(RUN("ttl", "k", "never"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("ttl", "k", "never"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("ttl", "k"), EXIT_DONE);
	EXPECT_OUT("never\n");
	CU_ASSERT_EQUAL(RUN("ttl", "x"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(RUN("ttl", "x", "5s"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(RUN("ttl", "x", "never"), EXIT_NOT_FOUND);
	CU_ASSERT_EQUAL(RUN("ttl", "k", "0"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("ttl", "k", "-1"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("ttl", "k", "soon"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("ttl", "k", "99999999999999999999"), EXIT_MISUSED);
}

static void
times_to_live(void)
{
	with_fixture(run_ttl);
}

static void
run_conditions(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("put", "k", "v", "--if-present"), EXIT_REFUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "condition"));
	CU_ASSERT_EQUAL(RUN("put", "k", "v", "--if-absent"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("put", "k", "v", "--if-absent"), EXIT_REFUSED);
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "v", "--if-absent", "--if-present"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("put", "", "v"), EXIT_REFUSED);
}

static void
conditions_and_limits_refuse(void)
{
	with_fixture(run_conditions);
}

static void
run_scan(struct fixture *fixture)
{
	RUN("put", "a1", "one");
	RUN("put", "a2", "tab\tline\nback\\\x01");
	RUN("put", "b\xff", "\xc3\xa4");
	CU_ASSERT_EQUAL(RUN("scan"), EXIT_DONE);
	EXPECT_OUT("a1\tone\na2\ttab\\tline\\nback\\\\\\x01\n"
		   "b\\xff\t\xc3\xa4\n");
	CU_ASSERT_EQUAL(RUN("scan", "--prefix", "a", "--keys"), EXIT_DONE);
	EXPECT_OUT("a1\na2\n");
	CU_ASSERT_EQUAL(RUN("scan", "b", "--keys"), EXIT_DONE);
	EXPECT_OUT("b\\xff\n");
	CU_ASSERT_EQUAL(RUN("scan", "--reverse", "--keys"), EXIT_DONE);
	EXPECT_OUT("b\\xff\na2\na1\n");
	CU_ASSERT_EQUAL(
	    RUN("scan", "a", "--reverse", "--keys", "--limit=1"), EXIT_DONE);
	EXPECT_OUT("a2\n");
	CU_ASSERT_EQUAL(RUN("scan", "b", "--prefix=b"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("scan", "--start=a2", "--end=b"), EXIT_DONE);
	EXPECT_OUT("a2\ttab\\tline\\nback\\\\\\x01\n");
	CU_ASSERT_EQUAL(
	    RUN("scan", "--limit", "1", "--keys", "-o", "json"), EXIT_DONE);
	CU_ASSERT_EQUAL(strncmp(fixture->out, "{\"key\":\"a1\",", 12), 0);
	CU_ASSERT_EQUAL(RUN("scan", "--start=b", "-o", "json"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "\"key_b64\":\"Yv8=\""));
	CU_ASSERT_EQUAL(RUN("scan", "--limit", "0"), EXIT_DONE);
	EXPECT_OUT("");
	CU_ASSERT_EQUAL(RUN("scan", "--limit", "x"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("scan", "--prefix", "a", "--end", "a"), EXIT_DONE);
	EXPECT_OUT("");
}

static void
scans_list_what_is_there(void)
{
	with_fixture(run_scan);
}

/* Many pages, each of a thousand at most. */
static void
run_long_scan(struct fixture *fixture)
{
	unsigned lines = 0;

	memory_server_stop(fixture->server);
	for (unsigned i = 0; i < 2500; i++) {
		char key[16];

		snprintf(key, sizeof(key), "%05u", i);
		memory_store_put(
		    fixture->store, slice_of_string(key), SLICE_EMPTY);
	}
	fixture->server = memory_server_start(fixture->store);
	CU_ASSERT_EQUAL(RUN("scan", "--keys"), EXIT_DONE);
	for (size_t i = 0; i < fixture->out_bytes; i++)
		lines += fixture->out[i] == '\n';
	CU_ASSERT_EQUAL(lines, 2500);
	CU_ASSERT_EQUAL(RUN("scan", "--keys", "--limit=1500"), EXIT_DONE);
	CU_ASSERT_EQUAL(fixture->out_bytes, 1500 * 6);
	CU_ASSERT_EQUAL(RUN("scan", "--keys", "--reverse"), EXIT_DONE);
	CU_ASSERT_EQUAL(fixture->out_bytes, 2500 * 6);
	CU_ASSERT_EQUAL(strncmp(fixture->out + 1000 * 6, "01499\n", 6), 0);
	/* Each page but the first finds that the connection has ended. */
	memory_server_set_mode(fixture->server, MEMORY_SERVER_RESTARTS);
	CU_ASSERT_EQUAL(RUN("scan", "--keys"), EXIT_DONE);
	CU_ASSERT_EQUAL(fixture->out_bytes, 2500 * 6);
	CU_ASSERT_EQUAL(strncmp(fixture->out + 1000 * 6, "01000\n", 6), 0);
}

static void
long_scans_go_over_many_pages(void)
{
	with_fixture(run_long_scan);
}

static void
run_lost(struct fixture *fixture)
{
	memory_server_set_mode(fixture->server, MEMORY_SERVER_SILENT);
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "v", "--timeout", "50ms"), EXIT_OUTCOME_UNKNOWN);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "outcome is unknown"));
	CU_ASSERT_EQUAL(RUN("get", "k", "--timeout", "50ms"), EXIT_UNREACHABLE);
	memory_server_set_mode(fixture->server, MEMORY_SERVER_HANGS_UP);
	CU_ASSERT_EQUAL(RUN("put", "k", "v"), EXIT_OUTCOME_UNKNOWN);
	CU_ASSERT_EQUAL(RUN("scan"), EXIT_UNREACHABLE);
}

static void
lost_answers_have_their_codes(void)
{
	with_fixture(run_lost);
}

static void
nobody_at_the_endpoint_is_unreachable(void)
{
	char *argv[] = {"kvctl", "--endpoint=127.0.0.1:1", "get", "k", NULL};
	char *wrong[] = {"kvctl", "--endpoint=node1:port", "get", "k", NULL};

	CU_ASSERT_EQUAL(kvctl_run(4, argv), EXIT_UNREACHABLE);
	CU_ASSERT_EQUAL(kvctl_run(4, wrong), EXIT_MISUSED);
}

static void
run_endpoints(struct fixture *fixture)
{
	const char *own = memory_server_endpoint(fixture->server);
	static const char *const forms[] = {
	    "127.0.0.1:1,%s", "127.0.0.1:1, %s,", "127.0.0.1:1 %s", " %s"};
	char endpoints[128];

	for (size_t i = 0; i < SUITE_COUNT(forms); i++) {
		snprintf(endpoints, sizeof(endpoints), forms[i], own);
		CU_ASSERT_EQUAL(
		    RUN("put", "k", "v", "--endpoint", endpoints), EXIT_DONE);
	}
	CU_ASSERT_EQUAL(RUN("get", "k", "--endpoint", " "), EXIT_MISUSED);
}

static void
several_endpoints_have_commas_or_blanks_between(void)
{
	with_fixture(run_endpoints);
}

static void
run_misuse(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("frobnicate"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("ttl", "a", "5s", "b"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "--nonsense"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "--ttl", "5s"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "-o", "xml"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "-o"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "--keys=1"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("get", "a", "--timeout", "x"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("worker"), EXIT_MISUSED);
	CU_ASSERT_EQUAL(RUN("--version"), EXIT_DONE);
	CU_ASSERT_EQUAL(RUN("--help"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "kvctl get greeting"));
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "outcome unknown"));
	CU_ASSERT_EQUAL(RUN("put", "-h"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "Example: kvctl put"));
}

static void
wrong_command_lines_are_refused(void)
{
	with_fixture(run_misuse);
}

/* Words of other tools, slips, and what is only the beginning of a verb. */
static void
run_unknown(struct fixture *fixture)
{
	static const struct {
		const char *words[2];
		const char *answer;
	} rows[] = {
	    {{"del", "k"}, "unknown verb del; did you mean kvctl delete?"},
	    {{"set", "k"}, "did you mean kvctl put?"},
	    {{"GET", "k"}, "did you mean kvctl get?"},
	    {{"get", "--prefix=a"}, "use kvctl scan PREFIX"},
	    {{"get", "--host=a"}, "did you mean --endpoint?"},
	    {{"scan", "--limt=2"}, "did you mean --limit?"},
	    {{"delete", "--prefix"}, "as in --prefix session:"},
	    {{"sacn", NULL}, "did you mean kvctl scan?"},
	    {{"restore", "b"}, "did you mean kvctl backup restore?"},
	    {{"flushdb", "--db=3"},
		"did you mean kvctl command flushdb --db 3"},
	    {{"delete", "--prefix="}, "run: kvctl command FLUSHDB"},
	    {{"stop", NULL}, "did you mean systemctl stop kvstore?"},
	    {{"frobnicate", NULL},
		"unknown verb frobnicate; kvctl help lists all"},
	    {{"user", "lst"}, "did you mean kvctl user list?"},
	    {{"user", "create"}, "did you mean kvctl user add?"},
	    {{"cluster", "remov"}, "did you mean kvctl cluster remove?"},
	    {{"backup", "frobnicate"}, "backup create DIR"},
	    {{"user", NULL}, "user add NAME"},
	    {{"scan", "--ttl=1"}, "no option --ttl; see kvctl scan --help"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		CU_ASSERT_EQUAL(
		    RUN(rows[i].words[0], rows[i].words[1]), EXIT_MISUSED);
		CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, rows[i].answer));
	}
	CU_ASSERT_EQUAL(RUN("backup", "--help"), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "backup create DIR"));
	CU_ASSERT_PTR_NULL(strstr(fixture->out, "user add"));
}

static void
what_is_no_verb_is_answered_by_one(void)
{
	with_fixture(run_unknown);
}

static void
run_wrong_counts(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(RUN("put", "k", "a", "b"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->err, "quote an argument that contains spaces"));
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "Usage: kvctl put KEY"));
	CU_ASSERT_EQUAL(RUN("put", "k", "a", "EX", "60"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "--ttl 60, not EX 60"));
	CU_ASSERT_EQUAL(RUN("put", "k", "a", "px", "60"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "--ttl 60ms, not px 60"));
	CU_ASSERT_EQUAL(RUN("get"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "too few arguments"));
	CU_ASSERT_EQUAL(
	    run_with(fixture, SLICE_EMPTY, (char *)NULL), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "put KEY [VALUE]"));
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "kvctl help"));
	CU_ASSERT_PTR_NULL(strstr(fixture->err, "backup create"));
	CU_ASSERT_EQUAL(RUN("top", "5"), EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "takes only options"));
}

static void
too_many_words_are_answered_by_the_usage(void)
{
	with_fixture(run_wrong_counts);
}

/* Whether no line is wider than a terminal, but for examples. */
static bool
fits_a_terminal(const char *text)
{
	while (*text != '\0') {
		size_t size = strcspn(text, "\n");

		if (size > 80 && strstr(text, "kvctl ") != text + 30) {
			fprintf(stderr, "too wide: %.*s\n", (int)size, text);
			return false;
		}
		text += size + (text[size] == '\n');
	}
	return true;
}

static void
run_help(struct fixture *fixture)
{
	const struct verb *verb;

	for (size_t i = 0; (verb = verb_at(i)) != NULL; i++) {
		if (verb->words[1] != NULL)
			RUN("--help", verb->words[0], verb->words[1]);
		else
			RUN("--help", verb->words[0]);
		CU_ASSERT(fits_a_terminal(fixture->out));
	}
	RUN("--help");
	CU_ASSERT(fits_a_terminal(fixture->out));
	/* A long name stands alone, and all that is said in one column. */
	RUN("--help", "put");
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out,
	    "\n  --if-present   only if the key exists\n"
	    "  --if-sequence N\n                 only if the key has not"));
}

static void
each_help_fits_a_terminal(void)
{
	with_fixture(run_help);
}

static void
run_headings(struct fixture *fixture)
{
	RUN("--help");
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out,
	    "kvctl scan\n\nRead and write data:\n  put KEY [VALUE] "));
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->out, "\n\nInspect a node:\n  status "));
}

static void
help_lists_the_verbs_by_task(void)
{
	with_fixture(run_headings);
}

/* A supervisor that answers one request, with this line. */
struct supervisor {
	int fd;
	const char *answer;
	char asked[256];
	pthread_t thread;
};

static void *
supervise(void *context)
{
	struct supervisor *supervisor = context;
	int fd = accept(supervisor->fd, NULL, NULL);
	ssize_t size =
	    read(fd, supervisor->asked, sizeof(supervisor->asked) - 1);

	supervisor->asked[size > 0 ? size : 0] = '\0';
	CHECK(write(fd, supervisor->answer, strlen(supervisor->answer)) ==
	    (ssize_t)strlen(supervisor->answer));
	close(fd);
	return NULL;
}

static void
supervisor_start(struct supervisor *supervisor, const struct scratch *scratch,
    const char *answer)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	FILE *note = fopen(scratch_path(scratch, "runtime"), "w");

	fprintf(note, "%s\n", scratch->path);
	fclose(note);
	snprintf(address.sun_path, sizeof(address.sun_path), "%s",
	    scratch_path(scratch, "control.sock"));
	unlink(address.sun_path);
	supervisor->answer = answer;
	supervisor->fd = socket(AF_UNIX, SOCK_STREAM, 0);
	CU_ASSERT_EQUAL_FATAL(
	    bind(supervisor->fd, (struct sockaddr *)&address, sizeof(address)),
	    0);
	CU_ASSERT_EQUAL_FATAL(listen(supervisor->fd, 1), 0);
	pthread_create(&supervisor->thread, NULL, supervise, supervisor);
}

static void
supervisor_stop(struct supervisor *supervisor)
{
	pthread_join(supervisor->thread, NULL);
	close(supervisor->fd);
}

#define WORKERS                                                             \
	"\"workers\":[{\"name\":\"storaged-0\",\"role\":\"storaged\","      \
	"\"state\":\"ready\",\"pid\":72,\"restarts\":3,\"uptime_ms\":5500," \
	"\"last_exit\":\"signal 9 (Killed)\"}]"

static void
run_node(struct fixture *fixture)
{
	struct supervisor supervisor;
	char *directory = fixture->scratch.path;

	supervisor_start(
	    &supervisor, &fixture->scratch, "{\"ok\":true," WORKERS "}\n");
	CU_ASSERT_EQUAL(
	    RUN("worker", "list", "--data-dir", directory), EXIT_DONE);
	supervisor_stop(&supervisor);
	CU_ASSERT_STRING_EQUAL(supervisor.asked, "status\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out,
	    "storaged-0     ready            72         3       5.5s  signal 9 "
	    "(Killed)\n"));

	supervisor_start(&supervisor, &fixture->scratch,
	    "{\"ok\":true,\"version\":\"1\",\"state\":\"ready\",\"uptime_ms\":"
	    "1000,\"node_id\":\"a\",\"data_dir\":\"/d\",\"runtime_dir\":\"/r\","
	    "\"listeners\":[{\"role\":\"http\",\"address\":\"[::]:8080\"}]"
	    "," WORKERS "}\n");
	CU_ASSERT_EQUAL(RUN("status", "--data-dir", directory), EXIT_DONE);
	supervisor_stop(&supervisor);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->out, "[::]:8080"));
}

static void
questions_to_the_node(void)
{
	with_fixture(run_node);
}

/* Where nothing else is said, the default would be meant. */
static void
run_which_node(struct fixture *fixture)
{
	struct supervisor supervisor;
	char *directory = fixture->scratch.path;
	char answer[256];

	CU_ASSERT_EQUAL(RUN("put", "here", "yes"), EXIT_DONE);
	snprintf(answer, sizeof(answer),
	    "{\"ok\":true,\"listeners\":[{\"role\":\"http\",\"address\":"
	    "\"127.0.0.1:1\"},{\"role\":\"tcp\",\"address\":\"%s\"}]}\n",
	    memory_server_endpoint(fixture->server));
	supervisor_start(&supervisor, &fixture->scratch, answer);
	CU_ASSERT_EQUAL(RUN("get", "here", "--data-dir", directory), EXIT_DONE);
	supervisor_stop(&supervisor);
	EXPECT_OUT("yes");
	supervisor_start(
	    &supervisor, &fixture->scratch, "{\"ok\":true,\"listeners\":[]}\n");
	CU_ASSERT_EQUAL(
	    RUN("get", "here", "--data-dir", directory), EXIT_UNREACHABLE);
	supervisor_stop(&supervisor);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "-tcp-addr is off"));
	CU_ASSERT_EQUAL(RUN("get", "here", "--data-dir", directory,
			    "--endpoint", "127.0.0.1:1"),
	    EXIT_MISUSED);
	CU_ASSERT_EQUAL(
	    RUN("worker", "restart", "http-0", "--endpoint", "127.0.0.1:1"),
	    EXIT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(
	    strstr(fixture->err, "select the local node with --data-dir"));
	CU_ASSERT_EQUAL(RUN("db", "check", directory, "--data-dir", directory),
	    EXIT_MISUSED);
}

static void
the_node_that_is_named_is_meant(void)
{
	with_fixture(run_which_node);
}

static void
leave(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	loop_stop(context);
}

/* A write sink that ends when it has heard a question. */
static void *
hear_and_leave(void *context)
{
	struct loop *loop = loop_create();
	struct ipc_server_options options = {
	    .path = context, .on_request = leave, .context = loop};
	struct ipc_server *server;
	struct error err;

	CHECK(ipc_server_create(loop, &options, &server, &err) == STATUS_OK);
	loop_run(loop);
	ipc_server_close(server);
	loop_close(loop);
	return NULL;
}

/* What was asked for may have been begun, though nobody is there any more. */
static void
run_lost_sink(struct fixture *fixture)
{
	char *directory = fixture->scratch.path;
	char sink[PATH_BYTES_MAX];
	char store[PATH_BYTES_MAX];
	char note[PATH_BYTES_MAX];
	struct buffer line = {0};
	pthread_t thread;
	struct error err;

	path_join(note, directory, "runtime");
	path_join(sink, directory, "sink-0.sock");
	path_join(store, directory, "storaged-0.sock");
	buffer_printf(&line, "%s\n", directory);
	ASSERT_OK(
	    file_replace(file_system_real(), note, buffer_slice(&line), &err),
	    &err);
	ASSERT_OK(
	    file_replace(file_system_real(), store, SLICE_EMPTY, &err), &err);
	CU_ASSERT_EQUAL_FATAL(
	    pthread_create(&thread, NULL, hear_and_leave, sink), 0);
	while (!path_exists(sink))
		usleep(1000);
	CU_ASSERT_EQUAL(RUN("cluster", "remove", "node2", "--data-dir",
			    directory, "--timeout", "1s"),
	    EXIT_OUTCOME_UNKNOWN);
	pthread_join(thread, NULL);
	buffer_deinit(&line);
}

static void
change_that_went_out_is_in_doubt(void)
{
	with_fixture(run_lost_sink);
}

static void
run_node_failures(struct fixture *fixture)
{
	struct supervisor supervisor;
	char *directory = fixture->scratch.path;

	CU_ASSERT_EQUAL(
	    RUN("status", "--data-dir", directory), EXIT_UNREACHABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "no node has run in"));
	supervisor_start(&supervisor, &fixture->scratch,
	    "{\"ok\":false,\"error\":\"there is no worker x\"}\n");
	CU_ASSERT_EQUAL(RUN("worker", "restart", "x", "--data-dir", directory),
	    EXIT_REFUSED);
	supervisor_stop(&supervisor);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "no worker x"));
	CU_ASSERT_EQUAL(
	    RUN("status", "--data-dir", directory), EXIT_UNREACHABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "is it running?"));
	supervisor_start(&supervisor, &fixture->scratch, "{\"ok\":");
	CU_ASSERT_EQUAL(RUN("worker", "restart", "x", "--data-dir", directory),
	    EXIT_OUTCOME_UNKNOWN);
	supervisor_stop(&supervisor);
	CU_ASSERT_EQUAL(
	    RUN("worker", "restart", "a b", "--data-dir", directory),
	    EXIT_REFUSED);
}

static void
questions_that_the_node_does_not_answer(void)
{
	with_fixture(run_node_failures);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(put_get_and_delete),
	    SUITE_CASE(negative_numbers_are_no_options),
	    SUITE_CASE(values_pass_through_byte_for_byte),
	    SUITE_CASE(input_of_a_loop_is_no_value),
	    SUITE_CASE(words_of_windows_files_are_noted),
	    SUITE_CASE(limit_of_a_value_is_the_one_that_is_named),
	    SUITE_CASE(times_to_live),
	    SUITE_CASE(conditions_and_limits_refuse),
	    SUITE_CASE(scans_list_what_is_there),
	    SUITE_CASE(long_scans_go_over_many_pages),
	    SUITE_CASE(lost_answers_have_their_codes),
	    SUITE_CASE(nobody_at_the_endpoint_is_unreachable),
	    SUITE_CASE(several_endpoints_have_commas_or_blanks_between),
	    SUITE_CASE(wrong_command_lines_are_refused),
	    SUITE_CASE(what_is_no_verb_is_answered_by_one),
	    SUITE_CASE(too_many_words_are_answered_by_the_usage),
	    SUITE_CASE(each_help_fits_a_terminal),
	    SUITE_CASE(help_lists_the_verbs_by_task),
	    SUITE_CASE(questions_to_the_node),
	    SUITE_CASE(change_that_went_out_is_in_doubt),
	    SUITE_CASE(the_node_that_is_named_is_meant),
	    SUITE_CASE(questions_that_the_node_does_not_answer),
	};

	return suite_run("kvctl", cases, SUITE_COUNT(cases), argc, argv);
}
