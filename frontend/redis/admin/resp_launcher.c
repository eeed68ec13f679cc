/*
 * SHUTDOWN and ACL SAVE, which need the launcher of the image kvstore:redis
 * (common/ipc/launcher.h). A frontend may neither send signals nor write files.
 */
#include "common/ipc/launcher.h"
#include "common/worker/settings.h"
#include "frontend/redis/admin/resp_save.h"
#include "frontend/redis/admin/save_request.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

struct shutdown_options {
	bool save;
	bool no_save;
	bool now;
	bool force;
	bool abort;
};

static bool
parse_shutdown(const struct resp_call *call, struct shutdown_options *out)
{
	for (uint32_t i = 1; i < call->count; i++) {
		struct slice word = call->arguments[i];

		if (resp_is_word(word, "save"))
			out->save = true;
		else if (resp_is_word(word, "nosave"))
			out->no_save = true;
		else if (resp_is_word(word, "now"))
			out->now = true;
		else if (resp_is_word(word, "force"))
			out->force = true;
		else if (resp_is_word(word, "abort"))
			out->abort = true;
		else
			return false;
	}
	return !(out->save && out->no_save) &&
	    !(out->abort &&
		(out->save || out->no_save || out->now || out->force));
}

static bool
has_asked_launcher(const struct resp *resp)
{
	return resp->save != NULL && save_request_is_for_launcher(resp->save);
}

/* Returns the launcher's reply; empty while the command must wait. */
static struct slice
ask_launcher(struct resp *resp, enum launcher_request request)
{
	if (!has_asked_launcher(resp)) {
		/* The client's earlier writes come first. */
		if (resp->session->writes.count > 0)
			return SLICE_EMPTY;
		save_request_close(resp->save);
		resp->task.is_started = true;
		resp->save = save_request_ask_launcher(resp->session, request);
	}
	return save_request_reply(resp->save);
}

static enum answer
stop_node(struct resp_call *call)
{
	struct resp *resp = resp_of(call);
	struct slice reply = ask_launcher(resp, LAUNCHER_STOP);

	if (reply.size == 0)
		return ANSWER_WAITS;
	if (reply.data[0] != '+') {
		buffer_append_slice(call->out, reply);
		return ANSWER_DONE;
	}
	/*
	 * The launcher keeps the socket open until the node has exited. An
	 * orderly end of the stream would shut that copy down too.
	 */
	stream_close(resp->session->stream);
	return ANSWER_CLOSE;
}

/* The save of an ordinary stop has a time limit, and cannot report an error. */
static bool
needs_save(const struct resp_call *call, const struct shutdown_options *options)
{
	return options->save ||
	    (!options->no_save &&
		settings_has(call->server->settings, CONFIG_RDB_RULES));
}

enum answer
resp_run_shutdown(struct resp_call *call)
{
	struct shutdown_options options = {0};
	struct slice reply;

	if (!launcher_is_present())
		return resp_refuse(call,
		    "ERR SHUTDOWN is not supported: stop the node's container "
		    "or service, or send SIGTERM to the process `server`");
	if (!parse_shutdown(call, &options))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (!resp_save_may_wait(call))
		return resp_refuse(
		    call, "ERR SHUTDOWN cannot run in a transaction");
	if (options.abort)
		return resp_refuse(call, "ERR No shutdown in progress.");
	if (has_asked_launcher(resp_of(call)) || !needs_save(call, &options))
		return stop_node(call);
	if (!resp_save_await(call, &reply))
		return ANSWER_WAITS;
	if (reply.data[0] == '+' || options.force)
		return stop_node(call);
	buffer_append_slice(call->out, reply);
	return ANSWER_DONE;
}

/* Users are entries of the store. Only the launcher ever resets them. */
enum answer
resp_run_acl_save(struct resp_call *call)
{
	struct slice reply;

	if (!launcher_is_present()) {
		resp_write_simple(call->out, "OK");
		return ANSWER_REPLIED;
	}
	if (!resp_save_may_wait(call))
		return resp_refuse(
		    call, "ERR ACL SAVE cannot run in a transaction");
	reply = ask_launcher(resp_of(call), LAUNCHER_SAVE_USERS);
	buffer_append_slice(call->out, reply);
	return reply.size > 0 ? ANSWER_DONE : ANSWER_WAITS;
}
