#include "frontend/redis/resp_preflight.h"

#include "common/command/key_space.h"
#include "frontend/redis/commands/resp_bulk.h"
#include "frontend/redis/commands/resp_elements.h"
#include "frontend/redis/commands/resp_transaction.h"
#include "frontend/redis/pubsub/resp_messages.h"
#include "frontend/tcp/tcp_elements.h"
#include "frontend/tcp/tcp_store.h"

/* A transaction that adds more to collections and reads them is offloaded. */
#define ADDED_BYTES_MAX (256u << 10)

/* A larger transaction might exceed the limits of a script. */
#define OFFLOADED_BYTES_MAX (4u << 20)

#define REPLY_KEEP_BYTES_MAX (64u << 10)

struct preflight {
	const struct tcp_store *store;
	bool can_offload;
	/* The trial that runs fails at ... */
	bool stops_at_elements; /* the elements of a large value */
	bool stops_at_collections; /* any value that is not a string */
	uint32_t writes_left;
	/* Of the commands so far: */
	size_t added_bytes; /* given to collections, or renamed */
	size_t reply_bytes;
	bool renames_large;
	struct buffer reply;
	enum status status;
	struct error *err;
};

/* Kinds of commands */

static bool
is_keyed_read(const struct resp_command *command)
{
	return command->class == REQUEST_READ &&
	    (command->first_key > 0 ||
		(command->flags & CMD_MOVABLEKEYS) != 0) &&
	    (command->flags & CMD_PUBSUB) == 0;
}

/* GET and its like have their values in the result of the batch. */
static bool
needs_trial(const struct resp_command *command)
{
	return is_keyed_read(command) &&
	    (resp_value_type(command) != VALUE_STRING ||
		(command->flags & CMD_FAST) == 0);
}

/* Whether the reply grows with a collection. */
static bool
reads_many(const struct resp_command *command)
{
	return needs_trial(command) && (command->flags & CMD_FAST) == 0 &&
	    (resp_value_type(command) != VALUE_STRING ||
		(command->flags & CMD_READS_ANY_TYPE) != 0);
}

/* Whether the size of a value decides if the command succeeds. */
static bool
depends_on_size(const struct resp_call *call)
{
	uint64_t flags = call->command->flags;

	return (flags & CMD_SIZE_LIMITED) != 0 ||
	    ((flags & CMD_POPS) != 0 && call->count > 2);
}

static size_t
argument_bytes(const struct resp_call *call)
{
	size_t bytes = 0;

	for (uint32_t i = 1; i < call->count; i++)
		bytes += call->arguments[i].size;
	return bytes;
}

static void
add_need(void *context, const struct resp_call *call)
{
	enum resp_preflight_need *need = context;

	if (reads_many(call->command) || depends_on_size(call))
		*need = PREFLIGHT_NEEDS_OWN_WRITES;
	else if (*need == PREFLIGHT_NEEDS_NOTHING &&
	    (needs_trial(call->command) || resp_may_be_bulk(call)))
		*need = PREFLIGHT_NEEDS_STORE;
}

static void
find_race(void *has_race, const struct resp_call *call)
{
	*(bool *)has_race |= depends_on_size(call) ||
	    (is_keyed_read(call->command) &&
		!resp_transaction_has_result(call));
}

enum resp_preflight_need
resp_preflight_need(struct resp_transaction *transaction,
    const struct resp_call *exec, bool can_offload)
{
	/* A smaller transaction has no key or message that is too long. */
	enum resp_preflight_need need =
	    resp_transaction_bytes(transaction) > DATABASE_KEY_BYTES_MAX
	    ? PREFLIGHT_NEEDS_STORE
	    : PREFLIGHT_NEEDS_NOTHING;
	bool has_race = false;

	if (can_offload &&
	    resp_transaction_bytes(transaction) <= OFFLOADED_BYTES_MAX)
		resp_transaction_show(transaction, exec, find_race, &has_race);
	if (has_race)
		return PREFLIGHT_NEEDS_SCRIPT_WORKER;
	resp_transaction_show(transaction, exec, add_need, &need);
	return need;
}

/* Reads */

static enum status
trial_ask(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	const struct preflight *preflight = context;
	const struct tcp_store *store = preflight->store;

	if (database == ELEMENTS_DATABASE && preflight->stops_at_elements)
		return error_set(err, STATUS_INVALID, "the value is large");
	if (store->ask(store->context, database, key, out, found, err) !=
	    STATUS_OK)
		return err->code;
	if (*found && out->type != VALUE_STRING &&
	    preflight->stops_at_collections)
		return error_set(
		    err, STATUS_INVALID, "the value is a collection");
	return STATUS_OK;
}

static struct tcp_time
trial_time(void *context)
{
	const struct preflight *preflight = context;

	return preflight->store->time(preflight->store->context);
}

/*
 * Runs a read on the current state. A later write may destroy the elements of a
 * large value, and a flush may then drop them before the reply is made: such a
 * read needs no trial if a script worker can run the transaction.
 */
static enum status
try_read(struct preflight *preflight, const struct resp_call *queued,
    struct error *err)
{
	const struct resp_command *command = queued->command;
	const struct tcp_store store = {.context = preflight,
	    .get = trial_ask,
	    .ask = trial_ask,
	    .time = trial_time};
	bool is_in_result = (command->flags & CMD_MEMBERS) != 0 &&
	    !value_type_is_ordered(resp_value_type(command));
	struct resp_call call = *queued;
	struct tcp_task task = {0};
	enum answer answer;

	preflight->stops_at_elements = preflight->can_offload &&
	    !is_in_result && preflight->writes_left > 0;
	/* DUMP and SORT_RO get only strings from the result of the batch. */
	preflight->stops_at_collections = preflight->stops_at_elements &&
	    reads_many(command) && resp_value_type(command) == VALUE_STRING;
	buffer_clear(&preflight->reply, REPLY_KEEP_BYTES_MAX);
	call.store = &store;
	call.task = &task;
	call.batch = NULL;
	call.out = &preflight->reply;
	call.may_move = preflight->can_offload;
	call.hit_limit = false;
	do
		answer = resp_call_run(&call);
	while (answer == ANSWER_AGAIN);
	tcp_task_deinit(&task);
	if (call.cold != 0)
		return error_set(err, STATUS_COLD, "a value is on the disk");
	if (call.hit_limit || call.moves)
		return resp_limit_error(&call, buffer_slice(call.out), err);
	preflight->reply_bytes += buffer_size(call.out);
	return STATUS_OK;
}

static enum status
check_read(struct preflight *preflight, const struct resp_call *call,
    struct error *err)
{
	/* The trial does not see what the transaction itself has written. */
	size_t unseen = reads_many(call->command) ? preflight->added_bytes : 0;

	if (preflight->can_offload && unseen > 0 &&
	    (unseen > ADDED_BYTES_MAX || preflight->renames_large))
		return error_set(err, STATUS_INVALID, "the value is large");
	if (try_read(preflight, call, err) != STATUS_OK)
		return err->code;
	/* Half of the limit is left for what other clients add meanwhile. */
	if (preflight->reply_bytes + unseen >
	    RESP_REPLY_BYTES_MAX / (preflight->can_offload ? 2 : 1))
		return error_set(err, STATUS_INVALID,
		    "the reply would have over %u bytes", RESP_REPLY_BYTES_MAX);
	return STATUS_OK;
}

/* Writes */

/* RENAME, MOVE and COPY give a value another name. */
static enum status
check_source(struct preflight *preflight, const struct resp_call *call,
    struct error *err)
{
	const struct tcp_store *store = preflight->store;
	struct buckets buckets;
	struct tcp_entry entry;
	bool found;

	if (store->ask(store->context, call->database, call->arguments[1],
		&entry, &found, err) != STATUS_OK)
		return err->code;
	if (!found || value_type_is_string(entry.type) ||
	    !tcp_elements_open(store, &entry, &buckets))
		return STATUS_OK;
	if ((call->command->flags & CMD_COPIES) != 0)
		return error_set(err, STATUS_INVALID,
		    "this transaction cannot copy a collection of over %u "
		    "bytes; use COPY alone, or a script",
		    SMALL_BYTES_MAX);
	preflight->renames_large = true;
	preflight->added_bytes += buckets.large.bytes;
	return STATUS_OK;
}

static enum status
check_write(struct preflight *preflight, const struct resp_call *call,
    struct error *err)
{
	uint64_t flags = call->command->flags;
	size_t key_bytes = call->count > 1 ? call->arguments[1].size : 0;

	preflight->writes_left--;
	if (preflight->can_offload && resp_may_be_bulk(call) &&
	    resp_is_bulk(call, (struct bulk_conditions){0}))
		return error_set(err, STATUS_INVALID, "the write is large");
	if (resp_value_type(call->command) != VALUE_STRING ||
	    (flags & CMD_RESTORES) != 0)
		preflight->added_bytes += argument_bytes(call);
	if ((flags & (CMD_RENAMES | CMD_COPIES)) != 0 && key_bytes > 0 &&
	    key_bytes <= KEY_BYTES_MAX)
		return check_source(preflight, call, err);
	return STATUS_OK;
}

/* All commands */

static enum status
check_arguments(const struct resp_call *call, struct error *err)
{
	struct resp_keys keys;

	if ((call->command->flags & CMD_PUBLISHES) != 0 &&
	    argument_bytes(call) > MESSAGE_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "a message has at most %u bytes", MESSAGE_BYTES_MAX);
	if (call->database == 0 || call->command->class != REQUEST_WRITE)
		return STATUS_OK;
	keys = resp_keys_find(call->command, call->arguments, call->count);
	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		if (call->arguments[i].size > DATABASE_KEY_BYTES_MAX)
			return error_set(
			    err, STATUS_INVALID, GROUP_NO_PLACE_TEXT);
	return STATUS_OK;
}

static void
count_command(void *context, const struct resp_call *call)
{
	struct preflight *preflight = context;

	preflight->writes_left += call->command->class == REQUEST_WRITE;
}

static void
check_command(void *context, const struct resp_call *call)
{
	struct preflight *preflight = context;
	struct error *err = preflight->err;

	if (preflight->status == STATUS_OK)
		preflight->status = check_arguments(call, err);
	if (preflight->status != STATUS_OK)
		return;
	if (call->command->class == REQUEST_WRITE)
		preflight->status = check_write(preflight, call, err);
	else if (needs_trial(call->command))
		preflight->status = check_read(preflight, call, err);
}

enum status
resp_preflight(struct resp_transaction *transaction,
    const struct resp_call *exec, bool can_offload, struct error *err)
{
	struct preflight preflight = {
	    .store = exec->store, .can_offload = can_offload, .err = err};

	resp_transaction_show(transaction, exec, count_command, &preflight);
	resp_transaction_show(transaction, exec, check_command, &preflight);
	buffer_deinit(&preflight.reply);
	return preflight.status;
}
