#include "frontend/redis/commands/resp_staged.h"

#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/types/element_limit.h"
#include "common/engine/types/elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* storaged applies this much in some tens of milliseconds. */
#define UNSTAGED_BYTES_MAX (256U << 10U)
#define UNSTAGED_ELEMENTS_MAX 16384U

/* A build request must fit in the worker's reply, with some room to spare. */
#define REQUEST_BYTES_MAX (BATCH_BYTES_MAX - (256U << 10U))
#define INPUT_OVERHEAD_BYTES 32U

#define EXPIRY_FLAGS \
	((uint32_t)(COMMAND_EXPIRY_ABSOLUTE | COMMAND_EXPIRY_RELATIVE))

/* The frontend discards the reply to a run that requests a build. */
#define ERROR_NOT_BUILT "ERR not applied: the value is not built yet"

bool
resp_staged_is_large(uint64_t count, uint64_t bytes)
{
	return count > UNSTAGED_ELEMENTS_MAX || bytes > UNSTAGED_BYTES_MAX;
}

bool
resp_are_elements_small(struct packed value)
{
	struct element element;

	while (packed_next(&value, &element))
		if (!element_limit_admits(value.type, &element))
			return false;
	return true;
}

struct command
resp_staged_replacement(
    const struct resp_call *call, const struct value_view *view)
{
	return (struct command){.database = call->database,
	    .key = view->key,
	    .flags = view->deadline_ms != 0 ? COMMAND_EXPIRY_ABSOLUTE : 0,
	    .expiry_ms = (int64_t)view->deadline_ms};
}

static bool
fits_in_request(const struct recipe *recipe)
{
	uint64_t bytes = recipe->mutation.size;

	for (uint32_t i = 0; i < recipe->expression.input_count; i++) {
		const struct value_view *view =
		    &recipe->expression.inputs[i].view;

		bytes += (view->is_large ? view->value.size : view->bytes) +
		    2 * view->key.size + INPUT_OVERHEAD_BYTES;
	}
	return bytes <= REQUEST_BYTES_MAX;
}

bool
resp_staged_is_possible(
    const struct resp_call *call, const struct recipe *recipe)
{
	const struct set_expression *expression = &recipe->expression;
	const struct resp_staging *staging = call->staging;

	if (staging == NULL || staging->is_forbidden ||
	    !fits_in_request(recipe))
		return false;
	/* An aborted transaction runs again after the others have committed. */
	if (staging->follows_others)
		return true;
	for (uint32_t i = 0; i < expression->input_count; i++)
		if (expression->inputs[i].view.is_large &&
		    expression->inputs[i].view.sequence == 0)
			return false;
	return true;
}

/*
 * The receipt's key is a hash of the request, so a later run finds the receipt
 * exactly if it asks for the same collection at the same point.
 */
static struct staged_key
encode_request(const struct resp_call *call, const struct recipe *recipe,
    struct buffer *out)
{
	const struct resp_staging *staging = call->staging;
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	struct buffer names = {0};
	struct staged_key key;

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;)
		sized_append(&names, call->arguments[i]);
	build_request_begin(
	    &(struct build_request){
		.ordinal = staging->used_count, .keys = buffer_slice(&names)},
	    out);
	buffer_deinit(&names);
	recipe_encode(recipe, out);
	key = staged_key_make(checksum64(buffer_slice(out), staging->client),
	    checksum64(buffer_slice(out), ~(uint64_t)staging->client));
	build_request_set_receipt_key(out, &key);
	return key;
}

/* The value may have expired, or FLUSHALL may have deleted its elements. */
static enum status
find_value(const struct tcp_store *store, struct staged_value *value,
    bool *found, struct error *err)
{
	struct value_view view;
	struct tcp_entry entry;

	if (store->get(store->context, SYSTEM_DATABASE,
		staged_key_slice(&value->receipt.key), &entry, found,
		err) != STATUS_OK)
		return err->code;
	*found = *found && value_view_open_copy(store, &entry, &view);
	if (!*found)
		return STATUS_OK;
	value->count = view.count;
	value_view_block(&view);
	return value_view_find_contents(&view, found, err);
}

static enum status
find_receipt(const struct resp_call *call, struct staged_value *value,
    bool *found, struct error *err)
{
	const struct tcp_store *store = call->store;
	struct tcp_entry entry;

	if (store->get(store->context, SYSTEM_DATABASE,
		staged_key_slice(&value->receipt_key), &entry, found,
		err) != STATUS_OK)
		return err->code;
	*found = *found && build_receipt_decode(entry.value, &value->receipt);
	/* The next lookup invalidates the entry. */
	value->receipt.results =
	    arena_dup(&call->task->memory, value->receipt.results);
	return *found && value->receipt.has_value
	    ? find_value(store, value, found, err)
	    : STATUS_OK;
}

bool
resp_staged_find(struct resp_call *call, const struct recipe *recipe,
    struct staged_value *out)
{
	struct resp_staging *staging = call->staging;
	struct buffer request = {0};
	struct error err;
	bool found = false;

	*out = (struct staged_value){
	    .receipt_key = encode_request(call, recipe, &request)};
	if (find_receipt(call, out, &found, &err) != STATUS_OK) {
		found = false;
		(void)resp_reply_failure(call, &err);
	} else if (found) {
		staging->used_count++;
	} else {
		(void)resp_refuse_limit(call, ERROR_NOT_BUILT);
		/* A script may catch the error; its first request counts. */
		if (buffer_size(&staging->request) == 0) {
			buffer_deinit(&staging->request);
			staging->request = request;
			return false;
		}
	}
	buffer_deinit(&request);
	return found;
}

static struct command
staged_command(enum command_op op, const struct staged_key *key)
{
	return (struct command){.op = op,
	    .database = SYSTEM_DATABASE,
	    .key = staged_key_slice(key)};
}

/* A COPY that is followed by a DELETE of its source moves a large value. */
enum answer
resp_staged_queue_move(struct resp_call *call, const struct staged_value *value,
    const struct command *target)
{
	const struct staged_key *key = &value->receipt.key;
	bool moves = target != NULL && value->receipt.has_value;
	struct command commands[5];
	size_t count = 0;

	commands[count++] = staged_command(COMMAND_DELETE, &value->receipt_key);
	if (moves)
		commands[count++] = staged_command(COMMAND_PERSIST, key);
	if (target != NULL)
		commands[count++] = (struct command){
		    .op = moves ? COMMAND_COPY : COMMAND_DELETE,
		    .flags = target->flags & ~EXPIRY_FLAGS,
		    .database = target->database,
		    .key = target->key,
		    .source_database = moves ? SYSTEM_DATABASE : 0,
		    .value = moves ? staged_key_slice(key) : SLICE_EMPTY};
	if (value->receipt.has_value)
		commands[count++] = staged_command(COMMAND_DELETE, key);
	if (moves && (target->flags & EXPIRY_FLAGS) != 0)
		commands[count++] = (struct command){.op = COMMAND_EXPIRE,
		    .flags = target->flags & EXPIRY_FLAGS,
		    .database = target->database,
		    .key = target->key,
		    .expiry_ms = target->expiry_ms};
	return resp_queue(call, commands, count);
}

/* Nothing is built for a COPY or RESTORE whose target exists. */
static bool
is_target_taken(const struct resp_call *call, const struct command *target)
{
	const struct tcp_store *store = call->store;
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	return (target->flags & COMMAND_IF_ABSENT) != 0 &&
	    store->get(store->context, target->database, target->key, &entry,
		&found, &ignored) == STATUS_OK &&
	    found;
}

enum answer
resp_staged_store(struct resp_call *call, const struct recipe *recipe,
    const struct command *target)
{
	const struct command failing_check = {.op = COMMAND_CHECK,
	    .flags = COMMAND_IF_ABSENT,
	    .database = target->database,
	    .key = target->key};
	struct staged_value value;

	if (is_target_taken(call, target))
		return resp_queue(call, &failing_check, 1);
	if (!resp_staged_find(call, recipe, &value))
		return ANSWER_REPLIED;
	if (call->form == PENDING_COUNT || call->form == PENDING_LENGTH) {
		resp_write_integer(call->out, (int64_t)value.count);
		call->form = PENDING_REPLIED;
	}
	return resp_staged_queue_move(call, &value, target);
}
