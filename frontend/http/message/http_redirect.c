#include "frontend/http/message/http_redirect.h"

#include <stdio.h>

#include "frontend/core/session/session.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/http/message/http_path.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/message/http_request.h"

const char *
http_redirect_scheme(const struct session *session)
{
	return session->stream != NULL && stream_is_encrypted(session->stream)
	    ? "https"
	    : "http";
}

void
http_redirect_to_slot(struct session *session, int slot,
    struct http_redirect *redirect, struct http_problem *problem)
{
	struct front *front = session->front;
	struct error err;
	const char *address =
	    front_shard_redirect(front, slot, SHARD_PORT_HTTP, &err);

	if (address == NULL) {
		http_problem_set_error(problem, &err);
		return;
	}
	snprintf(redirect->origin, sizeof(redirect->origin), "%s://%s",
	    http_redirect_scheme(session), address);
	redirect->shard =
	    shard_map_owner(front_shard_map(front), slot)->table->shard;
	if (slot == SLOT_OTHER_DATABASES)
		http_problem_set(problem, 307,
		    "the databases other than 0 are on shard 1, at %s",
		    redirect->origin);
	else
		http_problem_set(problem, 307,
		    "hash slot %d is on shard %u, at %s", slot, redirect->shard,
		    redirect->origin);
	problem->redirect = redirect;
}

void
http_redirect_set(struct session *session, const struct http_request *request,
    const char *message, struct http_redirect *redirect,
    struct http_problem *problem)
{
	redirect->target = http_path_origin_form(request->target);
	http_redirect_to_slot(
	    session, slot_parse_moved(message), redirect, problem);
	if (request->verb == HTTP_VERB_PUT || request->verb == HTTP_VERB_DELETE)
		problem->outcome = HTTP_OUTCOME_NOT_APPLIED;
	if (problem->redirect != NULL &&
	    http_request_declines_redirects(request))
		problem->status = 421;
}

void
http_redirect_write(struct session *session, struct slice target,
    const char *message, const struct http_reply *reply)
{
	struct http_redirect redirect = {
	    .target = http_path_origin_form(target)};
	struct http_problem problem;

	http_redirect_to_slot(
	    session, slot_parse_moved(message), &redirect, &problem);
	problem.outcome = HTTP_OUTCOME_NOT_APPLIED;
	http_reply_problem(reply, &problem);
}
