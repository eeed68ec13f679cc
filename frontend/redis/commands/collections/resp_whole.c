/* Values that are written as a whole, in as many commands as that takes. */
#include "common/engine/command/batch.h"
#include "common/engine/types/value_parts.h"
#include "frontend/redis/commands/collections/resp_elements.h"
#include "frontend/redis/commands/resp_queue.h"
#include "frontend/redis/commands/resp_staged.h"

/* Of a list of several; one that takes more has its own. */
#define LIST_BYTES (ELEMENTS_BYTES_MAX / 2)

static enum answer
queue_in_parts(
    struct resp_call *call, struct command first, struct packed value)
{
	struct command more = {.op = COMMAND_ELEMENTS,
	    .database = first.database,
	    .key = first.key};
	struct command *command = &first;
	struct value_parts parts;
	struct buffer list = {0};
	bool has_room = true;

	first.op = COMMAND_ELEMENTS;
	value_parts_init(&parts, value, LIST_BYTES);
	while (has_room && value_parts_next(&parts, &list)) {
		command->value = buffer_slice(&list);
		command->delta = elements_rules(command->value);
		has_room = batch_builder_add(call->batch, command);
		command = &more;
		buffer_clear(&list, LIST_BYTES);
	}
	buffer_deinit(&list);
	return resp_queued(call, has_room);
}

enum answer
resp_queue_whole(
    struct resp_call *call, struct command first, struct packed value)
{
	struct set_input input = {0};
	struct recipe recipe;

	if (!resp_are_elements_small(value))
		return resp_refuse_list(call);
	if (!value_view_of_elements(value.type, value.elements, &input.view))
		return resp_refuse_limit(call, RESP_ERROR_DAMAGED);
	recipe = recipe_copy(call->database, &input);
	if (resp_staged_is_large(input.view.count, input.view.bytes) &&
	    resp_staged_is_possible(call, &recipe))
		return resp_staged_store(call, &recipe, &first);
	if (call->staging != NULL && first.flags == 0 &&
	    (call->form == PENDING_COUNT || call->form == PENDING_LENGTH))
		call->staging->stored_count = input.view.count;
	return queue_in_parts(call, first, value);
}

enum answer
resp_queue_deletion(struct resp_call *call)
{
	const struct command deletion = {.op = COMMAND_DELETE,
	    .database = call->database,
	    .key = call->arguments[1]};

	call->form = PENDING_REPLIED;
	return resp_queue(call, &deletion, 1);
}
