/* EVAL, EVALSHA, FCALL, their _RO forms, and SCRIPT. */
#include "common/engine/command/key_space.h"
#include "frontend/redis/commands/strings/resp_conditional.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/scripts/script_text.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/script_client/script_client.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/core/call/tcp_shared.h"
#include "common/engine/reader/tcp_store.h"

enum answer
resp_run_as_transaction(struct resp_call *call)
{
	const struct script_request request = {.is_multi = true,
	    .is_command = true,
	    .argument_count = call->count};

	if (!call->server->has_lua && resp_needs_lua(call->command))
		return resp_refuse(call, RESP_ERROR_NO_LUA);
	return script_client_submit(resp_of(call), &request, call->arguments);
}

enum answer
resp_run_eval(struct resp_call *call)
{
	struct script_request request;
	const char *fault = resp_script_parse(
	    call->command, call->arguments, call->count, &request);

	if (!call->server->has_lua)
		return resp_refuse(call, RESP_ERROR_NO_LUA);
	return fault != NULL ? resp_refuse(call, "%s", fault)
			     : script_client_submit(resp_of(call), &request,
				   call->arguments + SCRIPT_ARGUMENTS);
}

enum answer
resp_run_script_load(struct resp_call *call)
{
	struct script_request request = {
	    .only_loads = true, .text = call->arguments[2]};

	if (!call->server->has_lua)
		return resp_refuse(call, RESP_ERROR_NO_LUA);
	return call->batch == NULL
	    ? ANSWER_WRITES
	    : script_client_submit(resp_of(call), &request, NULL);
}

static enum status
find_script(const struct tcp_store *store, struct slice digest, bool *found,
    struct error *err)
{
	char name[SCRIPT_NAME_BYTES];
	char key[SCRIPT_KEY_BYTES];
	struct tcp_entry entry;

	*found = false;
	if (!resp_script_name(digest, name))
		return STATUS_OK;
	return store->ask(store->context, SYSTEM_DATABASE,
	    resp_script_key(name, key), &entry, found, err);
}

/* It continues after a miss, so that the disk reads overlap. */
enum answer
resp_run_script_exists(struct resp_call *call)
{
	size_t mark = buffer_size(call->out);
	struct error err = {0};

	resp_write_array(call->out, call->count - 2);
	for (uint32_t i = 2; i < call->count; i++) {
		bool found;

		if (find_script(call->store, call->arguments[i], &found,
			&err) == STATUS_OK)
			resp_write_integer(call->out, found);
		else if (err.code != STATUS_COLD)
			break;
	}
	if (err.code == STATUS_OK)
		return ANSWER_REPLIED;
	call->out->end = call->out->start + mark;
	return resp_wait_or_fail(call, &err);
}

enum answer
resp_run_script_flush(struct resp_call *call)
{
	struct buffer end = {0};
	struct command command = {.op = COMMAND_DELETE_RANGE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SCRIPT_KEY_PREFIX)};
	enum answer answer;

	if (call->count > 3 ||
	    (call->count == 3 && !resp_is_word(call->arguments[2], "sync") &&
		!resp_is_word(call->arguments[2], "async")))
		return resp_refuse(
		    call, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
	if (call->batch == NULL)
		return ANSWER_WRITES;
	buffer_append_prefix_end(&end, command.key);
	command.value = buffer_slice(&end);
	answer = resp_queue(call, &command, 1);
	buffer_deinit(&end);
	return answer;
}

/* Ends what runs longer than others wait for it; a 1 for each. */
void
resp_part_kill_scripts(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	for (unsigned i = script_client_kill(server->tcp->scripts); i > 0; i--)
		buffer_append_byte(out, '1');
}

enum answer
resp_run_script_kill(struct resp_call *call)
{
	struct slice killed;

	if (!resp_server_ask(call, resp_part_kill_scripts, NULL, 0, &killed))
		return ANSWER_WAITS;
	if (killed.size == 0)
		return resp_refuse(
		    call, "NOTBUSY No scripts in execution right now.");
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_script_debug(struct resp_call *call)
{
	if (!resp_is_word(call->arguments[2], "no"))
		return resp_refuse(
		    call, "ERR script debugging is not supported");
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}
