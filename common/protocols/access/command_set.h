/*
 * command_set - the commands that a user may run, by Redis command name and
 * category. Other protocols check the equivalent Redis command.
 *
 * Rules may name any command of Redis 7.0, as the rules in the manuals of Redis
 * tools do. Allowing an unsupported command has no effect.
 */
#ifndef COMMON_PROTOCOLS_ACCESS_COMMAND_SET_H
#define COMMON_PROTOCOLS_ACCESS_COMMAND_SET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define COMMAND_SET_MAX 512u

/* Zeroed: none. */
struct command_set {
	uint64_t bits[COMMAND_SET_MAX / 64];
};

/*
 * Returns the number of a lower-case command ("get") or subcommand
 * ("client|id"), or -1 if it is unknown. The number is its index in
 * redis_commands.def, commands first, followed by other_commands.def.
 */
int command_set_find(struct slice name);

/* Returns the name of a command; NULL after the last. */
const char *command_set_name(unsigned number);

/* How many are served here. */
unsigned command_set_served(void);

/*
 * Adds or removes a command, with its subcommands if it has some, or "@" and a
 * category. False if there is no such name.
 */
bool command_set_change(struct command_set *set, struct slice name, bool adds);

static inline bool
command_set_has(const struct command_set *set, unsigned number)
{
	return (set->bits[number / 64] >> number % 64 & 1) != 0;
}

/* The names of categories, ended by NULL. */
extern const char *const command_categories[];

bool command_is_category(struct slice name);

/* Whether a command is in a category, without its "@". */
bool command_is_in(unsigned number, struct slice category);

#endif
