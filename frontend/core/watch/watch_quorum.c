#include "frontend/core/watch/watch_quorum.h"

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/loop/loop.h"
#include "frontend/core/worker/front.h"

/* A failover takes about a second, and should end no watch. */
#define LOST_MS failure_timeout(SILENCE_OF_MEMBER, 5000)

static void
note_grant(struct watch_quorum *quorum)
{
	quorum->granted = quorum->started;
	watch_quorum_reset(quorum);
}

static void
start_barrier(struct watch_quorum *quorum)
{
	struct read_wish wish = {.consistency = CONSISTENCY_LEASE};
	struct reads *reads = quorum->front->reads;
	struct error ignored;

	if (quorum->permit.state == READ_ASKED)
		return;
	wish.end = wish.arrived = ++quorum->started;
	if (reads == NULL ||
	    reads_judge(reads, &quorum->permit, &wish, &ignored) == READ_GOES)
		note_grant(quorum);
}

static void
on_settled(struct read_permit *permit)
{
	struct watch_quorum *quorum = (struct watch_quorum *)permit;
	uint64_t before = quorum->granted;

	/* The next tick retries a refused barrier. */
	if (permit->state != READ_GRANTED)
		return;
	note_grant(quorum);
	if (quorum->requested > quorum->granted)
		start_barrier(quorum);
	if (quorum->requested > before)
		quorum->on_granted(quorum->context);
}

void
watch_quorum_init(struct watch_quorum *quorum, struct front *front,
    void (*on_granted)(void *context), void *context)
{
	*quorum = (struct watch_quorum){.permit.on_settled = on_settled,
	    .front = front,
	    .on_granted = on_granted,
	    .context = context};
}

void
watch_quorum_deinit(struct watch_quorum *quorum)
{
	reads_release(quorum->front->reads, &quorum->permit);
}

void
watch_quorum_tick(struct watch_quorum *quorum)
{
	uint64_t now_ms = loop_now_ms(quorum->front->loop);

	/* A pause of this process is no failure of the cluster. */
	if (quorum->granted < quorum->started)
		quorum->unconfirmed_ms +=
		    u64_min(now_ms - quorum->ticked_ms, WATCH_TICK_MS);
	quorum->ticked_ms = now_ms;
	start_barrier(quorum);
}

uint64_t
watch_quorum_request(struct watch_quorum *quorum)
{
	quorum->requested = quorum->started + 1;
	start_barrier(quorum);
	return quorum->requested;
}

bool
watch_quorum_is_lost(const struct watch_quorum *quorum)
{
	/* A granted barrier is newer than the replicator's flag. */
	if (quorum->unconfirmed_ms < WATCH_TICK_MS)
		return false;
	return quorum->unconfirmed_ms >= LOST_MS ||
	    reads_is_isolated(quorum->front->reads);
}
