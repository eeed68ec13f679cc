#include "frontend/http/writes/http_pending.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "common/engine/reader/value_view.h"
#include "frontend/http/writes/http_batch.h"
#include "frontend/http/reads/http_list.h"
#include "frontend/write_client/write_client.h"

/* Sets the error for a group that the store evaluated and rejected. */
static void
rejected_group_problem(struct http_problem *problem,
    const struct http_pending *pending, const struct reply_group *group)
{
	/* Only increments, fields and documents can depend on the type. */
	bool is_document = pending->ops != NULL
	    ? pending->ops[group->failed] == COMMAND_EXTENSION
	    : !pending->is_field;
	bool is_sum = pending->ops != NULL &&
	    pending->ops[group->failed] == COMMAND_INCREMENT;
	char which[48] = "";

	if (pending->ops != NULL)
		snprintf(
		    which, sizeof(which), " of item %" PRIu32, group->failed);
	switch (group->result) {
	case GROUP_CONDITION_FAILED:
		http_problem_set(
		    problem, 412, "the condition%s is not met", which);
		break;
	case GROUP_NOT_INTEGER:
		http_problem_set(problem, 409,
		    "the value%s to be incremented is not an integer", which);
		break;
	case GROUP_OVERFLOW:
		http_problem_set(problem, 409,
		    "the sum%s would overflow a 64-bit integer", which);
		break;
	case GROUP_WRONG_TYPE:
		if (is_document) {
			http_problem_set(problem, 403,
			    "the value%s is a %s, and replacing it with a "
			    "document needs the permission for DEL or SET",
			    which,
			    value_type_name((enum value_type)group->reason));
			break;
		}
		http_problem_set(problem, 409, "the value%s is a %s, and %s",
		    which, value_type_name((enum value_type)group->reason),
		    is_sum ? "not a string" : "only a hash has fields");
		break;
	case GROUP_REFUSED:
		if (group->reason == ELEMENTS_TOO_LARGE)
			http_problem_set(problem, 413, LARGE_REFUSED_TEXT);
		else
			http_problem_set(problem, 500,
			    "the value%s is damaged, or written by a later "
			    "release",
			    which);
		break;
	case GROUP_NO_PLACE:
		http_problem_set_field(
		    problem, 414, "key", GROUP_NO_PLACE_TEXT);
		break;
	case GROUP_TOO_LARGE:
		http_problem_set(problem, 413,
		    "the batch rewrites over 64 MiB of existing data; split "
		    "it");
		break;
	default:
		http_problem_set(
		    problem, 503, "the reply had no room for the result");
	}
	problem->outcome = HTTP_OUTCOME_NOT_APPLIED;
}

void
http_result_problem(
    struct http_problem *problem, const struct write_result *result)
{
	bool is_unknown = result->outcome == WRITE_UNKNOWN;
	unsigned status = 503;

	if (!is_unknown && result->status == STATUS_INVALID)
		status = 400;
	else if (!is_unknown && result->status == STATUS_NO_SPACE)
		status = 507;
	else if (!is_unknown && result->status == STATUS_READ_ONLY)
		status = 409;
	http_problem_set(problem, status, "%s", result->reason);
	problem->outcome =
	    is_unknown ? HTTP_OUTCOME_UNKNOWN : HTTP_OUTCOME_NOT_APPLIED;
	/* Only 503 can have either outcome. */
	if (status == 503 || status == 409)
		http_problem_add(problem,
		    is_unknown ? "; the write may or may not have been applied"
			       : "; the write was not applied");
}

/* The response to a group that was applied; false if the problem is it. */
static bool
reply_applied(const struct http_pending *pending,
    enum metric_operation operation, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply,
    struct http_problem *problem)
{
	struct reply_cursor commands = result->commands;
	struct reply_command command;

	switch (operation) {
	case METRIC_OPERATION_PUT:
		if (pending->is_field && pending->is_creation &&
		    reply_cursor_next_command(&commands, &command) &&
		    !command.affected)
			return http_problem_set(
			    problem, 412, "the field already exists");
		http_reply_empty(reply, pending->is_creation ? 201 : 204,
		    result->group.sequence);
		return true;
	case METRIC_OPERATION_DELETE:
		if (!reply_cursor_next_command(&commands, &command) ||
		    !command.affected)
			return pending->is_field
			    ? http_problem_set_field(problem, 404, "field",
				  "there is no such field")
			    : http_problem_set_field(problem, 404, "key",
				  "there is no such key, or it has expired");
		http_reply_empty(reply, 204, 0);
		return true;
	default:
		buffer_clear(aside, HTTP_LIST_BYTES_MAX);
		http_batch_write_results(
		    aside, pending->ops, &result->group, &commands);
		http_reply_body(reply, buffer_slice(aside));
		return true;
	}
}

void
http_pending_reply(const struct http_pending *pending,
    enum metric_operation operation, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply)
{
	struct http_problem problem;

	if (result->outcome != WRITE_EVALUATED)
		http_result_problem(&problem, result);
	else if (result->group.result != GROUP_APPLIED)
		rejected_group_problem(&problem, pending, &result->group);
	else if (reply_applied(
		     pending, operation, result, aside, reply, &problem))
		return;
	http_reply_problem(reply, &problem);
}
