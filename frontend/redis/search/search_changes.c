#include "frontend/redis/search/search_changes.h"

#include "frontend/core/session/session_reads.h"
#include "frontend/redis/search/catalog_commit.h"
#include "frontend/redis/server/resp_state.h"

enum answer
search_change_run(struct resp *resp, struct request *request)
{
	enum read_verdict verdict;
	enum answer answer;
	struct error err;

	if (resp->session->writes.count > 0)
		return ANSWER_WAITS;
	/* "Index already exists" must not come from a stale local read. */
	request->consistency = CONSISTENCY_LEASE;
	verdict = session_may_read(resp->session, request, &err);
	if (verdict == READ_WAITS)
		return ANSWER_WAITS;
	if (verdict == READ_FAILS) {
		resp_pending_fail(&err, false, request->out);
		return ANSWER_REPLIED;
	}
	answer = resp_call_run(&resp->call);
	if (answer == ANSWER_SUBMITTED)
		request->is_last = request->is_pause = true;
	return answer;
}

/* The words of the change are the arguments from `first` on. */
static enum answer
start_change(struct resp_call *call, enum catalog_verb verb, uint32_t first)
{
	const struct catalog_change change = {.verb = verb,
	    .name = call->arguments[1],
	    .words = call->arguments + first,
	    .word_count = call->count - first};

	return catalog_commit_start(resp_of(call), &change);
}

enum answer
resp_run_ft_create(struct resp_call *call)
{
	return start_change(call, CATALOG_CREATE, 2);
}

enum answer
resp_run_ft_alter(struct resp_call *call)
{
	uint32_t schema =
	    resp_is_word(call->arguments[2], "skipinitialscan") ? 3 : 2;

	if (!resp_is_word(call->arguments[schema], "schema") ||
	    !resp_is_word(call->arguments[schema + 1], "add"))
		return resp_refuse(
		    call, "ERR FT.ALTER expects SCHEMA ADD after the index");
	return start_change(call, CATALOG_ALTER, schema + 2);
}

enum answer
resp_run_ft_dropindex(struct resp_call *call)
{
	if (call->count > 3)
		return resp_refuse_count(call);
	/* Some clients send an empty argument in place of DD. */
	if (call->count == 2 || call->arguments[2].size == 0)
		return start_change(call, CATALOG_DROP, call->count);
	if (!resp_is_word(call->arguments[2], "dd"))
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	return start_change(call, CATALOG_DROP_DOCUMENTS, call->count);
}

enum answer
resp_run_ft_aliasadd(struct resp_call *call)
{
	return start_change(call, CATALOG_ALIAS_ADD, 2);
}

enum answer
resp_run_ft_aliasupdate(struct resp_call *call)
{
	return start_change(call, CATALOG_ALIAS_UPDATE, 2);
}

enum answer
resp_run_ft_aliasdel(struct resp_call *call)
{
	return start_change(call, CATALOG_ALIAS_DELETE, 2);
}
