/* Queues the commands of a MULTI, and runs one that takes the read route. */
#include "frontend/redis/commands/transactions/resp_transaction.h"

#include <string.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/metrics/metrics.h"
#include "frontend/redis/commands/transactions/document_route.h"
#include "frontend/redis/commands/strings/resp_conditional.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "frontend/redis/commands/transactions/resp_transaction_private.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "frontend/redis/commands/scripts/script_text.h"
#include "frontend/redis/commands/stored_parameters.h"
#include "frontend/redis/commands/transactions/write_intent.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/call/tcp_call.h"

/*
 * The reads of one EXEC may take this many runs of TCP_STEPS_MAX. They cannot
 * yield to the event loop, because its next iteration may see another snapshot.
 */
#define RUNS_MAX 512

struct resp_transaction *
resp_transaction_create(const struct resp_session *session)
{
	struct resp_transaction *transaction = mem_new(sizeof(*transaction));

	transaction->first_database = session->database;
	transaction->next_database = session->database;
	transaction->next_is_resp3 = session->is_resp3;
	transaction->slot = SLOT_NONE;
	return transaction;
}

static void
free_contents(struct resp_transaction *transaction)
{
	buffer_deinit(&transaction->queued);
	buffer_deinit(&transaction->texts);
	buffer_deinit(&transaction->request);
	batch_builder_deinit(&transaction->system_writes);
	if (transaction->arguments != transaction->inline_arguments)
		mem_free(transaction->arguments);
	mem_free(transaction->steps);
}

void
resp_transaction_close(struct resp_transaction *transaction)
{
	if (transaction == NULL)
		return;
	free_contents(transaction);
	mem_free(transaction);
}

size_t
resp_transaction_bytes(const struct resp_transaction *transaction)
{
	return buffer_size(&transaction->queued);
}

uint32_t
resp_transaction_count(const struct resp_transaction *transaction)
{
	return transaction->count;
}

struct slice
resp_transaction_queued(const struct resp_transaction *transaction)
{
	return buffer_slice(&transaction->queued);
}

uint8_t
resp_transaction_database(const struct resp_transaction *transaction)
{
	return transaction->next_database;
}

void
resp_transaction_break(struct resp_transaction *transaction)
{
	free_contents(transaction);
	*transaction = (struct resp_transaction){
	    .is_broken = true, .next_database = transaction->next_database};
}

bool
resp_transaction_is_broken(const struct resp_transaction *transaction)
{
	return transaction->is_broken;
}

const struct multi_facts *
resp_transaction_facts(const struct resp_transaction *transaction)
{
	return &transaction->facts;
}

bool
resp_transaction_has_local_commands(const struct resp_transaction *transaction)
{
	return transaction->has_frontend_steps;
}

bool
resp_transaction_publishes(const struct resp_transaction *transaction)
{
	return transaction->publishes;
}

/* Queueing */

bool
transaction_step_writes(const struct resp_call *call)
{
	return call->command->class == REQUEST_WRITE ||
	    call->command->kind == KIND_SCRIPT_FLUSH ||
	    (call->command->kind == KIND_CONFIG_SET &&
		stored_parameters_are_set(call));
}

bool
transaction_step_is_local(const struct resp_call *call)
{
	uint64_t flags = call->command->flags;

	if ((flags & CMD_SCANS_SLOT) != 0)
		return !call->session->is_cluster;
	if (call->command->kind == KIND_SELECT ||
	    call->command->kind == KIND_SCRIPT_FLUSH)
		return true;
	return (flags & (CMD_SCRIPT | CMD_SCRIPT_CACHE)) == 0 &&
	    !resp_is_for_scripts(call->command);
}

/* Returns what forbids the command in a MULTI, for the error; or NULL. */
static const char *
find_forbidden(const struct resp_call *call)
{
	const struct resp_command *command = call->command;
	uint64_t flags = command->flags;
	bool logs_in =
	    (flags & CMD_LOGS_IN) != 0 && command->kind != KIND_HELLO;

	for (uint32_t i = 2; (flags & CMD_LOGS_IN) != 0 && i < call->count; i++)
		logs_in |= resp_is_word(call->arguments[i], "auth");
	if (logs_in ||
	    (command->container != NULL &&
		strcmp(command->container, "acl") == 0))
		return "what concerns users";
	/* It always fails, and the commands after it would hit other data. */
	if (command->kind == KIND_SWAPDB)
		return "SWAPDB";
	if (command->kind == KIND_SEARCH && (flags & CMD_NO_MULTI) != 0)
		return "an FT command other than a query";
	/* It waits for other processes, which a step of an EXEC cannot do. */
	if (command->kind == KIND_KV_STATUS)
		return "KV.STATUS";
	if (command->kind == KIND_KV_WATCH)
		return "KV.WATCH";
	if ((flags & CMD_PUSHES) != 0)
		return "subscribing";
	/* The reply to EXEC would have fewer elements than it announces. */
	if (command->kind == KIND_CLIENT_REPLY &&
	    (resp_is_word(call->arguments[2], "off") ||
		resp_is_word(call->arguments[2], "skip")))
		return "CLIENT REPLY OFF or SKIP";
	return NULL;
}

/* The indexer sees only committed data, and on a snapshot of its own. */
static bool
check_queries(
    const struct resp_transaction *transaction, struct resp_call *call)
{
	if (transaction->count > 0 &&
	    transaction->facts.has_queries !=
		(call->command->kind == KIND_SEARCH))
		return resp_reject(call,
		    "ERR an FT command is not allowed in MULTI beside other "
		    "commands");
	return transaction->count < MULTI_QUERIES_MAX ||
	    resp_reject(call,
		"ERR a MULTI has at most %u queries; use a pipeline without it",
		MULTI_QUERIES_MAX);
}

/* Returns false after writing the error. `size` is that of the arguments. */
static bool
check_queueable(const struct resp_transaction *transaction,
    struct resp_call *call, size_t size)
{
	const struct resp_command *command = call->command;
	const char *forbidden =
	    resp_names_keys(command) && (command->flags & CMD_PUBSUB) == 0
	    ? NULL
	    : find_forbidden(call);

	if (forbidden != NULL)
		return resp_reject(
		    call, "ERR %s is not allowed in MULTI", forbidden);
	if (UNLIKELY(command->kind == KIND_SEARCH ||
		transaction->facts.has_queries) &&
	    !check_queries(transaction, call))
		return false;
	if (UNLIKELY(!call->server->has_lua) && resp_needs_lua(command))
		return resp_reject(call, RESP_ERROR_NO_LUA);
	if (buffer_size(&transaction->queued) + size <=
		call->server->payload_bytes_max &&
	    transaction->count < BATCH_COMMANDS_MAX)
		return true;
	return resp_reject(call,
	    "ERR the commands of a MULTI have at most %zu bytes, and there are "
	    "at most %u",
	    call->server->payload_bytes_max, BATCH_COMMANDS_MAX);
}

/* Returns true after refusing a command whose keys are in another hash slot. */
static bool
leaves_slot(struct resp_transaction *transaction, struct resp_call *call)
{
	int slot;

	if (transaction->slot == SLOT_SEVERAL ||
	    call->session->allows_cross_slot)
		return false;
	slot = resp_slot_of(call);
	if (transaction->slot == SLOT_NONE)
		transaction->slot = slot;
	if (slot == SLOT_NONE ||
	    (slot == transaction->slot && slot != SLOT_SEVERAL))
		return false;
	transaction->slot = SLOT_SEVERAL;
	metrics_add(METRIC_CROSS_SLOT, METRIC_COMMAND_EXEC, 0, 1);
	/* With several shards, EXEC is refused, as in Redis Cluster. */
	if (!resp_slots_matter(call) ||
	    resp_slots_if_spread(call->store) != NULL)
		return false;
	(void)resp_slots_refuse(call);
	return true;
}

static void
append_step(struct resp_transaction *transaction, const struct resp_call *call,
    size_t size)
{
	uint8_t *place = buffer_reserve(&transaction->queued, size);

	transaction->steps = array_reserve(transaction->steps,
	    transaction->count, &transaction->capacity, 8, sizeof(struct step));
	transaction->steps[transaction->count++] =
	    (struct step){.offset = (uint32_t)buffer_size(&transaction->queued),
		.row = (uint16_t)resp_number(call->command),
		.database = transaction->next_database,
		.is_resp3 = transaction->next_is_resp3,
		.form = STEP_RUN};
	if (call->count > transaction->arguments_max)
		transaction->arguments_max = call->count;
	u32_store(place, call->count);
	place += sizeof(uint32_t);
	for (uint32_t i = 0; i < call->count; i++) {
		struct slice argument = call->arguments[i];

		u32_store(place, (uint32_t)argument.size);
		memcpy(place + sizeof(uint32_t), argument.data, argument.size);
		place += sizeof(uint32_t) + argument.size;
	}
	buffer_commit(&transaction->queued, size);
}

/* Records what the command means for the route of the transaction. */
static void
classify(struct resp_transaction *transaction, const struct resp_call *call)
{
	const struct resp_command *command = call->command;
	uint64_t flags = command->flags;
	bool is_local = transaction_step_is_local(call);
	struct multi_facts *facts = &transaction->facts;

	facts->has_worker_command |= command->route == ROUTE_TRANSACTION ||
	    (flags & CMD_SCRIPT_CACHE) != 0 ||
	    (call->count > 3 && resp_options_need_worker(call)) ||
	    document_route_needs_worker(call);
	facts->writes |= facts->has_worker_command ||
	    (transaction_step_writes(call) && !write_intent_is_read_form(call));
	transaction->has_write_intent |= write_intent_exists(call);
	facts->scans_keys |= !is_local && command->route == ROUTE_READ &&
	    (flags &
		(CMD_LISTS | CMD_COUNTS | CMD_ALL_KEYS | CMD_SCANS_SLOT)) != 0;
	facts->has_queries = command->kind == KIND_SEARCH;
	facts->enlarges |= (flags & CMD_ENLARGES) != 0;
	facts->has_slow_command |= (flags & CMD_FAST) == 0;
	transaction->publishes |= command->kind == KIND_PUBLISH;
	transaction->has_frontend_steps |= is_local;
	transaction->has_extended_steps |= (flags & CMD_SCRIPT_CACHE) != 0 ||
	    (!is_local && (flags & CMD_SCANS_SLOT) != 0);
}

/*
 * Applies a SELECT or HELLO to the commands that are queued after it. If it is
 * invalid, it reports that itself when it runs.
 */
static void
follow_settings(struct resp_transaction *transaction, struct resp_call *call)
{
	struct buffer *out = call->out;
	struct buffer ignored = {0};
	struct resp_hello hello;

	call->out = &ignored;
	if (call->command->kind == KIND_SELECT)
		(void)resp_parse_select(call, &transaction->next_database);
	else if (resp_parse_hello(call, &hello) && hello.protocol != 0)
		transaction->next_is_resp3 = hello.protocol == 3;
	call->out = out;
	buffer_deinit(&ignored);
}

void
resp_transaction_queue(
    struct resp_transaction *transaction, struct resp_call *call)
{
	size_t size = sizeof(uint32_t);

	for (uint32_t i = 0; i < call->count; i++)
		size += sizeof(uint32_t) + call->arguments[i].size;
	if (leaves_slot(transaction, call) ||
	    !check_queueable(transaction, call, size)) {
		resp_transaction_break(transaction);
		return;
	}
	if (!transaction->is_broken) {
		append_step(transaction, call, size);
		classify(transaction, call);
	}
	if (call->command->kind == KIND_SELECT ||
	    call->command->kind == KIND_HELLO)
		follow_settings(transaction, call);
	resp_write_simple(call->out, "QUEUED");
}

/* Iterating over the queue */

void
transaction_step_load(struct resp_transaction *transaction,
    const struct step *step, struct resp_call *call)
{
	struct slice rest = buffer_slice(&transaction->queued);

	if (transaction->arguments == NULL)
		transaction->arguments =
		    transaction->arguments_max <= INLINE_ARGUMENTS
		    ? transaction->inline_arguments
		    : mem_resize(NULL,
			  transaction->arguments_max * sizeof(struct slice));
	rest = slice_of(rest.data + step->offset, rest.size - step->offset);
	CHECK(u32_take(&rest, &call->count));
	for (uint32_t i = 0; i < call->count; i++)
		CHECK(sized_take(&rest, &transaction->arguments[i]));
	call->arguments = transaction->arguments;
	call->command = &resp_commands[step->row];
	call->database = step->database;
}

void
resp_transaction_show(struct resp_transaction *transaction,
    const struct resp_call *call,
    void (*on_call)(void *context, const struct resp_call *call), void *context)
{
	struct resp_call one = *call;

	for (uint32_t i = 0; i < transaction->count; i++) {
		transaction_step_load(
		    transaction, &transaction->steps[i], &one);
		on_call(context, &one);
	}
}

static void
check_keys_in_memory(void *has_all, const struct resp_call *call)
{
	*(bool *)has_all &= resp_have_keys(call);
}

bool
resp_transaction_has_keys(
    struct resp_transaction *transaction, const struct resp_call *call)
{
	bool has_all = true;

	resp_transaction_show(
	    transaction, call, check_keys_in_memory, &has_all);
	return has_all;
}

/* Replying */

void
transaction_step_set_reply(
    struct resp_transaction *transaction, struct step *step, struct slice reply)
{
	step->form = STEP_TEXT;
	step->text = (uint32_t)buffer_size(&transaction->texts);
	sized_append(&transaction->texts, reply);
}

void
transaction_start(
    struct resp_transaction *transaction, const struct resp_call *exec)
{
	transaction->call = *exec;
	transaction->call.batch = NULL;
	transaction->store = exec->store;
	transaction->next_step = 0;
	transaction->run_count = 0;
}

void
transaction_run_step(struct resp_transaction *transaction,
    const struct tcp_store *store, struct buffer *out)
{
	const struct step *step = &transaction->steps[transaction->next_step++];
	struct resp_call *call = &transaction->call;

	if (step->form == STEP_TEXT) {
		struct slice rest = buffer_slice(&transaction->texts);
		struct slice text;

		rest = slice_of(rest.data + step->text, rest.size - step->text);
		CHECK(sized_take(&rest, &text));
		buffer_append_slice(out, text);
		return;
	}
	transaction_step_load(transaction, step, call);
	call->out = out;
	call->store =
	    transaction_step_is_local(call) ? transaction->store : store;
	while (resp_call_run(call) == ANSWER_AGAIN) {
		if (++transaction->run_count < RUNS_MAX)
			continue;
		resp_write_error(out,
		    "ERR '%s' goes over too many keys for a MULTI, whose "
		    "commands "
		    "visit about %u in total",
		    call->command->name, RUNS_MAX * TCP_STEPS_MAX);
		break;
	}
	tcp_task_deinit(call->task);
}

bool
resp_transaction_check_reply(const struct resp_call *call, size_t mark)
{
	if (buffer_size(call->out) - mark <= RESP_REPLY_BYTES_MAX)
		return true;
	call->out->end = call->out->start + mark;
	resp_write_error(call->out,
	    "ERR the reply would have over %u bytes; ask for fewer keys",
	    RESP_REPLY_BYTES_MAX);
	return false;
}

enum answer
resp_transaction_run(
    struct resp_transaction *transaction, const struct resp_call *call)
{
	size_t mark = buffer_size(call->out);

	transaction_start(transaction, call);
	call->session->database = transaction->first_database;
	resp_write_array(call->out, transaction->count);
	while (transaction->next_step < transaction->count) {
		transaction_run_step(transaction, call->store, call->out);
		/* Only the trial of a queued read lets a step give up. */
		if (transaction->call.moves)
			return ANSWER_WAITS;
		if (!resp_transaction_check_reply(call, mark))
			break;
	}
	return transaction->publishes ? ANSWER_DONE : ANSWER_REPLIED;
}

void
resp_session_deinit(struct resp_session *session)
{
	resp_transaction_close(session->transaction);
	resp_watches_free(session);
	buffer_deinit(&session->name);
	buffer_deinit(&session->library_name);
	buffer_deinit(&session->library_version);
}
