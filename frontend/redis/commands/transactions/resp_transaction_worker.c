/*
 * A MULTI on the transaction route.
 *
 * A script worker has a snapshot of the data, but no connection and no server
 * state. So it receives only the commands on data. The others stay here: they
 * run after the commit, and their replies are spliced into the worker's array.
 *
 *     queued   SET a 1   INFO   SELECT 2   PFADD b x   CLIENT ID
 *     worker   SET a 1          SELECT 2   PFADD b x
 *     here               INFO   SELECT 2               CLIENT ID
 *
 * The worker's SELECT and HELLO are generated wherever a command needs another
 * database or protocol than the one before it. Their replies are dropped.
 * PUBLISH goes to the worker, which keeps it in order with the messages of
 * scripts, but its reply is made here, where the subscribers are known.
 */
#include <stdio.h>

#include "common/codec/append.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/redis/commands/transactions/resp_transaction_private.h"
#include "common/protocols/resp/resp_reply.h"
#include "common/protocols/resp/resp_writer.h"

/* The request while it is being built. */
struct request_builder {
	struct resp_transaction *transaction;
	struct script_request *request;
	/* The worker's settings after the commands so far: */
	uint8_t database;
	bool is_resp3;
};

static bool
needs_splice(const struct resp_transaction *transaction)
{
	return transaction->has_frontend_steps || transaction->publishes;
}

static void
add_setting(struct request_builder *builder, struct step *step,
    const char *name, unsigned value)
{
	struct buffer *out = &builder->transaction->request;
	char text[12];

	snprintf(text, sizeof(text), "%u", value);
	u32_append(out, 2);
	sized_append(out, slice_of_string(name));
	sized_append(out, slice_of_string(text));
	step->result_count++;
	builder->request->is_extended = true;
}

static void
add_command(struct request_builder *builder, struct step *step,
    const struct resp_call *call)
{
	struct buffer *out = &builder->transaction->request;

	/* The database of the first command is in the request's header. */
	if (buffer_size(out) == 0)
		builder->request->database = builder->database = step->database;
	if (step->database != builder->database)
		add_setting(builder, step, "select", step->database);
	if (step->is_resp3 != builder->is_resp3)
		add_setting(builder, step, "hello", step->is_resp3 ? 3 : 2);
	builder->database = step->database;
	builder->is_resp3 = step->is_resp3;
	u32_append(out, call->count);
	for (uint32_t i = 0; i < call->count; i++)
		sized_append(out, call->arguments[i]);
	step->result_count++;
}

/*
 * Encodes a local command that writes to the system database, which a worker
 * may not do. Such a write has no conditions, so its reply is known at once.
 * Returns false if its arguments are invalid.
 */
static bool
add_system_write(struct resp_transaction *transaction, struct step *step,
    struct resp_call *call)
{
	struct resp_pending pending;
	struct buffer reply = {0};
	bool is_valid;

	call->batch = &transaction->system_writes;
	call->pending = &pending;
	call->out = &reply;
	is_valid = resp_call_run(call) == ANSWER_QUEUED;
	if (is_valid)
		resp_write_simple(&reply, "OK");
	transaction_step_set_reply(transaction, step, buffer_slice(&reply));
	buffer_deinit(&reply);
	return is_valid;
}

static void
add_step(
    struct request_builder *builder, struct step *step, struct resp_call *call)
{
	step->result_count = 0;
	step->form = STEP_RUN;
	if (!transaction_step_is_local(call)) {
		if (call->command->kind != KIND_PUBLISH)
			step->form = STEP_WORKER;
		add_command(builder, step, call);
	} else if (transaction_step_writes(call) &&
	    add_system_write(builder->transaction, step, call) &&
	    call->command->kind == KIND_SCRIPT_FLUSH) {
		/* The later commands must not find the flushed scripts. */
		add_command(builder, step, call);
	}
}

const struct batch_builder *
resp_transaction_request(struct resp_transaction *transaction,
    const struct resp_call *exec, struct script_request *request)
{
	struct request_builder builder = {.transaction = transaction,
	    .request = request,
	    .is_resp3 = exec->session->is_resp3};
	struct resp_call call = *exec;

	*request = (struct script_request){.is_multi = true,
	    .takes_names = true,
	    .is_extended = transaction->has_extended_steps,
	    .database = transaction->first_database,
	    .is_resp3 = exec->session->is_resp3};
	buffer_clear(&transaction->request, SIZE_MAX);
	buffer_clear(&transaction->texts, SIZE_MAX);
	batch_builder_reset(&transaction->system_writes);
	transaction_start(transaction, exec);
	transaction->call.is_published = true;
	if (!needs_splice(transaction)) {
		request->text = buffer_slice(&transaction->queued);
		return NULL;
	}
	for (uint32_t i = 0; i < transaction->count; i++) {
		transaction_step_load(
		    transaction, &transaction->steps[i], &call);
		add_step(&builder, &transaction->steps[i], &call);
	}
	request->text = buffer_slice(&transaction->request);
	return transaction->system_writes.end.group_count > 0
	    ? &transaction->system_writes
	    : NULL;
}

bool
resp_transaction_splice_begin(struct resp_transaction *transaction,
    struct slice reply, struct buffer *out)
{
	if (!needs_splice(transaction) || !resp_reply_open_array(&reply)) {
		buffer_append_slice(out, reply);
		return false;
	}
	transaction->worker_replies = reply;
	resp_write_array(out, transaction->count);
	return true;
}

/* Consumes the worker's replies for a step, and returns the last one. */
static struct slice
consume_replies(struct resp_transaction *transaction, const struct step *step)
{
	struct slice reply = SLICE_EMPTY;

	for (uint32_t i = 0; i < step->result_count; i++)
		if (!resp_reply_take(&transaction->worker_replies, &reply))
			return slice_of_string("-ERR the script worker sent a "
					       "malformed reply\r\n");
	return reply;
}

bool
resp_transaction_splice_copy(
    struct resp_transaction *transaction, struct buffer *out)
{
	for (; transaction->next_step < transaction->count;
	     transaction->next_step++) {
		const struct step *step =
		    &transaction->steps[transaction->next_step];
		struct slice reply = consume_replies(transaction, step);

		if (step->form != STEP_WORKER)
			return true;
		buffer_append_slice(out, reply);
	}
	return false;
}

void
resp_transaction_splice_run(
    struct resp_transaction *transaction, struct buffer *out)
{
	transaction_run_step(transaction, transaction->store, out);
}
