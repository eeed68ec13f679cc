#include "frontend/http/http_trace.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/handover/state_coder.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/bus.h"
#include "frontend/core/session/session.h"
#include "frontend/http/http_call.h"

#define SLOWER_US_MAX 3600000000u

struct http_trace {
	bool is_sampled;
	unsigned slower_us;
	struct bus_question *question; /* NULL until the workers are asked */
};

static bool
parse_parameter(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct http_trace *trace = context;

	if (slice_is_word(parameter->name, "sampled"))
		return http_switch_take(
		    parameter->value, "sampled", &trace->is_sampled, problem);
	if (slice_is_word(parameter->name, "slower_us"))
		return http_count_take(parameter->value, "slower_us",
		    "a number of microseconds", SLOWER_US_MAX,
		    &trace->slower_us, problem);
	return http_problem_set_field(
	    problem, 400, "query", "the parameters are sampled and slower_us");
}

/* Another site cannot read the lines, but could slow the node down. */
static bool
check_site(const struct http_request *request, struct http_problem *problem)
{
	return !http_request_is_cross_site(request) ||
	    http_problem_set_field(
		problem, 403, "Origin", "cross-origin traces are not allowed");
}

struct http_trace *
http_trace_create(struct http_call *call)
{
	struct http_trace *trace = mem_new(sizeof(*trace));

	if (check_site(call->http, &call->problem) &&
	    http_query_take(call->target.query, &call->tools->scratch,
		parse_parameter, trace, &call->problem))
		return trace;
	http_trace_close(trace);
	return NULL;
}

static bool
may_trace(struct identity *identity)
{
	struct error ignored;
	const struct user *user;

	if (!identity_is_limited(identity))
		return true;
	user = identity_rights(identity, &ignored);
	return user != NULL && rights_trace(user) == ACCESS_GRANTED;
}

static void
on_line(struct session *session, struct slice line)
{
	const struct http_call *call = session->protocol_state;

	/* A worker has not answered yet, or the client has disconnected. */
	if (session->rest != SESSION_LISTENING || session->stream == NULL)
		return;
	/* The ACL may have changed since the last request. */
	session->front->is_fresh = false;
	if (!may_trace(&session->identity))
		stream_close(session->stream);
	else if (session_push(session, text_behind(line, 1)))
		session_limit_events(session->front, NULL);
	else
		bus_question_hold(call->trace->question, true);
}

static struct bus_question *
subscribe(const struct http_trace *trace, struct session *session)
{
	char slower[16];
	struct slice options[] = {slice_of_string("details"),
	    slice_of_string("slower"), SLICE_EMPTY, slice_of_string("sampled")};

	snprintf(slower, sizeof(slower), "%u", trace->slower_us);
	options[2] = slice_of_string(slower);
	return bus_ask(session->front->bus,
	    &(struct bus_request){.word = "trace",
		.arguments = options,
		.count = trace->is_sampled ? 4 : 3,
		.session = session,
		.on_event = on_line});
}

enum answer
http_trace_run(
    struct http_call *call, struct session *session, struct request *request)
{
	struct http_trace *trace = call->trace;
	const struct bus_answers *answers;
	struct slice refusals;
	struct slice refusal;

	if (trace->question == NULL)
		trace->question = subscribe(trace, session);
	answers = bus_question_answers(trace->question);
	if (answers == NULL)
		return ANSWER_WAITS;
	refusals = buffer_slice(&answers->bytes);
	if (refusals.size > 0) {
		(void)text_cut(&refusals, '\n', &refusal);
		http_problem_set(&call->problem, 503, "%.*s", (int)refusal.size,
		    (const char *)refusal.data);
		return http_call_refuse(call, request);
	}
	/* The connection ends after the lines, not after this head. */
	request->is_last = false;
	http_reply_lines(&call->reply);
	session_listen(session, true);
	return ANSWER_DONE;
}

void
http_trace_on_room(struct http_trace *trace)
{
	if (trace != NULL && trace->question != NULL)
		bus_question_hold(trace->question, false);
}

void
http_trace_code(struct http_call *call, struct state_coder *coder)
{
	struct http_trace *trace;

	if (call->trace == NULL)
		call->trace = mem_new(sizeof(*trace));
	trace = call->trace;
	trace->is_sampled = state_flag(coder, trace->is_sampled);
	STATE_NUMBER(coder, trace->slower_us, SLOWER_US_MAX);
	if (!state_require(coder, call->watch == NULL))
		return;
	trace->question = subscribe(trace, call->session);
	if (state_require(coder, trace->question != NULL))
		session_listen(call->session, true);
}

void
http_trace_close(struct http_trace *trace)
{
	if (trace == NULL)
		return;
	bus_question_close(trace->question);
	mem_free(trace);
}
