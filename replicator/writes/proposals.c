#include "replicator/writes/proposals.h"

#include <inttypes.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "common/engine/command/stamp.h"
#include "common/engine/command/write_history.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "replicator/node/replicator.h"

/* Memory that an idle one keeps. */
#define KEEP_BYTES_MAX ((size_t)256 << 10)

_Static_assert(PROPOSALS_MAX <= REPLICATOR_PROPOSE_MAX, "all at once");

struct proposal {
	struct proposals *proposals;
	struct bundle_builder builder;
	struct submission submission;
	uint64_t submitted_ns;
	bool is_used;
};

struct proposals {
	struct proposals_options options;
	struct stamp stamp;
	bool has_begun; /* the stamp, with a time that can be relied on */
	uint64_t last_ms;
	size_t count;
	struct proposal *open[PROPOSALS_MAX]; /* oldest first */
	size_t open_count;
	struct proposal all[PROPOSALS_MAX];
	uint64_t open_index; /* in the log, of the newest open proposal */
	struct write_history history;
	uint64_t history_term;
};

static uint64_t
now_ms(const struct proposals *proposals)
{
	return clock_monotonic_ms(proposals->options.clock);
}

struct proposals *
proposals_create(const struct proposals_options *options)
{
	struct proposals *proposals = mem_new(sizeof(*proposals));

	proposals->options = *options;
	proposals->stamp = stamp_start(options->clock_ms, 0, now_ms(proposals));
	for (size_t i = 0; i < PROPOSALS_MAX; i++)
		proposals->all[i].proposals = proposals;
	return proposals;
}

void
proposals_follow(struct proposals *proposals, uint64_t stamp_ms)
{
	stamp_follow(&proposals->stamp, stamp_ms, now_ms(proposals));
}

/*
 * The first time is believed as it is, and a clock may be off since the node
 * was started.
 */
bool
proposals_may_begin(struct proposals *proposals)
{
	uint64_t wall_ms;

	if (proposals->count == PROPOSALS_MAX)
		return false;
	if (!proposals->has_begun &&
	    replicator_wall_ms(proposals->options.replicator, &wall_ms)) {
		proposals->stamp = stamp_start(
		    proposals->stamp.last_ms, wall_ms, now_ms(proposals));
		proposals->has_begun = true;
	}
	return proposals->has_begun;
}

size_t
proposals_count(const struct proposals *proposals)
{
	return proposals->count;
}

/* In other terms, the log may have got writes that the history lacks. */
static void
follow_log(struct proposals *proposals)
{
	struct replicator_status status;

	replicator_status(proposals->options.replicator, &status);
	if (status.term != proposals->history_term)
		write_history_reset(
		    &proposals->history, true, status.last_index);
	proposals->history_term =
	    status.role == REPLICATOR_LEADER ? status.term : 0;
	proposals->open_index = status.last_index + proposals->open_count;
}

struct proposal *
proposals_begin(struct proposals *proposals)
{
	struct proposal *proposal = proposals->all;

	CHECK(proposals->has_begun && proposals->count < PROPOSALS_MAX);
	while (proposal->is_used)
		proposal++;
	if (proposal->builder.buffer.capacity > KEEP_BYTES_MAX)
		bundle_builder_deinit(&proposal->builder);
	bundle_builder_reset(&proposal->builder);
	proposal->is_used = true;
	proposals->count++;
	proposals->open[proposals->open_count++] = proposal;
	follow_log(proposals);
	return proposal;
}

bool
proposal_append(
    struct proposal *proposal, struct slice batch, bool has_range_check)
{
	struct proposals *proposals = proposal->proposals;
	struct bundle_builder *builder = &proposal->builder;
	struct batch decoded;
	struct error err;

	if (!bundle_builder_add(builder, batch))
		return false;
	if (UNLIKELY(write_history_advance(
		&proposals->history, proposals->open_index, has_range_check))) {
		CHECK(batch_decode(batch, &decoded, &err) == STATUS_OK);
		write_history_add(&proposals->history, &decoded,
		    builder->buffer.data + builder->buffer.end - batch.size);
	}
	return true;
}

bool
proposal_add(
    struct proposal *proposal, struct slice batch, bool has_range_check)
{
	const struct bundle_builder *builder = &proposal->builder;

	return (builder->batch_count == 0 ||
		   bundle_builder_bytes(builder) + batch.size <=
		       PROPOSAL_BYTES_AIM) &&
	    proposal_append(proposal, batch, has_range_check);
}

static void
end(struct proposal *proposal, enum status status)
{
	struct proposals *proposals = proposal->proposals;

	proposals->options.on_done(
	    proposals->options.context, proposal, status);
	proposal->is_used = false;
	proposals->count--;
}

static void
on_done(void *context, enum status status, uint64_t index)
{
	struct proposal *proposal = context;

	if (status == STATUS_OK)
		metrics_observe(METRIC_COMMIT_SECONDS, 0, 0,
		    clock_monotonic_ns(proposal->proposals->options.clock) -
			proposal->submitted_ns);
	end(proposal, status);
}

static void
log_leap(int64_t leap_ms)
{
	if (leap_ms != 0)
		log_event(LOG_WARN, "clock_leap",
		    "ms=%" PRId64 " text=\"the clocks of most nodes have %s\"",
		    leap_ms,
		    leap_ms > 0 ? "jumped ahead, and the store clock follows"
				: "been set back: the store clock runs an "
				  "eighth slower until they catch up");
}

static struct submission *
finish(struct proposal *proposal)
{
	struct proposals *proposals = proposal->proposals;
	uint64_t stamp_ms;
	uint64_t wall_ms;

	/* With fewer clocks than before, time goes on without them. */
	if (!replicator_wall_ms(proposals->options.replicator, &wall_ms))
		wall_ms = 0;
	proposals->last_ms = now_ms(proposals);
	stamp_ms = stamp_next(&proposals->stamp, wall_ms, proposals->last_ms);
	log_leap(stamp_take_leap(&proposals->stamp));
	proposal->submitted_ns = clock_monotonic_ns(proposals->options.clock);
	proposal->submission = (struct submission){
	    .entry = bundle_builder_finish(&proposal->builder, stamp_ms),
	    .on_done = on_done,
	    .context = proposal,
	};
	return &proposal->submission;
}

void
proposals_submit(struct proposals *proposals)
{
	struct submission *submissions[PROPOSALS_MAX];
	size_t count = proposals->open_count;
	enum status status;

	if (count == 0)
		return;
	proposals->open_count = 0;
	for (size_t i = 0; i < count; i++)
		submissions[i] = finish(proposals->open[i]);
	status = replicator_propose(
	    proposals->options.replicator, submissions, count);
	for (size_t i = 0; status != STATUS_OK && i < count; i++)
		end(proposals->open[i], status);
}

uint64_t
proposals_last_ms(const struct proposals *proposals)
{
	return proposals->last_ms;
}

void
proposals_close(struct proposals *proposals)
{
	if (proposals == NULL)
		return;
	for (size_t i = 0; i < PROPOSALS_MAX; i++)
		bundle_builder_deinit(&proposals->all[i].builder);
	write_history_deinit(&proposals->history);
	mem_free(proposals);
}
