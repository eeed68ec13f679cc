#include "frontend/redis/server/resp_server.h"

#include "frontend/core/bus.h"
#include "frontend/core/session/identity.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

static const struct {
	const char *word;
	resp_part *run;
} parts[] = {
#define PART(name) {#name, resp_part_##name},
    RESP_PARTS(PART)
#undef PART
};

#define PARTS (sizeof(parts) / sizeof(parts[0]))

void
resp_server_watch(struct resp_server *server)
{
	bool is_watching = server->slowlog.times_all ||
	    server->tcp->front->pause != FRONT_PAUSES_NONE;

	if (is_watching != server->is_watching)
		resp_stats_watch(&server->stats, is_watching);
	server->is_watching = is_watching;
}

struct resp_server *
resp_server_of(const struct resp_call *call)
{
	return resp_of(call)->tcp->resp;
}

/* Questions */

static struct bus_request
request_of(const struct resp *resp, resp_part *part,
    const struct slice *arguments, uint32_t count)
{
	size_t i = 0;

	while (parts[i].run != part)
		i++;
	return (struct bus_request){.role = resp->tcp->front->role->name,
	    .word = parts[i].word,
	    .arguments = arguments,
	    .count = count,
	    .session = resp->session};
}

bool
resp_server_ask(struct resp_call *call, resp_part *part,
    const struct slice *arguments, uint32_t count, struct slice *answers)
{
	const struct bus_answers *all;
	struct resp_server *server;
	struct bus_request request;
	struct resp *resp;

	*answers = SLICE_EMPTY;
	/* Tests may have no server: the answers are then empty. */
	if (call->identity->session == NULL)
		return true;
	resp = resp_of(call);
	server = resp->tcp->resp;
	if (!resp_may_wait(resp)) {
		buffer_clear(&server->own, 4096);
		do
			part(server, arguments, count, &server->own);
		while (server->place != 0);
		*answers = buffer_slice(&server->own);
		return true;
	}
	request = request_of(resp, part, arguments, count);
	if (resp->question == NULL)
		resp->question = bus_ask(resp->tcp->front->bus, &request);
	all = bus_question_answers(resp->question);
	if (all != NULL)
		*answers = buffer_slice(&all->bytes);
	return all != NULL;
}

enum answer
resp_server_broadcast(struct resp_call *call, resp_part *part,
    const struct slice *arguments, uint32_t count)
{
	const struct session *session = call->identity->session;
	struct bus_request request;
	unsigned missing = 0;
	struct slice ignored;

	if (!resp_server_ask(call, part, arguments, count, &ignored))
		return ANSWER_WAITS;
	if (session != NULL && resp_may_wait(resp_of(call))) {
		missing =
		    bus_question_answers(resp_of(call)->question)->missing;
	} else if (session != NULL) {
		/* This worker does it once more, like the others. */
		request = request_of(resp_of(call), part, arguments, count);
		bus_broadcast(session->front->bus, &request);
	}
	if (missing > 0)
		resp_write_error(call->out,
		    "ERR done, except on %u of this port's workers, which did "
		    "not answer: try again",
		    missing);
	else
		resp_write_simple(call->out, "OK");
	return ANSWER_REPLIED;
}

bool
resp_server_answer(void *context, const struct slice *words, uint32_t count,
    uint64_t *place, struct buffer *part)
{
	const struct tcp_shared *tcp = context;
	struct resp_server *server = tcp->resp;

	for (size_t i = 0; i < PARTS; i++) {
		if (!resp_is_word(words[0], parts[i].word))
			continue;
		server->place = *place;
		parts[i].run(server, words + 1, count - 1, part);
		*place = server->place;
		server->place = 0;
		return true;
	}
	return false;
}
