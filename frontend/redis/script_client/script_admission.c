#include "frontend/redis/script_client/script_admission.h"

#include <jansson.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/command/follow_up.h"
#include "common/engine/command/growth.h"
#include "common/loop/loop.h"
#include "frontend/core/session/drain_credit.h"
#include "frontend/core/session/write_pacing.h"
#include "common/engine/reader/write_status.h"
#include "frontend/core/worker/front.h"
#include "frontend/redis/server/resp_state.h"

/* Sidekiq adds this member to the JSON of a job when it fails. */
#define RETRY_MEMBER "retry_count"
#define RETRY_MEMBER_TEXT "\"" RETRY_MEMBER "\":"

/* Parsing more would hold up the other clients. */
#define PARSED_BYTES_MAX (1u << 20)

/*
 * The same name among a job's arguments does not count. In a job that is too
 * large to parse it does, because a refusal would lose the job.
 */
static bool
is_failed_job(struct slice word)
{
	json_t *job;
	bool is_failed;

	if (memmem(word.data, word.size, RETRY_MEMBER_TEXT,
		strlen(RETRY_MEMBER_TEXT)) == NULL)
		return false;
	if (word.size > PARSED_BYTES_MAX)
		return true;
	job = json_loadb((const char *)word.data, word.size,
	    JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
	is_failed = json_object_get(job, RETRY_MEMBER) != NULL;
	json_decref(job);
	return is_failed;
}

static bool
has_failed_job(struct slice bytes)
{
	struct script_request request;
	struct slice word;
	uint32_t count;

	CHECK(script_request_next(&bytes, &request));
	while (request.is_multi && u32_take(&request.text, &count))
		while (count-- > 0 && sized_take(&request.text, &word))
			if (is_failed_job(word))
				return true;
	return false;
}

/* Returns false unless there is one call, and its worker has measured it. */
static bool
find_drain_write(const struct script_calls *calls, struct batch_cursor commands,
    struct drain_write *out)
{
	struct script_call *call = TAILQ_FIRST(calls);

	*out = (struct drain_write){.commands = commands,
	    .request = buffer_slice(&call->request),
	    .taken_bytes = &call->resp->scripts.taken_bytes,
	    .is_paid = &call->is_paid};
	if (TAILQ_NEXT(call, link) != NULL ||
	    !script_change_find(buffer_slice(&call->notes), &out->change))
		return false;
	out->has_failed_job =
	    out->change.shape == SHAPE_MEMBER && has_failed_job(out->request);
	return true;
}

enum admission
script_admission_check(const struct script_calls *calls,
    struct batch_cursor commands, struct error *err)
{
	const struct script_call *first = TAILQ_FIRST(calls);
	struct front *front = first->resp->tcp->front;
	struct drain_write write;
	enum admission admission;

	if (!front->usage.page->has_limits)
		return WRITE_ADMITTED;
	/* The reader must be as new as the snapshot of the scripts. */
	front->is_fresh = false;
	admission = write_quota_admit(front->write_quota, commands,
	    TAILQ_NEXT(first, link) == NULL ? ORIGIN_SCRIPT : ORIGIN_SCRIPTS,
	    err);
	if (admission == WRITE_REFUSED && err->code == STATUS_OVER_QUOTA &&
	    find_drain_write(calls, commands, &write))
		return write_quota_admit_evaluated(
		    front->write_quota, &write, err);
	return admission;
}

void
script_admission_count(
    const struct script_calls *calls, struct batch_cursor commands)
{
	struct front *front = TAILQ_FIRST(calls)->resp->tcp->front;
	const struct script_call *call;
	struct backlog_weights weights;
	unsigned count = 0;

	if (!write_pacing_is_active(front))
		return;
	TAILQ_FOREACH(call, calls, link)
		count++;
	write_pacing_weigh(front, commands, count, &weights);
	TAILQ_FOREACH(call, calls, link)
		write_pacing_count_script(call->resp->session, &weights);
}

static bool
mark_follow_up(const struct script_call *call, struct batch_builder *out)
{
	struct script_change change;
	uint64_t bytes;

	if (LIKELY(!call->is_paid) ||
	    !call->resp->tcp->front->usage.page->has_closed_quota ||
	    !script_change_find(buffer_slice(&call->notes), &change))
		return true;
	bytes = u64_excess(change.grown_bytes, change.freed_bytes);
	return follow_up_add(out,
	    (struct follow_up){
		change.database, (uint32_t)u64_min(bytes, UINT32_MAX)});
}

bool
script_admission_mark(const struct script_calls *calls,
    const struct batch *commit, struct batch_builder *out)
{
	const struct command marker = growth_removal_marker();
	struct batch_cursor commands = batch_cursor_at_start(commit);
	struct front *front = TAILQ_FIRST(calls)->resp->tcp->front;
	struct drain_write write;

	if (!mark_follow_up(TAILQ_FIRST(calls), out))
		return false;
	return LIKELY(!write_status_is_short(
		   front->write_status, loop_now_ms(front->loop))) ||
	    !write_quota_needs_marker(front->write_quota, commands,
		find_drain_write(calls, commands, &write) ? &write : NULL) ||
	    batch_builder_add(out, &marker);
}

bool
script_admission_may_retry(const struct script_call *call, enum status cause)
{
	struct script_change change;

	/* The database or the disk may have become full after the call ran. */
	return cause == STATUS_OVER_QUOTA ||
	    (cause == STATUS_NO_SPACE &&
		!script_change_find(buffer_slice(&call->notes), &change));
}
