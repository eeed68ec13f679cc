#include "replicator/writes/ticks.h"

#include "common/base/mem.h"
#include "common/engine/command/bundle.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "replicator/node/replicator.h"
#include "replicator/writes/deadlines.h"
#include "replicator/writes/proposals.h"

struct ticks {
	const struct clock *clock;
	struct replicator *replicator;
	struct proposals *proposals;
	struct bundle bundle; /* kept for its memory */
	struct loop_timer *timer;
	uint64_t timer_ms; /* when it fires; UINT64_MAX: it is stopped */
	struct deadlines deadlines;
};

static void
await_deadline(struct ticks *ticks, uint64_t now_ms)
{
	uint64_t next_ms = deadlines_next_ms(&ticks->deadlines);

	if (next_ms == ticks->timer_ms)
		return;
	ticks->timer_ms = next_ms;
	if (next_ms == UINT64_MAX)
		loop_timer_stop(ticks->timer);
	else
		loop_timer_start(
		    ticks->timer, next_ms > now_ms ? next_ms - now_ms : 0);
}

static void
on_deadline(void *context)
{
	struct ticks *ticks = context;
	uint64_t now_ms = clock_monotonic_ms(ticks->clock);

	if (proposals_last_ms(ticks->proposals) < ticks->timer_ms)
		ticks_propose(ticks);
	deadlines_pass(&ticks->deadlines, now_ms);
	ticks->timer_ms = UINT64_MAX;
	await_deadline(ticks, now_ms);
}

struct ticks *
ticks_create(struct loop *loop, const struct clock *clock,
    struct replicator *replicator, struct proposals *proposals)
{
	struct ticks *ticks = mem_new(sizeof(*ticks));

	ticks->clock = clock;
	ticks->replicator = replicator;
	ticks->proposals = proposals;
	ticks->timer = loop_timer_create(loop, on_deadline, ticks);
	ticks->timer_ms = UINT64_MAX;
	return ticks;
}

void
ticks_close(struct ticks *ticks)
{
	loop_timer_close(ticks->timer);
	bundle_deinit(&ticks->bundle);
	mem_free(ticks);
}

void
ticks_note_batch(struct ticks *ticks, const struct batch *batch)
{
	uint64_t now_ms;

	if (!deadlines_may_be_in(batch))
		return;
	now_ms = clock_monotonic_ms(ticks->clock);
	deadlines_note(
	    &ticks->deadlines, batch, now_ms, clock_wall_ms(ticks->clock));
	await_deadline(ticks, now_ms);
}

void
ticks_note_bundle(struct ticks *ticks, uint64_t term, struct slice bundle)
{
	struct replicator_status status;
	struct error ignored;

	replicator_status(ticks->replicator, &status);
	if ((status.role == REPLICATOR_LEADER && status.term == term) ||
	    bundle_decode(bundle, &ticks->bundle, &ignored) != STATUS_OK)
		return;
	for (uint32_t i = 0; i < ticks->bundle.batch_count; i++)
		ticks_note_batch(ticks, &ticks->bundle.batches[i]);
}

void
ticks_propose(struct ticks *ticks)
{
	struct replicator_status status;

	replicator_status(ticks->replicator, &status);
	if (status.role != REPLICATOR_LEADER ||
	    !proposals_may_begin(ticks->proposals))
		return;
	(void)proposals_begin(ticks->proposals);
	proposals_submit(ticks->proposals);
}
