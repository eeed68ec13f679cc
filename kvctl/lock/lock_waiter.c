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

void
lock_waiter_init(struct lock_waiter *waiter, const struct kvctl *kvctl)
{
	*waiter = (struct lock_waiter){.kvctl = kvctl};
}

void
lock_waiter_deinit(struct lock_waiter *waiter)
{
	if (waiter->reader.nodes == NULL)
		return;
	event_reader_deinit(&waiter->reader);
	failover_deinit(&waiter->nodes);
}

static uint64_t
expiry_ms(uint64_t remaining_ms)
{
	return remaining_ms != 0 ? moment_ms() + remaining_ms : UINT64_MAX;
}

void
lock_waiter_follow(
    struct lock_waiter *waiter, struct slice key, uint64_t remaining_ms)
{
	const struct kvctl *kvctl = waiter->kvctl;
	const struct failover *nodes = node_client_nodes(kvctl);

	waiter->free_ms = expiry_ms(remaining_ms);
	waiter->first_event_ms = moment_ms() + WATCH_TIMEOUT_MS;
	waiter->is_refused = false;
	if (slice_equal(key, buffer_slice(&waiter->reader.prefix)))
		return;
	/* A watch ends only with its connection. */
	lock_waiter_deinit(waiter);
	failover_init_like(&waiter->nodes, nodes);
	/* That endpoint has just replied. An earlier one may hang. */
	waiter->nodes.endpoint_index = nodes->endpoint_index;
	waiter->nodes.options.timeout_ms =
	    u64_min(kvctl->timeout_ms, WATCH_TIMEOUT_MS);
	event_reader_init(&waiter->reader, &waiter->nodes, key, SLICE_EMPTY);
	waiter->reader.database = kvctl->database;
	waiter->reader.flags =
	    FRAME_KEYS_ONLY | FRAME_ONE_KEY | FRAME_INITIAL_KEYS;
}

static void
apply_event(struct lock_waiter *waiter, const struct frame_event *event)
{
	switch (event->kind) {
	case FRAME_EVENT_PLACE:
		break;
	case FRAME_EVENT_RESET:
		waiter->is_loading = true;
		break;
	case FRAME_EVENT_SYNCED:
		if (waiter->is_loading)
			waiter->free_ms = 0;
		break;
	case FRAME_EVENT_PUT:
		waiter->is_loading = false;
		waiter->free_ms = expiry_ms(event->ttl_ms);
		break;
	default:
		waiter->free_ms = 0;
	}
}

/*
 * Returns OK at free_ms, which events move. So events that have already arrived
 * are taken first: a later one may show the next holder.
 */
static enum status
follow_events(struct lock_waiter *waiter, uint64_t until_ms, struct error *err)
{
	struct frame_failure ignored;
	struct frame_event event;

	do {
		enum status status = event_reader_next(&waiter->reader,
		    u64_min(waiter->free_ms, until_ms) * 1000000, &event,
		    &ignored, err);

		if (status == STATUS_TIMEOUT &&
		    buffer_size(&waiter->reader.place) == 0 &&
		    moment_ms() >= waiter->first_event_ms)
			return error_set(
			    err, status, "the node reports no changes");
		if (status != STATUS_OK)
			return status == STATUS_TIMEOUT ? STATUS_OK : status;
		apply_event(waiter, &event);
	} while (moment_ms() < until_ms);
	return STATUS_OK;
}

bool
lock_waiter_wait(struct lock_waiter *waiter, uint64_t until_ms)
{
	struct error err;

	if (waiter->is_refused) {
		sleep_ms(u64_excess(
		    u64_min(waiter->free_ms, until_ms), moment_ms()));
	} else if (follow_events(waiter, until_ms, &err) != STATUS_OK) {
		if (!waiter->has_failed)
			kvctl_note("polling the lock while it cannot be "
				   "watched: %s",
			    err.text);
		waiter->has_failed = waiter->is_refused = true;
		waiter->free_ms =
		    u64_min(waiter->free_ms, moment_ms() + POLL_MS);
	}
	return moment_ms() >= waiter->free_ms;
}
