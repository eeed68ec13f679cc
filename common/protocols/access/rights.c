#include "common/protocols/access/rights.h"

#include <string.h>

#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/type_encoding.h"
#include "common/engine/types/value_module.h"
#include "common/protocols/access/stored_rules.h"
#include "common/protocols/access/user.h"

#define SETS_DEADLINE (COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)

const char *
access_text(enum access access)
{
	static const char *const texts[] = {
	    [ACCESS_GRANTED] = "may perform this operation",
	    [ACCESS_NO_LOGIN] = "is unknown, or the secret is wrong",
	    [ACCESS_NO_COMMAND] = "may not perform this operation",
	    [ACCESS_NO_KEY] = "may not perform this operation on this key",
	    [ACCESS_NO_DATABASE] = "may not use this database",
	    [ACCESS_NO_CHANNEL] = "may not use this channel",
	};

	return texts[access];
}

static bool
may_run(const struct user *user, const char *command)
{
	int number = command_set_find(slice_of_string(command));

	return number >= 0 &&
	    command_set_has(&user->commands, (unsigned)number);
}

enum access
rights_on_system(const struct user *user)
{
	return may_run(user, "acl|setuser") ? ACCESS_GRANTED
					    : ACCESS_NO_DATABASE;
}

static const char *
read_command(enum value_type type)
{
	if (value_type_is_collection(type))
		return mutation_command_find(type, ELEMENTS_READ, 0)->name;
	return value_module(type) != NULL ? value_module(type)->read_command
					  : "get";
}

/* A command that reads whole values, and their types, with a bit for each. */
struct type_reader {
	int command;
	unsigned types;
};

/* Returns the distinct commands. A row without types ends them. */
static const struct type_reader *
type_readers(void)
{
	/* Finding a command by its name is too slow to repeat for each read. */
	static struct type_reader readers[VALUE_TYPE_MAX + 2];
	bool is_filled = readers[0].types != 0;

	for (enum value_type i = 0; !is_filled && i <= VALUE_TYPE_MAX; i++) {
		int command =
		    command_set_find(slice_of_string(read_command(i)));
		struct type_reader *reader = readers;

		while (reader->types != 0 && reader->command != command)
			reader++;
		*reader =
		    (struct type_reader){command, reader->types | 1u << i};
	}
	return readers;
}

struct type_filter
rights_type_filter(const struct user *user, unsigned database)
{
	const struct type_reader *reader = type_readers();
	struct type_filter filter = {0};

	for (; database != SYSTEM_DATABASE && reader->types != 0; reader++)
		if (!command_set_has(
			&user->commands, (unsigned)reader->command))
			filter.hidden |= reader->types;
	return filter;
}

enum status
rights_check_type(
    struct type_filter *filter, enum value_type type, struct error *err)
{
	if (!rights_hide_type(filter, type))
		return STATUS_OK;
	filter->missing = read_command(type);
	return error_set(
	    err, STATUS_INVALID, RIGHTS_TYPE_TEXT, filter->missing);
}

static enum access
check_read(const struct user *user, bool has_command, unsigned database,
    struct slice key)
{
	if (database == SYSTEM_DATABASE)
		return rights_on_system(user);
	if (!has_command)
		return ACCESS_NO_COMMAND;
	if (!user_may_select(user, database))
		return ACCESS_NO_DATABASE;
	return user_may_use(user, database, key, KEY_READ) ? ACCESS_GRANTED
							   : ACCESS_NO_KEY;
}

enum access
rights_read(const struct user *user, unsigned database, struct slice key)
{
	const struct type_reader *reader = type_readers();

	while (reader->types != 0 &&
	    !command_set_has(&user->commands, (unsigned)reader->command))
		reader++;
	return check_read(user, reader->types != 0, database, key);
}

enum access
rights_read_by(const struct user *user, const char *command, unsigned database,
    struct slice key)
{
	return check_read(user, may_run(user, command), database, key);
}

enum access
rights_edit_by(const struct user *user, const char *command, unsigned database,
    struct slice key)
{
	enum access access = rights_read_by(user, command, database, key);

	if (access != ACCESS_GRANTED)
		return access;
	return user_may_use(user, database, key, KEY_READ | KEY_WRITE)
	    ? ACCESS_GRANTED
	    : ACCESS_NO_KEY;
}

static enum access
check_range(const struct user *user, const char *command, unsigned database,
    struct key_range keys, unsigned uses)
{
	if (database == SYSTEM_DATABASE)
		return rights_on_system(user);
	if (!may_run(user, command))
		return ACCESS_NO_COMMAND;
	if (!user_may_select(user, database))
		return ACCESS_NO_DATABASE;
	return user_may_use_range(user, database, keys.start, keys.end, uses)
	    ? ACCESS_GRANTED
	    : ACCESS_NO_KEY;
}

enum access
rights_watch(const struct user *user, const char *command, unsigned database,
    struct slice prefix, bool is_key)
{
	struct buffer end = {0};
	enum access access;

	if (is_key)
		return command != NULL
		    ? rights_read_by(user, command, database, prefix)
		    : rights_read(user, database, prefix);
	buffer_append_prefix_end(&end, prefix);
	access = check_range(user, command != NULL ? command : "scan", database,
	    (struct key_range){prefix, buffer_slice(&end)}, KEY_READ);
	buffer_deinit(&end);
	return access;
}

enum access
rights_scan(const struct user *user, unsigned database, struct slice start,
    struct slice end)
{
	return check_range(
	    user, "scan", database, (struct key_range){start, end}, KEY_READ);
}

static unsigned
uses_of(struct slice mutation)
{
	static const unsigned uses[] = {
	    [MUTATION_READ] = KEY_READ,
	    [MUTATION_WRITE] = KEY_WRITE,
	    [MUTATION_READ_WRITE] = KEY_READ | KEY_WRITE,
	    [MUTATION_OVERWRITE] = KEY_WRITE,
	};

	return uses[mutation_command_of(mutation)->access];
}

/* Only DEL and SET can discard whatever a key holds. */
static bool
may_discard(const struct user *user)
{
	return may_run(user, "del") || may_run(user, "set");
}

/* A module's write command, such as JSON.SET, cannot set a deadline. */
static bool
may_write_module(const struct user *user, const struct command *command)
{
	const struct value_module *module = command->value.size > 0
	    ? value_module(command_put_type(command))
	    : NULL;

	return module != NULL && may_run(user, module->write_command) &&
	    ((command->flags & SETS_DEADLINE) == 0 || may_run(user, "expire") ||
		may_run(user, "pexpire"));
}

static bool
may_mutate(const struct user *user, const struct command *command)
{
	const struct mutation_command *equivalent =
	    mutation_command_of(command->value);
	const char *permission = mutation_op_of(command->value)->permission;

	if (equivalent->access == MUTATION_OVERWRITE &&
	    (command->flags & COMMAND_IF_ABSENT) == 0 && !may_discard(user))
		return false;
	return may_run(
	    user, permission != NULL ? permission : equivalent->name);
}

/* Returns true if the user may run the Redis commands that do the same. */
static bool
may_run_equivalent(const struct user *user, const struct command *command)
{
	static const char *const commands[] = {
#define OPERATION(name, number, flags, traits, word, right, ...) \
	[number] = (right),
#include "common/engine/command/operations.def"
	};
	struct slice value = command->value;

	switch (command->op) {
	case COMMAND_DELETE:
		if ((command->flags & COMMAND_RETURN_OLD) != 0 &&
		    !may_run(user, "get"))
			return may_run(user, "getdel");
		break;
	case COMMAND_DELETE_RANGE:
		/* The least key is one zero byte. */
		if (value.size == 0 &&
		    slice_compare(command->key, slice_of("", 1)) <= 0)
			return may_run(user, "flushdb");
		break;
	case COMMAND_ELEMENTS:
		return may_mutate(user, command);
	case COMMAND_EXTENSION:
		if (may_write_module(user, command) &&
		    (may_discard(user) ||
			(command->flags & COMMAND_IF_ABSENT) != 0))
			return true;
		break;
	default:
		break;
	}
	return may_run(user, commands[command->op]);
}

enum access
rights_write(const struct user *user, const struct command *command)
{
	bool is_list = command->op == COMMAND_ELEMENTS;
	unsigned uses = is_list ? uses_of(command->value) : KEY_WRITE;
	bool may;

	if (command->op == COMMAND_CHECK)
		return check_read(user, may_run(user, "get"), command->database,
		    command->key);
	if (command->database == SYSTEM_DATABASE)
		return rights_on_system(user);
	if (!may_run_equivalent(user, command))
		return ACCESS_NO_COMMAND;
	if (!user_may_select(user, command->database))
		return ACCESS_NO_DATABASE;
	if ((command->flags & COMMAND_RETURN_OLD) != 0 ||
	    command->op == COMMAND_INCREMENT ||
	    (command_is(command->op, COMMAND_CHANGES) && !is_list))
		uses |= KEY_READ;
	may = command->op == COMMAND_DELETE_RANGE
	    ? user_may_use_range(
		  user, command->database, command->key, command->value, uses)
	    : user_may_use(user, command->database, command->key, uses);
	return may ? ACCESS_GRANTED : ACCESS_NO_KEY;
}

enum access
rights_fence(const struct user *user, unsigned database, struct slice start,
    struct slice end)
{
	return check_range(
	    user, "del", database, (struct key_range){start, end}, KEY_WRITE);
}

enum access
rights_import(const struct user *user)
{
	return may_run(user, "client|import-source") ? ACCESS_GRANTED
						     : ACCESS_NO_COMMAND;
}

enum access
rights_load_library(const struct user *user)
{
	return may_run(user, "function|load") ? ACCESS_GRANTED
					      : ACCESS_NO_COMMAND;
}

enum access
rights_restrict_module_write(const struct user *user, struct command *command)
{
	if (!may_write_module(user, command))
		return ACCESS_NO_COMMAND;
	if (!user_may_select(user, command->database))
		return ACCESS_NO_DATABASE;
	if (!may_discard(user)) {
		command->delta = EXTENSION_PUT_SAME_TYPE;
		if ((command->flags & SETS_DEADLINE) == 0 &&
		    !may_run(user, "persist"))
			command->flags |= COMMAND_KEEP_DEADLINE;
	}
	return user_may_use(user, command->database, command->key, KEY_WRITE)
	    ? ACCESS_GRANTED
	    : ACCESS_NO_KEY;
}

/*
 * Other clients never see user changes. Rules that denied SYNC and REPLCONF
 * before these were served must keep their meaning. So must rules that predate
 * the commands of release 0.7.0.
 */
static bool
is_needed_to_trace(const char *command)
{
	return strncmp(command, "acl", 3) != 0 &&
	    strcmp(command, "sync") != 0 && strcmp(command, "replconf") != 0 &&
	    !stored_rules_is_added_in_0_7(slice_of_string(command));
}

enum access
rights_trace(const struct user *user)
{
	for (unsigned i = 0; i < command_set_served(); i++)
		if (!command_set_has(&user->commands, i) &&
		    is_needed_to_trace(command_set_name(i)))
			return ACCESS_NO_COMMAND;
	return user->has_all_keys && user->has_all_databases
	    ? ACCESS_GRANTED
	    : ACCESS_NO_COMMAND;
}

enum access
rights_info(const struct user *user)
{
	return may_run(user, "info") ? ACCESS_GRANTED : ACCESS_NO_COMMAND;
}

enum access
rights_list_indexes(const struct user *user, unsigned database)
{
	if (!may_run(user, "ft._list"))
		return ACCESS_NO_COMMAND;
	return user_may_select(user, database) ? ACCESS_GRANTED
					       : ACCESS_NO_DATABASE;
}
