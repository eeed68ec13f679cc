/* kvctl's connection settings: options, variables, and the user's file. */
#include <fcntl.h>
#include <sys/stat.h>

#include "kvctl/cli/arguments.h"
#include "kvctl/connect/client_config.h"
#include "tests/unit/kvctl/fixture.h"

/* The file as it is saved, in the folder that the fixture says is ours. */
static void
save(const struct fixture *fixture, struct slice bytes, unsigned mode)
{
	FILE *file;

	mkdir(scratch_path(&fixture->scratch, "kvstore"), 0700);
	file =
	    fopen(scratch_path(&fixture->scratch, "kvstore/kvctl.yaml"), "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	if (bytes.size > 0)
		fwrite(bytes.data, 1, bytes.size, file);
	fclose(file);
	chmod(scratch_path(&fixture->scratch, "kvstore/kvctl.yaml"), mode);
}

/* Runs kvctl where nothing but the file and the variables say where. */
static enum exit_code
run_words(struct fixture *fixture, char **argv, int argc)
{
	int out = divert(STDOUT_FILENO, "", 0);
	int err = divert(STDERR_FILENO, "", 0);
	int checkout = open(".", O_PATH | O_CLOEXEC);
	enum exit_code code;

	/* In the checkout, the node of `make run` would be a second store. */
	CU_ASSERT_EQUAL(chdir(fixture->scratch.path), 0);
	code = kvctl_run(argc, argv);
	CU_ASSERT_EQUAL(fchdir(checkout), 0);
	close(checkout);
	fflush(stdout);
	fflush(stderr);
	restore(STDERR_FILENO, err, fixture->err, sizeof(fixture->err));
	restore(STDOUT_FILENO, out, fixture->out, sizeof(fixture->out));
	return code;
}

static enum exit_code
get(struct fixture *fixture)
{
	char *argv[] = {"kvctl", "get", "k", NULL};

	return run_words(fixture, argv, 3);
}

static void
run_forms(struct fixture *fixture)
{
	static const char *const forms[] = {
	    "endpoint: %s\n",
	    "\xef\xbb\xbf"
	    "endpoint: \"%s\"\r\n",
	    "# ours\r\nendpoints:\r\n  - 127.0.0.1:1\r\n  - %s\r\n",
	    "endpoint: 127.0.0.1:1, %s",
	};
	char text[256];
	char wide[512] = "\xff\xfe";
	size_t size;

	RUN("put", "k", "v");
	for (size_t i = 0; i < SUITE_COUNT(forms); i++) {
		snprintf(text, sizeof(text), forms[i],
		    memory_server_endpoint(fixture->server));
		save(fixture, slice_of_string(text), 0600);
		CU_ASSERT_EQUAL(get(fixture), EXIT_DONE);
		EXPECT_OUT("v");
		CU_ASSERT_STRING_EQUAL(fixture->err, "");
	}
	/* The last one again, as UTF-16. */
	size = strlen(text);
	for (size_t i = 0; i < size; i++)
		wide[2 + 2 * i] = text[i];
	save(fixture, slice_of(wide, 2 + 2 * size), 0600);
	CU_ASSERT_EQUAL(get(fixture), EXIT_DONE);
	save(fixture, SLICE_EMPTY, 0600);
	setenv("KVSTORE_ENDPOINT", memory_server_endpoint(fixture->server), 1);
	CU_ASSERT_EQUAL(get(fixture), EXIT_DONE);
	unsetenv("KVSTORE_ENDPOINT");
}

static void
file_is_read_however_it_is_saved(void)
{
	with_fixture(run_forms);
}

static void
run_mistakes(struct fixture *fixture)
{
	static const struct {
		const char *text;
		const char *answer;
	} rows[] = {
	    {"a: b\nendpont: x\n", ":1:1: unknown key \"a\""},
	    {"endpont: x\n", "did you mean \"endpoint\"?"},
	    {"tls: {a: b}\n", "tls must be a single value"},
	    {"tls: maybe\n", "tls must be true or false"},
	    {"node1:9090\n", "the file must be a mapping of keys to values"},
	    {"- a\n", "the file must be a mapping of keys to values"},
	    {"user:\tx\n\ty", "kvctl.yaml:2"},
	    {"endpoint: http://node1:8080", "use host:port without a scheme"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		save(fixture, slice_of_string(rows[i].text), 0600);
		CU_ASSERT_EQUAL(get(fixture), EXIT_MISUSED);
		CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, rows[i].answer));
	}
}

static void
mistakes_are_named_with_their_place(void)
{
	with_fixture(run_mistakes);
}

static void
run_modes(struct fixture *fixture)
{
	char *argv[] = {"kvctl", "config", NULL};
	struct slice text = slice_of_string("user: u\nsecret: hidden\n");

	save(fixture, text, 0644);
	CU_ASSERT_EQUAL(run_words(fixture, argv, 2), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "other users can read"));
	CU_ASSERT_PTR_NULL(strstr(fixture->out, "hidden"));
	save(fixture, text, 0602);
	CU_ASSERT_EQUAL(run_words(fixture, argv, 2), EXIT_DONE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->err, "other users can modify"));
	save(fixture, text, 0600);
	CU_ASSERT_EQUAL(run_words(fixture, argv, 2), EXIT_DONE);
	CU_ASSERT_STRING_EQUAL(fixture->err, "");
}

static void
who_else_can_use_the_file_is_told(void)
{
	with_fixture(run_modes);
}

/* The setting as it holds, and whether that is what says so. */
static void
expect(const struct client_config *config, enum client_setting setting,
    const char *text, const char *origin)
{
	const char *found = client_config_text(config, setting);

	CU_ASSERT_STRING_EQUAL(found != NULL ? found : "", text);
	CU_ASSERT_PTR_NOT_NULL(strstr(config->values[setting].origin, origin));
}

static void
run_order(struct fixture *fixture)
{
	char *argv[] = {"kvctl", "get", "k", "--endpoint", "a:1", NULL};
	struct arguments arguments;
	struct client_config config;
	struct error err;

	save(fixture,
	    slice_of_string("endpoint: c:3\nuser: shop\nsecret_file: shop.txt\n"
			    "tls_authority: /etc/ca.pem\n"),
	    0600);
	ASSERT_OK(arguments_parse(5, argv, &arguments, &err), &err);
	setenv("KVSTORE_ENDPOINT", "b:2", 1);
	setenv("KVCTL_TLS_AUTHORITY", "ca.pem", 1);
	ASSERT_OK(client_config_load(&arguments, &config, &err), &err);
	expect(&config, CLIENT_ENDPOINT, "a:1", "--endpoint");
	expect(&config, CLIENT_TLS_AUTHORITY, "ca.pem", "KVCTL_TLS_AUTHORITY");
	expect(&config, CLIENT_USER, "shop", "kvctl.yaml");
	expect(&config, CLIENT_SECRET_FILE,
	    scratch_path(&fixture->scratch, "kvstore/shop.txt"), "kvctl.yaml");
	client_config_deinit(&config);
	/* One user's secret is not used for another. */
	setenv("KVSTORE_USER", "other", 1);
	ASSERT_OK(client_config_load(&arguments, &config, &err), &err);
	expect(&config, CLIENT_USER, "other", "KVSTORE_USER");
	expect(&config, CLIENT_SECRET_FILE, "", "kvctl.yaml");
	client_config_deinit(&config);
	unsetenv("KVSTORE_USER");
	unsetenv("KVSTORE_ENDPOINT");
	unsetenv("KVCTL_TLS_AUTHORITY");
}

static void
options_win_over_variables_over_the_file(void)
{
	with_fixture(run_order);
}

/* A write that one node may have applied is not sent to another. */
static void
run_two(struct fixture *fixture)
{
	struct memory_store *store = memory_store_create();
	struct memory_server *second = memory_server_start(store);
	char both[128];

	snprintf(both, sizeof(both), "%s,%s",
	    memory_server_endpoint(fixture->server),
	    memory_server_endpoint(second));
	memory_server_set_mode(fixture->server, MEMORY_SERVER_HANGS_UP);
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "v", "--endpoint", both), EXIT_OUTCOME_UNKNOWN);
	CU_ASSERT_EQUAL(RUN("get", "k", "--endpoint", both), EXIT_NOT_FOUND);
	memory_server_set_mode(fixture->server, MEMORY_SERVER_SILENT);
	CU_ASSERT_EQUAL(
	    RUN("put", "k", "v", "--endpoint", both, "--timeout", "50ms"),
	    EXIT_OUTCOME_UNKNOWN);
	/* Each of them has its share of the time. */
	CU_ASSERT_EQUAL(RUN("get", "k", "--endpoint", both, "--timeout", "5s"),
	    EXIT_NOT_FOUND);
	memory_server_stop(second);
	memory_store_close(store);
}

static void
write_in_doubt_is_sent_to_nobody_else(void)
{
	with_fixture(run_two);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(file_is_read_however_it_is_saved),
	    SUITE_CASE(mistakes_are_named_with_their_place),
	    SUITE_CASE(who_else_can_use_the_file_is_told),
	    SUITE_CASE(options_win_over_variables_over_the_file),
	    SUITE_CASE(write_in_doubt_is_sent_to_nobody_else),
	};

	return suite_run(
	    "client config", cases, SUITE_COUNT(cases), argc, argv);
}
