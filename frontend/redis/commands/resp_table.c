#include "frontend/redis/commands/resp_table.h"

#include <string.h>

#include "common/engine/types/value_module.h"
#include "frontend/redis/commands/resp_handlers.h"

/* The route column of a row: its route, class and form. */
#define ROW_LOCAL ROUTE_LOCAL, REQUEST_LOCAL, PENDING_OK
#define ROW_READ ROUTE_READ, REQUEST_READ, PENDING_OK
#define ROW_WRITE(form) ROUTE_WRITE, REQUEST_WRITE, PENDING_##form
#define ROW_TRANSACTION(form) ROUTE_TRANSACTION, REQUEST_WRITE, PENDING_##form

#define RESP_COMMAND(                                                          \
    name, handler, arity, route, operation, flags, acl, tips, keys, ...)       \
	{name, sizeof(name) - 1, NULL, resp_run_##handler, arity, ROW_##route, \
	    METRIC_OPERATION_##operation, flags, {keys}, .categories = acl,    \
	    tips, __VA_ARGS__},
const struct resp_command resp_commands[] = {
#include "common/protocols/commands/redis_commands.def"
#define RESP_SUBCOMMAND(                                                   \
    container, name, handler, arity, route, flags, acl, tips, ...)         \
	{name, sizeof(name) - 1, container, resp_run_##handler, arity,     \
	    ROW_##route, METRIC_OPERATION_OTHER, flags, .categories = acl, \
	    tips, __VA_ARGS__},
#define RESP_KEY_SUBCOMMAND(                                                  \
    container, name, handler, arity, flags, acl, tips, keys, ...)             \
	{name, sizeof(name) - 1, container, resp_run_##handler, arity,        \
	    ROW_READ, METRIC_OPERATION_GET, flags, {keys}, .categories = acl, \
	    tips, __VA_ARGS__},
#define RESP_WRITE_SUBCOMMAND(                                         \
    container, name, handler, arity, reply, flags, keys, ...)          \
	{name, sizeof(name) - 1, container, resp_run_##handler, arity, \
	    ROW_WRITE(reply), METRIC_OPERATION_PUT, flags, {keys},     \
	    .categories = "@write @stream @slow", "", __VA_ARGS__},
#include "common/protocols/commands/redis_commands.def"
};

#define RESP_COMMAND(name, handler, arity, route, operation, flags, ...) \
	| (flags)
#define RESP_SUBCOMMAND(container, name, handler, arity, route, flags, ...) \
	| (flags)
_Static_assert(UINT64_MAX >> CMD_FREE_FLAGS ==
	(0
#include "common/protocols/commands/redis_commands.def"
	    ),
    "the rows use every flag but the CMD_FREE_FLAGS highest");

#define SLOT_BITS 11U
#define SLOTS (1U << SLOT_BITS)

_Static_assert(RESP_ROWS < SLOTS / 2, "probe sequences stay short");

/* A hash table of the rows, with linear probing: a row's number plus 1. */
static uint16_t slots[SLOTS];

/* Hashes a name that is not empty, ignoring its case. */
static inline uint32_t
first_slot(struct slice name)
{
	uint32_t sample = (uint32_t)name.data[0] |
	    (uint32_t)name.data[name.size / 4] << 8U |
	    (uint32_t)name.data[name.size / 2] << 16U |
	    (uint32_t)name.data[name.size - 1] << 24U;

	return ((sample | 0x20202020U) + (uint32_t)name.size) * 0x9e3779b1U >>
	    (32U - SLOT_BITS);
}

static __attribute__((constructor)) void
fill_slots(void)
{
	for (unsigned i = 0; i < RESP_ROWS; i++) {
		const struct resp_command *row = &resp_commands[i];
		uint32_t slot =
		    first_slot(slice_of(row->name, row->name_bytes));

		while (slots[slot] != 0)
			slot = (slot + 1) % SLOTS;
		slots[slot] = (uint16_t)(i + 1);
	}
}

/* Whether that is its name, in any case. */
static inline bool
is_named(const struct resp_command *row, struct slice name)
{
	if (row->name_bytes != name.size)
		return false;
	for (size_t i = 0; i < name.size; i++) {
		char byte = (char)name.data[i];
		char wanted = row->name[i];

		if (byte != wanted && (wanted < 'a' || byte + 0x20 != wanted))
			return false;
	}
	return true;
}

static inline bool
is_in_container(const struct resp_command *row, const char *container)
{
	return container == NULL || row->container == NULL
	    ? container == row->container
	    : strcmp(container, row->container) == 0;
}

static inline const struct resp_command *
find(const char *container, struct slice name)
{
	if (name.size == 0)
		return NULL;
	for (uint32_t slot = first_slot(name); slots[slot] != 0;
	     slot = (slot + 1) % SLOTS) {
		const struct resp_command *row =
		    &resp_commands[slots[slot] - 1];

		if (is_in_container(row, container) && is_named(row, name))
			return row;
	}
	return NULL;
}

const struct resp_command *
resp_command_find(const char *container, struct slice name)
{
	return find(container, name);
}

const struct resp_command *
resp_command_of(const struct slice *arguments, uint32_t count)
{
	const struct resp_command *command = find(NULL, arguments[0]);
	const struct resp_command *found;

	if (LIKELY(command == NULL || !resp_is_unnamed(command, count)))
		return command;
	found = resp_command_find(command->name, arguments[1]);
	return found != NULL ? found : command;
}

const struct resp_command *
resp_subcommand_next(
    const struct resp_command *container, const struct resp_command *last)
{
	unsigned i = last == NULL ? RESP_SUBCOMMANDS : resp_number(last) + 1;

	for (; i < RESP_ROWS; i++)
		if (strcmp(resp_commands[i].container, container->name) == 0)
			return &resp_commands[i];
	return NULL;
}

bool
resp_is_for_scripts(const struct resp_command *command)
{
	return (command->flags & CMD_NOSCRIPT) == 0 &&
	    (resp_names_keys(command) ||
		(command->flags & CMD_IN_SCRIPTS) != 0);
}

/* Words of Redis's settings that are secrets. */
static bool
names_secret(struct slice name)
{
	char lower[64];

	resp_lower(name, lower, sizeof(lower));
	return strstr(lower, "pass") != NULL || strstr(lower, "auth") != NULL;
}

bool
resp_is_secret(const struct slice *arguments, uint32_t index)
{
	if (index == 0)
		return false;
	if (resp_is_word(arguments[0], "auth"))
		return true;
	if (resp_is_word(arguments[0], "acl"))
		return index > 1 && resp_is_word(arguments[1], "setuser");
	if (resp_is_word(arguments[0], "config"))
		return index > 2 && resp_is_word(arguments[1], "set") &&
		    names_secret(arguments[index - 1]);
	return resp_is_word(arguments[0], "hello") && index > 2 &&
	    (resp_is_word(arguments[index - 1], "auth") ||
		(index > 3 && resp_is_word(arguments[index - 2], "auth")));
}
