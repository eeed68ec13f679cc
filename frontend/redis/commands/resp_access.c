#include "frontend/redis/commands/resp_access.h"

#include <string.h>

#include "common/codec/decimal.h"
#include "frontend/access/command_set.h"
#include "frontend/access/user.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/redis/commands/glob.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/protocol/resp_writer.h"

/* Returns the key permissions that these uses require. */
static unsigned
rights_for(unsigned uses)
{
	return ((uses & USE_ACCESS) != 0 ? KEY_READ : 0) |
	    ((uses & (USE_UPDATE | USE_INSERT | USE_DELETE)) != 0 ? KEY_WRITE
								  : 0);
}

/* Parses a database argument. The command itself refuses an invalid one. */
static unsigned
database_at(const struct resp_call *call, uint32_t index)
{
	int64_t number;

	return index < call->count &&
		decimal_parse(call->arguments[index], &number) && number >= 0 &&
		number <= DATABASE_MAX
	    ? (unsigned)number
	    : call->database;
}

/* The database of a key: COPY may write to another one. */
static unsigned
database_of(const struct resp_call *call, uint32_t key)
{
	unsigned database = call->database;

	if ((call->command->flags & CMD_COPIES) != 0 && key == 2)
		for (uint32_t i = 3; i < call->count; i++)
			if (resp_is_word(call->arguments[i], "db"))
				database = database_at(call, ++i);
	return database;
}

/* The pattern of KEYS or SCAN; none is that of all keys. */
static struct slice
pattern_of(const struct resp_call *call)
{
	/* KEYS has a fixed number of arguments, and so no options. */
	if (call->command->arity > 0)
		return call->count > 1 ? call->arguments[1] : SLICE_EMPTY;
	for (uint32_t i = 2; i + 1 < call->count; i += 2)
		if (resp_is_word(call->arguments[i], "match"))
			return call->arguments[i + 1];
	return SLICE_EMPTY;
}

static bool
may_list(const struct resp_call *call, const struct user *user)
{
	struct slice prefix = glob_prefix(pattern_of(call));

	if (!user_may_select(user, call->database))
		return false;
	/* A readable prefix of the pattern's prefix covers all its keys. */
	for (size_t i = 0; i < user->key_count; i++)
		if (user->keys[i].is_prefix &&
		    (user->keys[i].uses & KEY_READ) != 0 &&
		    slice_starts_with(
			prefix, buffer_slice(&user->keys[i].text)))
			return true;
	return user->has_all_keys;
}

static enum access
check_prefix(
    const struct resp_call *call, const struct user *user, struct slice *object)
{
	struct buffer end = {0};
	bool is_allowed;

	*object = call->arguments[1];
	buffer_append_prefix_end(&end, *object);
	is_allowed = user_may_use_range(user, call->database, *object,
	    buffer_slice(&end), rights_for(call->command->uses));
	buffer_deinit(&end);
	return is_allowed ? ACCESS_GRANTED : ACCESS_NO_KEY;
}

/* Checks a command whose keys are not among its arguments. */
static bool
may_run_whole(const struct resp_call *call, const struct user *user)
{
	uint64_t flags = call->command->flags;

	if ((flags & CMD_LISTS) != 0)
		return may_list(call, user);
	if ((flags & (CMD_COUNTS | CMD_ALL_KEYS)) != 0 &&
	    !user_may_select(user, call->database))
		return false;
	return ((flags & (CMD_ALL_KEYS | CMD_ALL_DATABASES)) == 0 ||
		   user->has_all_keys) &&
	    ((flags & CMD_ALL_DATABASES) == 0 || user->has_all_databases);
}

/* Returns true if a SORT has BY or GET patterns, which can reach any key. */
static bool
has_patterns(const struct resp_call *call, const struct resp_command *command)
{
	if ((command->flags & CMD_SORTS) == 0)
		return false;
	for (uint32_t i = 2; i + 1 < call->count; i++)
		if ((resp_is_word(call->arguments[i], "by") ||
			resp_is_word(call->arguments[i], "get")) &&
		    call->arguments[i + 1].size > 0 &&
		    memchr(call->arguments[i + 1].data, '*',
			call->arguments[i + 1].size) != NULL)
			return true;
	return false;
}

static enum access
judge_keys(const struct resp_call *call, const struct resp_command *command,
    const struct user *user, struct slice *object)
{
	struct resp_keys keys =
	    resp_keys_find(command, call->arguments, call->count);

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		unsigned uses = rights_for(
		    resp_key_uses(command, call->arguments, call->count, i));

		*object = call->arguments[i];
		if (!user_may_use(user, database_of(call, i), *object, uses) ||
		    ((command->flags & CMD_DB_ARGUMENT) != 0 &&
			!user_may_use(
			    user, database_at(call, 2), *object, KEY_WRITE)))
			return ACCESS_NO_KEY;
	}
	return ACCESS_GRANTED;
}

bool
resp_access_hears(const struct user *user, struct slice name, bool is_pattern)
{
	return user_may_hear(user, name, is_pattern ? glob_prefix(name) : name);
}

/* Ending a subscription, and asking which there are, need no channel. */
static enum access
judge_channels(
    const struct resp_call *call, const struct user *user, struct slice *object)
{
	uint64_t flags = call->command->flags;
	uint32_t end = (flags & CMD_PUBLISHES) != 0 ? 2 : call->count;

	/* The channels of the Sentinel port carry only addresses. */
	if ((flags & (CMD_PUBLISHES | CMD_SUBSCRIBES)) == 0 ||
	    (call->session != NULL && call->session->is_sentinel))
		return ACCESS_GRANTED;
	for (uint32_t i = 1; i < end; i++) {
		*object = call->arguments[i];
		if (!resp_access_hears(
			user, *object, resp_is_called(call, "psubscribe")))
			return ACCESS_NO_CHANNEL;
	}
	return ACCESS_GRANTED;
}

bool
resp_access_sees_all(struct identity *identity)
{
	struct error err;
	const struct user *user = identity_rights(identity, &err);

	return user != NULL && rights_trace(user) == ACCESS_GRANTED;
}

enum access
resp_access_judge(
    const struct resp_call *call, const struct user *user, struct slice *object)
{
	const struct resp_command *command = call->command;
	unsigned number = resp_number(command);

	*object = slice_of_string(command_set_name(number));
	/* Any user may run the commands that are needed to log in. */
	if (!command_set_has(&user->commands, number))
		return (command->flags & CMD_NO_AUTH) != 0 ? ACCESS_GRANTED
							   : ACCESS_NO_COMMAND;
	/* The command shows other clients' requests, on any key. */
	if ((command->flags & CMD_SHOWS_ALL) != 0 &&
	    rights_trace(user) != ACCESS_GRANTED)
		return ACCESS_NO_COMMAND;
	if ((command->flags & CMD_PUBSUB) != 0)
		return judge_channels(call, user, object);
	if (user->has_all_keys && user->has_all_databases)
		return ACCESS_GRANTED;
	if ((command->flags & CMD_SELECTS) != 0)
		return user_may_select(user, database_at(call, 1))
		    ? ACCESS_GRANTED
		    : ACCESS_NO_DATABASE;
	if ((command->uses & USE_PREFIX) != 0)
		return check_prefix(call, user, object);
	if (command->uses == 0)
		return may_run_whole(call, user) ? ACCESS_GRANTED
						 : ACCESS_NO_KEY;
	if (!user->has_all_keys && has_patterns(call, command))
		return ACCESS_NO_KEY;
	return judge_keys(call, command, user, object);
}

static void
refuse(struct resp_call *call, const struct resp_command *command,
    enum access access)
{
	if (access == ACCESS_NO_COMMAND)
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to run the '%s' "
		    "command",
		    command_set_name(resp_number(command)));
	else if (access == ACCESS_NO_DATABASE)
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to use that database");
	else
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to access one of the "
		    "%s used as arguments",
		    access == ACCESS_NO_CHANNEL ? "channels" : "keys");
}

bool
resp_access_allows(struct resp_call *call)
{
	const struct resp_command *command = call->command;
	struct error err;
	const struct user *user = identity_rights(call->identity, &err);
	struct slice object;
	enum access access;

	if (user == NULL) {
		if ((command->flags & CMD_NO_AUTH) != 0)
			return true;
		if (err.code == STATUS_INVALID)
			resp_write_error(
			    call->out, "NOAUTH Authentication required.");
		else
			resp_read_fail(&err, call->out);
		return false;
	}
	access = resp_access_judge(call, user, &object);
	if (access == ACCESS_GRANTED)
		return true;
	refusals_note(call->identity, access,
	    call->session->transaction != NULL ? REFUSED_IN_MULTI
					       : REFUSED_ALONE,
	    object, slice_of_string(identity_name(call->identity)));
	refuse(call, command, access);
	return false;
}
