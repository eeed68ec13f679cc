/*
 * Not passed, of struct tracker:
 *   set up again  resp link
 *   of the requests in progress; the client gets a full invalidation instead
 *                 flushed_bytes is_at_hand is_long is_late asked answered
 */
#include "frontend/redis/tracking/tracker.h"

#include "common/handover/state_coder.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/redis/tracking/tracker_private.h"

void
trackers_code(struct trackers *trackers, struct state_coder *coder)
{
	const struct watcher_options options =
	    trackers_watcher_options(trackers);

	/* The successor repeats an unfinished group, which does no harm. */
	if (!state_flag(
		coder, trackers->count > 0 && trackers->watcher != NULL))
		return;
	trackers->has_gap = state_flag(coder, trackers->has_gap);
	if (!coder->is_decoding)
		(void)watcher_code(trackers->watcher, NULL, &options, coder);
	else if (state_require(coder, trackers->watcher == NULL))
		trackers_follow(
		    trackers, watcher_code(NULL, NULL, &options, coder));
}

static void
code_prefixes(struct tracker *tracker, struct state_coder *coder)
{
	const struct prefix_use *use = TAILQ_FIRST(&tracker->client.prefixes);
	size_t count = 0;
	size_t bytes = 0;

	while (state_flag(coder, use != NULL)) {
		struct slice prefix = state_bytes(coder,
		    use != NULL ? tracked_prefix_name(use) : SLICE_EMPTY,
		    TRACKER_PREFIX_BYTES_MAX - bytes);

		bytes += prefix.size;
		if (use != NULL)
			use = TAILQ_NEXT(use, of_client);
		else if (state_require(coder,
			     tracker->mode == TRACKER_PREFIXES &&
				 ++count <= TRACKER_PREFIXES_MAX))
			tracker_follow(tracker, prefix);
	}
}

/* The worker's watcher may be past the changes that the client lacks. */
static void
restore_late(struct tracker *tracker, struct state_coder *coder)
{
	struct trackers *trackers = tracker->resp->tcp->trackers;
	enum trackers_state state = trackers_await(trackers);

	trackers->has_gap |= state == TRACKERS_WAIT;
	if (state_require(coder, state != TRACKERS_FAIL))
		tracker_invalidate_all(tracker);
}

static void
code_tracker(struct tracker *tracker, struct state_coder *coder)
{
	const struct identity *identity = &tracker->resp->session->identity;
	struct trackers *trackers = tracker->resp->tcp->trackers;
	bool is_stale = buffer_size(&tracker->held) > 0 ||
	    (identity_is_limited(identity) &&
		tracker->rights != identity->changes);

	STATE_NUMBER(coder, tracker->mode, TRACKER_PREFIXES);
	tracker->is_noloop = state_flag(coder, tracker->is_noloop);
	tracker->is_caching = state_flag(coder, tracker->is_caching);
	STATE_NUMBER(coder, tracker->redirect, INT64_MAX);
	tracker->is_broken = state_flag(coder, tracker->is_broken);
	STATE_NUMBER(coder, tracker->begun_sequence, UINT64_MAX);
	is_stale = state_flag(coder, is_stale);
	code_prefixes(tracker, coder);
	tracked_keys_code(&trackers->table, &tracker->client, coder);
	if (!state_is_restoring(coder))
		return;
	if (!trackers->front->is_adopting || trackers->watcher == NULL)
		restore_late(tracker, coder);
	else
		/* Its redirect target may not have been decoded yet. */
		trackers->has_gap |= is_stale || identity->changes > 0;
}

void
tracker_code(struct resp *resp, struct state_coder *coder)
{
	if (state_flag(coder, resp->is_redirect_target) && coder->is_decoding)
		invalidation_targets_mark(
		    trackers_targets(resp->tcp->trackers), resp);
	resp->owes_all = state_flag(coder, resp->owes_all);
	if (coder->is_decoding && resp->owes_all)
		stream_tell_drained(resp->session->stream);
	if (!state_flag(coder, resp->tracker != NULL))
		return;
	if (state_require(coder, !resp->client.is_sentinel))
		tracker_begin(resp, TRACKER_ALL, false, 0);
	if (resp->tracker != NULL)
		code_tracker(resp->tracker, coder);
}
