/*
 * The commands of the Redis protocol about users: AUTH and ACL. Users are
 * entries of the store (common/protocols/access/user.h).
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/codec/decimal.h"
#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/ipc/launcher.h"
#include "common/loop/loop.h"
#include "common/protocols/access/secret.h"
#include "common/protocols/access/user_change.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

#define GENPASS_BITS_MAX 4096

/* Logging in */

enum answer
resp_log_in(struct resp_call *call, struct slice name, struct slice secret)
{
	struct error err;

	switch (identity_log_in(call->identity, name, secret, &err)) {
	case IDENTITY_GRANTED:
		return ANSWER_DONE;
	case IDENTITY_WAITS:
		return ANSWER_WAITS;
	case IDENTITY_FAILED:
		resp_read_fail(&err, call->out);
		return ANSWER_REPLIED;
	case IDENTITY_DENIED:
		break;
	}
	refusals_note(call->identity, ACCESS_NO_LOGIN, REFUSED_ALONE,
	    call->arguments[0], name);
	(void)resp_refuse(call,
	    "WRONGPASS invalid username-password pair or user is disabled.");
	return ANSWER_DENIED;
}

static bool
prefetch_user(const struct resp_call *call, struct slice name)
{
	return identities_prefetch_user(
	    call->identity->front->identities, name);
}

/* Prefetches the users that a secret without a name may belong to. */
static bool
has_users_of_secret(const struct resp_call *call, struct slice secret)
{
	return prefetch_user(call, slice_of_string("default")) &&
	    (!secret_is_token(secret) ||
		prefetch_user(call, secret_token_user(secret)));
}

/*
 * A token names its user. Some clients ignore the error that no password is
 * configured, and would continue with all rights.
 */
static bool
is_login_by_token(const struct resp_call *call, struct slice secret)
{
	return secret_is_token(secret) &&
	    (!identity_has_default_password(call->identity) ||
		identities_has_user(call->identity->front->identities,
		    secret_token_user(secret)));
}

enum answer
resp_run_auth(struct resp_call *call)
{
	struct slice name = slice_of_string("default");
	enum answer answer;

	if (call->count > 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 2 && !has_users_of_secret(call, call->arguments[1]))
		return ANSWER_WAITS;
	if (call->count == 3)
		name = call->arguments[1];
	else if (is_login_by_token(call, call->arguments[1]))
		name = secret_token_user(call->arguments[1]);
	else if (!identity_has_default_password(call->identity))
		return resp_refuse(call,
		    "ERR AUTH <password> called without any password "
		    "configured for the default user. Are you sure your "
		    "configuration is correct?");
	answer = resp_log_in(call, name, call->arguments[call->count - 1]);
	if (answer != ANSWER_DONE)
		return answer;
	resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

enum answer
resp_run_acl_whoami(struct resp_call *call)
{
	resp_write_bulk_string(call->out, identity_name(call->identity));
	return ANSWER_REPLIED;
}

/* Reading users */

static bool
is_default(struct slice name)
{
	return slice_equal(name, slice_of_string("default"));
}

/* Creates the default user for a store that has no entry for it. */
static struct user *
create_default(const struct resp_call *call)
{
	return call->identity->front->needs_names ? user_create()
						  : user_create_default();
}

/*
 * Reads a user into *out, which is NULL if there is none. *sequence is that of
 * its entry, or 0 without one. Returns false after writing the error.
 */
static bool
read_user(struct resp_call *call, struct slice name, struct user **out,
    uint64_t *sequence)
{
	char memory[USER_KEY_BYTES_MAX];
	struct tcp_entry entry;
	struct error err;
	bool found = false;

	*out = NULL;
	*sequence = 0;
	if (user_is_name(name) &&
	    call->store->get(call->store->context, SYSTEM_DATABASE,
		user_key(name, memory), &entry, &found, &err) != STATUS_OK) {
		resp_read_fail(&err, call->out);
		return false;
	}
	if (!found) {
		*out = is_default(name) ? create_default(call) : NULL;
		return true;
	}
	*sequence = entry.sequence;
	if (user_decode(entry.value, out, &err) == STATUS_OK)
		return true;
	return resp_reject(call, "ERR user '%.*s': %s", (int)name.size,
	    (const char *)name.data, err.text);
}

/* Users that one run of ACL LIST or USERS decodes. */
#define USERS_AT_ONCE 128u

/* The task's `next` is 1 once "default" has come. */
static void
list_user(struct resp_call *call, struct slice name, const struct user *user)
{
	struct tcp_task *task = call->task;
	struct buffer text = {0};

	if (resp_is_called(call, "list")) {
		buffer_printf(&text, "user %.*s ", (int)name.size,
		    (const char *)name.data);
		user_describe(user, ' ', &text);
		text.end--;
		resp_write_bulk(&task->gathered, buffer_slice(&text));
	} else {
		resp_write_bulk(&task->gathered, name);
	}
	task->count++;
	task->next |= is_default(name);
	buffer_deinit(&text);
}

static void
on_user(void *visitor, const struct tcp_entry *entry)
{
	size_t prefix = strlen(USER_KEY_PREFIX);
	struct user *user;
	struct error err;

	/*
	 * Skip a corrupt entry. It permits no login, and login attempts log it.
	 */
	if (user_decode(entry->value, &user, &err) != STATUS_OK)
		return;
	list_user(visitor,
	    slice_of(entry->key.data + prefix, entry->key.size - prefix), user);
	user_close(user);
}

/* ACL USERS, ACL LIST */
enum answer
resp_run_acl_users(struct resp_call *call)
{
	struct tcp_task *task = call->task;
	struct buffer start = task->resume;
	struct tcp_range range = {.database = SYSTEM_DATABASE,
	    .start = task->is_started ? buffer_slice(&start)
				      : slice_of_string(USER_KEY_PREFIX),
	    .end = slice_of_string(USER_KEYS_END),
	    .steps_max = USERS_AT_ONCE,
	    .entries_max = SIZE_MAX,
	    .bytes_max = SIZE_MAX};
	enum status status;
	bool is_end = false;
	struct error err;
	struct user *user;

	task->is_started = true;
	task->resume = (struct buffer){0};
	status = call->store->scan(call->store->context, &range, on_user, call,
	    &task->resume, &is_end, &err);
	buffer_deinit(&start);
	if (status != STATUS_OK)
		return resp_reply_failure(call, &err);
	if (!is_end)
		return ANSWER_AGAIN;
	user = create_default(call);
	if (task->next == 0)
		list_user(call, slice_of_string("default"), user);
	user_close(user);
	resp_write_array(call->out, task->count);
	buffer_append_slice(call->out, buffer_slice(&task->gathered));
	return ANSWER_REPLIED;
}

static void
write_user(struct resp_call *call, const struct user *user)
{
	struct buffer keys = {0};
	char name[SECRET_NAME_DIGITS + 1];

	resp_write_map(call->out, resp_protocol(call), 6);
	resp_write_bulk_string(call->out, "flags");
	resp_write_set(
	    call->out, resp_protocol(call), user->needs_no_password ? 2 : 1);
	resp_write_bulk_string(call->out, user->is_on ? "on" : "off");
	if (user->needs_no_password)
		resp_write_bulk_string(call->out, "nopass");
	resp_write_bulk_string(call->out, "passwords");
	resp_write_array(call->out, user->secret_count);
	for (size_t i = 0; i < user->secret_count; i++) {
		secret_name(buffer_slice(&user->secrets[i]), name);
		resp_write_bulk_string(call->out, name);
	}
	resp_write_bulk_string(call->out, "commands");
	resp_write_bulk(call->out, buffer_slice(&user->command_rules));
	user_describe_keys(user, ' ', &keys);
	if (buffer_size(&keys) > 0)
		keys.end--;
	resp_write_bulk_string(call->out, "keys");
	resp_write_bulk(call->out, buffer_slice(&keys));
	buffer_clear(&keys, SIZE_MAX);
	user_describe_channels(user, ' ', &keys);
	if (buffer_size(&keys) > 0)
		keys.end--;
	resp_write_bulk_string(call->out, "channels");
	resp_write_bulk(call->out, buffer_slice(&keys));
	resp_write_bulk_string(call->out, "selectors");
	resp_write_array(call->out, 0);
	buffer_deinit(&keys);
}

enum answer
resp_run_acl_getuser(struct resp_call *call)
{
	struct user *user;
	uint64_t sequence;

	if (!prefetch_user(call, call->arguments[2]))
		return ANSWER_WAITS;
	if (!read_user(call, call->arguments[2], &user, &sequence))
		return ANSWER_REPLIED;
	if (user == NULL)
		resp_write_null(call->out, resp_protocol(call));
	else
		write_user(call, user);
	user_close(user);
	return ANSWER_REPLIED;
}

/* Changing users */

/* Refuses an ACL rule, without echoing a secret. */
static enum answer
refuse_rule(struct resp_call *call, struct slice rule, const char *why)
{
	bool is_secret =
	    rule.size > 0 && memchr("><#!$", rule.data[0], 5) != NULL;

	return resp_refuse(call,
	    "ERR Error in ACL SETUSER modifier '%.*s%s': %s",
	    is_secret ? 1 : TEXT_SHOWN(rule, 64), is_secret ? "..." : "", why);
}

/* Applies the call's rules; DONE, or the answer. */
static enum answer
change(struct resp_call *call, struct user *user)
{
	struct buffer rules = {0};
	struct buffer hashed = {0};
	enum answer answer = ANSWER_DONE;
	enum identity_verdict verdict;
	struct slice wrong;
	struct error err;

	for (uint32_t i = 3; i < call->count; i++)
		sized_append(&rules, call->arguments[i]);
	verdict = identity_hash(
	    call->identity, user, buffer_slice(&rules), &hashed, &err);
	if (verdict == IDENTITY_WAITS) {
		answer = ANSWER_WAITS;
	} else if (verdict == IDENTITY_FAILED) {
		resp_read_fail(&err, call->out);
		answer = ANSWER_REPLIED;
	} else if (user_change(user, buffer_slice(&rules),
		       buffer_slice(&hashed), &wrong, &err) != STATUS_OK) {
		answer = refuse_rule(call, wrong, err.text);
	} else if (user_sets_nopass(buffer_slice(&rules)) &&
	    identities_have_configured_password(
		call->identity->front->settings)) {
		user->admits_other_hosts = user->needs_no_password;
	}
	buffer_forget(&rules);
	buffer_deinit(&hashed);
	return answer;
}

/*
 * Returns true if the user has all rights and needs no password, like a client
 * that does not log in.
 */
static bool
is_unlimited(const struct user *user)
{
	struct user *unlimited = user_create_default();
	bool is_so = user->is_on && user->needs_no_password &&
	    user->has_all_keys && user->has_all_databases &&
	    memcmp(&user->commands, &unlimited->commands,
		sizeof(user->commands)) == 0;

	user_close(unlimited);
	return is_so;
}

enum answer
resp_run_acl_setuser(struct resp_call *call)
{
	struct slice name = call->arguments[2];
	struct command command = {
	    .op = COMMAND_PUT, .database = SYSTEM_DATABASE};
	char memory[USER_KEY_BYTES_MAX];
	struct buffer value = {0};
	struct user *user;
	enum answer answer;

	/*
	 * The read route has brought the reader up to date: now run as a write.
	 */
	if (call->batch == NULL)
		return ANSWER_WRITES;
	if (!prefetch_user(call, name) ||
	    identities_await_first(call->identity->front->identities))
		return ANSWER_WAITS;
	if (!user_is_name(name))
		return resp_refuse(call,
		    "ERR Usernames must have 1 to %u bytes, without spaces, "
		    "colons or control characters",
		    USER_NAME_BYTES_MAX);
	if (!read_user(call, name, &user, &command.sequence))
		return ANSWER_REPLIED;
	if (user == NULL)
		user = user_create();
	answer = change(call, user);
	if (answer == ANSWER_DONE && is_default(name) &&
	    !call->identity->front->needs_names && !is_unlimited(user))
		answer = resp_refuse(call,
		    "ERR not applied: ACLs are not enforced while auth.access "
		    "is not 'users': every client has full access without a "
		    "login. %s first",
		    launcher_is_present()
			? "Start the container with REDIS_PASSWORD"
			: "Set it in the server's configuration file");
	if (answer == ANSWER_DONE) {
		user_encode(user, &value);
		command.key = user_key(name, memory);
		command.value = buffer_slice(&value);
		command.flags = command_if_unchanged(command.sequence);
		call->form = PENDING_UNCHANGED;
		answer = resp_queue(call, &command, 1);
	}
	if (answer == ANSWER_QUEUED)
		admin_log_user(call->identity, name);
	buffer_deinit(&value);
	user_close(user);
	return answer;
}

enum answer
resp_run_acl_deluser(struct resp_call *call)
{
	size_t count = call->count - 2;
	struct command *commands;
	char(*keys)[USER_KEY_BYTES_MAX];
	size_t used = 0;
	enum answer answer;

	if (call->batch == NULL)
		return ANSWER_WRITES;
	for (uint32_t i = 2; i < call->count; i++)
		if (is_default(call->arguments[i]))
			return resp_refuse(
			    call, "ERR The 'default' user cannot be removed");
	commands = mem_new_array(count, sizeof(*commands));
	keys = mem_new_array(count, sizeof(*keys));
	for (uint32_t i = 2; i < call->count; i++)
		if (user_is_name(call->arguments[i])) {
			commands[used] = (struct command){.op = COMMAND_DELETE,
			    .database = SYSTEM_DATABASE,
			    .key = user_key(call->arguments[i], keys[used])};
			used++;
			admin_log_user(call->identity, call->arguments[i]);
		}
	if (used > 0) {
		call->form = PENDING_AFFECTED;
		answer = resp_queue(call, commands, used);
	} else {
		resp_write_integer(call->out, 0);
		answer = ANSWER_REPLIED;
	}
	mem_free(commands);
	mem_free(keys);
	return answer;
}

/* ACL CAT, ACL GENPASS and ACL DRYRUN */

enum answer
resp_run_acl_cat(struct resp_call *call)
{
	struct buffer items = {0};
	size_t count = 0;
	const char *name;

	if (call->count > 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 2) {
		while (command_categories[count] != NULL)
			resp_write_bulk_string(
			    &items, command_categories[count++]);
	} else {
		for (unsigned i = 0; (name = command_set_name(i)) != NULL; i++)
			if (command_is_in(i, call->arguments[2])) {
				resp_write_bulk_string(&items, name);
				count++;
			}
	}
	if (count > 0 || command_is_category(call->arguments[call->count - 1]))
		return resp_reply_items(call, count, &items);
	return resp_refuse(call, "ERR Unknown category '%.*s'",
	    (int)(call->arguments[2].size < 64 ? call->arguments[2].size : 64),
	    (const char *)call->arguments[2].data);
}

enum answer
resp_run_acl_genpass(struct resp_call *call)
{
	char secret[GENPASS_BITS_MAX / 4 + 1];
	int64_t bits = 256;

	if (call->count > 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 3 && !resp_take_integer(call, 2, &bits))
		return ANSWER_REPLIED;
	if (bits <= 0 || bits > GENPASS_BITS_MAX)
		return resp_refuse(call,
		    "ERR ACL GENPASS argument must be the number of bits for "
		    "the output password, a positive number up to %u",
		    GENPASS_BITS_MAX);
	secret_random(secret, (unsigned)(bits + 3) / 4);
	resp_write_bulk_string(call->out, secret);
	return ANSWER_REPLIED;
}

/* Writes the reply of ACL DRYRUN: OK, or the denial in Redis's words. */
static void
write_denial(struct resp_call *call, const struct resp_call *tried,
    const struct user *user)
{
	struct buffer text = {0};
	struct slice object;
	enum access access = resp_access_check(tried, user, &object);

	if (access == ACCESS_GRANTED) {
		resp_write_simple(call->out, "OK");
		return;
	}
	buffer_printf(&text,
	    access == ACCESS_NO_COMMAND
		? "This user has no permissions to run the '%.*s' command"
		: access == ACCESS_NO_CHANNEL
		? "This user has no permissions to access the '%.*s' channel"
		: "This user has no permissions to access the '%.*s' key",
	    (int)object.size, (const char *)object.data);
	resp_write_bulk(call->out, buffer_slice(&text));
	buffer_deinit(&text);
}

enum answer
resp_run_acl_dryrun(struct resp_call *call)
{
	struct slice name = call->arguments[2];
	struct resp_call tried = *call;
	enum request_class class;
	struct user *user;
	uint64_t sequence;

	if (!prefetch_user(call, name))
		return ANSWER_WAITS;
	if (!read_user(call, name, &user, &sequence))
		return ANSWER_REPLIED;
	if (user == NULL)
		return resp_refuse(
		    call, "ERR User '%.*s' not found", TEXT_SHOWN(name, 64));
	tried.arguments += 3;
	tried.count -= 3;
	tried.command = resp_command_of(tried.arguments, tried.count);
	if (tried.command == NULL ||
	    resp_is_unnamed(tried.command, tried.count))
		resp_write_error(call->out, "ERR Command '%.*s' not found",
		    (int)(tried.arguments[0].size < 64 ? tried.arguments[0].size
						       : 64),
		    (const char *)tried.arguments[0].data);
	else if (resp_call_find(&tried, &class) == ANSWER_AGAIN)
		write_denial(call, &tried, user);
	user_close(user);
	return ANSWER_REPLIED;
}
