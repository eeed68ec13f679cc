#include "config/cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/check.h"
#include "config/config.h"
#include "config/peers.h"
#include "config/place.h"

/* A follower has to miss several heartbeats before it stands for election. */
#define HEARTBEATS_MIN 4

bool
cluster_is_wanted(const struct config *config)
{
	return !config_is(config, CONFIG_REPLICATION_ADDR, "none");
}

void
cluster_node_id(const struct config *config, char out[CLUSTER_NODE_ID_BYTES])
{
	const char *text = config_text(config, CONFIG_NODE_ID);
	char host[256] = "";

	if (strcmp(text, "auto") == 0) {
		(void)gethostname(host, sizeof(host) - 1);
		text = host;
	}
	snprintf(out, CLUSTER_NODE_ID_BYTES, "%.64s", text);
}

/* Wraps what is wrong with the value of `key`. */
static enum status
blame(const struct config *config, enum config_key key, struct error *err)
{
	char name[CONFIG_NAME_BYTES_MAX];

	config_name(config, key, name);
	return place_prepend(err, name);
}

/* What only a cluster has must not be set, and then ignored. */
static enum status
check_alone(const struct config *config, struct error *err)
{
	static const struct {
		enum config_key key;
		const char *alone;
	} settings[] = {
	    {CONFIG_PEERS, "none"},
	    {CONFIG_MEMBERS_FILE, "none"},
	    {CONFIG_QUORUM_SIZE, "majority"},
	    {CONFIG_TLS_CERTIFICATE, "none"},
	    {CONFIG_TLS_KEY, "none"},
	    {CONFIG_TLS_AUTHORITY, "none"},
	    {CONFIG_TLS_REQUIRED, "yes"},
	};

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
		if (config_is(config, settings[i].key, settings[i].alone))
			continue;
		error_set(err, STATUS_INVALID,
		    "a cluster node also needs -replication-addr, the address "
		    "that peers connect to, like :10001; omit both to run a "
		    "single node");
		return blame(config, settings[i].key, err);
	}
	return STATUS_OK;
}

static enum status
check_address(const struct config *config, struct error *err)
{
	const char *text = config_text(config, CONFIG_REPLICATION_ADDR);
	struct address address;

	if (value_parse_address(text, &address, err) != STATUS_OK)
		return blame(config, CONFIG_REPLICATION_ADDR, err);
	if (!address.is_off && address.port != 0)
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "\"%.60s\" is not an address that peers can connect to; use one "
	    "with a port, like :10001",
	    text);
	return blame(config, CONFIG_REPLICATION_ADDR, err);
}

static enum status
check_peers(const struct config *config, size_t *node_count, struct error *err)
{
	char self[CLUSTER_NODE_ID_BYTES];
	struct peers peers;

	cluster_node_id(config, self);
	if (!node_name_is_valid(slice_of_string(self))) {
		error_set(err, STATUS_INVALID,
		    "\"%s\" is not a valid name for a cluster node; use 1 to "
		    "%d letters, digits, or any of . _ : -",
		    self, NODE_NAME_BYTES_MAX);
		return blame(config, CONFIG_NODE_ID, err);
	}
	*node_count = 1;
	if (config_is(config, CONFIG_PEERS, "none"))
		return STATUS_OK;
	if (peers_parse(config_text(config, CONFIG_PEERS), self, &peers, err) !=
	    STATUS_OK)
		return blame(config, CONFIG_PEERS, err);
	*node_count += peers.count;
	return STATUS_OK;
}

/* The file is the only list of nodes, and their number may change. */
static enum status
check_members_file(const struct config *config, struct error *err)
{
	if (config_is(config, CONFIG_MEMBERS_FILE, "none") ||
	    (config_is(config, CONFIG_PEERS, "none") &&
		config_is(config, CONFIG_QUORUM_SIZE, "majority")))
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "it cannot be combined with -peers or -quorum-size; remove those "
	    "settings");
	return blame(config, CONFIG_MEMBERS_FILE, err);
}

static enum status
check_quorum(const struct config *config, size_t node_count, struct error *err)
{
	const char *text = config_text(config, CONFIG_QUORUM_SIZE);
	uint64_t majority = node_count / 2 + 1;
	uint64_t size;

	if (strcmp(text, "majority") == 0)
		return STATUS_OK;
	if (value_parse_count(text, &size, err) != STATUS_OK)
		return blame(config, CONFIG_QUORUM_SIZE, err);
	if (size >= majority && size <= node_count)
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "%.20s is not a valid quorum for %zu nodes (-peers and this one); "
	    "use %" PRIu64 ", the majority, to %zu",
	    text, node_count, majority, node_count);
	return blame(config, CONFIG_QUORUM_SIZE, err);
}

static enum status
check_times(const struct config *config, struct error *err)
{
	uint64_t timeout_ms = config_number(config, CONFIG_ELECTION_TIMEOUT);
	uint64_t heartbeat_ms = config_number(config, CONFIG_HEARTBEAT);

	if (heartbeat_ms * HEARTBEATS_MIN <= timeout_ms)
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "%s is less than %d times cluster.heartbeat, which is %s",
	    config_text(config, CONFIG_ELECTION_TIMEOUT), HEARTBEATS_MIN,
	    config_text(config, CONFIG_HEARTBEAT));
	return blame(config, CONFIG_ELECTION_TIMEOUT, err);
}

/* All three files, or none. */
static enum status
check_tls(const struct config *config, struct error *err)
{
	static const enum config_key keys[] = {
	    CONFIG_TLS_CERTIFICATE, CONFIG_TLS_KEY, CONFIG_TLS_AUTHORITY};
	size_t set = 0;

	for (size_t i = 0; i < 3; i++)
		set += !config_is(config, keys[i], "none");
	for (size_t i = 0; i < 3 && set > 0; i++) {
		if (!config_is(config, keys[i], "none"))
			continue;
		error_set(err, STATUS_INVALID,
		    "it is missing; TLS between nodes needs the certificate, "
		    "its key and the CA certificate");
		return blame(config, keys[i], err);
	}
	return STATUS_OK;
}

enum status
cluster_check(const struct config *config, struct error *err)
{
	size_t node_count;

	if (!cluster_is_wanted(config))
		return check_alone(config, err);
	if (check_address(config, err) != STATUS_OK ||
	    check_members_file(config, err) != STATUS_OK ||
	    check_peers(config, &node_count, err) != STATUS_OK ||
	    check_quorum(config, node_count, err) != STATUS_OK ||
	    check_times(config, err) != STATUS_OK ||
	    check_tls(config, err) != STATUS_OK)
		return err->code;
	if (config_is(config, CONFIG_JOURNAL_SYNC, "always"))
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "%s is only for single nodes; a cluster always syncs writes before "
	    "it acknowledges them: remove the setting",
	    config_text(config, CONFIG_JOURNAL_SYNC));
	return blame(config, CONFIG_JOURNAL_SYNC, err);
}

uint64_t
cluster_quorum_size(const struct config *config)
{
	uint64_t size = 0;
	struct error err;

	if (!config_is(config, CONFIG_QUORUM_SIZE, "majority"))
		CHECK(value_parse_count(config_text(config, CONFIG_QUORUM_SIZE),
			  &size, &err) == STATUS_OK);
	return size;
}

void
cluster_peers(const struct config *config, const char *self, struct peers *out)
{
	struct error err;

	*out = (struct peers){0};
	if (!config_is(config, CONFIG_PEERS, "none"))
		CHECK(peers_parse(config_text(config, CONFIG_PEERS), self, out,
			  &err) == STATUS_OK);
}
