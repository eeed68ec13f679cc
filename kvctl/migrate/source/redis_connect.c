#include "kvctl/migrate/source/redis_connect.h"

#include <string.h>

#include "common/base/text.h"
#include "common/codec/secret_line.h"
#include "common/client/connection.h"
#include "kvctl/migrate/source/cluster_layout.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"

/* For each peer. */
#define LOOKUP_MS 2000

static enum status
send_login(struct redis_client *client, const struct redis_address *address,
    const char *password, struct error *err)
{
	struct slice words[3] = {slice_of_string("AUTH")};
	const struct redis_reply *reply;
	size_t count = 1;

	if (buffer_size(&address->user) > 0)
		words[count++] =
		    slice_of_string((char *)buffer_slice(&address->user).data);
	words[count++] = slice_of_string(password);
	redis_client_send(client, words, count);
	if (redis_client_receive(client, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->type == REDIS_REPLY_ERROR)
		return error_set(err, STATUS_INVALID,
		    "%s refuses the login: %.*s", address->endpoint,
		    (int)reply->text.size, (const char *)reply->text.data);
	return STATUS_OK;
}

static enum status
log_in(struct redis_client *client, const struct redis_address *address,
    struct error *err)
{
	const char *password =
	    (const char *)buffer_slice(&address->password).data;
	struct buffer trimmed = {0};
	enum status status;

	if (buffer_size(&address->password) == 0)
		return STATUS_OK;
	status = send_login(client, address, password, err);
	password = secret_line_copy_trimmed(password, &trimmed);
	if (status == STATUS_INVALID && password != NULL)
		status = send_login(client, address, password, err);
	buffer_forget(&trimmed);
	return status;
}

static enum status
open_client(const struct redis_address *address, uint64_t timeout_ms,
    struct redis_client **out, struct error *err)
{
	struct connection *connection;

	if (connection_open(address->endpoint,
		address->is_tls ? &address->tls : NULL, timeout_ms, &connection,
		err) != STATUS_OK)
		return err->code;
	*out = redis_client_of(connection, timeout_ms, false);
	return STATUS_OK;
}

/* A Sentinel often has no password, so this logs in only on demand. */
static enum status
send_lookup(struct redis_client *client, const struct redis_address *peer,
    const struct redis_reply **out, struct error *err)
{
	for (bool is_logged_in = false;; is_logged_in = true) {
		if (peer->lookup == REDIS_SENTINEL)
			redis_client_send_on(client,
			    slice_of_string(peer->master_name),
			    "SENTINEL GET-MASTER-ADDR-BY-NAME");
		else
			redis_client_send_line(client, "CLUSTER NODES");
		if (redis_server_receive(client, out, err) == STATUS_OK)
			return STATUS_OK;
		if (is_logged_in || *out == NULL)
			return error_wrap(
			    err, "%s does not name the master", peer->endpoint);
		if (log_in(client, peer, err) != STATUS_OK)
			return err->code;
	}
}

/* The next two replace the peer's endpoint with the master's. */
static enum status
parse_sentinel_reply(const struct redis_reply *reply,
    struct redis_address *peer, struct error *err)
{
	if (reply->type != REDIS_REPLY_ARRAY || reply->span != 3)
		return error_set(err, STATUS_INVALID,
		    "the Sentinel %s has no master with the name %s",
		    peer->endpoint, peer->master_name);
	redis_endpoint_format(reply[1].text, reply[2].text, peer->endpoint);
	return STATUS_OK;
}

static enum status
parse_cluster_reply(const struct redis_reply *reply, struct redis_address *peer,
    struct error *err)
{
	struct cluster_layout layout;
	unsigned i = 0;

	if (cluster_layout_parse(reply->text, &layout, err) != STATUS_OK)
		return err->code;
	while (!slot_set_has(&layout.shards[i].slots, (int)peer->slot))
		i++;
	memcpy(
	    peer->endpoint, layout.shards[i].endpoint, sizeof(peer->endpoint));
	cluster_layout_deinit(&layout);
	return STATUS_OK;
}

static enum status
ask_peer(struct redis_address *peer, struct error *err)
{
	struct redis_client *client = NULL;
	const struct redis_reply *reply;
	enum status status = open_client(peer, LOOKUP_MS, &client, err);

	if (status == STATUS_OK)
		status = send_lookup(client, peer, &reply, err);
	if (status == STATUS_OK)
		status = peer->lookup == REDIS_SENTINEL
		    ? parse_sentinel_reply(reply, peer, err)
		    : parse_cluster_reply(reply, peer, err);
	redis_client_close(client);
	return status;
}

enum status
redis_connect_resolve(const struct redis_address *address,
    struct redis_address *out, struct error *err)
{
	struct slice peers = slice_of_string(address->peers);
	struct slice peer;

	*out = *address;
	while (out->lookup != REDIS_DIRECT) {
		bool has_more = text_cut(&peers, ',', &peer);

		text_copy(out->endpoint, sizeof(out->endpoint), peer);
		if (ask_peer(out, err) == STATUS_OK)
			out->lookup = REDIS_DIRECT;
		else if (!has_more)
			return err->code;
	}
	return STATUS_OK;
}

enum status
redis_connect(const struct redis_address *address, uint64_t timeout_ms,
    struct redis_client **out, struct error *err)
{
	struct redis_address master;

	*out = NULL;
	if (redis_connect_resolve(address, &master, err) != STATUS_OK ||
	    open_client(&master, timeout_ms, out, err) != STATUS_OK)
		return err->code;
	if (log_in(*out, &master, err) == STATUS_OK)
		return STATUS_OK;
	redis_client_close(*out);
	*out = NULL;
	return err->code;
}
