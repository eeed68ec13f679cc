#include "workers/launcher/stored_settings.h"

#include "common/log/log.h"
#include "common/protocols/resp/resp_reply.h"
#include "workers/launcher/stored_users.h"

static bool
reply_has(const struct private_node *node, const char *text)
{
	struct slice reply = buffer_slice(&node->reply);
	struct resp_token token;

	while (resp_reply_next(&reply, &token) == RESP_READ_OK)
		if (slice_equal(token.text, slice_of_string(text)))
			return true;
	return false;
}

static enum status
apply_keyspace_events(
    struct private_node *node, const char *classes, struct error *err)
{
	const char *set[] = {
	    "CONFIG", "SET", "notify-keyspace-events", classes, NULL};
	enum status status = private_node_call(node, set, err);

	if (status != STATUS_UNAVAILABLE)
		return status;
	/* A node with a full disk must start, so that keys can be deleted. */
	log_event(LOG_WARN, "option_not_applied",
	    "option=notify-keyspace-events reason=\"%s\"", err->text);
	return STATUS_OK;
}

/* The user keeps the rights that an operator has given it. */
static enum status
apply_password(struct private_node *node, const char *password,
    struct slice denials, struct error *err)
{
	static const char all_rights[] = "~*\0&*\0+@all";
	const char *get[] = {"ACL", "GETUSER", USERS_DEFAULT, NULL};
	struct buffer rules = {0};
	enum status status;

	if (private_node_call(node, get, err) != STATUS_OK)
		return err->code;
	if (password[0] != '\0') {
		buffer_printf(
		    &rules, "on%cresetpass%c>%s%c", 0, 0, password, 0);
		if (reply_has(node, "off") && reply_has(node, "-@all"))
			buffer_append(&rules, all_rights, sizeof(all_rights));
	}
	buffer_append_slice(&rules, denials);
	status =
	    stored_users_set(node, USERS_DEFAULT, buffer_slice(&rules), err);
	buffer_forget(&rules);
	if (status == STATUS_OK)
		return STATUS_OK;
	/* With a full disk, an unchanged password lets the node start. */
	if (status != STATUS_UNAVAILABLE ||
	    (password[0] != '\0' &&
		!private_node_accepts(node, USERS_DEFAULT, password)))
		return error_wrap(err, "cannot store the password");
	if (denials.size > 0)
		log_event(LOG_WARN, "option_not_applied",
		    "option=REDIS_DISABLE_COMMANDS reason=\"%s\"", err->text);
	return STATUS_OK;
}

enum status
stored_settings_apply(const struct translation *translation,
    const struct users *users, const char *store, struct store_record *record,
    struct error *err)
{
	struct slice denials = buffer_slice(&users->denials);
	bool changes_default =
	    (translation->password[0] != '\0' || denials.size > 0) &&
	    users_find(users, slice_of_string(USERS_DEFAULT)) == NULL;
	struct private_node node;
	enum status status;

	if (!changes_default && translation->keyspace_events == NULL &&
	    users->count == 0 && buffer_size(&record->users) == 0)
		return STATUS_OK;
	status = private_node_start(&node, store, false, err);
	if (status == STATUS_OK && translation->keyspace_events != NULL)
		status = apply_keyspace_events(
		    &node, translation->keyspace_events, err);
	if (status == STATUS_OK)
		status = stored_users_apply(&node, users, store, record, err);
	if (status == STATUS_OK && changes_default)
		status =
		    apply_password(&node, translation->password, denials, err);
	return private_node_stop(&node, status, err);
}
