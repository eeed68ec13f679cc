#include "storaged/clock/downtime_watch.h"

#define SUSPENSION_MS 2000u

void
downtime_watch_init(
    struct downtime_watch *watch, uint64_t written_ms, uint64_t now_ms)
{
	*watch = (struct downtime_watch){
	    .downtime = {.from_ms = written_ms, .until_ms = now_ms},
	    .started_ms = now_ms,
	    .ticked_ms = now_ms};
}

void
downtime_watch_note_batch(struct downtime_watch *watch, uint64_t stamp_ms)
{
	if (stamp_ms < watch->started_ms && stamp_ms > watch->downtime.from_ms)
		watch->downtime.from_ms = stamp_ms;
}

void
downtime_watch_tick(struct downtime_watch *watch, uint64_t now_ms)
{
	if (now_ms >= watch->ticked_ms + SUSPENSION_MS) {
		/* A machine that has just woken often stalls again. */
		if (watch->ticked_ms >=
		    watch->downtime.until_ms + SUSPENSION_MS)
			watch->downtime.from_ms = watch->ticked_ms;
		watch->downtime.until_ms = now_ms;
	}
	watch->ticked_ms = now_ms;
}
