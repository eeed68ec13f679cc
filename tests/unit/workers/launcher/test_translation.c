#include <stdio.h>
#include <string.h>

#include "common/os/file.h"
#include "workers/launcher/translation.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define ARGUMENTS_MAX 14

struct subject {
	struct directives directives;
	struct translation translation;
	bool is_translated;
	struct error err;
};

static enum status
translate(struct subject *subject, const char *const *arguments)
{
	*subject = (struct subject){0};
	directives_init(&subject->directives);
	if (directives_load(&subject->directives,
		(char *const *)(uintptr_t)arguments,
		&subject->err) != STATUS_OK)
		return subject->err.code;
	subject->is_translated = true;
	return translation_init(
	    &subject->translation, &subject->directives, &subject->err);
}

static void
teardown(struct subject *subject)
{
	if (subject->is_translated)
		translation_deinit(&subject->translation);
	directives_deinit(&subject->directives);
}

static void
write_file(struct scratch *scratch, const char *name, const char *text)
{
	struct error err;

	ASSERT_OK(file_put(file_system_real(), scratch_path(scratch, name),
		      slice_of_string(text), &err),
	    &err);
}

static void
options_become_settings(void)
{
	static const struct {
		const char *arguments[ARGUMENTS_MAX];
		enum config_key key;
		const char *text;
	} rows[] = {
	    {{NULL}, CONFIG_TCP_ADDR, ":6379"},
	    {{"--port", "1", "--PORT", "6380"}, CONFIG_TCP_ADDR, ":6380"},
	    {{"--save", "--port 6381"}, CONFIG_TCP_ADDR, ":6381"},
	    {{NULL}, CONFIG_RDB_RULES, "none"},
	    {{"--save", "900 1", "--save", "60", "5"}, CONFIG_RDB_RULES,
		"900 1 60 5"},
	    {{"--save", "900 1", "--save", ""}, CONFIG_RDB_RULES, "none"},
	    {{"--save", "900"}, CONFIG_RDB_RULES, "none"},
	    {{"--port", "8080"}, CONFIG_HTTP_ADDR, "off"},
	    {{"--port", "0"}, CONFIG_METRICS_ADDR, "off"},
	    {{"--bind", "127.0.0.1", "-::1"}, CONFIG_HTTP_ADDR,
		"localhost:8080"},
	    {{"--bind", "127.0.0.1 0.0.0.0"}, CONFIG_TCP_ADDR, ":6379"},
	    {{"--bind", "fd00::2"}, CONFIG_TCP_ADDR, "[fd00::2]:6379"},
	    {{"--maxmemory", "256mb"}, CONFIG_MAXMEMORY, "256miB"},
	    {{"--maxmemory", "2g"}, CONFIG_MAXMEMORY, "2g"},
	    {{"--maxmemory", "100b"}, CONFIG_MAXMEMORY, "100b"},
	    {{"--maxmemory-policy", "allkeys-lfu"}, CONFIG_MAXMEMORY_POLICY,
		"allkeys-lfu"},
	    {{"--timeout", "300"}, CONFIG_TCP_IDLE_TIMEOUT, "300s"},
	    {{"--loglevel", "warning"}, CONFIG_LOG_LEVEL, "warn"},
	    {{"--unixsocketperm", "0777"}, CONFIG_TCP_SOCKET_MODE, "777"},
	    {{"--unixsocketperm", "775"}, CONFIG_TCP_SOCKET_MODE, "770"},
	    {{"--unixsocketperm", "755"}, CONFIG_TCP_SOCKET_MODE, "700"},
	    {{NULL}, CONFIG_TCP_SOCKET_MODE, "700"},
	    {{"--appendfsync", "no"}, CONFIG_JOURNAL_SYNC, "always"},
	    {{"--protected-mode", "no"}, CONFIG_ACCESS, "local"},
	    {{"--replicaof", "no", "one", "--cluster-enabled", "no"},
		CONFIG_TCP_ADDR, ":6379"},
	    {{"--loadmodule", "/modules/rejson.so", "--loadmodule",
		 "libjson.so", "argument"},
		CONFIG_TCP_ADDR, ":6379"},
	    {{"--loadmodule", "/modules/redisearch.so", "--loadmodule",
		 "libsearch.so"},
		CONFIG_TCP_ADDR, ":6379"},
	    {{"--tls-cert-file", "c"}, CONFIG_PORT_TLS_CERTIFICATE, "none"},
	    {{"--port", "0", "--tls-port", "6390", "--tls-auth-clients", "no"},
		CONFIG_TCP_ADDR, ":6390"},
	    {{"--port", "0", "--tls-port", "6390", "--tls-auth-clients", "no"},
		CONFIG_PORT_TLS_REQUIRED, "yes"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct subject subject;

		ASSERT_OK(translate(&subject, rows[i].arguments), &subject.err);
		CU_ASSERT_STRING_EQUAL(
		    config_text(&subject.translation.config, rows[i].key),
		    rows[i].text);
		teardown(&subject);
	}
}

static void
unsafe_and_malformed_options_are_refused(void)
{
	static const struct {
		const char *arguments[ARGUMENTS_MAX];
		const char *error;
	} rows[] = {
	    {{"--replicaof", "primary", "6379"}, "kvctl import redis://HOST"},
	    {{"--min-replicas-to-write", "1"}, "form a cluster"},
	    {{"--cluster-enabled", "yes"}, "KVSTORE_TCP_CLUSTER_ADDR"},
	    {{"--sentinel"}, "KVSTORE_TCP_SENTINEL_ADDR"},
	    {{"--aclfile", "users.acl", "--user", "app", "on", ">s3cret"},
		"either here or in the aclfile"},
	    {{"--protected-mode", "off"}, "yes or no"},
	    {{"--rename-command", "FLUSHALL", ""}, "ACL SETUSER"},
	    {{"--loadmodule", "redisbloom.so", "--loadmodule", "rejson.so"},
		"modules are not supported"},
	    {{"--loadmodule"}, "modules are not supported"},
	    {{"--tls-port", "6390"}, "add 'port 0'"},
	    {{"--port", "0", "--tls-port", "6390"}, "tls-auth-clients no"},
	    {{"--port", "0", "--tls-port", "1", "--tls-auth-clients", "no",
		 "--tls-protocols", "TLSv1.3"},
		"TLS 1.2"},
	    {{"--bind", "127.0.0.1", "10.0.0.2"}, "only one address"},
	    {{"--requirepas", "s3cret"},
		"arguments: requirepas: unknown option"},
	    {{"--requirepass=s3cret"},
		"arguments: requirepass: unknown option"},
	    {{"--requirepass"}, "exactly one value"},
	    {{"--requirepass", "--appendonly", "yes"}, "exactly one value"},
	    {{"--requirepass \"s3cret"}, "unbalanced quotes"},
	    {{"--requirepass \"s3cret\\x00\""}, "NUL"},
	    {{"--port", "65536"}, "0 to 65535"},
	    {{"--unixsocketperm", "rw"}, "octal mode"},
	    {{"--appendonly", "true"}, "yes or no"},
	    {{"--databases", "1000"}, "it must be 1 to 255"},
	    {{"--maxmemory", "much"}, "arguments: maxmemory: "},
	    {{"-p", "6379"}, "a value has no option"},
	    {{"/nowhere/redis.conf"}, "cannot open /nowhere/redis.conf"},
	    {{"--include", "/nowhere/redis.conf"}, "cannot open"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct subject subject;

		CU_ASSERT_EQUAL(
		    translate(&subject, rows[i].arguments), STATUS_INVALID);
		if (strstr(subject.err.text, rows[i].error) == NULL)
			fprintf(stderr, "row %zu: %s\n", i, subject.err.text);
		CU_ASSERT_PTR_NOT_NULL(strstr(subject.err.text, rows[i].error));
		CU_ASSERT_PTR_NULL(strstr(subject.err.text, "s3cret"));
		teardown(&subject);
	}
}

static void
includes_apply_in_place_and_arguments_last(void)
{
	const struct config *config;
	struct subject subject;
	struct scratch scratch;
	char text[1024];

	scratch_init(&scratch);
	snprintf(text, sizeof(text),
	    "  # it's a comment\r\n\r\nport 1\r\ndatabases 1\ninclude %s\n"
	    "maxclients 1\ninclude /nowhere/*.conf\nrequirepass \"a b\\x21\"",
	    scratch_path(&scratch, "*.inc"));
	write_file(&scratch, "redis.conf", text);
	write_file(&scratch, "a.inc", "databases 2\nmaxclients 2\n");
	write_file(&scratch, "b.inc", "databases 3\n");
	ASSERT_OK(translate(&subject,
		      (const char *[]){scratch_path(&scratch, "redis.conf"),
			  "--port", "4", NULL}),
	    &subject.err);
	config = &subject.translation.config;
	CU_ASSERT_EQUAL(config_address(config, CONFIG_TCP_ADDR).port, 4);
	CU_ASSERT_EQUAL(config_number(config, CONFIG_DATABASES), 3);
	CU_ASSERT_EQUAL(config_number(config, CONFIG_CONNECTIONS_MAX), 1);
	CU_ASSERT_STRING_EQUAL(subject.translation.password, "a b!");
	teardown(&subject);
	scratch_deinit(&scratch);
}

static void
file_that_includes_itself_is_refused(void)
{
	struct subject subject;
	struct scratch scratch;
	char text[1024];

	scratch_init(&scratch);
	snprintf(text, sizeof(text), "include %s\n",
	    scratch_path(&scratch, "redis.conf"));
	write_file(&scratch, "redis.conf", text);
	CU_ASSERT_EQUAL(
	    translate(&subject,
		(const char *[]){scratch_path(&scratch, "redis.conf"), NULL}),
	    STATUS_INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(subject.err.text, "include itself"));
	teardown(&subject);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(options_become_settings),
	    SUITE_CASE(unsafe_and_malformed_options_are_refused),
	    SUITE_CASE(includes_apply_in_place_and_arguments_last),
	    SUITE_CASE(file_that_includes_itself_is_refused),
	};

	return suite_run("translation", cases, SUITE_COUNT(cases), argc, argv);
}
