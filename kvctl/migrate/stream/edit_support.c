#include "kvctl/migrate/stream/edit_support.h"

#include "common/base/mem.h"
#include "common/base/word.h"
#include "common/engine/command/key_text.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/stream/json_edit.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"

/* These keep the record, and store a document that was read again. */
static const char *const hash_commands[] = {"HSET @ f 0", "HSETNX @ f 0",
    "HDEL @ f", "HEXISTS @ f", "HLEN @", "HSCAN @ 0", "DEL @", "JSON.SET @ $ 0",
    "PERSIST @", "PEXPIREAT @ 1", NULL};
static const char *const script_commands[] = {"EVAL return 1 @",
    "EVALSHA 0000000000000000000000000000000000000000 1 @", "HGET @ f",
    "EXISTS @", "TYPE @", "PTTL @", NULL};

struct probe {
	const struct import_target *target;
	const char *const *commands;
};

/* The node checks the rights of a command when it queues it. */
static enum status
queue_commands(void *context, struct redis_client *client, struct error *err)
{
	const struct probe *probe = context;
	const struct redis_reply *reply;
	enum status status;
	uint32_t count = 0;

	if (redis_server_select(client, probe->target->first_database, err) !=
	    STATUS_OK)
		return err->code;
	redis_client_send_line(client, "MULTI");
	if (redis_server_expect(client, 1, err) != STATUS_OK)
		return err->code;
	for (; probe->commands[count] != NULL; count++)
		redis_client_send_on(client,
		    slice_of_string(probe->target->edits_key), "%s",
		    probe->commands[count]);
	/* A malformed command aborts EXEC. DISCARD would need another right. */
	redis_client_send_line(client, "SET");
	redis_client_send_line(client, "EXEC");
	status = redis_server_receive_all(client, count, &reply, NULL, err);
	for (unsigned i = 0; i < 2 && reply != NULL; i++) {
		struct error failure;

		if (redis_server_receive(client, &reply, &failure) !=
			STATUS_OK &&
		    reply == NULL)
			return error_copy(err, &failure);
	}
	return status;
}

static enum status
check_rights(
    struct target_set *targets, const char *const *commands, struct error *err)
{
	FOR_EACH_TARGET(target, targets)
		if (node_link_run(&target->writer.link, queue_commands,
			&(struct probe){target, commands}, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

static enum status
check_scripts(struct target_set *targets, struct error *err)
{
	const struct redis_reply *reply;

	FOR_EACH_TARGET(target, targets)
		if (node_link_request(&target->writer.link,
			target->first_database,
			WORDS(slice_of_string("EVAL"),
			    slice_of_string("return"), slice_of_string("0")),
			&reply, err) != STATUS_OK)
			return err->code;
	return check_rights(targets, script_commands, err);
}

enum status
edit_support_probe(
    struct target_set *targets, enum edit_support *out, struct error *err)
{
	bool has_hash = check_rights(targets, hash_commands, err) == STATUS_OK;

	if (has_hash && check_scripts(targets, err) == STATUS_OK) {
		*out = EDIT_SUPPORT_SCRIPT;
		return STATUS_OK;
	}
	if (err->code != STATUS_INVALID)
		return err->code;
	*out = has_hash ? EDIT_SUPPORT_HASH : EDIT_SUPPORT_NONE;
	if (has_hash)
		kvctl_warn(
		    "the node refuses the import's script (%s). If "
		    "JSON documents cannot be read again, only some ambiguous "
		    "edits will be named",
		    err->text);
	else
		kvctl_warn(
		    "cannot record JSON edits in " IMPORT_EDITS_PREFIX
		    "* (%s), so they are applied as Redis 8 does. Documents of "
		    "Redis Stack or Valkey may differ; check a live import "
		    "with --compare all",
		    err->text);
	return STATUS_OK;
}

enum status
edit_support_check_unrecorded(const struct target_set *targets,
    const struct slice *words, size_t count, bool is_accepted,
    struct error *err)
{
	size_t edit_count;
	struct json_edit *edits = json_command_split(words, count, &edit_count);
	/* Only the script can tell whether it meets a string or a boolean. */
	bool clears = slice_is_word(words[0], "JSON.CLEAR");
	enum status status = STATUS_OK;

	for (size_t i = 0; i < edit_count && status == STATUS_OK; i++) {
		char key[KEY_TEXT_BYTES];

		if (!edits[i].is_ambiguous && !clears)
			continue;
		(void)key_text(edits[i].arguments[0], key);
		if (is_accepted)
			targets->targets->writer.link.report(
			    "key %s has an ambiguous JSON edit", key);
		else
			status = error_set(err, STATUS_INVALID,
			    "grant the hash commands on " IMPORT_EDITS_PREFIX
			    "*, or use --skip JSON: an ambiguous edit of key "
			    "%s cannot be recorded",
			    key);
	}
	mem_free(edits);
	return status;
}
