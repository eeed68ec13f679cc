#include <string.h>

#include "config/config.h"
#include "config/environment.h"
#include "tests/support/suite.h"

static void
environment_names_follow_the_flag_or_the_path(void)
{
	char *environment[] = {"PATH=/bin", "KVSTORE_MAX_MEM_SIZE=1MiB",
	    "KVSTORE_JOURNAL_SYNC=never",
	    "KVSTORE_NODE_ID=", "KVSTORE_PORT=tcp://10.0.0.1:9090", NULL};
	char *wrong[] = {"KVSTORE_HTTP_WORKERS=many", NULL};
	struct config config;
	struct error err;

	config_init(&config);
	ASSERT_OK(config_load_environment(&config, environment, &err), &err);
	CU_ASSERT_EQUAL(config_number(&config, CONFIG_MAX_MEM_SIZE), 1 << 20);
	CU_ASSERT_TRUE(config_is(&config, CONFIG_JOURNAL_SYNC, "never"));
	CU_ASSERT_TRUE(config_is(&config, CONFIG_NODE_ID, "auto"));
	CU_ASSERT_EQUAL(
	    config_load_environment(&config, wrong, &err), STATUS_INVALID);
	CU_ASSERT_STRING_EQUAL(err.text,
	    "KVSTORE_HTTP_WORKERS: \"many\" is not a number; use only digits, "
	    "or auto");
	config_deinit(&config);
}

static void
variable_that_sets_nothing_is_named(void)
{
	char *environment[] = {"PATH=/bin", "KVSTORE_TLS_CA=ca.pem",
	    "KVSTORE_HTTP_ADDR=:80", "KVSTORE_CONFIG=k.yaml",
	    "KVSTORE_COLOUR=blue", NULL};
	struct buffer lines = {0};

	environment_list_ignored(environment, &lines);
	buffer_append_byte(&lines, '\0');
	CU_ASSERT_STRING_EQUAL((char *)lines.data,
	    "KVSTORE_TLS_CA is not a setting, and is ignored; did you mean "
	    "KVSTORE_TLS_KEY?\n"
	    "KVSTORE_COLOUR is not a setting, and is ignored; -help lists the "
	    "settings\n");
	buffer_deinit(&lines);
}

static void
misspelled_variable_is_refused(void)
{
	static const struct {
		char *variable;
		const char *meant;
	} rows[] = {
	    {"KVSTORE_HTTP_ADR=:80", "KVSTORE_HTTP_ADDR?"},
	    {"KVSTORE_HTTP_ADDRESS=:80", "KVSTORE_HTTP_ADDR?"},
	    {"KVSTORE_DATADIR=/d", "KVSTORE_DATA_DIR?"},
	    {"KVSTORE_data_dir=/d", "KVSTORE_DATA_DIR?"},
	    {"KVSTORE_PASWORD=secret", "KVSTORE_PASSWORD?"},
	    {"KVSTORE_MAX_MEMORY=1GB", "KVSTORE_MAXMEMORY?"},
	    {"KVSTORE_CONFG=k.yaml", "KVSTORE_CONFIG?"},
	    {"KVSTORE_ENDPOINTS=tcp://a:9090", "KVSTORE_ENDPOINT?"},
	    {"KVSTORE_SECRETFILE=/secret", "KVSTORE_SECRET_FILE?"},
	    {"KVSTORE_IMPROT=no", "KVSTORE_IMPORT?"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char *environment[] = {"PATH=/bin", rows[i].variable, NULL};
		struct config config;
		struct error err = {0};

		config_init(&config);
		CU_ASSERT_EQUAL(
		    config_load_environment(&config, environment, &err),
		    STATUS_INVALID);
		CU_ASSERT_PTR_NOT_NULL(strstr(err.text, rows[i].meant));
		config_deinit(&config);
	}
}

static void
unrelated_variables_are_not_refused(void)
{
	char long_name[] = "KVSTORE_A_NAME_THAT_IS_LONGER_THAN_THE_NAME_OF_ANY_"
			   "SETTING_COULD_EVER_BE_BY_A_WIDE_MARGIN=1";
	char *environment[] = {"KVSTORE_PORT=9090", "KVSTORE_HOST=a",
	    "KVSTORE_URL=redis://a", "KVSTORE_VERSION=1", "KVSTORE_IMAGE=a",
	    "KVSTORE_HTTP_PORT=8080", "KVSTORE_TLS_CA=ca.pem", "KVSTORE_DB=1",
	    "KVSTORE_=1", "KVSTORE_PASWORD=", "OTHER_KVSTORE_PASWORD=a",
	    long_name, NULL};
	struct error err;

	ASSERT_OK(environment_check_names(environment, &err), &err);
}

/* For services that are called kvstore, kvstore-http and so on. */
static void
variables_of_kubernetes_pass(void)
{
	char *environment[] = {"KVSTORE_SERVICE_HOST=10.0.0.1",
	    "KVSTORE_SERVICE_PORT=9090", "KVSTORE_SERVICE_PORT_HTTP=8080",
	    "KVSTORE_PORT=tcp://10.0.0.1:9090",
	    "KVSTORE_PORT_9090_TCP=tcp://10.0.0.1:9090",
	    "KVSTORE_PORT_9090_TCP_PROTO=tcp",
	    "KVSTORE_PORT_9090_TCP_PORT=9090",
	    "KVSTORE_PORT_9090_TCP_ADDR=10.0.0.1",
	    "KVSTORE_HTTP_PORT=tcp://10.0.0.2:80",
	    "KVSTORE_HTTP_SERVICE_HOST=10.0.0.2",
	    /* One letter from KVSTORE_IMPORT. */
	    "KVSTORE_IM_PORT=tcp://10.0.0.3:80",
	    "KVSTORE_TCP_PORT_9090_TCP_ADDR=10.0.0.4", NULL};
	struct buffer lines = {0};
	struct error err;

	ASSERT_OK(environment_check_names(environment, &err), &err);
	environment_list_ignored(environment, &lines);
	CU_ASSERT_EQUAL(buffer_size(&lines), 0);
	buffer_deinit(&lines);
}

static void
variables_of_clients_pass(void)
{
	char *environment[] = {"KVSTORE_USER=anna",
	    "KVSTORE_SECRET_FILE=/secret", "KVSTORE_ENDPOINT=node1:9090", NULL};
	struct buffer lines = {0};

	environment_list_ignored(environment, &lines);
	CU_ASSERT_EQUAL(buffer_size(&lines), 0);
	buffer_deinit(&lines);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(environment_names_follow_the_flag_or_the_path),
	    SUITE_CASE(variable_that_sets_nothing_is_named),
	    SUITE_CASE(misspelled_variable_is_refused),
	    SUITE_CASE(unrelated_variables_are_not_refused),
	    SUITE_CASE(variables_of_kubernetes_pass),
	    SUITE_CASE(variables_of_clients_pass),
	};

	return suite_run("environment", cases, SUITE_COUNT(cases), argc, argv);
}
