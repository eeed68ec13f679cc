#include "frontend/http/writes/http_staged.h"

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "frontend/core/session/staged_commit.h"
#include "frontend/core/store/entity_tags.h"
#include "frontend/http/writes/http_batch.h"
#include "frontend/http/reads/http_list.h"
#include "frontend/write_client/write_client.h"

struct http_staged {
	struct staged_commit *commit;
	size_t count; /* of items */
	uint8_t *ops; /* of each item, as in http_pending.h */
	uint32_t *last_commands; /* of each item, in the commit's input */
};

static bool
add_item(struct batch_builder *batch, struct command command,
    struct slice parts, const struct entity_tags *tags)
{
	struct command part = {.op = COMMAND_ELEMENTS,
	    .database = command.database,
	    .key = command.key};

	entity_tags_require(tags, &command);
	if (!batch_builder_add(batch, &command))
		return false;
	while (sized_take(&parts, &part.value)) {
		part.delta = elements_rules(part.value);
		if (!batch_builder_add(batch, &part))
			return false;
	}
	return true;
}

struct http_staged *
http_staged_start(const struct http_staged_items *items,
    struct session *session, const struct entity_tags *tags)
{
	struct http_staged *staged = mem_new(sizeof(*staged));
	struct batch_builder batch = {0};
	const struct batch_mark start = batch_builder_mark(&batch);

	staged->count = items->count;
	staged->ops = mem_new(items->count);
	staged->last_commands = mem_new_array(items->count, sizeof(uint32_t));
	for (size_t i = 0; i < items->count; i++) {
		if (!add_item(
			&batch, items->commands[i], items->parts[i], tags)) {
			batch_builder_deinit(&batch);
			http_staged_close(staged);
			return NULL;
		}
		staged->ops[i] = (uint8_t)http_batch_op(&items->commands[i]);
		staged->last_commands[i] = batch.end.command_count - 1;
	}
	batch_builder_end_group(&batch);
	staged->commit = staged_commit_start(session,
	    batch_builder_since(&batch, &start), batch.end.command_count);
	batch_builder_deinit(&batch);
	return staged;
}

/* Returns the index of an item's last command in the committed group. */
static uint32_t
position_of(const struct http_staged *staged, size_t item)
{
	return staged_commit_position(
	    staged->commit, staged->last_commands[item]);
}

static void
reply_to_batch(const struct http_staged *staged,
    const struct write_result *result, struct buffer *aside,
    const struct http_reply *reply)
{
	struct reply_cursor commands = result->commands;
	struct reply_command command;
	uint32_t taken = 0;

	buffer_clear(aside, HTTP_LIST_BYTES_MAX);
	buffer_printf(aside, "{\"results\":[");
	for (size_t i = 0; i < staged->count; i++) {
		for (; taken <= position_of(staged, i); taken++)
			CHECK(reply_cursor_next_command(&commands, &command));
		if (i > 0)
			buffer_append_byte(aside, ',');
		http_batch_write_result(aside, staged->ops[i],
		    result->group.sequence + taken - 1, &command);
	}
	buffer_printf(aside, "]}\n");
	http_reply_body(reply, buffer_slice(aside));
}

void
http_staged_reply(const struct http_staged *staged, struct http_pending pending,
    enum metric_operation operation, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply)
{
	bool is_batch = operation == METRIC_OPERATION_BATCH;
	struct write_result by_item = *result;
	struct http_problem problem;
	struct error err;

	if (result->outcome == WRITE_NOT_APPLIED &&
	    result->status == STATUS_OVER_QUOTA) {
		(void)error_set(&err, result->status, "%s", result->reason);
		http_problem_set_error(&problem, &err);
		problem.outcome = HTTP_OUTCOME_NOT_APPLIED;
		http_reply_problem(reply, &problem);
		return;
	}
	if (result->outcome == WRITE_EVALUATED &&
	    result->group.result == GROUP_APPLIED) {
		if (is_batch) {
			reply_to_batch(staged, result, aside, reply);
			return;
		}
		by_item.group.sequence += position_of(staged, 0);
	}
	by_item.group.failed = 0;
	while (by_item.group.failed + 1 < staged->count &&
	    position_of(staged, by_item.group.failed) < result->group.failed)
		by_item.group.failed++;
	pending.ops = is_batch ? staged->ops : NULL;
	http_pending_reply(&pending, operation, &by_item, aside, reply);
}

void
http_staged_close(struct http_staged *staged)
{
	if (staged == NULL)
		return;
	staged_commit_close(staged->commit);
	mem_free(staged->ops);
	mem_free(staged->last_commands);
	mem_free(staged);
}
