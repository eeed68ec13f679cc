#include "frontend/redis/commands/resp_queue.h"

#include "common/engine/command/batch.h"
#include "common/base/limits.h"
#include "frontend/redis/commands/resp_bulk_mutation.h"
#include "frontend/redis/commands/resp_handlers.h"

enum answer
resp_queued(struct resp_call *call, bool has_room)
{
	if (LIKELY(has_room)) {
		batch_builder_end_group(call->batch);
		*call->pending = (struct resp_pending){
		    .form = call->form, .is_resp3 = call->session->is_resp3};
		return ANSWER_QUEUED;
	}
	batch_builder_discard_group(call->batch);
	if (call->batch->end.group_count > 0)
		return ANSWER_FULL;
	return resp_refuse_limit(call,
	    "ERR not applied: the request exceeds the batch size limit of "
	    "64 MiB or %u commands",
	    BATCH_COMMANDS_MAX);
}

enum answer
resp_queue(struct resp_call *call, const struct command *commands, size_t count)
{
	bool has_room = true;

	for (size_t i = 0; i < count && has_room; i++)
		has_room = batch_builder_add(call->batch, &commands[i]);
	return resp_queued(call, has_room);
}

struct command
resp_elements_command(
    const struct resp_call *call, struct slice key, struct slice list)
{
	return (struct command){.op = COMMAND_ELEMENTS,
	    .database = call->database,
	    .key = key,
	    .value = list,
	    .delta = elements_rules(list)};
}

enum answer
resp_refuse_list(struct resp_call *call)
{
	return resp_refuse_limit(call,
	    "ERR not applied: an element may have at most %u bytes, including "
	    "its value and metadata",
	    ELEMENT_BYTES_MAX);
}

bool
resp_check_list(struct resp_call *call, struct slice list)
{
	return elements_fit(list) || resp_refuse_list(call) != ANSWER_REPLIED;
}

enum answer
resp_queue_parts(struct resp_call *call, struct elements_cut *cut)
{
	struct buffer list = {0};
	bool has_room = true;
	bool fits = true;

	while (has_room && fits &&
	    elements_cut_next(cut, ELEMENTS_BYTES_MAX, &list)) {
		const struct command command = resp_elements_command(
		    call, call->arguments[1], buffer_slice(&list));

		fits = elements_fit(buffer_slice(&list));
		has_room = fits && batch_builder_add(call->batch, &command);
		buffer_clear(&list, ELEMENTS_BYTES_MAX);
	}
	buffer_deinit(&list);
	if (fits)
		return resp_queued(call, has_room);
	batch_builder_discard_group(call->batch);
	return resp_refuse_list(call);
}

enum answer
resp_queue_mutation(struct resp_call *call, struct slice mutation)
{
	struct command command =
	    resp_elements_command(call, call->arguments[1], mutation);
	enum answer answer = ANSWER_REPLIED;
	struct elements_cut cut;

	if (!resp_check_key(call, 1) ||
	    (UNLIKELY(call->staging != NULL) &&
		resp_bulk_mutate(call, mutation, &answer)))
		return answer;
	if (LIKELY(elements_fit(mutation)))
		return resp_queue(call, &command, 1);
	return elements_cut(mutation, &cut) ? resp_queue_parts(call, &cut)
					    : resp_refuse_list(call);
}

enum answer
resp_queue_elements(struct resp_call *call, struct buffer *list)
{
	enum answer answer = resp_queue_mutation(call, buffer_slice(list));

	buffer_deinit(list);
	return answer;
}

enum answer
resp_queue_named(struct resp_call *call, enum elements_op op, uint32_t step)
{
	struct buffer list = {0};

	elements_begin(&list, op, resp_value_type(call->command));
	for (uint32_t i = 2; i < call->count; i += step)
		elements_add(&list, call->arguments[i],
		    step == 2 ? call->arguments[i + 1] : SLICE_EMPTY);
	return resp_queue_elements(call, &list);
}
