#include <stdio.h>
#include <string.h>

#include "config/cluster.h"
#include "config/config.h"
#include "tests/support/suite.h"

#define SETTINGS_MAX 4

struct row {
	const char *error; /* NULL: none */
	struct {
		enum config_key key;
		const char *text;
	} settings[SETTINGS_MAX]; /* up to one without text */
};

/* Sets them as flags would, and tells what the check says. */
static void
check(const struct row *row)
{
	struct config config;
	struct error err = {0};

	config_init(&config);
	ASSERT_OK(config_set(&config, CONFIG_NODE_ID, "node1", CONFIG_FROM_FLAG,
		      "-node-id", &err),
	    &err);
	for (size_t i = 0; i < SETTINGS_MAX; i++) {
		enum config_key key = row->settings[i].key;
		char place[SCHEMA_NAME_BYTES_MAX + 1];

		if (row->settings[i].text == NULL)
			break;
		snprintf(place, sizeof(place), "-%s", schema_key(key)->flag);
		ASSERT_OK(config_set(&config, key, row->settings[i].text,
			      CONFIG_FROM_FLAG, place, &err),
		    &err);
	}
	CU_ASSERT_EQUAL(cluster_check(&config, &err),
	    row->error == NULL ? STATUS_OK : STATUS_INVALID);
	if (row->error != NULL && strcmp(err.text, row->error) != 0)
		fprintf(stderr, "%s\n", err.text);
	if (row->error != NULL)
		CU_ASSERT_STRING_EQUAL(err.text, row->error);
	config_deinit(&config);
}

static void
settings_of_a_cluster_are_taken(void)
{
	static const struct row rows[] = {
	    {NULL, {{0, NULL}}},
	    {NULL,
		{{CONFIG_REPLICATION_ADDR, ":10001"},
		    {CONFIG_PEERS, "node2:10002"}, {CONFIG_QUORUM_SIZE, "2"}}},
	    {NULL,
		{{CONFIG_REPLICATION_ADDR, "10.0.0.1:1"},
		    {CONFIG_PEERS, "a:2,b=10.0.0.3:3"},
		    {CONFIG_QUORUM_SIZE, "3"}}},
	    {NULL, {{CONFIG_REPLICATION_ADDR, ":10001"}}},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		check(&rows[i]);
}

static void
wrong_setting_is_named_with_the_remedy(void)
{
	static const struct row rows[] = {
	    {"-peers: a cluster node also needs -replication-addr, the address "
	     "that peers connect to, like :10001; omit both to run a single "
	     "node",
		{{CONFIG_PEERS, "node2:10002"}}},
	    {"-replication-addr: \"10001\" has no port; write :8080, "
	     "127.0.0.1:8080, [::1]:8080 or off",
		{{CONFIG_REPLICATION_ADDR, "10001"}}},
	    {"-replication-addr: \":0\" is not an address that peers can "
	     "connect to; use one with a port, like :10001",
		{{CONFIG_REPLICATION_ADDR, ":0"}}},
	    {"-quorum-size: 1 is not a valid quorum for 3 nodes (-peers and "
	     "this one); use 2, the majority, to 3",
		{{CONFIG_REPLICATION_ADDR, ":10001"},
		    {CONFIG_PEERS, "a:1, node1:10001, b:1"},
		    {CONFIG_QUORUM_SIZE, "1"}}},
	    {"-quorum-size: \"two\" is not a number; use only digits",
		{{CONFIG_REPLICATION_ADDR, ":10001"},
		    {CONFIG_QUORUM_SIZE, "two"}}},
	    {"-node-id: \"a b\" is not a valid name for a cluster node; use 1 "
	     "to 63 letters, digits, or any of . _ : -",
		{{CONFIG_REPLICATION_ADDR, ":10001"}, {CONFIG_NODE_ID, "a b"}}},
	    {"-: 100ms is less than 4 times cluster.heartbeat, which is 50ms",
		{{CONFIG_REPLICATION_ADDR, ":10001"},
		    {CONFIG_ELECTION_TIMEOUT, "100ms"}}},
	    {"-: never is only for single nodes; a cluster always syncs writes "
	     "before it acknowledges them: remove the setting",
		{{CONFIG_REPLICATION_ADDR, ":10001"},
		    {CONFIG_JOURNAL_SYNC, "never"}}},
	    {"-: it cannot be combined with -peers or -quorum-size; remove "
	     "those "
	     "settings",
		{{CONFIG_REPLICATION_ADDR, ":10001"}, {CONFIG_PEERS, "a:1"},
		    {CONFIG_MEMBERS_FILE, "members"}}},
	    {"cluster.tls_key: it is missing; TLS between nodes needs the "
	     "certificate, its key and the CA certificate",
		{{CONFIG_REPLICATION_ADDR, ":10001"},
		    {CONFIG_TLS_CERTIFICATE, "a.pem"}}},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		check(&rows[i]);
}

static void
quorum_size_is_a_number_or_the_majority(void)
{
	struct config config;
	struct error err;

	config_init(&config);
	CU_ASSERT_EQUAL(cluster_quorum_size(&config), 0);
	ASSERT_OK(config_set(&config, CONFIG_QUORUM_SIZE, "3", CONFIG_FROM_FLAG,
		      "-quorum-size", &err),
	    &err);
	CU_ASSERT_EQUAL(cluster_quorum_size(&config), 3);
	config_deinit(&config);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(settings_of_a_cluster_are_taken),
	    SUITE_CASE(wrong_setting_is_named_with_the_remedy),
	    SUITE_CASE(quorum_size_is_a_number_or_the_majority),
	};

	return suite_run("cluster", cases, SUITE_COUNT(cases), argc, argv);
}
