#include "frontend/redis/commands/connection/resp_access.h"

#include "common/codec/glob.h"
#include "common/engine/command/command.h"
#include "common/protocols/access/command_set.h"
#include "common/protocols/access/user.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/redis/commands/keys/resp_prefix.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/stored_parameters.h"
#include "common/protocols/resp/resp_writer.h"

/* Returns the key permissions that these uses require. */
static unsigned
rights_for(unsigned uses)
{
	if ((uses & USE_READ_WRITE) != 0)
		return KEY_READ | KEY_WRITE;
	return ((uses & USE_ACCESS) != 0 ? KEY_READ : 0) |
	    ((uses & (USE_UPDATE | USE_INSERT | USE_DELETE)) != 0 ? KEY_WRITE
								  : 0);
}

static bool
may_use_prefix(const struct resp_call *call, const struct user *user,
    struct slice prefix, unsigned rights)
{
	struct buffer end = {0};
	bool is_allowed;

	buffer_append_prefix_end(&end, prefix);
	is_allowed = user_may_use_range(
	    user, call->database, prefix, buffer_slice(&end), rights);
	buffer_deinit(&end);
	return is_allowed;
}

/* KEYS and SCAN. */
static bool
may_list(struct resp_call *call, const struct user *user)
{
	struct scan_options options = {.pattern = call->arguments[1]};

	/* KEYS has a fixed number of arguments, and so no options. */
	if (call->command->arity < 0 &&
	    (!resp_take_cursor(call, 1, &options) ||
		!resp_take_scan_options(call, 2, &options)))
		return true;
	return may_use_prefix(
	    call, user, glob_prefix(options.pattern), KEY_READ);
}

/* Checks a command whose keys are not among its arguments. */
static bool
may_run_whole(struct resp_call *call, const struct user *user)
{
	uint64_t flags = call->command->flags;

	if ((flags & CMD_LISTS) != 0)
		return may_list(call, user);
	if ((flags & CMD_SCANS_SLOT) != 0)
		return may_use_prefix(call, user, SLICE_EMPTY, KEY_READ);
	if ((flags & CMD_ALL_DATABASES) != 0)
		return user->has_all_keys && user->has_all_databases;
	if ((flags & CMD_ALL_KEYS) != 0 && !user->has_all_keys)
		return false;
	return (flags & (CMD_COUNTS | CMD_ALL_KEYS)) == 0 ||
	    user_may_select(user, call->database);
}

/* Checks the key that COPY or MOVE writes, in its own database. */
static bool
may_write_target(
    struct resp_call *call, const struct user *user, struct slice *object)
{
	struct command copy;

	if (!resp_parse_copy(call, &copy))
		return true;
	*object = copy.key;
	return user_may_use(user, copy.database, copy.key, KEY_WRITE);
}

static unsigned
rights_on_key(const struct resp_call *call, uint32_t index)
{
	const struct resp_command *command = call->command;
	unsigned rights = rights_for(
	    key_specs_uses(command->keys, call->arguments, call->count, index));

	if ((command->keys[0].uses & USE_INCREMENTED) != 0 &&
	    resp_zadd_increments(call))
		rights |= KEY_READ;
	return rights;
}

static bool
may_use_keys(
    struct resp_call *call, const struct user *user, struct slice *object)
{
	const struct resp_command *command = call->command;
	struct resp_keys keys =
	    resp_keys_find(command, call->arguments, call->count);

	/* The patterns of BY and GET can reach any key. */
	if (command->keys[1].form == SPEC_SORT_PATTERNS &&
	    resp_sort_has_patterns(call) &&
	    !may_use_prefix(call, user, SLICE_EMPTY, KEY_READ))
		return false;
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		*object = call->arguments[i];
		if (!user_may_use(
			user, call->database, *object, rights_on_key(call, i)))
			return false;
	}
	return (command->kind != KIND_COPY && command->kind != KIND_MOVE) ||
	    may_write_target(call, user, object);
}

static enum access
check_data(
    struct resp_call *call, const struct user *user, struct slice *object)
{
	const struct resp_command *command = call->command;
	uint8_t database;
	bool is_allowed;

	if (command->kind == KIND_SELECT)
		return !resp_take_database(call, 1, &database) ||
			user_may_select(user, database)
		    ? ACCESS_GRANTED
		    : ACCESS_NO_DATABASE;
	if (command->keys[0].form == SPEC_PREFIX) {
		*object = call->arguments[1];
		is_allowed = resp_prefix_is_key(call)
		    ? user_may_use(user, call->database, *object, KEY_READ)
		    : may_use_prefix(call, user, *object,
			  rights_for(command->keys[0].uses));
	} else if (!resp_names_keys(command)) {
		is_allowed = may_run_whole(call, user);
	} else {
		is_allowed = may_use_keys(call, user, object);
	}
	return is_allowed ? ACCESS_GRANTED : ACCESS_NO_KEY;
}

/*
 * Checks the keys and databases of a call, with the parsers of its handler.
 * Their errors are discarded: the handler reports them, and then does nothing.
 */
static enum access
check_parsed(
    const struct resp_call *call, const struct user *user, struct slice *object)
{
	struct resp_call parsed = *call;
	struct buffer errors = {0};
	enum access access;

	parsed.out = &errors;
	if (call->session != NULL && call->session->transaction != NULL)
		parsed.database =
		    resp_transaction_database(call->session->transaction);
	access = check_data(&parsed, user, object);
	buffer_deinit(&errors);
	return access;
}

/* Returns true for a CONFIG SET of a size limit that the user may not set. */
static bool
is_forbidden_limit(const struct resp_call *call, const struct user *user)
{
	return call->command->kind == KIND_CONFIG_SET &&
	    stored_parameters_set_limit(call) &&
	    rights_on_system(user) != ACCESS_GRANTED;
}

bool
resp_access_may_subscribe(
    const struct user *user, struct slice name, bool is_pattern)
{
	return user_may_subscribe(
	    user, name, is_pattern ? glob_prefix(name) : name);
}

/* Ending a subscription, and asking which there are, need no channel. */
static enum access
check_channels(
    const struct resp_call *call, const struct user *user, struct slice *object)
{
	enum resp_kind kind = call->command->kind;
	uint32_t end = kind == KIND_PUBLISH ? 2 : call->count;

	/* The channels of the Sentinel port carry only addresses. */
	if ((kind != KIND_PUBLISH && kind != KIND_SUBSCRIBE) ||
	    (call->session != NULL && call->session->is_sentinel))
		return ACCESS_GRANTED;
	for (uint32_t i = 1; i < end; i++) {
		*object = call->arguments[i];
		if (!resp_access_may_subscribe(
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

bool
resp_access_reads_all(struct identity *identity)
{
	struct error err;
	const struct user *user = identity_rights(identity, &err);

	return user != NULL && user->has_all_databases &&
	    user_may_use_range(user, 0, SLICE_EMPTY, SLICE_EMPTY, KEY_READ);
}

enum access
resp_access_check(
    const struct resp_call *call, const struct user *user, struct slice *object)
{
	const struct resp_command *command = call->command;
	unsigned number = resp_number(command);

	*object = slice_of_string(command_set_name(number));
	if (UNLIKELY((command->flags & CMD_AS_INFO) != 0))
		return rights_info(user);
	/* Any user may run the commands that are needed to log in. */
	if (!command_set_has(&user->commands, number))
		return (command->flags & CMD_NO_AUTH) != 0 ? ACCESS_GRANTED
							   : ACCESS_NO_COMMAND;
	/* The command shows other clients' requests, on any key. */
	if ((command->flags & CMD_SHOWS_ALL) != 0 &&
	    rights_trace(user) != ACCESS_GRANTED)
		return ACCESS_NO_COMMAND;
	if (is_forbidden_limit(call, user))
		return ACCESS_NO_COMMAND;
	if ((command->flags & CMD_PUBSUB) != 0)
		return check_channels(call, user, object);
	if (user->has_all_keys && user->has_all_databases)
		return ACCESS_GRANTED;
	return check_parsed(call, user, object);
}

static void
refuse(struct resp_call *call, const struct user *user, enum access access)
{
	unsigned number = resp_number(call->command);

	if (access == ACCESS_NO_COMMAND &&
	    command_set_has(&user->commands, number) &&
	    is_forbidden_limit(call, user))
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to set a size limit, "
		    "which requires the 'acl|setuser' command");
	else if (access == ACCESS_NO_COMMAND)
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to run the '%s' "
		    "command",
		    command_set_name(number));
	else if (access == ACCESS_NO_DATABASE)
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to use that database");
	else if ((call->command->flags & CMD_ALL_DATABASES) != 0)
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to access all keys of "
		    "all databases, which the '%s' command requires",
		    command_set_name(number));
	else
		resp_write_error(call->out,
		    "NOPERM this user has no permissions to access one of the "
		    "%s used as arguments",
		    access == ACCESS_NO_CHANNEL ? "channels" : "keys");
}

/* Without a user, `err` says why. */
static bool
allows_user(
    struct resp_call *call, const struct user *user, const struct error *err)
{
	const struct resp_command *command = call->command;
	struct slice object;
	enum access access;

	if (user == NULL) {
		if ((command->flags & CMD_NO_AUTH) != 0)
			return true;
		if (err->code == STATUS_INVALID)
			resp_write_error(
			    call->out, "NOAUTH Authentication required.");
		else
			resp_read_fail(err, call->out);
		return false;
	}
	access = resp_access_check(call, user, &object);
	if (access == ACCESS_GRANTED)
		return true;
	refusals_note(call->identity, access,
	    call->session->transaction != NULL ? REFUSED_IN_MULTI
					       : REFUSED_ALONE,
	    object, slice_of_string(identity_name(call->identity)));
	refuse(call, user, access);
	return false;
}

bool
resp_access_allows(struct resp_call *call)
{
	struct error err;

	return allows_user(call, identity_rights(call->identity, &err), &err);
}

enum answer
resp_access_admit(struct resp_call *call)
{
	struct error err;
	const struct user *user = identity_ask_rights(call->identity, &err);

	if (user == NULL && err.code == STATUS_COLD)
		return ANSWER_WAITS;
	return allows_user(call, user, &err) ? ANSWER_DONE : ANSWER_DENIED;
}
