#include "kvctl/connect/sink.h"

#include <nng/nng.h>
#include <nng/protocol/reqrep0/req.h>
#include <nng/supplemental/util/platform.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/ipc/ipc_socket.h"
#include "common/os/path.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"

/* It connects within milliseconds, or there is nobody. */
#define CONNECT_MS 3000
#define CONNECT_PAUSE_MS 20
/* Never again, where the library may not ask twice. */
#define RECONNECT_NEVER_MS (24 * 60 * 60 * 1000)

/* On a thread of the library's: the connection is gone. */
static void
on_gone(nng_pipe pipe, nng_pipe_ev event, void *context)
{
	nng_aio_cancel(context);
}

/*
 * Returns true if a process listens, but sends no handshake in time. nng_dial()
 * would wait 10 s for it, whatever the timeout.
 */
static bool
listener_hangs(const char *path, uint64_t timeout_ms)
{
	struct pollfd peer = {.events = POLLIN};
	struct sockaddr_un address;
	struct error ignored;
	bool hangs;

	if (ipc_socket_address(path, &address, &ignored) != STATUS_OK ||
	    (peer.fd = ipc_socket_connect(&address)) < 0)
		return false;
	hangs = poll(&peer, 1, (int)u64_min(timeout_ms, INT_MAX)) == 0;
	close(peer.fd);
	return hangs;
}

static enum status
connect_to(nng_socket socket, const char *path, uint64_t timeout_ms,
    nng_dialer *dialer, struct error *err)
{
	char url[PATH_BYTES_MAX + sizeof("ipc://")];
	uint64_t end_ms = moment_ms() + timeout_ms;
	uint64_t waited_ms = 0;

	snprintf(url, sizeof(url), "ipc://%s", path);
	while (nng_dial(socket, url, dialer, 0) != 0) {
		/* Each attempt takes 10 s if the listening process hangs. */
		if (waited_ms >= CONNECT_MS || moment_ms() >= end_ms)
			return error_set(err, STATUS_UNAVAILABLE,
			    "no node responds (is it running? use --data-dir "
			    "to specify its data directory)");
		sleep_ms(CONNECT_PAUSE_MS);
		waited_ms += CONNECT_PAUSE_MS;
	}
	return STATUS_OK;
}

static nng_msg *
message_new(enum ipc_type type, struct slice payload)
{
	nng_msg *message;
	uint8_t *body;

	CHECK(nng_msg_alloc(&message, IPC_HEADER_BYTES + payload.size) == 0);
	body = nng_msg_body(message);
	ipc_header_encode(body, type, STATUS_OK, payload.size);
	if (payload.size > 0)
		memcpy(body + IPC_HEADER_BYTES, payload.data, payload.size);
	return message;
}

static enum status
take_reply(nng_msg *message, json_t **answer, struct error *err)
{
	struct slice bytes =
	    slice_of(nng_msg_body(message), nng_msg_len(message));
	struct ipc_message reply;

	if (ipc_reply_decode(bytes, &reply, err) != STATUS_OK)
		return err->code;
	if (reply.status != STATUS_OK)
		return error_set(err, reply.status, "%.*s",
		    (int)reply.payload.size, (const char *)reply.payload.data);
	if (answer != NULL)
		*answer = field_parse(reply.payload);
	return STATUS_OK;
}

/*
 * What on_gone() may still be given after its question is over. It is kept, and
 * known to be: kvctl asks a few questions, and ends.
 */
static nng_aio **aios;
static size_t aio_count;

static nng_aio *
aio_new(uint64_t timeout_ms)
{
	nng_aio *aio;

	CHECK(nng_aio_alloc(&aio, NULL, NULL) == 0);
	nng_aio_set_timeout(aio, (nng_duration)timeout_ms);
	aios = mem_resize(aios, (aio_count + 1) * sizeof(*aios));
	aios[aio_count++] = aio;
	return aio;
}

/* Sends the request and waits; the aio has the time limit. */
static enum status
exchange(nng_socket socket, nng_aio *aio, nng_msg *request, json_t **answer,
    struct error *err)
{
	enum status status;

	/* It waits where the connection is gone again already. */
	if (nng_sendmsg(socket, request, 0) != 0) {
		nng_msg_free(request);
		return error_set(err, STATUS_UNAVAILABLE,
		    "storaged closed the connection before the request was "
		    "sent");
	}
	nng_recv_aio(socket, aio);
	nng_aio_wait(aio);
	switch (nng_aio_result(aio)) {
	case 0:
		status = take_reply(nng_aio_get_msg(aio), answer, err);
		nng_msg_free(nng_aio_get_msg(aio));
		return status;
	case NNG_ETIMEDOUT:
		return error_set(err, STATUS_UNKNOWN,
		    "timed out waiting for the node's reply; raise --timeout "
		    "to wait longer");
	default:
		return error_set(err, STATUS_UNKNOWN,
		    "storaged closed the connection before it replied");
	}
}

/*
 * The socket stays open: nng_close() may wait for good where a connection
 * went in the middle of a message (nng 1.5.2; its issue 1813 is of the kind).
 */
static enum status
ask(const char *path, uint64_t timeout_ms, nng_msg *request, bool may_ask_again,
    json_t **answer, struct error *err)
{
	nng_socket socket;
	nng_aio *aio = aio_new(timeout_ms);
	nng_dialer dialer;
	enum status status;

	CHECK(nng_req0_open(&socket) == 0);
	CHECK(nng_socket_set_ms(
		  socket, NNG_OPT_SENDTIMEO, (nng_duration)timeout_ms) == 0);
	CHECK(nng_socket_set_size(
		  socket, NNG_OPT_RECVMAXSZ, 2 * IPC_PAYLOAD_BYTES_MAX) == 0);
	/* The library sends a request again when it has connected again. */
	if (!may_ask_again)
		CHECK(nng_socket_set_ms(socket, NNG_OPT_RECONNMINT,
			  RECONNECT_NEVER_MS) == 0 &&
		    nng_pipe_notify(
			socket, NNG_PIPE_EV_REM_POST, on_gone, aio) == 0);
	status = connect_to(socket, path, timeout_ms, &dialer, err);
	if (status == STATUS_OK) {
		status = exchange(socket, aio, request, answer, err);
		nng_dialer_close(dialer);
	} else {
		nng_msg_free(request);
	}
	return status;
}

/* Only a cluster can answer what is asked of one. */
static enum status
check_cluster(const char *runtime, struct error *err)
{
	char path[PATH_BYTES_MAX];

	/* Only there has storaged a socket beside the sink. */
	path_join(path, runtime, "storaged-0.sock");
	if (path_exists(path))
		return STATUS_OK;
	path_join(path, runtime, "replicator-0.sock");
	return error_set(err, STATUS_INVALID, "%s run %s",
	    path_exists(path)
		? "the node has its own data and runs standalone: to make it a "
		  "one-node cluster, to which others can be added,"
		: "the node is standalone: it was started without "
		  "-replication-addr; to make it a cluster, restart it with "
		  "that flag and",
	    ADVICE("cluster found"));
}

enum status
sink_ask(const struct kvctl *kvctl, uint64_t timeout_ms, enum ipc_type type,
    struct slice payload, json_t **answer, struct error *err)
{
	uint64_t end_ms = moment_ms() + timeout_ms;
	char runtime[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	if (answer != NULL)
		*answer = NULL;
	if (control_find_runtime(kvctl, runtime, err) != STATUS_OK)
		return err->code;
	path_join(path, runtime, "sink-0.sock");
	if (!path_exists(path))
		return control_no_node(runtime, err);
	if (type == IPC_CLUSTER && check_cluster(runtime, err) != STATUS_OK)
		return err->code;
	if (listener_hangs(path, timeout_ms))
		/* For the status, UNAVAILABLE means that no node runs. */
		return error_set(err,
		    type == IPC_STATUS ? STATUS_UNKNOWN : STATUS_UNAVAILABLE,
		    "timed out waiting for the node, whose storaged or "
		    "replicator hangs");
	/* These two requests can be repeated, whatever their outcome was. */
	return ask(path, u64_max(1, u64_excess(end_ms, moment_ms())),
	    message_new(type, payload),
	    type == IPC_STATUS || type == IPC_CLUSTER, answer, err);
}

enum status
sink_pass_read_barrier(const struct kvctl *kvctl, struct error *err)
{
	static const uint8_t all_acknowledged[8];
	enum status status = sink_ask(kvctl, kvctl->timeout_ms, IPC_READ,
	    slice_of(all_acknowledged, sizeof(all_acknowledged)), NULL, err);

	/* A standalone node has every write, and refuses the request. */
	return status == STATUS_INVALID ? STATUS_OK : status;
}
