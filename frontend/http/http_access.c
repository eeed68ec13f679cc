#include "frontend/http/http_access.h"

#include "common/base/text.h"
#include "common/base/word.h"
#include "common/engine/command/command.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/core/session/session.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/http/http_browse.h"
#include "frontend/http/http_call.h"
#include "frontend/http/message/http_credentials.h"
#include "frontend/http/message/http_path.h"
#include "frontend/http/writes/http_edit.h"
#include "frontend/http/reads/http_list.h"
#include "frontend/http/writes/http_sweep.h"
#include "frontend/http/reads/http_watch.h"

static enum answer
fail(struct http_problem *problem, const struct error *err)
{
	http_problem_set(problem, 503, "%s", err->text);
	return ANSWER_DENIED;
}

static enum answer
ask_for_name(struct http_problem *problem, const char *why)
{
	http_problem_set_field(problem, 401, "Authorization", "%s", why);
	return ANSWER_DENIED;
}

static enum answer
conclude(struct identity *identity, enum identity_verdict verdict,
    struct slice name, const struct error *err, struct http_problem *problem)
{
	switch (verdict) {
	case IDENTITY_GRANTED:
		return ANSWER_DONE;
	case IDENTITY_WAITS:
		return ANSWER_WAITS;
	case IDENTITY_FAILED:
		return fail(problem, err);
	case IDENTITY_DENIED:
		break;
	}
	refusals_note(identity, ACCESS_NO_LOGIN, REFUSED_ALONE,
	    slice_of_string("auth"), name);
	return ask_for_name(
	    problem, "unknown user, or wrong or expired secret");
}

/* As in `Token T`, `Bearer "T"`, or a token without a scheme. */
static bool
ends_with_token(struct slice field)
{
	(void)text_take_suffix(&field, "\"");
	return secret_is_token(field);
}

/* Also true while the entry is on the disk; log_in() then waits for it. */
static bool
may_be_user(struct identities *identities, struct slice name)
{
	return !identities_prefetch_user(identities, name) ||
	    identities_has_user(identities, name);
}

bool
http_access_names_user(const struct identity *identity, struct slice field)
{
	struct http_credentials given;
	bool names_user;

	if (ends_with_token(field))
		return true;
	if (!http_credentials_take(field, &given))
		names_user = slice_is_word(text_trim(field), "bearer") ||
		    slice_is_word(text_trim(field), "basic");
	else if (given.has_name && given.name.size == 0)
		names_user = true;
	else
		names_user = secret_is_token(given.secret) ||
		    secret_is_token(given.name) ||
		    may_be_user(identity->front->identities,
			given.has_name ? given.name
				       : secret_token_user(given.secret));
	buffer_forget(&given.memory);
	return names_user;
}

/* Authenticates the client as this request's user, or as no user. */
static enum answer
log_in(struct identity *identity, struct buffer *kept, struct slice field,
    struct http_problem *problem)
{
	struct http_credentials given;
	enum answer access;
	struct error err;

	if (slice_equal(field, buffer_slice(kept)) &&
	    (field.size == 0 || identity->user != NULL))
		return ANSWER_DONE;
	buffer_forget(kept);
	identity_log_out(identity);
	if (field.size == 0 ||
	    (!identity->front->needs_names &&
		!http_access_names_user(identity, field)))
		return ANSWER_DONE;
	if (cold_reads_miss(identity->front->cold))
		return ANSWER_WAITS;
	if (!http_credentials_take(field, &given))
		access = ask_for_name(problem,
		    "use Basic authentication, or Bearer with a token");
	else
		access = conclude(identity,
		    given.has_name
			? identity_log_in(
			      identity, given.name, given.secret, &err)
			: identity_log_in_token(identity, given.secret, &err),
		    given.name, &err, problem);
	buffer_forget(&given.memory);
	if (access == ANSWER_DONE)
		buffer_append_slice(kept, field);
	return access;
}

static enum answer
ask_for_login(const struct identity *identity, const struct http_request *http,
    const char *why, struct http_problem *problem)
{
	enum answer answer = ask_for_name(problem, why);

	/* fetch() drops Authorization when a redirect leads to another node. */
	if (identity->front->is_sharded && http_path_is_command(http->target) &&
	    http->fields[HTTP_FIELD_AUTHORIZATION].size == 0)
		http_problem_add(problem,
		    "; a client that drops its token in a redirect, as "
		    "Upstash's does, needs a single shard");
	return answer;
}

enum answer
http_access_log_in(struct identity *identity, struct buffer *credentials,
    const struct http_request *http, const struct user **user,
    struct http_problem *problem)
{
	enum answer access = log_in(identity, credentials,
	    http->fields[HTTP_FIELD_AUTHORIZATION], problem);
	struct error err;

	if (access == ANSWER_DONE &&
	    (*user = identity_ask_rights(identity, &err)) == NULL)
		access = err.code == STATUS_COLD ? ANSWER_WAITS
		    : err.code == STATUS_INVALID
		    ? ask_for_login(identity, http, err.text, problem)
		    : fail(problem, &err);
	if (access == ANSWER_DENIED)
		problem->hides_prompt = http_request_has_login_form(http);
	return access;
}

static enum access
check_write(const struct user *user, struct command *command)
{
	return command->op == COMMAND_EXTENSION
	    ? rights_restrict_module_write(user, command)
	    : rights_write(user, command);
}

static enum access
judge_batch(
    struct http_call *call, const struct user *user, struct slice *object)
{
	const struct http_batch *batch = &call->batch;
	enum access access = ACCESS_GRANTED;

	for (size_t i = 0; i < batch->count && access == ACCESS_GRANTED; i++) {
		if (batch->commands == NULL) {
			*object = batch->keys[i];
			access = rights_read(
			    user, call->target.database, batch->keys[i]);
		} else {
			struct command *command = &batch->commands[i];

			*object = command->key;
			access = check_write(user, command);
		}
	}
	return access;
}

static enum access
judge(struct http_call *call, const struct request *request,
    const struct user *user, struct slice *object)
{
	const struct http_target *target = &call->target;
	bool is_sweep = call->http->verb == HTTP_VERB_DELETE;
	struct key_range range;

	*object = target->key;
	switch (target->resource) {
	case HTTP_RESOURCE_KEY:
		if (request->class != REQUEST_READ)
			return check_write(user, &call->put.command);
		return target->field.data != NULL
		    ? rights_read_by(
			  user, "hget", target->database, target->key)
		    : rights_read(user, target->database, target->key);
	case HTTP_RESOURCE_KEYS:
		range = is_sweep ? http_sweep_range(call->sweep)
				 : http_list_range(call->list);
		break;
	case HTTP_RESOURCE_WATCH:
		*object = http_watch_prefix(call->watch);
		return rights_watch(user, NULL, target->database, *object,
		    http_watch_is_key(call->watch));
	case HTTP_RESOURCE_TRACE:
		*object = slice_of_string("monitor");
		return rights_trace(user);
	case HTTP_RESOURCE_BROWSE:
		return http_browse_check(call->browse, user, object);
	case HTTP_RESOURCE_EDIT:
		*object = http_edit_key(call->edit);
		return http_edit_check(call->edit, user, &call->types);
	case HTTP_RESOURCE_BRIDGED:
		/* The TCP worker checks each command. */
		return ACCESS_GRANTED;
	default:
		return judge_batch(call, user, object);
	}
	*object = range.start;
	if (!is_sweep || http_sweep_is_dry(call->sweep))
		return rights_scan(
		    user, target->database, range.start, range.end);
	return rights_write(user,
	    &(struct command){.op = COMMAND_DELETE_RANGE,
		.database = target->database,
		.key = range.start,
		.value = range.end});
}

enum answer
http_access_check(struct identity *identity, struct buffer *credentials,
    struct http_call *call, const struct request *request)
{
	enum answer access;
	const struct user *user;
	struct slice object;
	enum access right;

	if (request->class == REQUEST_LOCAL && !http_call_is_bridged(call))
		return ANSWER_DONE;
	access = http_access_log_in(
	    identity, credentials, call->http, &user, &call->problem);
	if (access != ANSWER_DONE)
		return access;
	call->types = rights_type_filter(user, call->target.database);
	right = judge(call, request, user, &object);
	if (right == ACCESS_GRANTED)
		return ANSWER_DONE;
	refusals_note(identity, right, REFUSED_ALONE, object,
	    slice_of_string(identity_name(identity)));
	http_problem_set(&call->problem, 403, "user %s %s",
	    identity_name(identity), access_text(right));
	return ANSWER_DENIED;
}

void
http_access_refuse_type(struct identity *identity, struct http_call *call)
{
	refusals_note(identity, ACCESS_NO_COMMAND, REFUSED_ALONE,
	    slice_of_string(call->types.missing),
	    slice_of_string(identity_name(identity)));
	http_problem_set(&call->problem, 403, "user %s " RIGHTS_TYPE_TEXT,
	    identity_name(identity), call->types.missing);
}
