#include "kvctl/lock/lock_waiter.h"

#include "common/base/arithmetic.h"
#include "common/client/moment.h"
#include "common/os/sleep.h"
#include "common/protocols/binary/frame_format.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/node_client.h"

#define POLL_MS 1000

/* Outlasts an election. A watch that cannot begin delays an attempt by this. */
#define WATCH_TIMEOUT_MS 3000

/* Keeps a deadline in nanoseconds from overflowing. */
#define WAIT_MS_MAX (24 * 3600 * 1000)

void
lock_waiter_init(struct lock_waiter *waiter, const struct kvctl *kvctl)
{
	*waiter = (struct lock_waiter){0};
	failover_init_like(&waiter->nodes, node_client_nodes(kvctl));
	event_reader_init(
	    &waiter->reader, &waiter->nodes, kvctl_key(kvctl), SLICE_EMPTY);
	waiter->nodes.options.timeout_ms =
	    u64_min(kvctl->timeout_ms, WATCH_TIMEOUT_MS);
	waiter->reader.database = kvctl->database;
	waiter->reader.flags = FRAME_KEYS_ONLY | FRAME_ONE_KEY;
}

void
lock_waiter_deinit(struct lock_waiter *waiter)
{
	event_reader_deinit(&waiter->reader);
	failover_deinit(&waiter->nodes);
}

static uint64_t
expiry_ms(uint64_t remaining_ms)
{
	return moment_ms() +
	    (remaining_ms != 0 ? u64_min(remaining_ms, WAIT_MS_MAX)
			       : WAIT_MS_MAX);
}

/* The caller must then try again: a release may have preceded the watch. */
static enum status
begin_watch(struct lock_waiter *waiter, uint64_t until_ms, struct error *err)
{
	uint64_t due_ms = moment_ms() + WATCH_TIMEOUT_MS;
	struct frame_failure ignored;
	struct frame_event event;
	enum status status = event_reader_next(&waiter->reader,
	    u64_min(due_ms, until_ms) * 1000000, &event, &ignored, err);

	if (status != STATUS_TIMEOUT)
		return status;
	return until_ms <= due_ms
	    ? STATUS_OK
	    : error_set(err, status, "the node reports no changes");
}

/*
 * Returns OK at *free_ms, which events move. So events that have already
 * arrived are taken first: a later one may show the next holder.
 */
static enum status
follow_events(struct lock_waiter *waiter, uint64_t *free_ms, uint64_t until_ms,
    struct error *err)
{
	struct frame_failure ignored;
	struct frame_event event;
	enum status status;

	do {
		status = event_reader_next(&waiter->reader,
		    u64_min(*free_ms, until_ms) * 1000000, &event, &ignored,
		    err);
		if (status != STATUS_OK)
			return status == STATUS_TIMEOUT ? STATUS_OK : status;
		/* After a gap, only a read can show whether the key exists. */
		if (event.kind == FRAME_EVENT_GAP)
			*free_ms = moment_ms();
		else if (event.kind == FRAME_EVENT_PUT)
			*free_ms = expiry_ms(event.ttl_ms);
		else if (event.kind != FRAME_EVENT_PLACE)
			*free_ms = 0;
	} while (moment_ms() < until_ms);
	return STATUS_OK;
}

bool
lock_waiter_wait(
    struct lock_waiter *waiter, uint64_t remaining_ms, uint64_t until_ms)
{
	uint64_t free_ms = expiry_ms(remaining_ms);
	struct error err;
	enum status status = buffer_size(&waiter->reader.place) == 0
	    ? begin_watch(waiter, u64_min(free_ms, until_ms), &err)
	    : follow_events(waiter, &free_ms, until_ms, &err);

	if (status == STATUS_OK)
		return free_ms == 0;
	if (!waiter->has_failed)
		kvctl_note("polling the lock while it cannot be "
			   "watched: %s",
		    err.text);
	waiter->has_failed = true;
	sleep_ms(u64_min(
	    POLL_MS, u64_excess(u64_min(free_ms, until_ms), moment_ms())));
	return false;
}
