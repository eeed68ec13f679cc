/*
 * The users of a source. ACL LIST gives their rules and the hashes of their
 * passwords, which the node stores in the same form.
 *
 * A copy never has a permission that the source denies, and never replaces a
 * user of the node.
 */
#include "common/base/text.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_reply.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/access/user.h"
#include "common/protocols/access/user_compare.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "kvctl/migrate/live/setup_pass.h"

#define RULE_SHOWN_BYTES 60

struct source_user {
	struct slice name;
	struct user *user;
	bool is_default;
	bool is_missing; /* on some shard */
	bool is_unverified; /* a shard has it, with salted passwords */
};

/* The node lacks such a command or category, so the grant has no effect. */
static bool
is_unknown_grant(struct slice rule)
{
	struct command_set commands = {0};
	struct slice command;

	if (!text_take(&rule, "+"))
		return false;
	(void)text_cut(&rule, '|', &command);
	return !command_set_change(&commands, command, true);
}

static enum status
apply_rules(struct user *user, struct slice rules, struct error *err)
{
	struct slice rule;

	while (rules.size > 0) {
		if (!text_cut_word(&rules, &rule) ||
		    user_apply(user, rule, err) == STATUS_OK ||
		    is_unknown_grant(rule))
			continue;
		if (rule.data[0] == '#')
			return error_set(err, STATUS_INVALID,
			    "the source does not list its password hashes");
		return error_wrap(err, "the node refuses its rule %.*s",
		    TEXT_SHOWN(rule, RULE_SHOWN_BYTES));
	}
	return STATUS_OK;
}

static enum status
convert(const struct setup_pass *pass, const struct source_user *copy,
    struct slice rules, struct error *err)
{
	/* Redis 6.0 has no rules on channels. */
	if (strncmp(pass->facts.version, "6.0.", 4) == 0)
		user_apply_valid(copy->user, "allchannels");
	if (apply_rules(copy->user, rules, err) != STATUS_OK)
		return err->code;
	user_restrict_own_commands(copy->user, NULL);
	if (user_is_name(copy->name))
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "a name must have at most %u bytes, without quotes and colons",
	    USER_NAME_BYTES_MAX);
}

/* Refuses a user that would open more of the node than of the source. */
static enum status
check_exposure(
    const struct setup_pass *pass, const struct user *user, struct error *err)
{
	if (user->needs_no_password)
		return error_set(err, STATUS_INVALID,
		    "it has nopass, so any client could log in");
	if (pass->source->address->database >= 0)
		return error_set(err, STATUS_INVALID,
		    "its rules would not limit it to the imported database");
	return STATUS_OK;
}

static bool
has_secrets_of(const struct user *other, const struct user *user)
{
	for (size_t i = 0; i < user->secret_count; i++)
		if (user_find_secret(other, buffer_slice(&user->secrets[i])) ==
		    SIZE_MAX)
			return false;
	return true;
}

static enum status
compare_with_stored(
    struct source_user *copy, struct slice entry, struct error *err)
{
	struct user *stored = NULL;
	bool may_equal = user_decode(entry, &stored, err) == STATUS_OK &&
	    user_compare_may_equal(stored, copy->user);

	copy->is_unverified |= may_equal && !has_secrets_of(stored, copy->user);
	user_close(stored);
	return may_equal ? STATUS_OK
			 : error_set(err, STATUS_INVALID,
			       "the node has a user of that name with other "
			       "rules or passwords, which stays as it is");
}

/* Looks for the user on one shard, and adds it there if the pass writes. */
static enum status
visit_shard(const struct setup_pass *pass, struct node_link *link,
    struct source_user *copy, struct error *err)
{
	char key[USER_KEY_BYTES_MAX];
	struct frame_request request = {.opcode = FRAME_OPCODE_GET,
	    .database = SYSTEM_DATABASE,
	    .key = user_key(copy->name, key)};
	struct buffer entry = {0};
	struct frame_reply reply;
	enum status status = node_link_call(link, &request, &reply, err);

	if (status == STATUS_OK)
		return compare_with_stored(copy, reply.entry.value, err);
	if (status != STATUS_NOT_FOUND)
		return status;
	if (check_exposure(pass, copy->user, err) != STATUS_OK)
		return err->code;
	copy->is_missing = true;
	if (!pass->writes)
		return STATUS_OK;
	user_encode(copy->user, &entry);
	request.opcode = FRAME_OPCODE_PUT;
	request.flags = FRAME_IF_ABSENT;
	request.value = buffer_slice(&entry);
	status = node_link_call(link, &request, &reply, err);
	buffer_deinit(&entry);
	if (status != STATUS_CONFLICT)
		return status;
	/* A repeated request, or another client, has added it meanwhile. */
	request = (struct frame_request){.opcode = FRAME_OPCODE_GET,
	    .database = SYSTEM_DATABASE,
	    .key = request.key};
	return node_link_call(link, &request, &reply, err) == STATUS_OK
	    ? compare_with_stored(copy, reply.entry.value, err)
	    : err->code;
}

static enum status
visit_node(
    const struct setup_pass *pass, struct source_user *copy, struct error *err)
{
	/* The most common source needs no right to read the node's users. */
	if (!setup_pass_has_node(pass) ||
	    (copy->is_default && copy->user->needs_no_password)) {
		copy->is_missing = true;
		return check_exposure(pass, copy->user, err);
	}
	FOR_EACH_SETUP_TARGET(target, pass)
	if (visit_shard(pass, &target->writer.link, copy, err) != STATUS_OK)
		return err->code;
	return STATUS_OK;
}

static void
report_copy(const struct setup_pass *pass, const struct source_user *copy)
{
	if (copy->is_missing && pass->writes)
		kvctl_note("copied the user %.*s",
		    TEXT_SHOWN(copy->name, USER_NAME_BYTES_MAX));
	else if (copy->is_unverified && pass->informs)
		kvctl_warn("the node has the user %.*s with the same rules; "
			   "its passwords cannot be compared",
		    TEXT_SHOWN(copy->name, USER_NAME_BYTES_MAX));
	else if (copy->is_missing && pass->informs)
		kvctl_note("the user %.*s will be copied before the cutover",
		    TEXT_SHOWN(copy->name, USER_NAME_BYTES_MAX));
}

static bool
needs_login(const struct user *user)
{
	return user->is_on && !user->needs_no_password;
}

/*
 * Every Redis has the user `default`, whose access the node's own settings
 * decide. No client can depend on a user that is off.
 */
static void
report_obstacle(
    struct setup_pass *pass, const struct source_user *copy, const char *reason)
{
	if (copy->user->is_on && !copy->is_default)
		setup_pass_add_loss(pass, SETUP_USERS, copy->name, reason);
	else if (pass->informs)
		(needs_login(copy->user) ? kvctl_warn : kvctl_note)(
		    "the user %.*s of %s is not copied: %s",
		    TEXT_SHOWN(copy->name, USER_NAME_BYTES_MAX),
		    pass->source->address->endpoint, reason);
}

/* Takes a line such as "user bob on #HASH ~* +@all". */
static enum status
take_user(struct setup_pass *pass, struct slice line, struct error *err)
{
	struct source_user copy = {0};
	enum status status = STATUS_OK;
	bool is_valid;

	if (!text_take(&line, "user ") || !text_cut_word(&line, &copy.name) ||
	    setup_pass_skips(pass, SETUP_USERS, copy.name))
		return STATUS_OK;
	copy.user = user_create();
	copy.is_default = slice_equal(copy.name, slice_of_string("default"));
	is_valid = convert(pass, &copy, line, err) == STATUS_OK;
	if (!is_valid && needs_login(copy.user))
		setup_pass_add_loss(pass, SETUP_USERS, copy.name, err->text);
	else if (is_valid && visit_node(pass, &copy, err) == STATUS_OK)
		report_copy(pass, &copy);
	else if (failover_is_passing(err->code))
		status = err->code;
	else
		report_obstacle(pass, &copy, err->text);
	user_close(copy.user);
	return status;
}

static bool
lists_user(const struct redis_reply *list, struct slice name)
{
	for (uint32_t i = 1; i < list->span; i++) {
		struct slice line = list[i].text;
		struct slice listed;

		if (text_take(&line, "user ") &&
		    text_cut_word(&line, &listed) && slice_equal(listed, name))
			return true;
	}
	return false;
}

/*
 * A cancelled cutover may have copied a user that the source has deleted since.
 * It looks like one of the node's own users, so none is deleted.
 */
static void
report_other_users(
    const struct setup_pass *pass, const struct redis_reply *list)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_SCAN,
	    .database = SYSTEM_DATABASE,
	    .end = slice_of_string(USER_KEYS_END)};
	struct frame_reply reply = {
	    .more = true, .next = slice_of_string(USER_KEY_PREFIX)};
	struct buffer start = {0};
	struct frame_entry entry;
	struct error ignored;

	while (reply.more) {
		buffer_replace(&start, reply.next);
		request.start = buffer_slice(&start);
		/* A user who may not list users has not copied any. */
		if (node_link_call(&pass->targets->targets->writer.link,
			&request, &reply, &ignored) != STATUS_OK)
			break;
		while (frame_reply_next_entry(&reply.list, &entry))
			if (text_take(&entry.key, USER_KEY_PREFIX) &&
			    !lists_user(list, entry.key))
				kvctl_note(
				    "the node keeps its user %.*s, which "
				    "%s does not have",
				    TEXT_SHOWN(entry.key, USER_NAME_BYTES_MAX),
				    pass->source->address->endpoint);
	}
	buffer_deinit(&start);
}

enum status
source_users_run(struct setup_pass *pass, struct error *err)
{
	const struct redis_reply *list;

	if (setup_pass_ask(pass, "ACL LIST", "users", &list, err) != STATUS_OK)
		return err->code;
	for (uint32_t i = 1; list != NULL && i < list->span; i++)
		if (take_user(pass, list[i].text, err) != STATUS_OK)
			return err->code;
	if (list != NULL && pass->informs && setup_pass_has_node(pass) &&
	    pass->targets->targets->writer.mark.phase == IMPORT_FOLLOWING)
		report_other_users(pass, list);
	return STATUS_OK;
}
