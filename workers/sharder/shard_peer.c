#include "workers/sharder/shard_peer.h"

#include <string.h>

#include "common/base/buffer.h"
#include "common/base/failure_timeout.h"
#include "common/codec/integer.h"
#include "common/engine/command/command.h"
#include "common/os/path.h"
#include "common/tls/tls.h"
#include "common/worker/password_setting.h"
#include "common/worker/settings.h"
#include "common/codec/secret_line.h"
#include "common/client/client.h"
#include "common/client/connection.h"
#include "common/client/moment.h"
#include "common/client/shard_call.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "workers/sharder/shard_credentials.h"

#define CONNECT_MS failure_timeout(SILENCE_OF_SHARD, 2000)
#define REPLY_MS failure_timeout(SILENCE_OF_SHARD, 3000)
/* A large message gets another millisecond for each of these. */
#define BYTES_PER_MS 4096u
/* After this much silence, a connection is tested before it gets messages. */
#define SILENCE_MS 1000u

bool
shard_peer_is_address(struct slice address)
{
	/* The client would take a path for a socket of this host. */
	return address.size > 0 && address.size < SHARD_ADDRESS_BYTES &&
	    address.data[0] != '/';
}

static void
add_address(struct shard_addresses *addresses, struct slice address)
{
	if (!shard_peer_is_address(address) ||
	    addresses->count == SHARD_ADDRESSES_MAX)
		return;
	for (size_t i = 0; i < addresses->count; i++)
		if (slice_equal(addresses->list[i], address))
			return;
	addresses->list[addresses->count++] = address;
}

void
shard_peer_list_addresses(
    const struct shard_info *row, struct shard_addresses *out)
{
	const struct shard_node *best =
	    shard_info_choose_node(row, SHARD_PORT_TCP);

	out->count = 0;
	if (best != NULL)
		add_address(
		    out, slice_of_string(best->addresses[SHARD_PORT_TCP]));
	for (size_t i = 0; i < row->node_count; i++)
		add_address(out,
		    slice_of_string(row->nodes[i].addresses[SHARD_PORT_TCP]));
	for (const char *rest = row->contact; *rest != '\0';) {
		size_t size = strcspn(rest, ",");

		add_address(out, slice_of(rest, size));
		rest += size + (rest[size] == ',');
	}
}

static enum shard_problem
classify_failure(const struct client *client, const struct error *err)
{
	if (client_has_tls_failed(client))
		return SHARD_TLS_FAILED;
	if (err->code == STATUS_VERSION || err->code == STATUS_CORRUPT)
		return SHARD_MISMATCH;
	return err->code == STATUS_INVALID ? SHARD_LOGIN_REFUSED
					   : SHARD_UNREACHABLE;
}

static enum shard_problem
log_in(
    struct client *client, const struct settings *settings, struct error *err)
{
	const char *user = settings_string(settings, CONFIG_SHARDS_USER);
	enum shard_problem problem = SHARD_LOGIN_REFUSED;
	struct client_options login = {.user = user};
	struct buffer password = {0};
	struct buffer trimmed = {0};
	struct frame_reply reply;

	if (password_setting_read_for_shards(settings, &password, err) ==
	    STATUS_OK) {
		buffer_append_byte(&password, '\0');
		login.secret = (const char *)buffer_slice(&password).data;
		login.other_secret =
		    secret_line_copy_trimmed(login.secret, &trimmed);
		problem =
		    client_log_in(client, &login, &reply, err) == STATUS_OK
		    ? SHARD_REACHED
		    : classify_failure(client, err);
	}
	buffer_forget(&password);
	buffer_forget(&trimmed);
	if (problem == SHARD_LOGIN_REFUSED)
		error_wrap(err, "login as %s (shards.user)", user);
	return problem;
}

enum status
shard_peer_open_own(
    const struct settings *settings, struct client **out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(
	    path, settings_string(settings, CONFIG_RUNTIME_DIR), "tcp-0.sock");
	return client_open(
	    &(struct client_options){.endpoint = path}, out, err);
}

static enum shard_problem
start_tls(struct connection *connection, const char *address,
    const struct settings *settings, uint64_t deadline_ns, struct error *err)
{
	struct buffer copy = {0};
	const struct tls_files files =
	    shard_credentials_find_tls(settings, &copy);
	enum status status =
	    connection_start_tls(connection, address, &files, deadline_ns, err);

	buffer_deinit(&copy);
	if (status == STATUS_OK)
		return SHARD_REACHED;
	/* The peer may have stalled or stopped during the handshake. */
	if ((status == STATUS_TIMEOUT || status == STATUS_UNAVAILABLE) &&
	    !connection_has_tls_failed(connection))
		return SHARD_UNREACHABLE;
	error_wrap(err, "shards.tls_authority");
	return SHARD_TLS_FAILED;
}

enum shard_problem
shard_peer_open(struct shard_peer *peer, const struct settings *settings,
    const char *address, struct error *err)
{
	uint64_t deadline_ns = moment_ns_after(CONNECT_MS);
	enum shard_problem problem = SHARD_REACHED;
	struct connection *connection;

	if (connection_open_plain(address, 0, deadline_ns, &connection, err) !=
	    STATUS_OK)
		return SHARD_UNREACHABLE;
	if (settings_is(settings, CONFIG_SHARDS_TLS, "yes"))
		problem =
		    start_tls(connection, address, settings, deadline_ns, err);
	if (problem != SHARD_REACHED) {
		connection_close(connection);
		return problem;
	}
	peer->client = client_create(
	    connection, &(struct client_options){.timeout_ms = REPLY_MS});
	return SHARD_REACHED;
}

enum shard_problem
shard_peer_connect(struct shard_peer *peer, const struct settings *settings,
    const char *address, struct error *err)
{
	enum shard_problem problem =
	    shard_peer_open(peer, settings, address, err);

	return problem == SHARD_REACHED &&
		settings_has(settings, CONFIG_SHARDS_USER)
	    ? log_in(peer->client, settings, err)
	    : problem;
}

void
shard_peer_disconnect(struct shard_peer *peer)
{
	client_close(peer->client);
	*peer = (struct shard_peer){0};
}

enum shard_problem
shard_peer_describe(struct shard_peer *peer, bool with_map,
    struct shard_report *out, struct error *err)
{
	uint8_t flags =
	    FRAME_CONSISTENCY_LOCAL | (with_map ? FRAME_WITH_MAP : 0);

	return shard_call(peer->client, flags, out, err) == STATUS_OK
	    ? SHARD_REACHED
	    : classify_failure(peer->client, err);
}

enum shard_problem
shard_peer_prepare(struct shard_peer *peer, struct error *err)
{
	if (peer->replied_ms != 0 &&
	    moment_ms() < peer->replied_ms + SILENCE_MS &&
	    client_is_connected(peer->client))
		return SHARD_REACHED;
	return shard_peer_publish(peer, SLICE_EMPTY, err);
}

enum shard_problem
shard_peer_publish(
    struct shard_peer *peer, struct slice messages, struct error *err)
{
	uint64_t timeout_ms = REPLY_MS + messages.size / BYTES_PER_MS;
	struct frame_request request = {
	    .opcode = FRAME_OPCODE_PUBLISH, .value = messages};
	struct frame_reply reply;
	enum status status;

	/* The moment at which this call gives up, by the node's own clock. */
	if (messages.size > 0)
		request.sequence = peer->clock_ms +
		    (moment_ms() - peer->replied_ms) + timeout_ms;
	client_set_timeout(peer->client, timeout_ms);
	status = client_call(peer->client, &request, &reply, err);
	client_set_timeout(peer->client, REPLY_MS);
	if (status != STATUS_OK)
		return reply.failure.status == FRAME_STATUS_TOO_LARGE
		    ? SHARD_UNREACHABLE
		    : classify_failure(peer->client, err);
	if (!u64_take(&reply.bytes, &peer->clock_ms)) {
		error_set(err, STATUS_CORRUPT, "malformed reply to publish");
		return SHARD_MISMATCH;
	}
	peer->replied_ms = moment_ms();
	return SHARD_REACHED;
}

enum status
shard_peer_send_step(
    struct shard_peer *peer, const struct command *step, struct error *err)
{
	enum status status;

	client_set_timeout(
	    peer->client, REPLY_MS + step->value.size / BYTES_PER_MS);
	status = shard_call_step(peer->client, step, err);
	client_set_timeout(peer->client, REPLY_MS);
	return status;
}
