/*
 * CLIENT LIST, INFO and KILL: connections of the port, whatever protocol they
 * speak.
 */
#include <arpa/inet.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "common/loop/loop.h"
#include "common/net/stream_source.h"
#include "common/protocols/access/command_set.h"
#include "frontend/core/session/write_fence.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/session.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/client_address.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/redis/admin/resp_monitor.h"
#include "frontend/redis/pubsub/subscribers.h"
#include "frontend/redis/tracking/tracker.h"

/* Options and their values. */
#define CLIENT_KILL_WORDS_MAX 16u
#define KILLED '.'
#define KILLED_ASKER '!'

/* A letter each. */
#define FLAGS_BYTES 16

/* Clients examined per loop iteration: each one costs system calls. */
#define CLIENTS_AT_ONCE 32

/* Returns the session's client ID, which is unique on the node. */
static uint64_t
number_of(const struct resp_server *server, const struct session *session)
{
	return resp_server_number(server, stream_number(session->stream));
}

static void
print_flags(
    const struct session *session, const char *peer, char out[FLAGS_BYTES])
{
	const struct resp *resp = resp_state(session);
	size_t size = 0;

	if (resp != NULL && resp->feed != NULL)
		out[size++] = 'O';
	if (resp != NULL && resp->client.is_subscriber)
		out[size++] = 'P';
	if (resp != NULL && resp->client.transaction != NULL)
		out[size++] = 'x';
	if (session->is_paused || (resp != NULL && resp_is_blocked(resp)))
		out[size++] = 'b';
	if (resp != NULL && resp->tracker != NULL) {
		out[size++] = 't';
		if (resp->tracker->is_broken)
			out[size++] = 'R';
		if (resp->tracker->mode == TRACKER_PREFIXES)
			out[size++] = 'B';
	}
	/* A UNIX socket. */
	if (peer[0] == '/')
		out[size++] = 'U';
	if (resp != NULL && resp->is_kept)
		out[size++] = 'e';
	if (resp != NULL && resp->client.is_no_touch)
		out[size++] = 'T';
	if (size == 0)
		out[size++] = 'N';
	out[size] = '\0';
}

/* Appends a line about it. */
static void
describe(const struct resp_server *server, const struct session *session,
    struct buffer *out)
{
	static const struct resp stranger = {0};
	static const struct resp_subscriber nobody = {0};
	const struct resp_subscriber *subscriber = &nobody;
	const struct resp *resp = resp_state(session);
	const struct stream *stream = session->stream;
	uint64_t now_ms = loop_now_ms(session->front->loop);
	size_t input = stream_input(stream).size;
	struct stream_backlog output = stream_backlog(stream);
	char command[METRICS_ROW_NAME_BYTES] = "NULL";
	char peer[RESP_ADDRESS_BYTES_MAX];
	char local[RESP_ADDRESS_BYTES_MAX];
	const struct resp_session *client;
	size_t queued = 0;
	char flags[FLAGS_BYTES];

	if (session->protocol != NULL &&
	    session->protocol->metric == METRIC_PROTOCOL_BINARY)
		snprintf(command, sizeof(command), "binary");
	if (resp == NULL)
		resp = &stranger;
	if (resp->subscriber != NULL)
		subscriber = resp->subscriber;
	client = &resp->client;
	if (resp->call.command != NULL)
		snprintf(command, sizeof(command), "%s",
		    command_set_name(resp_number(resp->call.command)));
	if (client->transaction != NULL)
		queued = resp_transaction_bytes(client->transaction);
	resp_client_peer(session, peer);
	resp_client_local(session, local);
	print_flags(session, peer, flags);
	buffer_printf(out,
	    "id=%" PRIu64 " addr=%s laddr=%s fd=%d name=%.*s age=%" PRIu64
	    " idle=%" PRIu64 " flags=%s db=%u sub=%u psub=%u ssub=%u multi=%d "
	    "qbuf=%zu qbuf-free=0 argv-mem=0 multi-mem=%zu rbs=0 rbp=0 obl=%zu "
	    "oll=%zu omem=%" PRIu64 " tot-mem=%" PRIu64
	    " events=%s cmd=%s user=%s "
	    "redir=%" PRId64 " resp=%u lib-name=%.*s lib-ver=%.*s\n",
	    number_of(server, session), peer, local, stream_fd(stream),
	    (int)buffer_size(&client->name),
	    (const char *)buffer_slice(&client->name).data,
	    (now_ms - session->accepted_ms) / 1000,
	    (now_ms - stream_active_ms(stream)) / 1000, flags, client->database,
	    subscriber->counts[SUBSCRIPTION_CHANNEL],
	    subscriber->counts[SUBSCRIPTION_PATTERN],
	    subscriber->counts[SUBSCRIPTION_SHARDED],
	    client->transaction != NULL ? (int)resp->queued : -1, input, queued,
	    stream_output_waiting(stream), output.source_count, output.bytes,
	    sizeof(*session) + input + queued + output.bytes,
	    output.bytes + output.source_count > 0 ? "rw" : "r", command,
	    identity_name(&session->identity),
	    resp->tracker != NULL ? (int64_t)resp->tracker->redirect : -1,
	    client->is_resp3 ? 3 : 2,
	    TEXT_SHOWN(
		buffer_slice(&client->library_name), CLIENT_NAME_BYTES_MAX),
	    TEXT_SHOWN(
		buffer_slice(&client->library_version), CLIENT_NAME_BYTES_MAX));
}

/* The types that Redis knows; the others no client here has. */
enum client_type {
	CLIENT_ANY,
	CLIENT_NORMAL,
	CLIENT_PUBSUB,
	CLIENT_NONE,
};

/* Which clients are meant; what is zero does not matter. */
struct filter {
	const struct slice *ids;
	uint32_t id_count;
	struct slice address;
	struct slice local_address;
	struct slice user;
	enum client_type type;
	int64_t age_min_s; /* MAXAGE, or 0 */
	bool spares_caller;
};

static enum client_type
type_of(const struct session *session)
{
	const struct resp *resp = resp_state(session);

	return resp != NULL && resp->client.is_subscriber ? CLIENT_PUBSUB
							  : CLIENT_NORMAL;
}

static bool
matches(const struct resp_server *server, const struct session *session,
    const struct filter *filter)
{
	uint64_t number = number_of(server, session);
	char address[RESP_ADDRESS_BYTES_MAX];
	int64_t id;

	if (filter->type != CLIENT_ANY && filter->type != type_of(session))
		return false;
	if ((loop_now_ms(session->front->loop) - session->accepted_ms) / 1000 <
	    (uint64_t)filter->age_min_s)
		return false;
	/* The kernel is asked for addresses: only where they matter. */
	if (filter->address.size > 0) {
		resp_client_peer(session, address);
		if (!slice_equal(filter->address, slice_of_string(address)))
			return false;
	}
	if (filter->local_address.size > 0) {
		resp_client_local(session, address);
		if (!slice_equal(
			filter->local_address, slice_of_string(address)))
			return false;
	}
	if (filter->user.size > 0 &&
	    !slice_equal(filter->user,
		slice_of_string(identity_name(&session->identity))))
		return false;
	for (uint32_t i = 0; i < filter->id_count; i++)
		if (decimal_parse(filter->ids[i], &id) &&
		    (uint64_t)id == number)
			return true;
	return filter->id_count == 0;
}

static enum status
take_type(struct slice word, struct filter *filter, struct error *err)
{
	filter->type = resp_is_word(word, "normal") ? CLIENT_NORMAL
	    : resp_is_word(word, "pubsub")          ? CLIENT_PUBSUB
						    : CLIENT_NONE;
	if (filter->type != CLIENT_NONE || resp_is_word(word, "master") ||
	    resp_is_word(word, "replica") || resp_is_word(word, "slave"))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID, "ERR Unknown client type '%.*s'",
	    TEXT_SHOWN(word, 128));
}

/*
 * Returns the next client after `session` that matches the filter. Returns NULL
 * at the end, or when the answer must continue in another loop iteration.
 */
static struct session *
next_client(struct resp_server *server, const struct filter *filter,
    struct session *session, unsigned *seen)
{
	session = session != NULL ? TAILQ_NEXT(session, link)
				  : TAILQ_FIRST(&server->tcp->front->sessions);
	for (; session != NULL; session = TAILQ_NEXT(session, link)) {
		if (session->stream == NULL ||
		    stream_is_ending(session->stream) ||
		    stream_number(session->stream) <= server->place)
			continue;
		if (++*seen > CLIENTS_AT_ONCE)
			return NULL;
		server->place = stream_number(session->stream);
		if (matches(server, session, filter))
			return session;
	}
	server->place = 0;
	return NULL;
}

/* Arguments: a client type, or the IDs of the wanted clients; none for all. */
void
resp_part_clients(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	struct filter filter = {.ids = arguments, .id_count = count};
	struct session *session = NULL;
	struct filter typed = {0};
	struct error ignored;
	unsigned seen = 0;

	if (count > 0 && take_type(arguments[0], &typed, &ignored) == STATUS_OK)
		filter = typed;
	while ((session = next_client(server, &filter, session, &seen)) != NULL)
		describe(server, session, out);
}

enum answer
resp_run_client_list(struct resp_call *call)
{
	struct filter filter = {0};
	const struct slice *ids = NULL;
	uint32_t id_count = 0;
	struct slice answers = SLICE_EMPTY;
	struct error err;
	int64_t id;

	if (call->count == 4 && resp_is_word(call->arguments[2], "type")) {
		if (take_type(call->arguments[3], &filter, &err) != STATUS_OK)
			return resp_refuse(call, "%s", err.text);
		ids = &call->arguments[3];
		id_count = 1;
	} else if (call->count > 3 && resp_is_word(call->arguments[2], "id")) {
		ids = &call->arguments[3];
		id_count = call->count - 3;
		for (uint32_t i = 0; i < id_count; i++)
			if (!decimal_parse(ids[i], &id) || id <= 0)
				return resp_refuse(
				    call, "ERR Invalid client ID");
	} else if (call->count > 2) {
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	}
	if (filter.type != CLIENT_NONE &&
	    !resp_server_ask(call, resp_part_clients, ids, id_count, &answers))
		return ANSWER_WAITS;
	resp_write_verbatim(call->out, resp_protocol(call), answers);
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_info(struct resp_call *call)
{
	struct buffer line = {0};

	/* In a MULTI this runs after the commit, so the client may be gone. */
	if (resp_of(call)->session->stream != NULL)
		describe(resp_server_of(call), resp_of(call)->session, &line);
	return resp_reply_text(call, &line);
}

/* Takes pairs of an option and its value, or says what is wrong with them. */
static enum status
take_filter(const struct slice *options, uint32_t count, struct filter *filter,
    struct error *err)
{
	int64_t id;

	*filter = (struct filter){.spares_caller = true};
	for (uint32_t i = 0; i + 1 < count; i += 2) {
		struct slice word = options[i];
		const struct slice *value = &options[i + 1];

		if (resp_is_word(word, "id")) {
			filter->ids = value;
			filter->id_count = 1;
			if (!decimal_parse(*value, &id) || id <= 0)
				return error_set(err, STATUS_INVALID,
				    "ERR client-id should be greater than 0");
		} else if (resp_is_word(word, "maxage")) {
			if (!decimal_parse(*value, &filter->age_min_s))
				return error_set(err, STATUS_INVALID,
				    "ERR maxage is not an integer or out of "
				    "range");
			if (filter->age_min_s <= 0)
				return error_set(err, STATUS_INVALID,
				    "ERR maxage should be greater than 0");
		} else if (resp_is_word(word, "addr")) {
			filter->address = *value;
		} else if (resp_is_word(word, "laddr")) {
			filter->local_address = *value;
		} else if (resp_is_word(word, "user")) {
			filter->user = *value;
		} else if (resp_is_word(word, "type")) {
			if (take_type(*value, filter, err) != STATUS_OK)
				return err->code;
		} else if (resp_is_word(word, "skipme") &&
		    (resp_is_word(*value, "yes") ||
			resp_is_word(*value, "no"))) {
			filter->spares_caller = resp_is_word(*value, "yes");
		} else {
			return error_set(
			    err, STATUS_INVALID, "%s", RESP_ERROR_SYNTAX);
		}
	}
	return count % 2 == 0
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID, "%s", RESP_ERROR_SYNTAX);
}

/*
 * Arguments: the caller's client ID, and the options of CLIENT KILL. Replies
 * with one byte per killed client. The caller is only marked, and closes its
 * own connection after it has its reply.
 */
void
resp_part_kill(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	struct session *session = NULL;
	struct filter filter;
	struct error err;
	unsigned seen = 0;
	int64_t asker;

	if (count == 0 || !decimal_parse(arguments[0], &asker) ||
	    take_filter(arguments + 1, count - 1, &filter, &err) != STATUS_OK)
		return;
	while (
	    (session = next_client(server, &filter, session, &seen)) != NULL) {
		if (number_of(server, session) != (uint64_t)asker) {
			buffer_append_byte(out, KILLED);
			stream_close(session->stream);
		} else if (!filter.spares_caller) {
			buffer_append_byte(out, KILLED_ASKER);
		}
	}
}

enum answer
resp_run_client_kill(struct resp_call *call)
{
	const struct slice old[] = {slice_of_string("addr"), call->arguments[2],
	    slice_of_string("skipme"), slice_of_string("no")};
	bool is_old = call->count == 3;
	const struct slice *options = is_old ? old : &call->arguments[2];
	uint32_t count = is_old ? 4 : call->count - 2;
	struct slice words[CLIENT_KILL_WORDS_MAX + 1];
	struct filter filter;
	struct slice killed;
	struct error err;
	bool kills_caller;
	char own[32];

	if (count > CLIENT_KILL_WORDS_MAX)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (take_filter(options, count, &filter, &err) != STATUS_OK)
		return resp_refuse(call, "%s", err.text);
	snprintf(own, sizeof(own), "%" PRIu64, call->session->id);
	words[0] = slice_of_string(own);
	memcpy(&words[1], options, count * sizeof(*words));
	if (!resp_server_ask(call, resp_part_kill, words, count + 1, &killed))
		return ANSWER_WAITS;
	kills_caller = killed.size > 0 &&
	    memchr(killed.data, KILLED_ASKER, killed.size) != NULL;
	if (!is_old)
		resp_write_integer(call->out, (int64_t)killed.size);
	else if (killed.size == 0)
		resp_write_error(call->out, "ERR No such client");
	else
		resp_write_simple(call->out, "OK");
	return kills_caller ? ANSWER_CLOSE : ANSWER_REPLIED;
}

enum answer
resp_run_reset(struct resp_call *call)
{
	/* Unit tests run commands without a connection. */
	if (call->identity->session != NULL) {
		struct resp *resp = resp_of(call);

		resp->is_kept = false;
		write_fence_set_import(resp->session, false);
		monitor_end(resp);
		resp_messages_end(resp);
		tracker_end(resp);
	}
	return resp_reset_session(call);
}
