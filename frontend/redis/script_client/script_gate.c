#include "frontend/redis/script_client/script_gate.h"

#include "common/net/stream.h"
#include "common/net/stream_spool.h"
#include "frontend/redis/server/resp_state.h"

static void
on_permit(struct read_permit *permit)
{
	const struct script_gate *gate = ((struct script_permit *)permit)->gate;

	gate->on_change(gate->context);
}

void
script_gate_init(struct script_gate *gate, struct reads *reads,
    void (*on_change)(void *context), void *context)
{
	*gate = (struct script_gate){
	    .reads = reads, .on_change = on_change, .context = context};
	for (unsigned i = 0; i < SCRIPT_GATE_PERMITS; i++)
		gate->permits[i] = (struct script_permit){
		    .permit.on_settled = on_permit, .gate = gate};
}

void
script_gate_deinit(struct script_gate *gate)
{
	for (unsigned i = 0; i < SCRIPT_GATE_PERMITS; i++)
		reads_release(gate->reads, &gate->permits[i].permit);
}

enum consistency
script_gate_consistency(const struct resp *resp, bool writes)
{
	const struct reads *reads = resp->tcp->front->reads;
	enum consistency chosen;
	enum consistency standard;

	if (reads == NULL)
		return CONSISTENCY_QUORUM;
	chosen = reads_resolve(reads, resp->client.consistency);
	if (!writes || chosen != CONSISTENCY_LOCAL)
		return chosen;
	standard = reads_resolve(reads, CONSISTENCY_DEFAULT);
	return standard == CONSISTENCY_LOCAL ? CONSISTENCY_LEASE : standard;
}

/*
 * Returns true if the client has too much unread output for another script to
 * run. A result cannot be held back once it has arrived.
 */
static bool
has_backlog(const struct script_call *call)
{
	const struct stream *stream = call->resp->session->stream;

	return stream != NULL &&
	    stream_output_waiting(stream) + stream_output_spooled(stream) >
	    CLIENT_REPLIES_BYTES_MAX;
}

bool
script_gate_is_held(const struct script_call *call)
{
	const struct script_call *slow = call->resp->scripts.slow;

	return (slow != NULL &&
		   (int32_t)(call->reply_number - slow->reply_number) >= 0) ||
	    has_backlog(call);
}

/* Fails each session's oldest call if it has this consistency. */
static void
fail_refused(const struct script_gate *gate, struct script_calls *waiting,
    enum consistency consistency, const struct error *err)
{
	struct script_call *call = TAILQ_FIRST(waiting);
	struct script_calls failed;
	struct script_call *next;

	TAILQ_INIT(&failed);
	for (; call != NULL; call = next) {
		next = TAILQ_NEXT(call, link);
		if (call->consistency != consistency ||
		    !script_call_is_oldest(call))
			continue;
		TAILQ_REMOVE(waiting, call, link);
		TAILQ_INSERT_TAIL(&failed, call, link);
	}
	if (!TAILQ_EMPTY(&failed))
		gate->on_change(gate->context);
	script_calls_fail(&failed, err);
}

void
script_gate_update(struct script_gate *gate, struct script_calls *waiting,
    uint64_t last_number)
{
	uint64_t first_numbers[SCRIPT_GATE_PERMITS] = {0};
	const struct script_call *call;

	if (gate->reads == NULL)
		return;
	TAILQ_FOREACH(call, waiting, link)
		if (first_numbers[call->consistency] == 0 &&
		    call->number >
			gate->permits[call->consistency].last_number &&
		    !script_gate_is_held(call))
			first_numbers[call->consistency] = call->number;
	for (unsigned i = 0; i < SCRIPT_GATE_PERMITS; i++) {
		struct script_permit *own = &gate->permits[i];
		const struct read_wish wish = {
		    .consistency = (enum consistency)i,
		    .end = first_numbers[i],
		    .arrived = last_number};
		enum read_verdict verdict;
		struct error err;

		if (wish.end == 0)
			continue;
		verdict = reads_judge(gate->reads, &own->permit, &wish, &err);
		if (verdict == READ_GOES)
			own->last_number = own->permit.arrived;
		else if (verdict == READ_FAILS)
			fail_refused(gate, waiting, wish.consistency, &err);
	}
}

/* A session's calls run in order, whatever their permits and queue places. */
static bool
is_in_order(const struct script_call *call, const struct script_calls *round)
{
	const struct script_call *previous = TAILQ_LAST(round, script_calls);

	return script_call_is_oldest(call) ||
	    (previous != NULL && previous->resp == call->resp &&
		previous->reply_number + 1 == call->reply_number);
}

bool
script_gate_admits(const struct script_gate *gate,
    const struct script_call *call, const struct script_calls *round,
    enum script_selection selection)
{
	if (script_gate_is_held(call) || !is_in_order(call, round))
		return false;
	if (gate->reads == NULL || selection == SELECT_FOR_SEQUENCER)
		return true;
	if (selection == SELECT_LOCAL && call->consistency != CONSISTENCY_LOCAL)
		return false;
	return call->number <= gate->permits[call->consistency].last_number;
}
