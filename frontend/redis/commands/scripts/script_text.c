#include "frontend/redis/commands/scripts/script_text.h"

#include <stdio.h>
#include <string.h>

#include "common/codec/decimal.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/redis/commands/resp_handlers.h"

/* The index of the numkeys argument, which the keys follow. */
#define KEY_COUNT 2

bool
resp_script_name(struct slice text, char name[SCRIPT_NAME_BYTES])
{
	if (text.size != SCRIPT_NAME_BYTES - 1)
		return false;
	resp_lower(text, name, SCRIPT_NAME_BYTES);
	for (size_t i = 0; i < text.size; i++)
		if ((name[i] < '0' || name[i] > '9') &&
		    (name[i] < 'a' || name[i] > 'f'))
			return false;
	return true;
}

struct slice
resp_script_key(const char *name, char memory[SCRIPT_KEY_BYTES])
{
	snprintf(memory, SCRIPT_KEY_BYTES, SCRIPT_KEY_PREFIX "%s", name);
	return slice_of_string(memory);
}

const char *
resp_script_parse(const struct resp_command *command,
    const struct slice *arguments, uint32_t count, struct script_request *out)
{
	bool is_function = strncmp(command->name, "fcall", 5) == 0;
	int64_t keys;

	if (!decimal_parse(arguments[KEY_COUNT], &keys))
		return is_function ? "ERR Bad number of keys provided"
				   : RESP_ERROR_INTEGER;
	if (keys > count - SCRIPT_ARGUMENTS)
		return "ERR Number of keys can't be greater than number of "
		       "args";
	if (keys < 0)
		return "ERR Number of keys can't be negative";
	*out = (struct script_request){/* EVALSHA and EVALSHA_RO */
	    .by_digest = strncmp(command->name, "evalsha", 7) == 0,
	    .is_function = is_function,
	    .only_reads = (command->flags & CMD_READONLY) != 0,
	    .text = arguments[1],
	    .key_count = (uint32_t)keys,
	    .argument_count = count - SCRIPT_ARGUMENTS};
	return NULL;
}
