/*
 * A MULTI on the write route.
 *
 * Each write becomes a group of its own in one batch. Readers see the whole
 * batch or nothing of it. A group that fails as in Redis does not affect the
 * others, but one that hits a limit aborts them all
 * (common/engine/command/FORMAT.md, "Transactions"). A read becomes one group
 * for each of its keys, which returns the value at that point of the batch
 * (common/engine/command/read.h). After the commit the read's handler runs on
 * those values. A read that is a query (resp_query.h) gets its answer instead.
 */
#include "common/engine/command/read.h"
#include "common/engine/command/system_keys.h"
#include "frontend/core/session/logged_query.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_query.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_results.h"
#include "frontend/redis/commands/transactions/resp_transaction_private.h"
#include "frontend/redis/commands/transactions/resp_watch.h"
#include "common/protocols/resp/resp_writer.h"

/* Returns true for EXISTS and TOUCH, which do not access the values. */
static bool
is_existence_check(const struct resp_command *command)
{
	return command->keys[0].last < 0 &&
	    (command->keys[0].uses & USE_ACCESS) == 0;
}

static bool
has_elements(const struct resp_command *command)
{
	return value_type_is_collection(resp_value_type(command));
}

bool
resp_transaction_has_result(const struct resp_call *read)
{
	const struct resp_command *command = read->command;

	/* storaged returns no opaque value to a read in a batch. */
	if (value_type_is_opaque(resp_value_type(command)))
		return false;
	if (!has_elements(command))
		return command->container == NULL &&
		    (command->flags &
			(CMD_READS_METADATA | CMD_READS_ANY_TYPE)) == 0;
	if ((command->flags & CMD_MEMBERS) != 0)
		return !value_type_is_ordered(resp_value_type(command));
	return (command->flags & CMD_READS_LENGTH) != 0;
}

/*
 * Returns the read of a key. The empty key's group only keeps its position.
 * A shard may not own that group's key unless it is in the system database,
 * which a store without the mark of key_space.h lacks.
 */
static struct command
read_of_key(const struct resp_call *call, struct slice key, struct slice list)
{
	if (key.size == 0 && tcp_store_slots(call->store) != NULL)
		return read_command(
		    SYSTEM_DATABASE, slice_of_string(PLACEHOLDER_KEY), false);
	if (key.size == 0)
		key = slice_of_string("unused");
	return has_elements(call->command)
	    ? resp_elements_command(call, key, list)
	    : read_command(
		  call->database, key, !is_existence_check(call->command));
}

/* Adds a group that reads each key. Returns false if the batch is full. */
static bool
add_reads(struct resp_call *call)
{
	const struct resp_command *command = call->command;
	struct resp_keys keys =
	    resp_keys_find(command, call->arguments, call->count);
	struct buffer list = {0};
	bool has_room = true;

	/* The handler reports an invalid key when it runs. */
	for (uint32_t i = keys.first; i < keys.end; i += keys.step)
		if (call->arguments[i].size > 0 && !resp_check_key(call, i))
			return true;
	if (has_elements(command))
		resp_elements_read(call, &list);
	for (uint32_t i = keys.first; i < keys.end && has_room;
	     i += keys.step) {
		struct command read =
		    read_of_key(call, call->arguments[i], buffer_slice(&list));

		has_room = batch_builder_add(call->batch, &read);
		if (has_room)
			batch_builder_end_group(call->batch);
	}
	buffer_deinit(&list);
	return has_room;
}

/* Returns QUEUED, FULL, or REPLIED if the arguments are invalid. */
static enum answer
add_query(struct resp_call *call)
{
	struct logged_query query;

	logged_query_init(&query, true);
	call->query = &query;
	(void)resp_call_run(call);
	call->query = NULL;
	if (!command_is_query(&query.command))
		return ANSWER_REPLIED;
	if (!batch_builder_add(call->batch, &query.command))
		return ANSWER_FULL;
	batch_builder_end_group(call->batch);
	return ANSWER_QUEUED;
}

static enum status
no_room(struct error *err)
{
	return error_set(err, STATUS_INVALID,
	    "it is more than one batch may hold: %u MiB, %u commands, or %u "
	    "range deletions such as FLUSHDB",
	    BATCH_BYTES_MAX >> 20, BATCH_COMMANDS_MAX, BATCH_RANGES_MAX);
}

/* Adds the groups of the call. Fails without room, or if it hits a limit. */
static enum status
add_step(struct resp_transaction *transaction, struct step *step,
    struct resp_call *call, struct error *err)
{
	uint32_t before = call->batch->end.group_count;
	struct buffer reply = {0};
	struct resp_pending pending = {.form = STEP_QUERY};
	enum answer answer = ANSWER_READS;
	bool has_room = true;

	call->out = &reply;
	call->pending = &pending;
	call->hit_limit = false;
	if (transaction_step_writes(call))
		answer = resp_call_run(call);
	else if (resp_query_suits_multi(call))
		answer = add_query(call);
	if (answer == ANSWER_QUEUED) {
		step->form = pending.form;
	} else if (answer == ANSWER_READS) {
		step->form = STEP_RUN;
		has_room = add_reads(call);
		transaction->facts.has_invalid_mutation |=
		    call->command->class == REQUEST_WRITE &&
		    has_elements(call->command);
	} else if (answer == ANSWER_REPLIED) {
		transaction_step_set_reply(
		    transaction, step, buffer_slice(&reply));
	} else {
		has_room = false;
	}
	if (call->hit_limit)
		(void)resp_limit_error(call, buffer_slice(&reply), err);
	buffer_deinit(&reply);
	step->result_count = call->batch->end.group_count - before;
	if (call->hit_limit)
		return err->code;
	return has_room ? STATUS_OK : no_room(err);
}

static bool find_value(struct resp_transaction *transaction, struct slice key,
    struct tcp_entry *out, bool *found);

/* Returns a value from the results: see resp_transaction_has_result(). */
static enum status
past_get(void *context, unsigned database, struct slice key,
    struct tcp_entry *out, bool *found, struct error *err)
{
	struct resp_transaction *transaction = context;

	return database == transaction->call.database &&
		find_value(transaction, key, out, found)
	    ? STATUS_OK
	    : error_set(err, STATUS_INVALID,
		  "the results of the transaction lack this value");
}

static struct tcp_time
past_time(void *context)
{
	const struct resp_transaction *transaction = context;

	return transaction->store->time(transaction->store->context);
}

enum status
resp_transaction_encode(struct resp_transaction *transaction,
    const struct resp_call *call, const struct resp_watches *watches,
    struct error *err)
{
	struct batch_builder *batch = call->batch;
	struct resp_call one = *call;
	enum status status = STATUS_OK;

	buffer_clear(&transaction->texts, SIZE_MAX);
	transaction_start(transaction, call);
	transaction->past = (struct tcp_store){.context = transaction,
	    .get = past_get,
	    .ask = past_get,
	    .time = past_time,
	    .lookups = call->store->lookups};
	transaction->has_watch_group = watches != NULL;
	if (watches != NULL) {
		bool has_room;

		if (resp_watches_check(watches, call, &has_room, err) !=
		    STATUS_OK)
			return err->code;
		if (!has_room)
			return no_room(err);
		batch->flags = COMMAND_IF_CHECKED;
	}
	for (uint32_t i = 0; i < transaction->count && status == STATUS_OK;
	     i++) {
		struct step *step = &transaction->steps[i];

		transaction_step_load(transaction, step, &one);
		status = add_step(transaction, step, &one, err);
	}
	batch->flags = 0;
	return status;
}

bool
resp_transaction_was_watched(const struct resp_transaction *transaction)
{
	return transaction->has_watch_group;
}

/* Reads a key's value from a group. Returns false if the group lacks it. */
static bool
read_group_result(const struct resp_call *call, struct step_result *result,
    struct tcp_entry *out, bool *found)
{
	const struct resp_command *command = call->command;
	struct reply_command read;

	*out = (struct tcp_entry){0};
	if (result->group.result == GROUP_WRONG_TYPE) {
		out->type = (enum value_type)result->group.reason;
		*found = true;
		return true;
	}
	if (!has_elements(command)) {
		*found =
		    read_result(&result->group, &result->cursor, &out->value);
		return true;
	}
	if (result->group.result != GROUP_APPLIED)
		return false;
	(void)reply_cursor_next_command(&result->cursor, &read);
	out->value = read.old;
	out->type = resp_value_type(command);
	*found = read.old.size > 0;
	return true;
}

/*
 * Finds the key among the groups of the current read. The search starts after
 * the last match, so lookups in argument order take constant time.
 */
static bool
find_value(struct resp_transaction *transaction, struct slice key,
    struct tcp_entry *out, bool *found)
{
	const struct resp_call *call = &transaction->call;
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	uint32_t groups =
	    transaction->steps[transaction->next_step - 1].result_count;

	for (uint32_t i = 0; i < groups; i++) {
		uint32_t at = transaction->lookup_count++ % groups;

		if (at == 0)
			transaction->current_group = transaction->first_group;
		else
			(void)reply_cursor_next_group(
			    &transaction->current_group.cursor,
			    &transaction->current_group.group);
		if (!slice_equal(
			call->arguments[keys.first + at * keys.step], key))
			continue;
		*found = false;
		return key.size == 0 ||
		    read_group_result(
			call, &transaction->current_group, out, found);
	}
	return false;
}

/* Fails with the error of a command, if its group has hit a limit. */
static enum status
check_limit(const struct resp_call *call, enum pending_form form,
    struct step_result result, struct error *err)
{
	const struct resp_pending pending = {.form = form};
	struct buffer reply = {0};

	if (!resp_pending_hit_limit(&pending, &result.group))
		return STATUS_OK;
	resp_pending_reply(&pending, &result.group, &result.cursor, &reply);
	(void)resp_limit_error(call, buffer_slice(&reply), err);
	buffer_deinit(&reply);
	return err->code;
}

enum status
resp_transaction_check_limits(struct resp_transaction *transaction,
    const struct reply_group *group, const struct reply_cursor *cursor,
    struct error *err)
{
	struct step_result result = {*group, *cursor};
	struct resp_call call = transaction->call;

	if (transaction->has_watch_group) {
		if (check_limit(&call, PENDING_OK, result, err) != STATUS_OK)
			return err->code;
		(void)reply_cursor_next_group(&result.cursor, &result.group);
	}
	for (uint32_t i = 0; i < transaction->count; i++) {
		const struct step *step = &transaction->steps[i];
		enum pending_form form =
		    step->form < PENDING_FORMS ? step->form : PENDING_OK;

		call.command = &resp_commands[step->row];
		for (uint32_t left = step->result_count; left > 0; left--) {
			if (check_limit(&call, form, result, err) != STATUS_OK)
				return err->code;
			(void)reply_cursor_next_group(
			    &result.cursor, &result.group);
		}
	}
	return STATUS_OK;
}

bool
resp_transaction_begin(struct resp_transaction *transaction,
    const struct reply_group *group, const struct reply_cursor *cursor,
    struct buffer *out)
{
	struct step_result *result = &transaction->next_group;

	*result = (struct step_result){*group, *cursor};
	if (transaction->has_watch_group) {
		if (group->result != GROUP_APPLIED) {
			resp_write_null_array(
			    out, resp_protocol(&transaction->call));
			return false;
		}
		(void)reply_cursor_next_group(&result->cursor, &result->group);
	}
	transaction->call.is_committed = true;
	resp_write_array(out, transaction->count);
	return true;
}

/* Moves past the groups of a step, if it has any. */
static void
advance_groups(struct resp_transaction *transaction, const struct step *step)
{
	struct step_result *result = &transaction->next_group;

	if (step->result_count == 0)
		return;
	transaction->first_group = *result;
	for (uint32_t left = step->result_count; left > 1; left--)
		(void)reply_cursor_next_group(&result->cursor, &result->group);
	transaction->current_group = *result;
	(void)reply_cursor_next_group(&result->cursor, &result->group);
}

bool
resp_transaction_next(struct resp_transaction *transaction, struct buffer *out)
{
	const struct step *step = &transaction->steps[transaction->next_step];
	struct resp_pending pending = {
	    .is_resp3 = transaction->call.session->is_resp3};

	if (transaction->next_step == transaction->count)
		return false;
	advance_groups(transaction, step);
	if (step->form >= PENDING_FORMS) {
		const struct step_result *result = &transaction->current_group;

		transaction->lookup_count = 0;
		transaction->call.answer = step->form == STEP_QUERY
		    ? logged_query_answer(&result->group, result->cursor)
		    : SLICE_EMPTY;
		transaction_run_step(transaction, &transaction->past, out);
		return true;
	}
	pending.form = step->form;
	resp_pending_reply(&pending, &transaction->current_group.group,
	    &transaction->current_group.cursor, out);
	transaction->next_step++;
	return true;
}
