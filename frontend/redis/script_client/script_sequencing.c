#include "frontend/redis/script_client/script_sequencing.h"

#include <string.h>

#include "common/base/sync_point.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/loop/loop.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"
#include "frontend/core/session/write_pacing.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/script_client/script_commit.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_submit.h"

/*
 * A script that has conflicted DEFEATS_MAX times goes to the sequencer. All
 * others follow it until there has been no contention for CONTENDED_MS, because
 * they would conflict too. A sequencer that runs none of them is not tried
 * again for REFUSED_MS.
 */
#define DEFEATS_MAX 2
#define CONTENDED_MS 1000
#define REFUSED_MS 100

/*
 * A script that has failed there this often is too slow for the sequencer, or
 * is refused by it. The first failure may be that of a set before it.
 */
#define SEQUENCER_DEFEATS_MAX 2

/*
 * Any reservation keeps scripts from the sequencer. If those reserved their own
 * keys early, there would always be one.
 */
#define BLOCKED_DEFEATS_MAX 8

#define KEEP_BYTES_MAX (64u << 10)

void
script_sequencing_deinit(struct script_sequencing *sequencing)
{
	script_calls_free(&sequencing->calls);
	buffer_deinit(&sequencing->fates);
	buffer_deinit(&sequencing->reply);
}

bool
script_sequencing_is_wanted(
    struct script_commits *commits, const struct script_call *first)
{
	struct script_sequencing *sequencing = &commits->sequencing;
	const struct front *front = commits->front;
	uint64_t now_ms = loop_now_ms(front->loop);

	/* Only a frontend heeds these. */
	if (first == NULL || front->has_reservations ||
	    write_pacing_is_active(front) || now_ms < sequencing->refused_ms)
		return false;
	/* After recent contention, one conflict is enough. */
	if (first->defeats >= DEFEATS_MAX ||
	    (first->defeats > 0 &&
		now_ms < sequencing->contended_ms + CONTENDED_MS))
		sequencing->contended_ms = now_ms + CONTENDED_MS;
	return now_ms < sequencing->contended_ms ||
	    sync_point_skips("local_scripts");
}

bool
script_sequencing_is_bystander(const struct script_sequencing *sequencing,
    const struct script_call *call, bool follows)
{
	const struct script_history *history = &sequencing->history;

	if (call->defeats > 0)
		return false;
	return script_history_has_large_replies(history, call->script) ||
	    (!follows &&
		(call->only_reads ||
		    script_history_only_reads(history, call->script)));
}

/* Only the frontend can evict keys, or admit a write that drains a queue. */
static bool
has_full_database(const struct resp *resp)
{
	const struct usage_page *page = resp->tcp->front->usage.page;
	unsigned database = resp->client.database;

	return page->has_closed_quota && page->databases[database].is_limited &&
	    page->quotas[page->databases[database].quota].state != QUOTA_OPEN;
}

bool
script_sequencing_takes(const struct script_call *call, size_t bytes)
{
	return !call->runs_alone && !call->is_slow &&
	    !has_full_database(call->resp) &&
	    call->sequencer_defeats < SEQUENCER_DEFEATS_MAX &&
	    bytes + buffer_size(&call->request) <= SCRIPT_BATCH_BYTES_MAX;
}

bool
script_sequencing_should_reserve(const struct script_call *call)
{
	bool is_blocked = call->resp->tcp->front->has_reservations &&
	    script_sequencing_takes(call, 0);

	return call->defeats >=
	    (is_blocked ? BLOCKED_DEFEATS_MAX : DEFEATS_MAX);
}

enum script_fate
script_sequencing_take_fate(
    struct script_commits *commits, uint32_t set, struct slice commit)
{
	struct script_sequencing *sequencing = &commits->sequencing;
	struct slice fates = buffer_slice(&sequencing->fates);
	uint8_t flags = commit.size > 0 ? commit.data[0] : 0;
	uint32_t group = (flags & SCRIPT_SET_HAS_GROUP) != 0 ? set + 1 : 0;

	if ((flags & SCRIPT_SET_IS_CONTENDED) != 0)
		sequencing->contended_ms =
		    loop_now_ms(commits->front->loop) + CONTENDED_MS;
	return group < fates.size ? fates.data[group] : SCRIPT_FATE_UNKNOWN;
}

void
script_sequencing_fail(struct script_commits *commits,
    struct script_calls *calls, enum script_fate fate)
{
	struct script_sequencing *sequencing = &commits->sequencing;
	const struct write_result unknown = {.outcome = WRITE_UNKNOWN,
	    .status = sequencing->doubt.code,
	    .reason = sequencing->doubt.text};
	struct script_call *call;

	if (fate == SCRIPT_FATE_UNKNOWN) {
		script_calls_deliver(calls, &unknown);
		return;
	}
	if (fate == SCRIPT_FATE_NOT_RUN)
		sequencing->refused_ms =
		    loop_now_ms(commits->front->loop) + REFUSED_MS;
	TAILQ_FOREACH(call, calls, link) {
		call->defeats += fate == SCRIPT_FATE_FAILED;
		call->sequencer_defeats += fate == SCRIPT_FATE_FAILED;
	}
	commits->on_again(commits->context, calls);
}

/* A sequencer that has no outcome in time writes the batch as it was sent. */
static enum script_fate
fate_of(const struct write_result *result, bool is_first)
{
	if (result->outcome == WRITE_UNKNOWN)
		return SCRIPT_FATE_UNKNOWN;
	if (result->outcome == WRITE_EVALUATED &&
	    result->group.result == GROUP_APPLIED)
		return SCRIPT_FATE_APPLIED;
	return is_first &&
		(result->outcome == WRITE_NOT_APPLIED ||
		    script_batch_is_untouched(&result->group))
	    ? SCRIPT_FATE_NOT_RUN
	    : SCRIPT_FATE_FAILED;
}

/* Without the reply, the scripts may run again only if nothing was applied. */
static void
conclude(struct script_sequencing *sequencing)
{
	struct slice fates = buffer_slice(&sequencing->fates);
	struct slice reply = buffer_slice(&sequencing->reply);
	const struct script_call *call;
	struct slice refusals;
	struct error ignored;
	uint32_t count = 0;

	TAILQ_FOREACH(call, &sequencing->calls, link)
		count++;
	if (script_reply_check(reply, count, &refusals, &ignored) == STATUS_OK)
		script_commit_sequenced(
		    sequencing->commits, &sequencing->calls, reply, refusals);
	else
		script_sequencing_fail(sequencing->commits, &sequencing->calls,
		    memchr(fates.data, SCRIPT_FATE_APPLIED, fates.size) != NULL
			? SCRIPT_FATE_UNKNOWN
			: fates.data[0]);
	buffer_clear(&sequencing->fates, KEEP_BYTES_MAX);
	buffer_clear(&sequencing->reply, KEEP_BYTES_MAX);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct script_sequencing *sequencing =
	    (struct script_sequencing *)waiter;
	bool is_first = buffer_size(&sequencing->fates) == 0;
	enum script_fate fate = fate_of(result, is_first);
	struct slice reply;

	if (fate == SCRIPT_FATE_UNKNOWN)
		error_set(
		    &sequencing->doubt, result->status, "%s", result->reason);
	else if (is_first && fate == SCRIPT_FATE_APPLIED &&
	    script_batch_reply(&result->group, result->commands, &reply))
		buffer_append_slice(&sequencing->reply, reply);
	buffer_append_byte(&sequencing->fates, (uint8_t)fate);
	if (buffer_size(&sequencing->fates) < sequencing->group_count)
		return;
	script_commits_count_result(sequencing->commits);
	conclude(sequencing);
}

static bool
add_scripts(struct batch_builder *batch, const void *scripts)
{
	return script_batch_add(batch, *(const struct slice *)scripts);
}

static bool
add_placeholder(struct batch_builder *batch, const void *unused)
{
	return script_batch_add_placeholder(batch);
}

/*
 * Each session's scripts are in one set. A leader of release 0.7.0 runs no
 * batch that has placeholders.
 */
static size_t
count_placeholders(const struct front *front, size_t session_count)
{
	bool may_have_old_leader = front->reads != NULL &&
	    (view_reader_features(front->reader) & FEATURE_APPLY_V5) == 0;

	return session_count == 1 || may_have_old_leader ? 0 : session_count;
}

void
script_sequencing_send(struct script_commits *commits,
    struct script_calls *calls, struct slice scripts, size_t session_count)
{
	struct script_sequencing *sequencing = &commits->sequencing;
	/* A separate writer, so that other writes do not queue after them. */
	struct write_client *client =
	    write_client_sibling(commits->front->write_client);
	size_t wanted = 1 + count_placeholders(commits->front, session_count);
	struct error ignored;

	sequencing->waiter.on_result = on_result;
	sequencing->commits = commits;
	if (write_submit(client, add_scripts, &scripts, &sequencing->waiter,
		&ignored) != STATUS_OK) {
		script_sequencing_fail(commits, calls, SCRIPT_FATE_NOT_RUN);
		return;
	}
	TAILQ_CONCAT(&sequencing->calls, calls, link);
	error_set(&sequencing->doubt, STATUS_UNKNOWN,
	    "it was applied, but its reply is lost");
	sequencing->group_count = 1;
	while (sequencing->group_count < wanted &&
	    write_submit(client, add_placeholder, NULL, &sequencing->waiter,
		&ignored) == STATUS_OK)
		sequencing->group_count++;
	commits->due++;
	/* Keep the groups of the next scripts out of this batch. */
	write_client_turn(client);
}
