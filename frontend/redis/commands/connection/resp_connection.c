/*
 * The commands of the Redis protocol about the connection and the server:
 * greeting, names, configuration, figures.
 */
#include "common/base/text.h"
#include "common/codec/decimal.h"
#include "frontend/core/session/identity.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "common/protocols/resp/resp_writer.h"

/* Each connection keeps one, and CLIENT LIST and SLOWLOG copy it. */

#define ERROR_CLIENT_NAME                                              \
	"ERR Client names cannot contain spaces, newlines or special " \
	"characters."

enum answer
resp_run_ping(struct resp_call *call)
{
	if (call->count > 2)
		return resp_refuse_count(call);
	/* By RESP2 whoever has subscribed expects messages alone. */
	if (call->session->is_subscriber && !call->session->is_resp3) {
		resp_write_array(call->out, 2);
		resp_write_bulk_string(call->out, "pong");
		resp_write_bulk(call->out,
		    call->count == 2 ? call->arguments[1] : SLICE_EMPTY);
	} else if (call->count == 2) {
		resp_write_bulk(call->out, call->arguments[1]);
	} else {
		resp_write_simple(call->out, "PONG");
	}
	return ANSWER_REPLIED;
}

enum answer
resp_run_echo(struct resp_call *call)
{
	resp_write_bulk(call->out, call->arguments[1]);
	return ANSWER_REPLIED;
}

enum answer
resp_run_quit(struct resp_call *call)
{
	resp_write_simple(call->out, "OK");
	return ANSWER_CLOSE;
}

bool
resp_parse_select(struct resp_call *call, uint8_t *database)
{
	uint8_t number = 0;

	if (!resp_take_database(call, 1, &number))
		return false;
	/* A client that is redirected would end up in database 0. */
	if (call->session->is_cluster && number != 0)
		return resp_reject(
		    call, "ERR SELECT is not allowed in cluster mode");
	*database = number;
	return true;
}

enum answer
resp_run_select(struct resp_call *call)
{
	uint8_t database = 0;

	if (!resp_parse_select(call, &database))
		return ANSWER_REPLIED;
	call->database = call->session->database = database;
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_swapdb(struct resp_call *call)
{
	return resp_refuse_limit(call,
	    "ERR SWAPDB is not supported: use MOVE or COPY to transfer single "
	    "keys to another database");
}

/* True for the bytes that Redis allows in a client's name. */
static bool
is_name(struct slice name)
{
	for (size_t i = 0; i < name.size; i++)
		if (name.data[i] < '!' || name.data[i] > '~')
			return false;
	return true;
}

/* Returns false after writing the error. */
static bool
check_client_name(struct resp_call *call, struct slice name)
{
	if (name.size > CLIENT_NAME_BYTES_MAX)
		return resp_reject(call,
		    "ERR a client name has at most %u bytes",
		    CLIENT_NAME_BYTES_MAX);
	return is_name(name) || resp_reject(call, ERROR_CLIENT_NAME);
}

static void
set_name(struct resp_session *session, struct slice name)
{
	buffer_clear(&session->name, 0);
	buffer_append_slice(&session->name, name);
}

const char *
resp_server_mode(const struct resp_session *session)
{
	if (session->is_sentinel)
		return "sentinel";
	return session->is_cluster ? "cluster" : "standalone";
}

/* Names the release of Redis that is spoken: clients decide by it. */
static void
write_greeting(struct resp_call *call, bool is_replica)
{
	bool has_role = !call->session->is_sentinel;

	resp_write_map(call->out, resp_protocol(call), has_role ? 7 : 6);
	resp_write_pair(call->out, "server", "redis");
	resp_write_pair(call->out, "version", RESP_REDIS_VERSION);
	resp_write_number(call->out, "proto", (int64_t)resp_protocol(call));
	resp_write_number(call->out, "id", (int64_t)call->session->id);
	resp_write_pair(call->out, "mode", resp_server_mode(call->session));
	if (has_role)
		resp_write_pair(
		    call->out, "role", is_replica ? "replica" : "master");
	resp_write_bulk_string(call->out, "modules");
	(void)resp_run_module_list(call);
}

enum answer
resp_run_module_list(struct resp_call *call)
{
	size_t count = call->session->is_sentinel ? 0 : RESP_MODULE_COUNT;

	resp_write_array(call->out, count);
	for (size_t i = 0; i < count; i++) {
		resp_write_map(call->out, resp_protocol(call), 4);
		resp_write_pair(call->out, "name", resp_modules[i].name);
		resp_write_number(call->out, "ver", resp_modules[i].version);
		resp_write_pair(call->out, "path", "");
		resp_write_bulk_string(call->out, "args");
		resp_write_array(call->out, 0);
	}
	return ANSWER_REPLIED;
}

bool
resp_parse_hello(struct resp_call *call, struct resp_hello *hello)
{
	int64_t version = 0;

	*hello = (struct resp_hello){0};
	if (call->count == 1)
		return true;
	if (!decimal_parse(call->arguments[1], &version))
		return resp_reject(call,
		    "ERR Protocol version is not an integer or out of range");
	if (version < 2 || version > 3)
		return resp_reject(
		    call, "NOPROTO unsupported protocol version");
	hello->protocol = (unsigned)version;
	for (uint32_t i = 2; i < call->count; i++) {
		struct slice word = call->arguments[i];

		if (resp_is_word(word, "auth") && i + 2 < call->count) {
			hello->secret_index = i += 2;
			continue;
		}
		if (!resp_is_word(word, "setname") || i + 1 >= call->count)
			return resp_reject(call,
			    "ERR Syntax error in HELLO option '%.*s'",
			    TEXT_SHOWN(word, 128));
		hello->name_index = ++i;
		if (!check_client_name(call, call->arguments[i]))
			return false;
	}
	return true;
}

enum answer
resp_greet(struct resp_call *call, bool is_replica)
{
	enum answer answer = ANSWER_DONE;
	struct resp_hello hello;
	struct error err;

	if (!resp_parse_hello(call, &hello))
		return ANSWER_REPLIED;
	if (hello.secret_index > 0)
		answer =
		    resp_log_in(call, call->arguments[hello.secret_index - 1],
			call->arguments[hello.secret_index]);
	if (answer != ANSWER_DONE)
		return answer;
	if (identity_is_limited(call->identity) &&
	    !call->identity->may_be_anonymous &&
	    identity_rights(call->identity, &err) == NULL)
		return resp_refuse(call,
		    "NOAUTH HELLO must be called with the client already "
		    "authenticated, otherwise the HELLO AUTH <user> <pass> "
		    "option can be used to authenticate the client and select "
		    "the RESP protocol version at the same time");
	if (hello.name_index > 0)
		set_name(call->session, call->arguments[hello.name_index]);
	if (hello.protocol != 0)
		call->session->is_resp3 = hello.protocol == 3;
	write_greeting(call, is_replica);
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_id(struct resp_call *call)
{
	resp_write_integer(call->out, (int64_t)call->session->id);
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_getname(struct resp_call *call)
{
	if (buffer_size(&call->session->name) == 0)
		resp_write_null(call->out, resp_protocol(call));
	else
		resp_write_bulk(call->out, buffer_slice(&call->session->name));
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_setname(struct resp_call *call)
{
	if (!check_client_name(call, call->arguments[2]))
		return ANSWER_REPLIED;
	set_name(call->session, call->arguments[2]);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_setinfo(struct resp_call *call)
{
	struct slice what = call->arguments[2];
	struct slice value = call->arguments[3];
	bool is_library_name = resp_is_word(what, "lib-name");
	struct buffer *stored = is_library_name
	    ? &call->session->library_name
	    : &call->session->library_version;

	if (!is_library_name && !resp_is_word(what, "lib-ver"))
		return resp_refuse(call, "ERR Unrecognized option '%.*s'",
		    TEXT_SHOWN(what, 128));
	if (!is_name(value))
		return resp_refuse(call,
		    "ERR %s cannot contain spaces, newlines or special "
		    "characters.",
		    is_library_name ? "lib-name" : "lib-ver");
	/* Earlier releases accepted any length, so a long text is only cut. */
	if (value.size > CLIENT_NAME_BYTES_MAX)
		value.size = CLIENT_NAME_BYTES_MAX;
	buffer_replace(stored, value);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_consistency(struct resp_call *call)
{
	struct resp_session *session = call->session;

	if (call->count == 2) {
		resp_write_bulk_string(
		    call->out, consistency_name(session->consistency));
		return ANSWER_REPLIED;
	}
	if (resp_is_word(call->arguments[2], "default"))
		session->consistency = CONSISTENCY_DEFAULT;
	else if (!consistency_parse(call->arguments[2], &session->consistency))
		return resp_refuse(call,
		    "ERR the read consistency must be " CONSISTENCY_WORDS
		    ", or default");
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_client_reply(struct resp_call *call)
{
	struct resp_session *session = call->session;
	struct slice word = call->arguments[2];

	if (resp_is_word(word, "on")) {
		session->muting = RESP_SPEAKS;
		resp_write_simple(call->out, "OK");
	} else if (resp_is_word(word, "off")) {
		session->muting = RESP_IS_SILENT;
	} else if (resp_is_word(word, "skip")) {
		if (session->muting != RESP_IS_SILENT)
			session->muting = RESP_SKIPS_NEXT;
	} else {
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	}
	return ANSWER_REPLIED;
}

static void
forget_transaction(struct resp_session *session)
{
	resp_transaction_close(session->transaction);
	session->transaction = NULL;
	resp_watches_end(session);
}

enum answer
resp_run_multi(struct resp_call *call)
{
	if (call->session->transaction != NULL)
		return resp_refuse(call, "ERR MULTI calls can not be nested");
	call->session->transaction = resp_transaction_create(call->session);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

/* One that has something to execute is run by resp_exec.h. */
enum answer
resp_run_exec(struct resp_call *call)
{
	struct resp_session *session = call->session;

	if (session->transaction == NULL)
		return resp_refuse(call, "ERR EXEC without MULTI");
	if (resp_transaction_is_broken(session->transaction))
		resp_write_error(call->out,
		    "EXECABORT Transaction discarded because of previous "
		    "errors.");
	else
		resp_write_error(call->out,
		    "EXECABORT Transaction discarded because of: an earlier "
		    "WATCH was refused");
	forget_transaction(session);
	return ANSWER_REPLIED;
}

enum answer
resp_run_discard(struct resp_call *call)
{
	if (call->session->transaction == NULL)
		return resp_refuse(call, "ERR DISCARD without MULTI");
	forget_transaction(call->session);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_unwatch(struct resp_call *call)
{
	resp_watches_end(call->session);
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_reset_session(struct resp_call *call)
{
	struct resp_session *session = call->session;

	forget_transaction(session);
	identity_log_out(call->identity);
	buffer_clear(&session->name, 0);
	session->is_resp3 = false;
	session->is_readonly = false;
	session->is_no_touch = false;
	session->allows_cross_slot = false;
	session->database = 0;
	session->consistency = CONSISTENCY_DEFAULT;
	session->muting = RESP_SPEAKS;
	resp_write_simple(call->out, "RESET");
	return ANSWER_REPLIED;
}
