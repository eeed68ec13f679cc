#include "frontend/core/store/reads.h"

#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_client.h"
#include "common/ipc/lease_page.h"
#include "common/ipc/message.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "frontend/write_client/gather.h"

/* How often waiting local reads check whether they can be answered. */
#define LOCAL_POLL_MS 20

/* How often reads that end on an isolated node check for that. */
#define ISOLATION_POLL_MS 100

struct reads {
	struct loop *loop;
	struct reads_options options;
	struct ipc_client *client;
	struct lease_page *lease_page; /* NULL until there is one */
	struct loop_task work; /* asks, at the end of a turn */
	struct loop_timer *due;
	struct loop_timer *local_poll;
	struct loop_timer *isolation_poll;
	/* Oldest first, and so in the order in which they are due. */
	TAILQ_HEAD(, read_permit) waiting;
	size_t waiting_count;
	struct gather gather;
	struct loop_timer *gathered; /* the next question has waited enough */
	uint64_t last_number;
	uint64_t grant_count; /* of permits that had to wait */
	/* The question under way is for those up to this number; 0: none is. */
	uint64_t asked_number;
};

/* Answers */

/* Whoever is told may ask again, which is for the next question. */
static void
settle(struct reads *reads, struct read_permit *permit, enum status status,
    uint64_t index)
{
	TAILQ_REMOVE(&reads->waiting, permit, link);
	reads->waiting_count--;
	reads->grant_count += status == STATUS_OK;
	permit->state = status == STATUS_OK ? READ_GRANTED : READ_REFUSED;
	permit->refusal = status;
	permit->index = index;
	permit->on_settled(permit);
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct reads *reads = context;
	uint64_t asked_number = reads->asked_number;
	struct read_permit *first;
	uint64_t index = 0;

	if (status == STATUS_OK && !u64_take(&payload, &index))
		status = STATUS_TIMEOUT;
	reads->asked_number = 0;
	while ((first = TAILQ_FIRST(&reads->waiting)) != NULL &&
	    first->number <= asked_number)
		settle(reads, first, status, index);
	gather_answered(&reads->gather, reads->waiting_count,
	    clock_monotonic_ns(&clock_system));
	loop_defer(reads->loop, &reads->work);
}

static void
on_due(void *context)
{
	struct reads *reads = context;
	uint64_t now_ms = loop_now_ms(reads->loop);
	struct read_permit *first;

	while ((first = TAILQ_FIRST(&reads->waiting)) != NULL &&
	    first->due_ms <= now_ms)
		settle(reads, first,
		    first->index == 0 ? STATUS_NOT_LEADER : STATUS_TIMEOUT, 0);
	if (first != NULL)
		loop_timer_start(reads->due, first->due_ms - now_ms);
}

/* Questions */

/* The greater one sees more, and 0 all: see READ in common/ipc. */
static uint64_t
wanted_index(const struct read_permit *permit)
{
	return permit->index == 0 && permit->consistency == CONSISTENCY_LEASE
	    ? IPC_READ_BY_LEASE
	    : permit->index;
}

static void
on_gathered(void *context)
{
	struct reads *reads = context;

	loop_defer(reads->loop, &reads->work);
}

/* Whether the next question is to wait for those who will ask again. */
static bool
gathers_more(struct reads *reads, uint64_t now_ns)
{
	uint64_t delay_ns =
	    gather_delay(&reads->gather, reads->waiting_count, now_ns);

	if (delay_ns == 0)
		loop_timer_stop(reads->gathered);
	else if (!loop_timer_is_running(reads->gathered))
		loop_timer_start_ns(reads->gathered, delay_ns);
	return delay_ns > 0;
}

static void
work_run(void *context)
{
	struct reads *reads = context;
	const struct read_permit *permit = TAILQ_FIRST(&reads->waiting);
	uint64_t now_ns = clock_monotonic_ns(&clock_system);
	uint64_t index;
	uint8_t question[8];

	if (permit == NULL || !ipc_client_is_ready(reads->client) ||
	    gathers_more(reads, now_ns))
		return;
	gather_sent(&reads->gather, reads->waiting_count, now_ns);
	index = wanted_index(permit);
	TAILQ_FOREACH(permit, &reads->waiting, link) {
		uint64_t wanted = wanted_index(permit);

		if (wanted == 0 || (index != 0 && wanted > index))
			index = wanted;
	}
	reads->asked_number = reads->last_number;
	u64_store(question, index);
	ipc_client_send(
	    reads->client, IPC_READ, slice_of(question, sizeof(question)));
}

static void
on_ready(void *context, uint64_t incarnation)
{
	struct reads *reads = context;

	loop_defer(reads->loop, &reads->work);
}

static void
on_lost(void *context)
{
	struct reads *reads = context;

	/* They are asked for again: a later question is as good. */
	reads->asked_number = 0;
}

static void
ask(struct reads *reads, struct read_permit *permit, uint64_t index)
{
	permit->state = READ_ASKED;
	permit->number = ++reads->last_number;
	permit->index = index;
	permit->due_ms = loop_now_ms(reads->loop) + reads->options.wait_ms;
	TAILQ_INSERT_TAIL(&reads->waiting, permit, link);
	reads->waiting_count++;
	loop_defer(reads->loop, &reads->work);
	/* It is left running, since most are answered before it comes. */
	if (!loop_timer_is_running(reads->due))
		loop_timer_start(reads->due, reads->options.wait_ms);
	if (permit->consistency == CONSISTENCY_LOCAL &&
	    !loop_timer_is_running(reads->local_poll))
		loop_timer_start(reads->local_poll, LOCAL_POLL_MS);
	if (permit->ends_if_isolated &&
	    !loop_timer_is_running(reads->isolation_poll))
		loop_timer_start(reads->isolation_poll, ISOLATION_POLL_MS);
}

/* Judging */

static const struct lease_page *
page_of(struct reads *reads)
{
	struct error ignored;

	if (reads->lease_page == NULL)
		(void)!lease_page_open(reads->options.runtime_directory,
		    &reads->lease_page, &ignored);
	return reads->lease_page;
}

/* What such a read must see, as far as that is known here; 0: it is not. */
static uint64_t
known_index(struct reads *reads, enum consistency consistency)
{
	const struct lease_page *lease_page;

	if (consistency == CONSISTENCY_QUORUM)
		return 0;
	lease_page = page_of(reads);
	if (lease_page == NULL)
		return 0;
	return consistency == CONSISTENCY_LOCAL
	    ? lease_page_settled_index(lease_page)
	    : lease_page_leased_index(lease_page, reads->options.clock);
}

static bool
is_applied(struct reads *reads, uint64_t index)
{
	struct error ignored;

	/* One that cannot be read says so when it is. */
	return index <= view_reader_applied_index(reads->options.reader) ||
	    (view_reader_refresh(reads->options.reader, &ignored) ==
		    STATUS_OK &&
		index <= view_reader_applied_index(reads->options.reader));
}

static struct read_permit *
find_local(struct reads *reads)
{
	struct read_permit *permit;

	TAILQ_FOREACH(permit, &reads->waiting, link)
		if (permit->consistency == CONSISTENCY_LOCAL)
			break;
	return permit;
}

/*
 * A local read shares the replicator request with reads that need a majority.
 * It must not wait for that reply, or fail with it, once the store is ready.
 */
static void
on_local_poll(void *context)
{
	struct reads *reads = context;
	uint64_t index = known_index(reads, CONSISTENCY_LOCAL);
	struct read_permit *permit;

	if (index != 0 && is_applied(reads, index))
		while ((permit = find_local(reads)) != NULL)
			settle(reads, permit, STATUS_OK, index);
	else if (find_local(reads) != NULL)
		loop_timer_start(reads->local_poll, LOCAL_POLL_MS);
}

static struct read_permit *
find_ending_if_isolated(struct reads *reads)
{
	struct read_permit *permit;

	TAILQ_FOREACH(permit, &reads->waiting, link)
		if (permit->ends_if_isolated)
			break;
	return permit;
}

static void
on_isolation_poll(void *context)
{
	struct reads *reads = context;
	struct read_permit *permit;

	while ((permit = find_ending_if_isolated(reads)) != NULL &&
	    reads_is_isolated(reads))
		settle(reads, permit, STATUS_NOT_LEADER, 0);
	if (permit != NULL)
		loop_timer_start(reads->isolation_poll, ISOLATION_POLL_MS);
}

/* Grants or refuses it at once, or asks for it. */
static void
begin(struct reads *reads, struct read_permit *permit,
    enum consistency consistency, const struct read_wish *wish)
{
	uint64_t index = known_index(reads, consistency);

	permit->consistency = consistency;
	permit->arrived = wish->arrived;
	permit->ends_if_isolated = wish->ends_if_isolated;
	if (wish->ends_if_isolated && index == 0 && reads_is_isolated(reads)) {
		permit->state = READ_REFUSED;
		permit->refusal = STATUS_NOT_LEADER;
		permit->index = 0;
		return;
	}
	if (index == 0 || !is_applied(reads, index)) {
		ask(reads, permit, index);
		return;
	}
	permit->state = READ_GRANTED;
	permit->index = index;
}

static enum read_verdict
refuse(const struct read_permit *permit, struct error *err)
{
	if (permit->consistency == CONSISTENCY_LOCAL &&
	    permit->refusal == STATUS_NOT_LEADER) {
		(void)error_set(err, permit->refusal,
		    "this node cannot determine which of its data is "
		    "committed: it has found no leader since it started, or it "
		    "is not a member");
		return READ_FAILS;
	}
	(void)error_set(err, permit->refusal,
	    permit->refusal == STATUS_NOT_LEADER
		? "timed out waiting for a leader with a quorum, so the latest "
		  "data is unknown; a read with consistency local returns this "
		  "node's data"
		: "this node has not caught up with the cluster in time");
	return READ_FAILS;
}

/* A refusal holds for what was asked alone: less may still be had. */
static bool
is_settled(const struct read_permit *permit, const struct read_wish *wish,
    enum consistency wanted)
{
	if (permit->state == READ_NOTHING || wish->end > permit->arrived)
		return false;
	return permit->state == READ_REFUSED ? permit->consistency == wanted
					     : permit->consistency >= wanted;
}

enum consistency
reads_resolve(const struct reads *reads, enum consistency consistency)
{
	return consistency == CONSISTENCY_DEFAULT ? reads->options.standard
						  : consistency;
}

enum read_verdict
reads_judge(struct reads *reads, struct read_permit *permit,
    const struct read_wish *wish, struct error *err)
{
	enum consistency wanted = reads_resolve(reads, wish->consistency);

	if (permit->state != READ_ASKED && !is_settled(permit, wish, wanted))
		begin(reads, permit, wanted, wish);
	if (permit->state == READ_ASKED)
		return READ_WAITS;
	return permit->state == READ_GRANTED ? READ_GOES : refuse(permit, err);
}

bool
reads_are_pending(const struct reads *reads, uint64_t *progress)
{
	*progress = reads->grant_count;
	return reads->waiting_count > 0;
}

bool
reads_leads(struct reads *reads)
{
	return known_index(reads, CONSISTENCY_LEASE) != 0;
}

bool
reads_is_isolated(struct reads *reads)
{
	const struct lease_page *lease_page =
	    reads != NULL ? page_of(reads) : NULL;

	return lease_page != NULL && lease_page_is_isolated(lease_page);
}

uint64_t
reads_history(struct reads *reads)
{
	const struct lease_page *lease_page = page_of(reads);

	return lease_page == NULL ? 0 : lease_page_history(lease_page);
}

struct lease_voters
reads_voters(struct reads *reads)
{
	const struct lease_page *lease_page = page_of(reads);

	return lease_page == NULL ? (struct lease_voters){0}
				  : lease_page_voters(lease_page);
}

void
reads_release(struct reads *reads, struct read_permit *permit)
{
	if (reads == NULL || permit->state != READ_ASKED)
		return;
	permit->state = READ_NOTHING;
	TAILQ_REMOVE(&reads->waiting, permit, link);
	reads->waiting_count--;
}

/* Start and end */

enum status
reads_create(struct loop *loop, const struct reads_options *options,
    struct reads **out, struct error *err)
{
	struct reads *reads = mem_new(sizeof(*reads));
	struct ipc_client_options client = {.path = options->sink,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = reads};

	*out = NULL;
	reads->loop = loop;
	reads->options = *options;
	TAILQ_INIT(&reads->waiting);
	reads->work = (struct loop_task){.run = work_run, .context = reads};
	reads->due = loop_timer_create(loop, on_due, reads);
	reads->local_poll = loop_timer_create(loop, on_local_poll, reads);
	reads->isolation_poll =
	    loop_timer_create(loop, on_isolation_poll, reads);
	reads->gathered = loop_timer_create(loop, on_gathered, reads);
	if (ipc_client_create(loop, &client, &reads->client, err) !=
	    STATUS_OK) {
		reads_close(reads);
		return err->code;
	}
	*out = reads;
	return STATUS_OK;
}

void
reads_close(struct reads *reads)
{
	if (reads == NULL)
		return;
	ipc_client_close(reads->client);
	loop_task_cancel(reads->loop, &reads->work);
	loop_timer_close(reads->due);
	loop_timer_close(reads->local_poll);
	loop_timer_close(reads->isolation_poll);
	loop_timer_close(reads->gathered);
	lease_page_close(reads->lease_page);
	mem_free(reads);
}

void
reads_reconfigure(
    struct reads *reads, enum consistency standard, uint64_t wait_ms)
{
	reads->options.standard = standard;
	reads->options.wait_ms = wait_ms;
}
