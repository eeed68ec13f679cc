/*
 * script_text - where the texts of scripts are, and what EVAL says of one.
 *
 * A script is an entry of the store by the digest of its text, and so known to
 * all workers and nodes. One that was loaded stays until it is flushed; one
 * that came with EVAL, for SCRIPT_KEPT_MS after its last use or half of that.
 */
#ifndef FRONTEND_REDIS_COMMANDS_SCRIPTS_SCRIPT_TEXT_H
#define FRONTEND_REDIS_COMMANDS_SCRIPTS_SCRIPT_TEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/redis/commands/resp_table.h"

/* The flags of FUNCTION's subcommands, which a worker runs like any command. */
#define CMD_LIBRARIES (CMD_SCRIPT_CACHE | CMD_IN_SCRIPTS)

/* Returns true for scripts, functions, and the changes of libraries. */
static inline bool
resp_needs_lua(const struct resp_command *command)
{
	const uint64_t changes_libraries = CMD_LIBRARIES | CMD_WRITE;

	return (command->flags & CMD_SCRIPT) != 0 ||
	    (command->flags & changes_libraries) == changes_libraries;
}

#define SCRIPT_KEPT_MS 86400000u

/* 40 hexadecimal digits, in lower case, and a zero. */
#define SCRIPT_NAME_BYTES SCRIPT_SHA_BYTES

/* Normalizes `text` to a script's name. Returns false if it is not a SHA-1. */
bool resp_script_name(struct slice text, char name[SCRIPT_NAME_BYTES]);

/* The key of a script's entry in SYSTEM_DATABASE. */
#define SCRIPT_KEY_BYTES (sizeof(SCRIPT_KEY_PREFIX) + SCRIPT_NAME_BYTES)
struct slice resp_script_key(const char *name, char memory[SCRIPT_KEY_BYTES]);

/*
 * Parses the arguments of EVAL or a variant, except the script's own, which
 * begin at index SCRIPT_ARGUMENTS. Returns NULL, or the error message.
 */
const char *resp_script_parse(const struct resp_command *command,
    const struct slice *arguments, uint32_t count, struct script_request *out);

#endif
