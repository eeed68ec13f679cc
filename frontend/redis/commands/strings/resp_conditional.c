#include "frontend/redis/commands/strings/resp_conditional.h"

#include "common/engine/command/command.h"
#include "common/base/limits.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/strings/resp_string.h"
#include "common/protocols/resp/resp_writer.h"
#include "common/engine/reader/tcp_store.h"

/* The operators on a first key X and the other keys Y. */
enum bit_operator {
	BITS_DIFF, /* in X, and in no Y */
	BITS_DIFF1, /* in a Y, and not in X */
	BITS_ANDOR, /* in X and in a Y */
	BITS_ONE, /* in exactly one key */
	BIT_OPERATORS,
};

#define BITOP_FIRST_SOURCE 3u

static const struct {
	const char *word;
	const char *name;
} bit_operators[BIT_OPERATORS] = {
    {"diff", "DIFF"}, {"diff1", "DIFF1"}, {"andor", "ANDOR"}, {"one", "ONE"}};

/* Two bitmaps of equal size, into which the sources are folded. */
struct bit_fold {
	struct buffer first; /* X; for ONE the bits that are in several keys */
	struct buffer others; /* the union of Y; for ONE of all keys */
};

static enum bit_operator
find_bit_operator(struct slice word)
{
	unsigned i = 0;

	while (i < BIT_OPERATORS && !resp_is_word(word, bit_operators[i].word))
		i++;
	return (enum bit_operator)i;
}

bool
resp_options_need_worker(const struct resp_call *call)
{
	const struct resp_command *command = call->command;

	if ((command->keys[0].uses & USE_COMBINED) != 0)
		return find_bit_operator(call->arguments[1]) != BIT_OPERATORS;
	return (command->keys[0].uses & USE_COMPARED) != 0 &&
	    resp_has_comparison(call->arguments, call->count);
}

/*
 * Reads the key at an argument. The overlay has the transaction's own writes,
 * so the open batch is hidden. Returns false after writing the error.
 */
static bool
look_up(struct resp_call *call, bool wants_string, uint32_t index,
    struct tcp_entry *entry, bool *found)
{
	struct batch_builder *batch = call->batch;
	bool is_read;

	call->batch = NULL;
	is_read = wants_string ? resp_look_up_string(call, index, entry, found)
			       : resp_look_up(call, index, entry, found);
	call->batch = batch;
	return is_read;
}

enum answer
resp_set_if(
    struct resp_call *call, const struct command *put, uint32_t condition)
{
	bool wants_equal = resp_is_word(call->arguments[condition], "ifeq");
	struct tcp_entry entry;
	bool found;

	if (!resp_check_key(call, 1) || !resp_check_value(call, put->value))
		return ANSWER_REPLIED;
	if (!resp_runs_with_scripts(call))
		return resp_run_as_transaction(call);
	if (!look_up(call, true, 1, &entry, &found))
		return ANSWER_REPLIED;
	if (wants_equal ==
	    (found && slice_equal(entry.value, call->arguments[condition + 1])))
		return resp_queue(call, put, 1);
	if (found && call->form == PENDING_OLD)
		resp_write_bulk(call->out, entry.value);
	else
		resp_write_null(call->out, resp_protocol(call));
	return ANSWER_REPLIED;
}

/* Replies with the number of deleted keys. */
static enum answer
delete_if(struct resp_call *call, bool condition)
{
	const struct command command = {.op = COMMAND_DELETE,
	    .database = call->database,
	    .key = call->arguments[1]};

	if (condition)
		return resp_queue(call, &command, 1);
	resp_write_integer(call->out, 0);
	return ANSWER_REPLIED;
}

enum answer
resp_run_delex(struct resp_call *call)
{
	struct tcp_entry entry;
	bool wants_equal;
	bool found;

	if (call->count != 2 && call->count != 4)
		return resp_refuse_count(call);
	if (!look_up(call, false, 1, &entry, &found))
		return ANSWER_REPLIED;
	if (!found || call->count == 2)
		return delete_if(call, found);
	if (!resp_string_complete(call, 1, &entry))
		return ANSWER_REPLIED;
	if (!value_type_is_string(entry.type))
		return resp_refuse(call,
		    "ERR Key should be of string type if conditions are "
		    "specified");
	wants_equal = resp_is_word(call->arguments[2], "ifeq");
	if (!wants_equal && !resp_is_word(call->arguments[2], "ifne"))
		return resp_refuse(
		    call, "ERR Invalid condition. Use IFEQ or IFNE");
	return delete_if(
	    call, wants_equal == slice_equal(entry.value, call->arguments[3]));
}

enum answer
resp_run_delifeq(struct resp_call *call)
{
	struct tcp_entry entry;
	bool found;

	if (!look_up(call, true, 1, &entry, &found))
		return ANSWER_REPLIED;
	return delete_if(
	    call, found && slice_equal(entry.value, call->arguments[2]));
}

/* BITOP */

static void
pad_with_zeros(struct buffer *bitmap, size_t size)
{
	size_t missing = size - buffer_size(bitmap);

	memset(buffer_reserve(bitmap, missing), 0, missing);
	buffer_commit(bitmap, missing);
}

static void
fold_source(struct bit_fold *fold, enum bit_operator operation, bool is_first,
    struct slice source)
{
	uint8_t *first;
	uint8_t *others;

	if (source.size > buffer_size(&fold->first)) {
		pad_with_zeros(&fold->first, source.size);
		pad_with_zeros(&fold->others, source.size);
	}
	first = fold->first.data;
	others = is_first && operation != BITS_ONE ? first : fold->others.data;
	for (size_t i = 0; operation == BITS_ONE && i < source.size; i++)
		first[i] |= others[i] & source.data[i];
	for (size_t i = 0; i < source.size; i++)
		others[i] |= source.data[i];
}

/* Returns false after writing the error. */
static bool
fold_sources(
    struct resp_call *call, enum bit_operator operation, struct bit_fold *fold)
{
	size_t read_bytes = 0;

	for (uint32_t i = BITOP_FIRST_SOURCE; i < call->count; i++) {
		struct tcp_entry entry;
		bool found;

		if (!look_up(call, true, i, &entry, &found))
			return false;
		if (!found)
			continue;
		read_bytes += entry.value.size;
		if (read_bytes > BATCH_BYTES_MAX)
			return resp_reject_limit(call,
			    "ERR not applied: BITOP reads at most 64 MiB");
		fold_source(
		    fold, operation, i == BITOP_FIRST_SOURCE, entry.value);
	}
	return true;
}

/* An empty result deletes the target. The reply is the size. */
static enum answer
store_bits(
    struct resp_call *call, enum bit_operator operation, struct bit_fold *fold)
{
	size_t size = buffer_size(&fold->first);
	const struct command command = {
	    .op = size > 0 ? COMMAND_PUT : COMMAND_DELETE,
	    .database = call->database,
	    .key = call->arguments[2],
	    .value = buffer_slice(&fold->first)};
	const uint8_t *others = fold->others.data;
	uint8_t *first = fold->first.data;
	uint8_t flip_first =
	    operation == BITS_DIFF1 || operation == BITS_ONE ? UINT8_MAX : 0;
	uint8_t flip_others = operation == BITS_DIFF ? UINT8_MAX : 0;
	enum answer answer;

	for (size_t i = 0; i < size; i++)
		first[i] = (first[i] ^ flip_first) & (others[i] ^ flip_others);
	call->form = PENDING_REPLIED;
	answer = resp_queue(call, &command, 1);
	if (answer == ANSWER_QUEUED)
		resp_write_integer(call->out, (int64_t)size);
	return answer;
}

enum answer
resp_combine_bits(struct resp_call *call)
{
	enum bit_operator operation = find_bit_operator(call->arguments[1]);
	struct bit_fold fold = {0};
	enum answer answer;

	if (operation == BIT_OPERATORS)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (operation != BITS_ONE && call->count == BITOP_FIRST_SOURCE + 1)
		return resp_refuse(call,
		    "ERR BITOP %s must be called with at least two source "
		    "keys.",
		    bit_operators[operation].name);
	if (!resp_check_key(call, 2))
		return ANSWER_REPLIED;
	if (!resp_runs_with_scripts(call))
		return resp_run_as_transaction(call);
	answer = fold_sources(call, operation, &fold)
	    ? store_bits(call, operation, &fold)
	    : ANSWER_REPLIED;
	buffer_deinit(&fold.first);
	buffer_deinit(&fold.others);
	return answer;
}
