#include "frontend/http/writes/http_edit.h"

#include "common/base/mem.h"
#include "common/engine/types/elements.h"
#include "frontend/core/session/edit_commit.h"
#include "frontend/core/trace/trace_words.h"
#include "frontend/http/writes/http_edit_body.h"
#include "frontend/http/writes/http_pending.h"
#include "frontend/write_client/write_client.h"

struct http_edit {
	struct element_edit request;
	struct arena memory; /* of its slices */
	struct edit_commit *commit; /* NULL until it runs */
};

static const struct {
	const char *noun;
	const char *commands[EDIT_CLAIM + 1]; /* by enum edit_action */
} types[] = {
    [VALUE_HASH] = {"field", {"hset", "hset", "hdel"}},
    [VALUE_SET] = {"member", {"sadd", "sadd", "srem"}},
    [VALUE_SORTED_SET] = {"member", {"zadd", "zadd", "zrem"}},
    [VALUE_LIST] = {"element", {"rpush", "lset", "lrem"}},
    [VALUE_STREAM] = {"entry", {"xadd", NULL, "xdel", "xack", "xclaim"}},
};

void
http_edit_close(struct http_edit *edit)
{
	if (edit == NULL)
		return;
	edit_commit_close(edit->commit);
	arena_deinit(&edit->memory);
	mem_free(edit);
}

struct http_edit *
http_edit_create(struct slice body, uint8_t database, size_t key_bytes_max,
    struct http_problem *problem)
{
	struct http_edit *edit = mem_new(sizeof(*edit));

	edit->request.database = database;
	if (http_edit_body_parse(
		body, key_bytes_max, &edit->memory, &edit->request, problem))
		return edit;
	http_edit_close(edit);
	return NULL;
}

struct slice
http_edit_key(const struct http_edit *edit)
{
	return edit->request.key;
}

static bool
is_rename(const struct element_edit *edit)
{
	return edit->action == EDIT_REPLACE && edit->type != VALUE_LIST &&
	    !slice_equal(edit->old.member, edit->new.member);
}

enum access
http_edit_check(const struct http_edit *edit, const struct user *user,
    const struct type_filter *filter)
{
	const struct element_edit *request = &edit->request;
	const char *const *commands = types[request->type].commands;
	enum access access = rights_edit_by(
	    user, commands[request->action], request->database, request->key);

	if (access == ACCESS_GRANTED && is_rename(request))
		access = rights_edit_by(user, commands[EDIT_REMOVE],
		    request->database, request->key);
	if (access != ACCESS_GRANTED)
		return access;
	/* A refusal reveals what the key holds. */
	if (request->action == EDIT_ACK || request->action == EDIT_CLAIM)
		return rights_read_by(
		    user, "xpending", request->database, request->key);
	return rights_hide_type(filter, request->type) ? ACCESS_NO_COMMAND
						       : ACCESS_GRANTED;
}

void
http_edit_start(struct http_edit *edit, struct session *session,
    const struct tcp_store *store, struct entity_tags *tags)
{
	edit->commit = edit_commit_start(&edit->request, session, store, tags);
}

static bool
set_refusal(const struct element_edit *edit, enum edit_verdict verdict,
    struct http_problem *problem)
{
	const char *noun = types[edit->type].noun;

	switch (verdict) {
	case EDIT_NO_KEY:
		return http_problem_set_field(problem, 404, "key",
		    "there is no such key, or it has expired");
	case EDIT_WRONG_TYPE:
		return http_problem_set_field(problem, 409, "type",
		    "the value is not a %s", value_type_name(edit->type));
	case EDIT_GONE:
		return http_problem_set_field(problem, 404, "old",
		    "the %s is no longer in the %s", noun,
		    value_type_name(edit->type));
	case EDIT_CHANGED:
		return http_problem_set_field(problem, 412, "old",
		    "the %s has changed since it was read",
		    edit->type == VALUE_HASH ? "field's value"
					     : "member's score");
	case EDIT_UNCERTAIN:
		return http_problem_set_field(problem, 409, "old",
		    "the list has changed, and the element cannot be "
		    "identified: it may be gone, far from its index, or one of "
		    "several equal ones");
	case EDIT_EXISTS:
		return http_problem_set_field(
		    problem, 409, "new", "this %s already exists", noun);
	case EDIT_ID_TOO_SMALL:
		return http_problem_set_field(problem, 409, "id",
		    "the id must be greater than the stream's last id");
	case EDIT_NO_GROUP:
		return http_problem_set_field(problem, 404, "group",
		    "the stream has no such consumer group");
	case EDIT_NOT_PENDING:
		return http_problem_set_field(
		    problem, 404, "old", "the entry is no longer pending");
	case EDIT_REDELIVERED:
		return http_problem_set_field(problem, 412, "old",
		    "the entry has been claimed or delivered again since it "
		    "was read");
	case EDIT_ENTRY_DELETED:
		return http_problem_set_field(problem, 409, "old",
		    "the entry has been deleted from the stream, and can only "
		    "be acknowledged");
	default:
		return http_problem_set_limit(
		    problem, 413, "new", "the element", ELEMENT_BYTES_MAX);
	}
}

void
http_edit_reply(const struct http_edit *edit,
    const struct http_pending *pending, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply)
{
	enum edit_verdict verdict = edit_commit_verdict(edit->commit);
	struct http_problem problem;
	struct error err;

	if (verdict != EDIT_ACCEPTED) {
		(void)set_refusal(&edit->request, verdict, &problem);
	} else if (result->outcome == WRITE_NOT_APPLIED &&
	    (result->status == STATUS_OVER_QUOTA ||
		result->status == STATUS_CORRUPT)) {
		(void)error_set(&err, result->status, "%s", result->reason);
		http_problem_set_error(&problem, &err);
	} else if (result->outcome == WRITE_EVALUATED &&
	    result->group.result == GROUP_APPLIED) {
		http_reply_body(reply, slice_of_string("{\"changed\":true}\n"));
		return;
	} else {
		http_pending_reply(
		    pending, METRIC_OPERATION_BATCH, result, aside, reply);
		return;
	}
	problem.outcome = HTTP_OUTCOME_NOT_APPLIED;
	http_reply_problem(reply, &problem);
}

void
http_edit_describe(const struct http_edit *edit, struct trace_words *words)
{
	const struct element_edit *request = &edit->request;

	trace_words_add_string(
	    words, types[request->type].commands[request->action]);
	trace_words_add_key(words, request->key);
}
