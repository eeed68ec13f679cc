#include "frontend/redis/resp_read_ahead.h"

#include "frontend/redis/commands/resp_table.h"
#include "frontend/redis/server/resp_state.h"

/* Asks for the keys of a call whose values matter, behind argument `after`. */
static void
ask_for_keys(const struct resp_call *call, uint32_t after)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);

	if (keys.end > after + TCP_STEPS_MAX)
		keys.end = after + TCP_STEPS_MAX;
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		if (i > after &&
		    (key_specs_uses(
			 call->command->keys, call->arguments, call->count, i) &
			(USE_RO | USE_RW | USE_RM | USE_INSERT)) != 0)
			(void)tcp_store_has(
			    call->store, call->database, call->arguments[i]);
}

void
resp_ask_ahead(struct session *session, const struct request *request)
{
	const struct resp *resp = session->protocol_state;
	size_t bytes_max = resp->tcp->server.payload_bytes_max;
	struct slice rest = request->input;
	size_t size = request->size;
	struct resp_call call = resp->call;
	struct resp_parser parser;
	struct error ignored;
	size_t wanted;

	if (call.cold > 0)
		ask_for_keys(&call, call.cold);
	resp_parser_init(&parser, bytes_max, bytes_max);
	for (unsigned i = 0; i < TCP_PREFETCH_MAX; i++) {
		rest = slice_of(rest.data + size, rest.size - size);
		if (resp_parser_next(&parser, rest.data, rest.size, &size,
			&wanted, &ignored) != RESP_PARSED_COMMAND)
			break;
		call.arguments = parser.arguments;
		call.count = parser.count;
		call.command = resp_command_of(call.arguments, call.count);
		if (call.command != NULL)
			ask_for_keys(&call, 0);
	}
	resp_parser_deinit(&parser);
}
