#include "workers/launcher/server_state.h"

#include <jansson.h>
#include <string.h>

#include "common/ipc/supervisor_client.h"

#define REPLY_TIMEOUT_MS 5000

enum status
server_state_find_path(const char *store, const char *name,
    char out[PATH_BYTES_MAX], struct error *err)
{
	char runtime[PATH_BYTES_MAX];

	if (supervisor_client_find_runtime(store, runtime, err) != STATUS_OK)
		return err->code;
	path_join(out, runtime, name);
	return STATUS_OK;
}

static enum server_state
parse_state(const json_t *reply)
{
	const char *name = json_string_value(json_object_get(reply, "state"));

	if (name == NULL || strcmp(name, "starting") == 0)
		return SERVER_STARTING;
	return strcmp(name, "stopping") == 0 ? SERVER_STOPPING : SERVER_SERVING;
}

enum server_state
server_state_ask(const char *store, pid_t server)
{
	char runtime[PATH_BYTES_MAX];
	struct buffer line = {0};
	enum server_state state;
	struct error ignored;
	json_t *reply = NULL;

	if (supervisor_client_find_runtime(store, runtime, &ignored) ==
		STATUS_OK &&
	    supervisor_client_call(runtime, server, "status", REPLY_TIMEOUT_MS,
		&line, &ignored) == STATUS_OK)
		reply = json_loadb((const char *)line.data, line.end, 0, NULL);
	buffer_deinit(&line);
	state = parse_state(reply);
	json_decref(reply);
	return state;
}
