#include "frontend/redis/script_client/script_system_writes.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_reply.h"
#include "frontend/redis/script_client/script_call.h"

/* A script as the client has sent it. */
struct script_source {
	struct slice text;
	bool is_loaded; /* by SCRIPT LOAD, so it does not expire */
};

/* A MULTI that was discarded has an error or null as its reply. */
static bool
has_multi_writes(const struct script_call *call)
{
	struct slice reply = buffer_slice(&call->reply);

	return call->system_writes != NULL && resp_reply_open_array(&reply);
}

bool
script_system_writes_exist(const struct script_call *call)
{
	return buffer_size(&call->new_names) > 0 || has_multi_writes(call);
}

static bool
add_multi_writes(const struct script_call *call, struct batch_builder *batch)
{
	const struct batch_mark start = {0};
	struct batch_cursor cursor =
	    batch_builder_since(call->system_writes, &start);
	struct command command;
	bool is_group_end;

	while (batch_cursor_next(&cursor, &command, &is_group_end))
		if (!batch_builder_add(batch, &command))
			return false;
	return true;
}

/* Returns the script in a command of a MULTI; its text is empty if none is. */
static struct script_source
find_source(struct slice commands, uint32_t number)
{
	struct slice words[3] = {0};
	struct slice word;
	uint32_t count;
	bool is_loaded;

	for (uint32_t i = 0; i <= number; i++) {
		if (!u32_take(&commands, &count))
			return (struct script_source){0};
		for (uint32_t k = 0; k < count; k++)
			if (sized_take(&commands, &word) && i == number &&
			    k < 3)
				words[k] = word;
	}
	is_loaded = resp_is_word(words[0], "script");
	return (struct script_source){words[is_loaded ? 2 : 1], is_loaded};
}

static struct script_source
source_of(const struct script_request *request, const struct script_name *name)
{
	return request->is_multi
	    ? find_source(request->text, name->command)
	    : (struct script_source){request->text, request->only_loads};
}

bool
script_system_writes_are_required(const struct script_call *call)
{
	struct slice bytes = buffer_slice(&call->request);
	struct slice names = buffer_slice(&call->new_names);
	struct script_request request;
	struct script_name name;

	if (has_multi_writes(call))
		return true;
	if (names.size == 0)
		return false;
	CHECK(script_request_next(&bytes, &request));
	while (script_name_take(&names, request.is_multi, &name))
		if (source_of(&request, &name).is_loaded)
			return true;
	return false;
}

static bool
add_script(
    struct batch_builder *batch, const char *name, struct script_source source)
{
	char key[SCRIPT_KEY_BYTES];
	struct command command = {.op = COMMAND_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = resp_script_key(name, key),
	    .value = source.text};

	if (!source.is_loaded) {
		command.flags = COMMAND_EXPIRY_RELATIVE;
		command.expiry_ms = SCRIPT_KEPT_MS;
	}
	return batch_builder_add(batch, &command);
}

bool
script_system_writes_add(
    const struct script_call *call, struct batch_builder *batch)
{
	struct slice bytes = buffer_slice(&call->request);
	struct slice names = buffer_slice(&call->new_names);
	struct script_request request;
	struct script_name name;

	/* The worker names only the scripts after the last SCRIPT FLUSH. */
	if (has_multi_writes(call) && !add_multi_writes(call, batch))
		return false;
	if (names.size == 0)
		return true;
	CHECK(script_request_next(&bytes, &request));
	while (script_name_take(&names, request.is_multi, &name)) {
		struct script_source source = source_of(&request, &name);

		if (source.text.size > 0 &&
		    !add_script(batch, name.text, source))
			return false;
	}
	return true;
}
