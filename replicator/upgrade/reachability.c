#include "replicator/upgrade/reachability.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/version.h"
#include "common/codec/json_field.h"
#include "common/ipc/cluster_report.h"
#include "common/ipc/supervisor_client.h"
#include "common/os/file.h"
#include "common/os/sleep.h"
#include "config/config.h"
#include "common/client/connection.h"
#include "common/client/moment.h"
#include "replicator/addresses/address_file.h"
#include "replicator/protocol/envelope.h"

/* The previous server waits ten seconds for two rounds and the pause. */
#define ROUND_MS 3000U
#define PROBE_MS_MAX 1000U
/* The report is rewritten once a second. */
#define PAUSE_MS 1500

struct addresses {
	const char *setting; /* that has the list */
	struct roster listed;
	struct roster remembered;
	uint64_t probe_ms;
};

/* Returns NULL if no replicator runs. The caller releases the report. */
static json_t *
read_report(const struct config *config)
{
	char runtime[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct error ignored;
	struct stat file;

	if (supervisor_client_find_runtime(config_text(config, CONFIG_DATA_DIR),
		runtime, &ignored) != STATUS_OK)
		return NULL;
	path_join(path, runtime, CLUSTER_REPORT_NAME);
	if (stat(path, &file) != 0 ||
	    (uint64_t)file.st_mtim.tv_sec * 1000 + CLUSTER_REPORT_FRESH_MS <
		clock_wall_ms(&clock_system))
		return NULL;
	return json_load_file(path, 0, NULL);
}

static enum status
read_peers(const struct config *config, const char *self, struct peers *out,
    struct error *err)
{
	struct buffer content = {0};
	enum status status;

	if (!config_is(config, CONFIG_PEERS, "none"))
		return peers_parse(
		    config_text(config, CONFIG_PEERS), self, out, err);
	if (config_is(config, CONFIG_MEMBERS_FILE, "none"))
		return STATUS_OK;
	status = file_read_whole(file_system_real(),
	    config_text(config, CONFIG_MEMBERS_FILE), MEMBERS_FILE_BYTES_MAX,
	    &content, err);
	if (status == STATUS_OK)
		status =
		    peers_parse_file(buffer_slice(&content), self, out, err);
	buffer_deinit(&content);
	return status == STATUS_OK ? STATUS_OK
				   : error_wrap(err, "cluster.members_file");
}

static enum status
read_listed(const struct config *config, const char *self,
    struct addresses *out, struct error *err)
{
	struct peers peers = {0};

	if (read_peers(config, self, &peers, err) != STATUS_OK)
		return err->code;
	out->setting = config_is(config, CONFIG_MEMBERS_FILE, "none")
	    ? "-peers"
	    : "the members file";
	address_list_of_peers(&peers, &out->listed);
	return STATUS_OK;
}

/* A missing or damaged file counts as empty, as it does for the replicator. */
static void
read_remembered(const struct config *config, struct roster *out)
{
	struct error ignored;

	if (address_file_read(file_system_real(),
		config_text(config, CONFIG_DATA_DIR), out,
		&ignored) != STATUS_OK)
		*out = (struct roster){0};
}

/*
 * Returns true if the address accepts a connection, and no other server replies
 * there. An upgraded member need not reply to an anonymous PING.
 */
static bool
is_at(const json_t *member, const char *address, uint64_t timeout_ms)
{
	uint64_t deadline_ns = moment_ns_after(timeout_ms);
	struct envelope envelope = {.kind = ENVELOPE_PING};
	uint8_t ping[ENVELOPE_HEAD_BYTES];
	struct connection *connection;
	struct buffer output = {0};
	struct buffer input = {0};
	struct error ignored;
	bool is_other;

	if (address[0] == '\0' ||
	    connection_open_plain(
		address, 0, deadline_ns, &connection, &ignored) != STATUS_OK)
		return false;
	envelope_encode(ping, &envelope, SLICE_EMPTY);
	buffer_append(&output, ping, sizeof(ping));
	while (buffer_size(&input) < ENVELOPE_HEAD_BYTES &&
	    connection_move(connection, &output, &input, deadline_ns,
		&ignored) == STATUS_OK)
		continue;
	is_other = buffer_size(&input) >= ENVELOPE_HEAD_BYTES &&
	    (envelope_decode(buffer_slice(&input).data, &envelope, &ignored) !=
		    STATUS_OK ||
		envelope.sender !=
		    strtoull(field_text(member, "id"), NULL, 16));
	connection_close(connection);
	buffer_deinit(&output);
	buffer_deinit(&input);
	return !is_other;
}

static enum status
refuse_unreachable(
    const struct addresses *addresses, const char *name, struct error *err)
{
	const char *address = address_list_find(&addresses->remembered, name);

	if (address[0] == '\0')
		address = address_list_find(&addresses->listed, name);
	return error_set(err, STATUS_CONFLICT,
	    "%s would be cut off from this node, which cannot connect to it%s%s"
	    ": let all members connect to each other, by their firewalls and "
	    "by the addresses in %s",
	    name, address[0] != '\0' ? " at " : "", address,
	    addresses->setting);
}

/* One member at a known address suffices, since it reports the others. */
static enum status
check_members(
    const json_t *members, const struct addresses *addresses, struct error *err)
{
	bool knows_one = false;
	const char *moved = NULL;
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		const char *name = field_text(member, "name");

		if (field_is_true(member, "self") ||
		    !field_is_true(member, "up"))
			continue;
		if (is_at(member, address_list_find(&addresses->listed, name),
			addresses->probe_ms))
			knows_one = true;
		else if (is_at(member,
			     address_list_find(&addresses->remembered, name),
			     addresses->probe_ms))
			moved = name;
		else
			return refuse_unreachable(addresses, name, err);
	}
	if (knows_one || moved == NULL ||
	    address_file_applies(&addresses->remembered, &addresses->listed))
		return STATUS_OK;
	return error_set(err, STATUS_CONFLICT,
	    "this node would be cut off, because %s has no running member's "
	    "current address: list %s=%s there",
	    addresses->setting, moved,
	    address_list_find(&addresses->remembered, moved));
}

static bool
runs_previous_release(const json_t *members)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		if (field_is_true(member, "self"))
			return field_is(member, "version", VERSION_PREVIOUS);
	}
	return false;
}

static enum status
check_once(const struct config *config, struct error *err)
{
	json_t *report = read_report(config);
	const json_t *members = json_object_get(report, "members");
	struct addresses addresses = {0};
	enum status status = STATUS_OK;

	if (runs_previous_release(members)) {
		addresses.probe_ms =
		    u64_min(PROBE_MS_MAX, ROUND_MS / json_array_size(members));
		read_remembered(config, &addresses.remembered);
		status = read_listed(
		    config, field_text(report, "node"), &addresses, err);
		if (status == STATUS_OK)
			status = check_members(members, &addresses, err);
	}
	json_decref(report);
	return status;
}

enum status
reachability_check(const struct config *config, struct error *err)
{
	if (!config_is(config, CONFIG_TLS_CERTIFICATE, "none") ||
	    check_once(config, err) == STATUS_OK)
		return STATUS_OK;
	/* A member may have stopped or moved since the last report. */
	sleep_ms(PAUSE_MS);
	return check_once(config, err);
}
