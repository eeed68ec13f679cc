/*
 * SUNION, SINTER, SDIFF, their counterparts for sorted sets, and the variants
 * that count or store the result. bulk/set_algebra.h computes it.
 *
 * A read that is too much work for the event loop is offloaded to a transaction
 * worker. The variants that store always run there.
 */

#include "common/base/mem.h"
#include "common/codec/decimal.h"
#include "frontend/redis/bulk/set_algebra.h"
#include "frontend/redis/commands/resp_collections.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/collections/resp_scores.h"
#include "frontend/redis/commands/resp_staged.h"
#include "common/protocols/resp/resp_writer.h"

/* A frontend offloads a read that costs more: set_expression_cost(). */
#define LOCAL_COST_MAX (256U << 10U)

/* Bounds on a stored result that a worker computes in memory. */
#define IN_MEMORY_COST_MIN (256U << 10U)
#define IN_MEMORY_FILTER_COST_MIN (1U << 20U)
#define IN_MEMORY_COST_PER_INPUT (32U << 10U)
#define IN_MEMORY_COST_MAX (32U << 20U)

struct algebra_command {
	struct set_expression expression;
	struct set_input *inputs; /* of the expression */
	bool stores;
	bool counts;
	bool has_scores; /* WITHSCORES */
};

struct algebra_result {
	struct buffer elements;
	uint64_t count;
};

/* Parsing. Each function returns false as resp_look_up() does. */

static bool
open_inputs(struct resp_call *call, uint32_t first, uint32_t count,
    struct algebra_command *out)
{
	unsigned types = 1U << VALUE_SET | 1U << out->expression.type;

	out->inputs = mem_new_array(count, sizeof(*out->inputs));
	out->expression.inputs = out->inputs;
	out->expression.input_count = count;
	for (uint32_t i = 0; i < count; i++) {
		out->inputs[i].weight = 1;
		if (!resp_open_collection(
			call, first + i, types, &out->inputs[i].view))
			return false;
	}
	return true;
}

static bool
parse_weights(
    struct resp_call *call, uint32_t first, struct algebra_command *out)
{
	for (uint32_t i = 0; i < out->expression.input_count; i++)
		if (!resp_parse_score(
			call->arguments[first + i], &out->inputs[i].weight))
			return resp_reject(
			    call, "ERR weight value is not a float");
	return true;
}

static bool
parse_aggregate(struct resp_call *call, uint32_t index, enum set_aggregate *out)
{
	struct slice word = call->arguments[index];

	*out = resp_is_word(word, "min") ? SET_AGGREGATE_MIN
	    : resp_is_word(word, "max")  ? SET_AGGREGATE_MAX
					 : SET_AGGREGATE_SUM;
	if (*out != SET_AGGREGATE_SUM || resp_is_word(word, "sum"))
		return true;
	return resp_reject(call, RESP_ERROR_SYNTAX);
}

static bool
parse_limit(struct resp_call *call, uint32_t index, uint64_t *out)
{
	int64_t limit;

	if (!decimal_parse(call->arguments[index], &limit) || limit < 0)
		return resp_reject(call, "ERR LIMIT can't be negative");
	*out = (uint64_t)limit;
	return true;
}

/* Parses the option at *index, and advances the index past its arguments. */
static bool
parse_option(
    struct resp_call *call, uint32_t *index, struct algebra_command *out)
{
	struct set_expression *expression = &out->expression;
	bool has_weights =
	    expression->operation != SET_DIFFERENCE && !out->counts;
	struct slice word = call->arguments[*index];
	uint32_t left = call->count - *index - 1;
	uint32_t first = *index + 1;

	if (has_weights && left >= expression->input_count &&
	    resp_is_word(word, "weights")) {
		*index = first + expression->input_count;
		return parse_weights(call, first, out);
	}
	*index = first + 1;
	if (has_weights && left >= 1 && resp_is_word(word, "aggregate"))
		return parse_aggregate(call, first, &expression->aggregate);
	if (out->counts && left >= 1 && resp_is_word(word, "limit"))
		return parse_limit(call, first, &expression->limit);
	*index = first;
	out->has_scores =
	    !out->stores && !out->counts && resp_is_word(word, "withscores");
	return out->has_scores || resp_reject(call, RESP_ERROR_SYNTAX);
}

static bool
parse_sorted_set_command(struct resp_call *call, struct algebra_command *out)
{
	uint32_t first = out->stores ? 3 : 2;
	int64_t keys;

	if (!resp_take_integer(call, first - 1, &keys))
		return false;
	if (keys < 1)
		return resp_reject(call,
		    "ERR at least 1 input key is needed for '%s' command",
		    call->command->name);
	if (keys > call->count - first)
		return resp_reject(call, RESP_ERROR_SYNTAX);
	if (!open_inputs(call, first, (uint32_t)keys, out))
		return false;
	for (uint32_t index = first + (uint32_t)keys; index < call->count;)
		if (!parse_option(call, &index, out))
			return false;
	return true;
}

/* Redis checks the options of SINTERCARD before the types of its keys. */
static bool
parse_set_command(struct resp_call *call, struct algebra_command *out)
{
	uint32_t first = out->stores ? 2 : 1;
	int64_t keys;

	if (!out->counts)
		return open_inputs(call, first, call->count - first, out);
	if (!decimal_parse(call->arguments[1], &keys) || keys < 1)
		return resp_reject(
		    call, "ERR numkeys should be greater than 0");
	if (keys > call->count - 2)
		return resp_reject(call,
		    "ERR Number of keys can't be greater than number of args");
	for (uint32_t index = 2 + (uint32_t)keys; index < call->count;)
		if (!parse_option(call, &index, out))
			return false;
	return open_inputs(call, 2, (uint32_t)keys, out);
}

/* Computing in memory. Each function returns false as resp_look_up() does. */

static bool
check_cost(struct resp_call *call, uint64_t cost)
{
	if (cost <= LOCAL_COST_MAX || !call->may_move)
		return true;
	call->moves = true;
	return false;
}

static bool
check_result_size(struct resp_call *call, uint64_t bytes)
{
	return bytes <= RESP_REPLY_BYTES_MAX ||
	    resp_reject_limit(call,
		"ERR the result would have over %u bytes; store it with a "
		"command of its own, and read it from there",
		RESP_REPLY_BYTES_MAX);
}

/* A union is at least as large as each of its inputs. */
static bool
check_union_size(
    struct resp_call *call, const struct set_expression *expression)
{
	for (uint32_t i = 0; i < expression->input_count; i++)
		if (!check_result_size(call, expression->inputs[i].view.bytes))
			return false;
	return set_expression_cost(expression) <= RESP_COLLECTED_BYTES_MAX ||
	    resp_reject_limit(call,
		"ERR the source sets exceed %u bytes in total; use fewer sets",
		RESP_COLLECTED_BYTES_MAX);
}

static bool
compute(struct resp_call *call, const struct algebra_command *command,
    struct algebra_result *out)
{
	const struct set_expression *expression = &command->expression;
	struct set_progress progress = {0};
	struct set_algebra *algebra;
	uint64_t loaded_bytes = 0;
	bool is_ok = true;
	struct error err;

	if (expression->operation == SET_UNION &&
	    !check_union_size(call, expression))
		return false;
	/* With a LIMIT, only trying shows how much has to be read. */
	if (expression->limit == 0 &&
	    !check_cost(call, set_expression_cost(expression)))
		return false;
	algebra = set_algebra_create(expression, &loaded_bytes);
	while (is_ok && !progress.is_done) {
		is_ok = set_algebra_next(algebra, &out->elements, &err) ==
			STATUS_OK ||
		    resp_ordered_fail(call, call->count - 1, &err);
		progress = set_algebra_progress(algebra);
		if (command->counts)
			buffer_clear(&out->elements, SIZE_MAX);
		is_ok = is_ok && check_result_size(call, progress.kept_bytes) &&
		    check_result_size(call, buffer_size(&out->elements)) &&
		    (progress.is_done || check_cost(call, progress.cost));
	}
	out->count = progress.count;
	set_algebra_close(algebra);
	return is_ok;
}

/* Replying and storing */

static struct packed
elements_of(enum value_type type, const struct algebra_result *result)
{
	return (struct packed){
	    type, (uint32_t)result->count, buffer_slice(&result->elements)};
}

static void
write_sorted_set(struct resp_call *call, struct packed set, bool has_scores)
{
	bool has_pairs = has_scores && call->session->is_resp3;
	size_t count = set.count;
	struct element *elements = mem_new_array(count + 1, sizeof(*elements));

	for (size_t i = 0; packed_next(&set, &elements[i]); i++)
		continue;
	sorted_set_sort(elements, count);
	resp_write_array(
	    call->out, has_scores && !has_pairs ? 2 * count : count);
	for (size_t i = 0; i < count; i++) {
		if (has_pairs)
			resp_write_array(call->out, 2);
		resp_write_bulk(call->out, elements[i].member);
		if (has_scores)
			resp_write_double(call->out, resp_protocol(call),
			    score_load(elements[i].value));
	}
	mem_free(elements);
}

static enum answer
reply_with_result(struct resp_call *call, const struct algebra_command *command)
{
	enum value_type type = command->expression.type;
	struct algebra_result result = {0};
	enum answer answer = ANSWER_REPLIED;

	if (!compute(call, command, &result)) {
		answer = resp_unread(call);
	} else if (command->counts) {
		resp_write_integer(call->out, (int64_t)result.count);
	} else if (type == VALUE_SORTED_SET) {
		write_sorted_set(
		    call, elements_of(type, &result), command->has_scores);
	} else {
		resp_write_set(call->out, resp_protocol(call), result.count);
		resp_write_elements(
		    call, elements_of(type, &result), PART_MEMBER);
	}
	buffer_deinit(&result.elements);
	return answer;
}

/*
 * A union in steps takes a sync for each input, so small ones are combined. An
 * intersection or a difference reads much more than it keeps, so its result
 * usually fits in one group, which rewrites no bucket.
 */
static bool
is_for_memory(const struct set_expression *expression)
{
	uint64_t cost = set_expression_cost(expression);
	uint64_t least = expression->operation == SET_UNION
	    ? IN_MEMORY_COST_MIN
	    : IN_MEMORY_FILTER_COST_MIN;

	return cost <= IN_MEMORY_COST_MAX &&
	    cost <= least +
		(uint64_t)expression->input_count * IN_MEMORY_COST_PER_INPUT;
}

static enum answer
store_result(struct resp_call *call, const struct algebra_command *command)
{
	const struct command target = {
	    .database = call->database, .key = call->arguments[1]};
	const struct recipe recipe = {.kind = RECIPE_EXPRESSION,
	    .database = call->database,
	    .expression = command->expression};
	struct algebra_result result = {0};
	enum answer answer = ANSWER_REPLIED;

	if (!is_for_memory(&command->expression) &&
	    resp_staged_is_possible(call, &recipe))
		return resp_staged_store(call, &recipe, &target);
	if (compute(call, command, &result))
		answer = resp_queue_whole(call, target,
		    elements_of(command->expression.type, &result));
	buffer_deinit(&result.elements);
	return answer;
}

static enum answer
run_operation(struct resp_call *call, enum set_operation operation)
{
	const struct resp_command *row = call->command;
	struct algebra_command command = {.expression = {.operation = operation,
					      .type = resp_value_type(row)},
	    .stores = row->class == REQUEST_WRITE,
	    .counts = strstr(row->name, "card") != NULL};
	enum answer answer;

	if (command.stores && !resp_check_key(call, 1))
		return ANSWER_REPLIED;
	if (!(command.expression.type == VALUE_SORTED_SET
		    ? parse_sorted_set_command(call, &command)
		    : parse_set_command(call, &command)))
		answer = command.stores ? ANSWER_REPLIED : resp_unread(call);
	else if (command.stores)
		answer = store_result(call, &command);
	else
		answer = reply_with_result(call, &command);
	mem_free(command.inputs);
	return answer;
}

enum answer
resp_run_union(struct resp_call *call)
{
	return run_operation(call, SET_UNION);
}

enum answer
resp_run_inter(struct resp_call *call)
{
	return run_operation(call, SET_INTERSECTION);
}

enum answer
resp_run_diff(struct resp_call *call)
{
	return run_operation(call, SET_DIFFERENCE);
}
