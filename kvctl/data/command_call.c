#include "kvctl/data/command_call.h"

#include <inttypes.h>

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/codec/key_slot.h"
#include "common/engine/shard/slot.h"
#include "common/client/moment.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/shard/deployment.h"
#include "common/protocols/resp/resp_reply.h"

struct attempt {
	const struct kvctl *kvctl;
	const struct kvctl *node; /* the same, or that of another shard */
	struct command_call *call;
	struct error result; /* once no retry may follow */
	int moved_slot; /* SLOT_NONE unless another shard has the keys */
};

/* Replaces the call's reply with the next one. */
static enum status
receive_reply(
    struct attempt *attempt, struct redis_client *client, struct error *err)
{
	uint64_t deadline_ns = moment_ns_after(attempt->kvctl->timeout_ms);
	struct slice input = redis_client_input(client);
	struct slice reply;

	while (!resp_reply_take(&input, &reply)) {
		if (redis_client_move(client, deadline_ns, err) != STATUS_OK)
			return err->code;
		input = redis_client_input(client);
	}
	buffer_replace(&attempt->call->reply, reply);
	redis_client_take(client, reply.size);
	return STATUS_OK;
}

/* A script can return any error after it has written. */
static bool
is_script(const struct command_call *call)
{
	struct slice name = call->words[0];

	return slice_is_word(name, "eval") || slice_is_word(name, "evalsha") ||
	    slice_is_word(name, "fcall");
}

/* These are the texts of Redis, whose errors of indexes have no code. */
static bool
is_missing_index(struct slice error)
{
	static const char *const starts[] = {
	    "Unknown index name", "Unknown Index name", NULL};
	static const char end[] = ": no such index";

	return text_starts_with_any(error, starts) ||
	    memmem(error.data, error.size, end, strlen(end)) != NULL;
}

/* Returns the status of the last reply, which is OK unless it is an error. */
static enum status
classify_reply(struct attempt *attempt, struct error *err)
{
	static const char *const temporary[] = {
	    "LOADING ", "TRYAGAIN ", "CLUSTERDOWN ", NULL};
	struct slice reply = buffer_slice(&attempt->call->reply);
	enum status status = STATUS_INVALID;
	struct resp_token error;
	struct slice text;
	struct slice word;
	int64_t slot;

	if (!resp_reply_expect(&reply, '-', &error))
		return STATUS_OK;
	text = error.text;
	(void)text_take(&text, REDIS_REPLY_EXEC_REFUSED);
	if (text_starts_with_any(text, temporary))
		status = STATUS_UNAVAILABLE;
	else if (is_missing_index(text))
		status = STATUS_NOT_FOUND;
	else if (text_take(&text, "UNKNOWN "))
		status = STATUS_UNKNOWN;
	else if (text_take(&text, "MOVED ") && text_cut_word(&text, &word) &&
	    decimal_parse(word, &slot) && slot >= 0 && slot < KEY_SLOTS)
		attempt->moved_slot = (int)slot;
	(void)error_set(
	    err, status, "%.*s", TEXT_SHOWN(error.text, sizeof(err->text)));
	/* The other databases have no slot that a MOVED could name. */
	if (attempt->kvctl->database != 0)
		attempt->moved_slot = slot_parse_moved(err->text);
	return status;
}

/* Waits for the reply to a command that cannot have changed any data. */
static enum status
expect_success(
    struct attempt *attempt, struct redis_client *client, struct error *err)
{
	return receive_reply(attempt, client, err) == STATUS_OK
	    ? classify_reply(attempt, err)
	    : err->code;
}

/* Each step is confirmed, so that no write runs outside the transaction. */
static enum status
queue_transaction(
    struct attempt *attempt, struct redis_client *client, struct error *err)
{
	const struct command_call *call = attempt->call;

	redis_client_send_on(client, call->words[1], "WATCH");
	if (expect_success(attempt, client, err) != STATUS_OK ||
	    call->check(attempt->node, err) != STATUS_OK)
		return err->code;
	redis_client_send_line(client, "MULTI");
	if (expect_success(attempt, client, err) != STATUS_OK)
		return err->code;
	redis_client_send(client, call->words, call->count);
	if (expect_success(attempt, client, err) != STATUS_OK)
		return err->code;
	if (call->ttl_ms == 0)
		return STATUS_OK;
	redis_client_send_on(
	    client, call->words[1], "PEXPIRE @ %" PRIu64, call->ttl_ms);
	return expect_success(attempt, client, err);
}

static enum status
prepare_connection(
    struct attempt *attempt, struct redis_client *client, struct error *err)
{
	const struct kvctl *kvctl = attempt->kvctl;

	if (kvctl->database != 0 &&
	    redis_server_select(client, kvctl->database, err) != STATUS_OK)
		return err->code;
	if (attempt->call->check != NULL)
		return queue_transaction(attempt, client, err);
	if (!attempt->call->is_resp3)
		return STATUS_OK;
	redis_client_send_line(client, "HELLO 3");
	return expect_success(attempt, client, err);
}

/* Makes the reply to EXEC begin with its first element. */
static enum status
open_transaction(struct command_call *call, struct error *err)
{
	struct slice all = buffer_slice(&call->reply);
	struct slice rest = all;

	if (all.data[0] == '-')
		return STATUS_OK;
	if (!resp_reply_open_array(&rest))
		return error_set(
		    err, STATUS_BUSY, "other clients keep changing the key");
	buffer_consume(&call->reply, all.size - rest.size);
	return STATUS_OK;
}

/* A failure that it returns may be retried; the others go to `result`. */
static enum status
try_call(void *context, struct redis_client *client, struct error *err)
{
	struct attempt *attempt = context;
	struct command_call *call = attempt->call;

	attempt->moved_slot = SLOT_NONE;
	if (prepare_connection(attempt, client, err) != STATUS_OK)
		return err->code;
	if (call->check != NULL)
		redis_client_send_line(client, "EXEC");
	else
		redis_client_send(client, call->words, call->count);
	if (receive_reply(attempt, client, err) != STATUS_OK) {
		if (call->only_reads)
			return err->code;
		(void)error_set(&attempt->result, STATUS_UNKNOWN,
		    "the command may or may not have been applied: %.200s",
		    err->text);
		return STATUS_OK;
	}
	if (call->check != NULL && open_transaction(call, err) != STATUS_OK)
		return err->code;
	if (classify_reply(attempt, err) == STATUS_OK)
		return STATUS_OK;
	if (err->code == STATUS_UNAVAILABLE && !is_script(call))
		return err->code;
	attempt->result = *err;
	return STATUS_OK;
}

static void
run_at_node(struct attempt *attempt, const struct kvctl *node)
{
	struct node_link link = {.consistency = node->consistency};
	struct error err;

	attempt->node = node;
	attempt->result.code = STATUS_OK;
	attempt->moved_slot = SLOT_NONE;
	failover_init_like(&link.nodes, node_client_nodes(node));
	if (node_link_run(&link, try_call, attempt, &err) != STATUS_OK)
		attempt->result = err;
	node_link_deinit(&link);
}

/* The address in a MOVED is not used: a script could have made it up. */
static enum exit_code
run_at_owner(struct attempt *attempt, int slot)
{
	struct deployment deployment = {0};
	enum exit_code code = deployment_open(attempt->kvctl, &deployment);
	const struct shard_info *owner = NULL;
	struct shard_link *link = NULL;

	if (code == EXIT_DONE && deployment.is_sharded)
		owner = shard_map_owner(&deployment.map, slot);
	if (owner != NULL)
		link = deployment_find(&deployment, owner->table->shard);
	if (link != NULL && link->node == NULL) {
		(void)error_set(&attempt->result, STATUS_UNAVAILABLE,
		    "shard %u has the keys, and is down", owner->table->shard);
	} else if (link != NULL && link != deployment_addressed(&deployment)) {
		struct kvctl node = deployment_kvctl(attempt->kvctl, link);

		run_at_node(attempt, &node);
	}
	deployment_deinit(&deployment);
	return code;
}

enum exit_code
command_call_run(const struct kvctl *kvctl, struct command_call *call)
{
	struct attempt attempt = {.kvctl = kvctl, .call = call};
	enum exit_code code = node_client_log_in(kvctl);

	if (code != EXIT_DONE)
		return code;
	run_at_node(&attempt, kvctl);
	if (attempt.moved_slot != SLOT_NONE)
		code = run_at_owner(&attempt, attempt.moved_slot);
	return code != EXIT_DONE || attempt.result.code == STATUS_OK
	    ? code
	    : kvctl_fail(&attempt.result);
}
