/* JSON.SET, JSON.MERGE and JSON.MSET, which can create keys and members. */
#include "common/base/memory_budget.h"
#include "common/base/spill.h"
#include "common/base/text.h"
#include "common/engine/command/batch.h"
#include "common/base/limits.h"
#include "common/engine/types/members.h"
#include "frontend/redis/commands/transactions/document_route.h"
#include "frontend/redis/commands/strings/resp_conditional.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/json/json_write.h"

/* The arguments of an item, counted from its key. */
#define ITEM_PATH 1U
#define ITEM_VALUE 2U
#define ITEM_ARGUMENTS 3U

struct assignment {
	uint32_t key_index;
	enum document_operation operation; /* REPLACE or MERGE */
	uint16_t condition; /* COMMAND_IF_ABSENT, COMMAND_IF_PRESENT or 0 */
	bool drops_nulls; /* of a patch that creates a key or a member */
};

/* The items of a JSON.MSET, grouped by key. */
struct item_lists {
	struct members keys;
	uint32_t *first; /* the key index of each key's first item */
	uint32_t *next; /* for each item, that of the next one, or 0 */
};

/* Removes the null members from the operand, which is a merge patch. */
static bool
drop_nulls(struct json_call *json)
{
	struct buffer value = {0};
	struct document_printer printer = {.out = &value, .size_max = SIZE_MAX};

	document_merge_into_nothing(
	    buffer_slice(&json->operand), &json->budget, &printer);
	buffer_deinit(&json->operand);
	json->operand = value;
	return json_is_within_limits(json);
}

/* Adds the operand under the last name of the path. */
static bool
add_member(struct json_call *json, const struct assignment *assignment,
    struct json_write *write)
{
	struct slice ignored;
	bool exists = document_select_first(
	    json->document, &json->path, &json->budget, &ignored);
	const struct path_selector *last = document_path_pop(&json->path);

	if (last == NULL)
		return json_reject(json, "ERR wrong static path");
	if (exists)
		return true;
	if (last->kind != PATH_NAME)
		return json_reject(json, "ERR array index out of range");
	if (assignment->drops_nulls && !drop_nulls(json))
		return false;
	return json_write_edit(write, json,
	    &(struct document_edit){.operation = DOCUMENT_ADD_MEMBER,
		.operand = buffer_slice(&json->operand),
		.name = last->name});
}

/* Parses the path and the value of an item. */
static bool
take_item(struct json_call *json, uint32_t key_index)
{
	buffer_clear(&json->operand, SIZE_MAX);
	return resp_check_key(json->call, key_index) &&
	    json_take_path(json, key_index + ITEM_PATH) &&
	    json_take_value(json, key_index + ITEM_VALUE);
}

/* Builds the new value. It stays empty if the item changes nothing. */
static bool
assign(struct json_call *json, const struct assignment *assignment,
    struct json_write *write)
{
	const struct document_edit edit = {.operation = assignment->operation,
	    .operand = buffer_slice(&json->operand)};
	bool may_add = assignment->condition != COMMAND_IF_PRESENT;

	if (!json->is_found && !may_add)
		return true;
	if (!json->is_found && json->path.segments != NULL)
		return json_reject(
		    json, "ERR new objects must be created at the root");
	if (!json->is_found && assignment->drops_nulls) {
		/* RFC 7396 merges into an absent target as into any scalar. */
		json->document = slice_of_string("null");
		return json_write_edit(write, json, &edit);
	}
	if (!json->is_found) {
		buffer_deinit(&json->operand);
		return json_write_take_root(
		    json, assignment->key_index + ITEM_VALUE, &write->value);
	}
	if (assignment->condition != COMMAND_IF_ABSENT &&
	    !json_write_edit(write, json, &edit))
		return false;
	return write->match_count > 0 || !may_add ||
	    add_member(json, assignment, write);
}

static enum answer
run_assignment(struct json_call *json, const struct assignment *assignment)
{
	struct json_write write = {0};

	if (take_item(json, 1) && json_look_up(json, 1) &&
	    assign(json, assignment, &write) &&
	    (buffer_size(&write.value) > 0 || json_reply_null(json))) {
		const struct command command =
		    json_write_command(json->call, 1, &write.value);

		json_write_queue(json, &command);
	}
	json_write_deinit(&write);
	return json_end(json);
}

/* storaged checks the type and the condition, so nothing is read here. */
static enum answer
set_root(struct json_call *json, uint16_t condition)
{
	struct resp_call *call = json->call;
	enum answer answer = ANSWER_REPLIED;
	struct buffer value = {0};

	if (resp_check_key(call, 1) &&
	    json_write_take_root(json, 1 + ITEM_VALUE, &value)) {
		struct command command = json_write_command(call, 1, &value);

		command.flags |= condition;
		answer = resp_queue(call, &command, 1);
	}
	buffer_deinit(&value);
	return answer;
}

static bool
take_condition(struct json_call *json, uint16_t *condition)
{
	const struct resp_call *call = json->call;

	for (uint32_t i = 1 + ITEM_ARGUMENTS; i < call->count; i++) {
		if (*condition == 0 && resp_is_word(call->arguments[i], "nx"))
			*condition = COMMAND_IF_ABSENT;
		else if (*condition == 0 &&
		    resp_is_word(call->arguments[i], "xx"))
			*condition = COMMAND_IF_PRESENT;
		else
			return json_reject_option(json, i);
	}
	return true;
}

enum answer
resp_run_json_set(struct resp_call *call)
{
	struct assignment assignment = {1, DOCUMENT_REPLACE, 0, false};
	struct json_call json;

	if (!resp_runs_with_scripts(call) && document_route_needs_worker(call))
		return resp_run_as_transaction(call);
	json_begin(&json, call);
	if (!take_condition(&json, &assignment.condition))
		return json_end(&json);
	if (document_path_is_root(call->arguments[1 + ITEM_PATH]))
		return set_root(&json, assignment.condition);
	return run_assignment(&json, &assignment);
}

/*
 * Redis stores a patch that creates a key or a member as it is, and imports
 * replay its commands. The option DROPNULLS selects the result of RFC 7396.
 */
enum answer
resp_run_json_merge(struct resp_call *call)
{
	struct assignment assignment = {1, DOCUMENT_MERGE, 0, false};
	uint32_t count = 1 + ITEM_ARGUMENTS;
	struct json_call json;

	json_begin(&json, call);
	assignment.drops_nulls = call->count > count &&
	    resp_is_word(call->arguments[count], "dropnulls");
	count += assignment.drops_nulls;
	if (call->count == count)
		return run_assignment(&json, &assignment);
	(void)json_reject_option(&json, count);
	return json_end(&json);
}

/* JSON.MSET */

static void
group_items(
    const struct resp_call *call, struct arena *memory, struct item_lists *out)
{
	uint32_t count = call->count / ITEM_ARGUMENTS;
	uint32_t *last = arena_new(memory, count * sizeof(*last));

	out->first = arena_new(memory, count * sizeof(*out->first));
	out->next = arena_new(memory, count * sizeof(*out->next));
	members_init(&out->keys, memory, count);
	for (uint32_t item = 0; item < count; item++) {
		uint32_t index = 1 + item * ITEM_ARGUMENTS;
		bool is_new;
		uint32_t key =
		    members_add(&out->keys, call->arguments[index], &is_new);

		if (is_new)
			out->first[key] = index;
		else
			out->next[last[key]] = index;
		out->next[item] = 0;
		last[key] = item;
	}
}

static bool
add_to_group(
    struct resp_call *call, const struct command *command, size_t *group_bytes)
{
	size_t bytes_max = memory_budget(BUDGET_DOCUMENTS, BATCH_BYTES_MAX);

	*group_bytes += command->value.size;
	if (*group_bytes > bytes_max && spill_has_room(BATCH_BYTES_MAX))
		bytes_max = BATCH_BYTES_MAX;
	return (*group_bytes <= bytes_max &&
		   batch_builder_add(call->batch, command)) ||
	    resp_reject_limit(call,
		"ERR not applied: JSON.MSET writes at most %zu bytes and %u "
		"keys",
		bytes_max, BATCH_COMMANDS_MAX);
}

/* Moves `result` to `value`, as the document of the key's next item. */
static void
continue_with(
    struct json_call *json, struct buffer *result, struct buffer *value)
{
	buffer_deinit(value);
	*value = *result;
	*result = (struct buffer){0};
	json->document = text_behind(buffer_slice(value), 1);
	json->is_found = true;
}

/* Applies the assignments of a draft to the document, and empties the draft. */
static bool
apply_draft(
    struct json_call *json, struct document_draft *draft, struct buffer *value)
{
	struct buffer result = {0};
	bool fits = draft->count == 0 || json_write_draft(json, draft, &result);

	if (fits && draft->count > 0)
		continue_with(json, &result, value);
	buffer_deinit(&result);
	document_draft_deinit(draft);
	return fits;
}

/* Clients ignore JSON.SET's null, which would hide that no item was stored. */
static bool
reject_unmatched(struct json_call *json, uint32_t index)
{
	struct error err;

	(void)error_set(&err, STATUS_INVALID,
	    "not applied: the path of item %u matches nothing",
	    index / ITEM_ARGUMENTS + 1);
	return json_fail(json, &err);
}

static bool
apply_item(struct json_call *json, uint32_t index, struct document_draft *draft,
    struct buffer *value)
{
	const struct assignment assignment = {
	    index, DOCUMENT_REPLACE, 0, false};
	struct json_write write = {0};
	bool is_applied;

	if (!take_item(json, index))
		return false;
	if (json->is_found &&
	    document_draft_assign(draft, json->document, &json->path,
		buffer_slice(&json->operand), &json->budget))
		return !document_draft_is_full(draft) ||
		    apply_draft(json, draft, value);
	is_applied = apply_draft(json, draft, value) &&
	    assign(json, &assignment, &write) &&
	    (buffer_size(&write.value) > 0 || reject_unmatched(json, index));
	if (is_applied)
		continue_with(json, &write.value, value);
	json_write_deinit(&write);
	return is_applied;
}

/*
 * Applies the items of one key that precede the argument `end`, each to the
 * result of the one before. Returns the index of one that fails, or else `end`.
 */
static uint32_t
apply_items(struct json_call *json, const struct item_lists *lists,
    uint32_t index, uint32_t end, struct buffer *value)
{
	struct document_draft draft = {0};

	if (!json_look_up(json, index))
		return index;
	while (index != 0 && index < end) {
		uint32_t next = lists->next[index / ITEM_ARGUMENTS];

		if (!apply_item(json, index, &draft, value) ||
		    ((next == 0 || next >= end) &&
			!apply_draft(json, &draft, value)))
			end = index;
		index = next;
	}
	document_draft_deinit(&draft);
	return end;
}

/*
 * Adds one command for each key to the open group. The reply is that of the
 * first item that fails, so after a failure the earlier items still run.
 */
static bool
add_documents(struct json_call *json)
{
	struct resp_call *call = json->call;
	uint32_t end = call->count;
	struct arena memory = {0};
	struct item_lists lists;
	size_t group_bytes = 0;

	group_items(call, &memory, &lists);
	for (uint32_t key = 0; key < lists.keys.count && lists.first[key] < end;
	     key++) {
		struct buffer value = {0};
		struct command command;

		end = apply_items(json, &lists, lists.first[key], end, &value);
		command = json_write_command(call, lists.first[key], &value);
		if (end == call->count &&
		    !add_to_group(call, &command, &group_bytes))
			end = 0;
		buffer_deinit(&value);
	}
	arena_deinit(&memory);
	return end == call->count;
}

enum answer
resp_run_json_mset(struct resp_call *call)
{
	struct json_call json;

	if (call->count % ITEM_ARGUMENTS != 1)
		return resp_refuse_count(call);
	json_begin(&json, call);
	/* An item that matches nothing must not hide a later invalid one. */
	for (uint32_t i = 1; i < call->count; i += ITEM_ARGUMENTS)
		if (!take_item(&json, i))
			return json_end(&json);
	if (add_documents(&json))
		json.is_queued = resp_queued(call, true) == ANSWER_QUEUED;
	else
		batch_builder_discard_group(call->batch);
	return json_end(&json);
}
