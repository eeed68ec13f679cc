#include "frontend/http/writes/http_sweep.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/base/word.h"
#include "frontend/core/session/prefix_delete.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/http/writes/http_pending.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/message/http_target.h"
#include "frontend/write_client/write_client.h"

struct http_sweep {
	struct buffer prefix;
	bool is_dry;
	struct prefix_delete *deletion;
};

static bool
parameter_take(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct http_sweep *sweep = context;
	struct slice value = parameter->value;

	if (slice_is_word(parameter->name, "prefix")) {
		buffer_clear(&sweep->prefix, 0);
		buffer_append_slice(&sweep->prefix, value);
		return true;
	}
	if (slice_is_word(parameter->name, "dry_run"))
		return http_switch_take(
		    value, "dry_run", &sweep->is_dry, problem);
	return http_problem_set_field(problem, 400, "query",
	    "the parameters are prefix, dry_run, local and db");
}

struct http_sweep *
http_sweep_create(const struct http_target *target, struct buffer *scratch,
    struct http_problem *problem)
{
	struct http_sweep *sweep = mem_new(sizeof(*sweep));
	bool ok = http_query_take(
	    target->query, scratch, parameter_take, sweep, problem);

	if (ok && buffer_size(&sweep->prefix) == 0)
		ok = http_problem_set_field(problem, 400, "prefix",
		    "the prefix is missing or empty, which would delete all "
		    "keys; to do that, use the Redis command FLUSHDB");
	if (!ok) {
		http_sweep_close(sweep);
		return NULL;
	}
	sweep->deletion = prefix_delete_create(
	    target->database, buffer_slice(&sweep->prefix));
	return sweep;
}

void
http_sweep_close(struct http_sweep *sweep)
{
	if (sweep == NULL)
		return;
	prefix_delete_close(sweep->deletion);
	buffer_deinit(&sweep->prefix);
	mem_free(sweep);
}

bool
http_sweep_is_dry(const struct http_sweep *sweep)
{
	return sweep->is_dry;
}

struct slice
http_sweep_prefix(const struct http_sweep *sweep)
{
	return buffer_slice(&sweep->prefix);
}

struct key_range
http_sweep_range(const struct http_sweep *sweep)
{
	return prefix_delete_range(sweep->deletion);
}

enum status
http_sweep_count(struct http_sweep *sweep, struct key_reader *reader,
    bool *is_whole, struct error *err)
{
	return prefix_delete_count_page(sweep->deletion, reader, is_whole, err);
}

void
http_sweep_start(struct http_sweep *sweep, struct session *session,
    struct key_reader *reader)
{
	prefix_delete_start(
	    sweep->deletion, session, reader, session_fill_reply);
}

void
http_sweep_reply(const struct http_sweep *sweep,
    const struct write_result *result, const struct http_reply *reply)
{
	uint64_t count = prefix_delete_count(sweep->deletion);
	struct http_problem problem;
	char text[96];
	int size;

	if (result->outcome == WRITE_EVALUATED) {
		size = snprintf(text, sizeof(text), "{\"%s\":%" PRIu64 "}\n",
		    sweep->is_dry ? "would_delete" : "deleted", count);
		http_reply_body(reply, slice_of(text, (size_t)size));
		return;
	}
	http_result_problem(&problem, result);
	if (count > 0) {
		/* The outcome of the last group is not that of the request. */
		http_problem_set(
		    &problem, problem.status, "%s", result->reason);
		snprintf(text, sizeof(text),
		    "; %" PRIu64 " keys were already deleted; repeat the "
		    "request to delete the rest",
		    count);
		http_problem_add(&problem, text);
		problem.outcome = HTTP_OUTCOME_UNKNOWN;
	}
	http_reply_problem(reply, &problem);
}
