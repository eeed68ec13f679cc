#include "replicator/reads/reads.h"

#include <stdbool.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_server.h"
#include "common/ipc/message.h"
#include "common/ipc/lease_page.h"
#include "common/loop/loop.h"
#include "replicator/apply/applier.h"
#include "replicator/node/replicator.h"

/* How long until the first index is asked for again. */
#define SETTLE_MS 500

/*
 * How long after a start local reads wait for a leader's index, which is never
 * older than what this node has shown. Then the recovered index serves.
 */
#define LEADER_WAIT_MS 2000

struct read {
	struct reads *reads;
	struct ipc_request *request; /* NULL: free */
	struct read_request barrier; /* finds out the index */
	struct applied_wait wait; /* for the index; 0: not known yet */
	uint64_t due_ms;
};

struct reads {
	struct loop *loop;
	struct reads_options options;
	struct read all[IPC_REQUESTS_MAX];
	struct loop_timer *due; /* runs while an index is waited for */
	struct read_request first;
	struct loop_timer *settle; /* asks for the first index */
	struct loop_timer *leader_wait;
	bool is_mute;
};

/* Answering */

static void
refuse(struct read *read, enum status status, const char *text)
{
	struct ipc_request *request = read->request;

	read->request = NULL;
	if (!read->reads->is_mute)
		ipc_request_reply(request, status, slice_of_string(text));
}

static void
on_applied(void *context)
{
	struct read *read = context;
	struct ipc_request *request = read->request;
	uint8_t index[8];

	read->request = NULL;
	u64_store(index, read->wait.index);
	ipc_request_reply(request, STATUS_OK, slice_of(index, sizeof(index)));
}

/* While an index is not known the node minds the time. */
static void
on_due(void *context)
{
	struct reads *reads = context;
	uint64_t now_ms = loop_now_ms(reads->loop);
	uint64_t next_ms = UINT64_MAX;

	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++) {
		struct read *read = &reads->all[i];

		if (read->request == NULL || read->wait.index == 0)
			continue;
		if (read->due_ms > now_ms) {
			next_ms =
			    read->due_ms < next_ms ? read->due_ms : next_ms;
			continue;
		}
		applier_forget(reads->options.applier, &read->wait);
		refuse(read, STATUS_TIMEOUT,
		    "this node has not caught up in time");
	}
	if (next_ms != UINT64_MAX)
		loop_timer_start(reads->due, next_ms - now_ms);
}

static void
await_index(struct read *read, uint64_t index)
{
	struct reads *reads = read->reads;

	read->wait.index = index;
	if (index <= applier_applied_index(reads->options.applier)) {
		on_applied(read);
		return;
	}
	applier_await(reads->options.applier, &read->wait);
	if (!loop_timer_is_running(reads->due))
		on_due(reads);
}

/* The first index */

static void
settle(struct reads *reads, uint64_t index)
{
	if (lease_page_settled_index(reads->options.lease_page) == 0)
		lease_page_settle(reads->options.lease_page, index);
}

static void
on_first(void *context, enum status status, uint64_t index)
{
	struct reads *reads = context;

	if (reads->is_mute)
		return;
	if (status == STATUS_OK)
		settle(reads, index);
	else
		loop_timer_start(reads->settle, SETTLE_MS);
}

static void
on_settle(void *context)
{
	struct reads *reads = context;

	/* A frontend's question may have been quicker. */
	if (lease_page_settled_index(reads->options.lease_page) == 0)
		replicator_read(reads->options.replicator, &reads->first);
}

static void
on_leader_wait_over(void *context)
{
	struct reads *reads = context;

	settle(reads, replicator_recovered_index(reads->options.replicator));
}

/* Questions */

static void
on_index(void *context, enum status status, uint64_t index)
{
	struct read *read = context;

	if (status != STATUS_OK || read->reads->is_mute) {
		refuse(read, STATUS_NOT_LEADER,
		    "timed out waiting for a leader with a quorum");
		return;
	}
	settle(read->reads, index);
	await_index(read, index);
}

void
reads_add(
    struct reads *reads, struct ipc_request *request, struct slice payload)
{
	struct read *read = reads->all;
	uint64_t index;

	while (read->request != NULL)
		CHECK(++read < reads->all + IPC_REQUESTS_MAX);
	applier_note_reader(reads->options.applier);
	read->request = request;
	read->wait.index = 0;
	read->due_ms = loop_now_ms(reads->loop) + reads->options.wait_ms;
	if (!u64_take(&payload, &index)) {
		refuse(read, STATUS_INVALID, "the index is missing");
	} else if (index != 0 && index != IPC_READ_BY_LEASE) {
		await_index(read, index);
	} else {
		read->barrier.by_lease = index == IPC_READ_BY_LEASE;
		replicator_read(reads->options.replicator, &read->barrier);
	}
}

struct reads *
reads_create(struct loop *loop, const struct reads_options *options)
{
	struct reads *reads = mem_new(sizeof(*reads));

	reads->loop = loop;
	reads->options = *options;
	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++) {
		struct read *read = &reads->all[i];

		read->reads = reads;
		read->barrier =
		    (struct read_request){.on_done = on_index, .context = read};
		read->wait = (struct applied_wait){
		    .on_applied = on_applied, .context = read};
	}
	reads->first =
	    (struct read_request){.on_done = on_first, .context = reads};
	reads->due = loop_timer_create(loop, on_due, reads);
	reads->settle = loop_timer_create(loop, on_settle, reads);
	loop_timer_start(reads->settle, 0);
	reads->leader_wait =
	    loop_timer_create(loop, on_leader_wait_over, reads);
	loop_timer_start(reads->leader_wait, LEADER_WAIT_MS);
	return reads;
}

void
reads_on_removal(struct reads *reads)
{
	/* Otherwise the first index is still being requested. */
	if (lease_page_settled_index(reads->options.lease_page) == 0)
		return;
	lease_page_settle(reads->options.lease_page, 0);
	loop_timer_start(reads->settle, SETTLE_MS);
}

void
reads_mute(struct reads *reads)
{
	if (reads != NULL)
		reads->is_mute = true;
}

void
reads_close(struct reads *reads)
{
	if (reads == NULL)
		return;
	loop_timer_close(reads->due);
	loop_timer_close(reads->settle);
	loop_timer_close(reads->leader_wait);
	mem_free(reads);
}
