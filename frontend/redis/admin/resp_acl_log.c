/* ACL LOG. */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

#define SHOWN_DEFAULT 10

void
resp_part_refusals(struct resp_server *server, const struct slice *arguments,
    uint32_t count, struct buffer *out)
{
	refusals_encode(
	    server->tcp->front->refusals, resp_server_number(server, 0), out);
}

void
resp_part_refusals_reset(struct resp_server *server,
    const struct slice *arguments, uint32_t count, struct buffer *out)
{
	server->tcp->front->refusals->count = 0;
}

/* As CLIENT LIST of Redis has it: clients take these figures apart. */
static void
write_client(struct resp_call *call, const struct refusal *refusal)
{
	struct buffer line = {0};

	buffer_printf(&line,
	    "id=%" PRIu64
	    " addr=%s laddr= fd=0 name= age=0 idle=0 flags=N db=0 sub=0 psub=0 "
	    "ssub=0 multi=-1 qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 "
	    "rbp=0 obl=0 oll=0 omem=0 tot-mem=0 events=r cmd=NULL user=%s "
	    "redir=-1 resp=2",
	    refusal->session, refusal->peer, refusal->name);
	resp_write_bulk_string(call->out, "client-info");
	resp_write_bulk(call->out, buffer_slice(&line));
	buffer_deinit(&line);
}

static void
write_refusal(
    struct resp_call *call, const struct refusal *refusal, uint64_t now_ns)
{
	static const char *const reasons[] = {
	    [ACCESS_NO_LOGIN] = "auth",
	    [ACCESS_NO_COMMAND] = "command",
	    [ACCESS_NO_KEY] = "key",
	    [ACCESS_NO_DATABASE] = "database",
	    [ACCESS_NO_CHANNEL] = "channel",
	};
	static const char *const contexts[] = {
	    [REFUSED_ALONE] = "toplevel",
	    [REFUSED_IN_MULTI] = "multi",
	    [REFUSED_IN_SCRIPT] = "lua",
	};
	/* Another worker may have read the clock later than this one. */
	uint64_t age_ms = u64_excess(now_ns, refusal->last_ns) / 1000000;
	char age[32];

	snprintf(age, sizeof(age), "%" PRIu64 ".%03" PRIu64, age_ms / 1000,
	    age_ms % 1000);
	resp_write_map(call->out, resp_protocol(call), 7);
	resp_write_number(call->out, "count", (int64_t)refusal->count);
	resp_write_pair(call->out, "reason", reasons[refusal->access]);
	resp_write_pair(call->out, "context", contexts[refusal->context]);
	resp_write_bulk_string(call->out, "object");
	resp_write_bulk(
	    call->out, slice_of(refusal->object, refusal->object_size));
	resp_write_pair(call->out, "username", refusal->name);
	resp_write_pair(call->out, "age-seconds", age);
	write_client(call, refusal);
}

enum answer
resp_run_acl_log(struct resp_call *call)
{
	uint64_t now_ns = loop_now_ns(call->identity->front->loop);
	int64_t wanted = SHOWN_DEFAULT;
	struct refusals *refusals;
	struct slice answers;
	size_t count;

	if (call->count > 3)
		return resp_refuse(call, RESP_ERROR_SYNTAX);
	if (call->count == 3 && resp_is_word(call->arguments[2], "reset"))
		return resp_server_broadcast(
		    call, resp_part_refusals_reset, NULL, 0);
	if (call->count == 3 && !resp_take_integer(call, 2, &wanted))
		return ANSWER_REPLIED;
	if (!resp_server_ask(call, resp_part_refusals, NULL, 0, &answers))
		return ANSWER_WAITS;
	refusals = mem_new(sizeof(*refusals));
	refusals_join(refusals, answers);
	count = wanted < 0 ? 0 : (size_t)wanted;
	count = u64_min(count, refusals->count);
	resp_write_array(call->out, count);
	for (size_t i = 0; i < count; i++)
		write_refusal(call, &refusals->all[i], now_ns);
	mem_free(refusals);
	return ANSWER_REPLIED;
}
