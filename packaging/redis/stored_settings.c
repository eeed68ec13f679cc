#include "packaging/redis/stored_settings.h"

#include <string.h>

#include "common/log/log.h"
#include "packaging/redis/private_node.h"

static bool
reply_has(const struct private_node *node, const char *text)
{
	struct slice reply = buffer_slice(&node->reply);

	return memmem(reply.data, reply.size, text, strlen(text)) != NULL;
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

static enum status
apply_password(
    struct private_node *node, const char *password, struct error *err)
{
	const char *get[] = {"ACL", "GETUSER", "default", NULL};
	const char *log_in[] = {"AUTH", "default", password, NULL};
	struct buffer rule = {0};
	struct error ignored;
	enum status status;
	bool is_new;

	if (private_node_call(node, get, err) != STATUS_OK)
		return err->code;
	/* An existing user keeps the rights that an operator has given it. */
	is_new = reply_has(node, "\noff\r") && reply_has(node, "\n-@all\r");
	buffer_printf(&rule, ">%s", password);
	buffer_append_byte(&rule, '\0');
	status = private_node_call(node,
	    (const char *[]){"ACL", "SETUSER", "default", "on", "resetpass",
		(const char *)rule.data, is_new ? "~*" : NULL, "&*", "+@all",
		NULL},
	    err);
	buffer_forget(&rule);
	/* With a full disk, an unchanged password lets the node start. */
	if (status == STATUS_OK ||
	    (status == STATUS_UNAVAILABLE &&
		private_node_call(node, log_in, &ignored) == STATUS_OK))
		return STATUS_OK;
	return error_wrap(err, "cannot store the password");
}

enum status
stored_settings_apply(
    const struct translation *translation, const char *store, struct error *err)
{
	bool has_password = translation->password[0] != '\0';
	struct private_node node;
	enum status status;

	if (!has_password && translation->keyspace_events == NULL)
		return STATUS_OK;
	status = private_node_start(&node, store, false, err);
	if (status == STATUS_OK && translation->keyspace_events != NULL)
		status = apply_keyspace_events(
		    &node, translation->keyspace_events, err);
	if (status == STATUS_OK && has_password)
		status = apply_password(&node, translation->password, err);
	return private_node_stop(&node, status, err);
}
