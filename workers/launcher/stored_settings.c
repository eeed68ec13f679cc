#include "workers/launcher/stored_settings.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/log/log.h"
#include "common/protocols/resp/resp_reply.h"
#include "workers/launcher/stored_users.h"

/* `classes` is NULL if the option was removed. */
static enum status
apply_keyspace_events(struct private_node *node, const char *classes,
    struct store_record *record, struct error *err)
{
	const char *set[] = {"CONFIG", "SET", "notify-keyspace-events",
	    classes != NULL ? classes : "", NULL};
	enum status status = private_node_call(node, set, err);

	if (status == STATUS_OK)
		record->has_events = classes != NULL;
	if (status != STATUS_UNAVAILABLE)
		return status;
	/* A node with a full disk must start, so that keys can be deleted. */
	log_event(LOG_WARN, "option_not_applied",
	    "option=notify-keyspace-events reason=\"%s\"", err->text);
	return STATUS_OK;
}

/* Returns the rules on commands in the reply to ACL GETUSER. */
static struct slice
find_command_rules(const struct private_node *node)
{
	struct slice reply = buffer_slice(&node->reply);
	struct resp_token token;
	bool is_next = false;

	while (resp_reply_next(&reply, &token) == RESP_READ_OK) {
		if (is_next)
			return token.text;
		is_next = slice_equal(token.text, slice_of_string("commands"));
	}
	return SLICE_EMPTY;
}

static bool
has_rule(struct slice rules, const char *wanted)
{
	struct slice rule;

	while (text_cut_word(&rules, &rule))
		if (slice_is_word(rule, wanted))
			return true;
	return false;
}

/*
 * Appends the user's rules on commands without the `former` denials. They begin
 * with +@all or -@all, and so replace the stored ones. A rule such as +flushall
 * could instead undo an operator's -@write.
 */
static void
append_own_rules(struct slice stored, struct slice former, struct buffer *out)
{
	char name[USER_RULE_BYTES_MAX + 1];
	struct slice rule;

	while (text_cut_word(&stored, &rule)) {
		text_copy(name, sizeof(name), rule);
		if (!has_rule(former, name))
			buffer_append(out, name, strlen(name) + 1);
	}
}

/* Lists the denials, except those that an operator has given the user too. */
static void
list_own_denials(struct slice denials, struct slice stored, struct slice former,
    struct buffer *out)
{
	struct slice rule;

	while (text_cut(&denials, '\0', &rule)) {
		const char *name = (const char *)rule.data;

		if (has_rule(former, name) || !has_rule(stored, name))
			buffer_printf(out, "%s ", name);
	}
}

/* The user keeps the rights that an operator has given it. */
static enum status
apply_to_default(struct private_node *node, const char *password,
    struct slice denials, struct store_record *record, struct error *err)
{
	static const char all_rights[] = "~*\0&*\0+@all";
	const char *get[] = {"ACL", "GETUSER", USERS_DEFAULT, NULL};
	struct slice former = buffer_slice(&record->denials);
	struct buffer listed = {0};
	struct buffer rules = {0};
	enum status status;

	if (private_node_call(node, get, err) != STATUS_OK)
		return err->code;
	if (former.size > 0)
		append_own_rules(find_command_rules(node), former, &rules);
	list_own_denials(denials, find_command_rules(node), former, &listed);
	if (password[0] != '\0') {
		buffer_printf(
		    &rules, "on%cresetpass%c>%s%c", 0, 0, password, 0);
		if (private_node_reply_has(node, "off") &&
		    private_node_reply_has(node, "-@all"))
			buffer_append(&rules, all_rights, sizeof(all_rights));
	}
	buffer_append_slice(&rules, denials);
	status =
	    stored_users_set(node, USERS_DEFAULT, buffer_slice(&rules), err);
	buffer_forget(&rules);
	if (status == STATUS_OK)
		buffer_replace(&record->denials, buffer_slice(&listed));
	buffer_deinit(&listed);
	if (status == STATUS_OK)
		return STATUS_OK;
	/* With a full disk, an unchanged password lets the node start. */
	if (status != STATUS_UNAVAILABLE ||
	    (password[0] != '\0' &&
		!private_node_accepts(node, USERS_DEFAULT, password)))
		return error_wrap(err, "cannot store the password");
	if (denials.size + former.size > 0)
		log_event(LOG_WARN, "option_not_applied",
		    "option=REDIS_DISABLE_COMMANDS reason=\"%s\"", err->text);
	return STATUS_OK;
}

/* A node with a full disk must start. */
static void
record_options(const char *store, struct store_record *record)
{
	struct error err;

	if (store_record_write(store, record, &err) != STATUS_OK)
		log_event(LOG_WARN, "options_not_recorded", "reason=\"%s\"",
		    err.text);
}

enum status
stored_settings_apply(const struct translation *translation,
    const struct users *users, const char *store, struct store_record *record,
    struct error *err)
{
	struct slice denials = buffer_slice(&users->default_denials);
	bool changes_denials =
	    denials.size > 0 || buffer_size(&record->denials) > 0;
	bool declares_default =
	    users_find(users, slice_of_string(USERS_DEFAULT)) != NULL;
	bool changes_default = !declares_default &&
	    (translation->password[0] != '\0' || changes_denials);
	bool changes_events =
	    translation->keyspace_events != NULL || record->has_events;
	struct private_node node;
	enum status status;

	if (!changes_default && !changes_events && users->count == 0 &&
	    buffer_size(&record->users) == 0)
		return STATUS_OK;
	if (declares_default)
		buffer_clear(&record->denials, SIZE_MAX);
	status = private_node_start(&node, store, false, err);
	if (status == STATUS_OK && changes_events)
		status = apply_keyspace_events(
		    &node, translation->keyspace_events, record, err);
	if (status == STATUS_OK)
		status = stored_users_apply(&node, users, store, record, err);
	if (status == STATUS_OK && changes_default)
		status = apply_to_default(
		    &node, translation->password, denials, record, err);
	if (status == STATUS_OK && (changes_events || changes_denials))
		record_options(store, record);
	return private_node_stop(&node, status, err);
}
