#include "replicator/writes/writes.h"

#include <stdbool.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/base/sync_point.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/fence.h"
#include "common/engine/command/format_floor.h"
#include "common/ipc/ipc_server.h"
#include "common/protocols/workers/write_hold.h"
#include "common/loop/loop.h"
#include "common/os/clock.h"
#include "replicator/node/replicator.h"
#include "replicator/protocol/forward.h"
#include "replicator/writes/admission.h"
#include "replicator/writes/deadlines.h"
#include "replicator/writes/forwarding.h"
#include "replicator/writes/member_space.h"
#include "replicator/writes/members.h"
#include "replicator/writes/proposals.h"
#include "replicator/writes/ticks.h"
#include "replicator/writes/writers.h"

#define TICK_MS 50

/* While bundles are under way, another one waits for so much. */
#define BUNDLE_BYTES_MIN ((size_t)8 << 10)

/* A leader that has nothing to propose lets the time go on this often. */
#define IDLE_TICK_MS 500

#define REPLY_KEEP_BYTES_MAX ((size_t)64 << 10)

/*
 *              proposed               committed
 *   WAITING <-----------> PROPOSED ---------------> COMMITTED
 *      ^     not taken                                  |
 *      |                                                | applied here, also
 *      +----------------> FORWARDED                     | from each other state
 *        to the leader;                                 v
 *        this one leads                              ANSWERED --> gone
 *                                                        on as many nodes as
 *                                                        are asked for
 *
 * A store that gets the entry with a copy of another one's answers nothing:
 * then COMMITTED is WAITING again. What another node has forwarded is gone when
 * it is committed, and when this node leads no more.
 */
enum write_state {
	WRITE_WAITING,
	WRITE_HELD, /* until must_wait() is false */
	WRITE_RUNNING, /* its scripts do, here: it is to be PROPOSED then */
	WRITE_PROPOSED,
	WRITE_FORWARDED,
	WRITE_COMMITTED, /* to be applied here */
	WRITE_ANSWERED, /* to be had by others */
	WRITE_STATES,
};

struct write {
	enum write_state state;
	struct ipc_request *request; /* NULL: another node has forwarded it */
	struct slice batch; /* the request's; of another node's, a copy */
	struct batch_origin origin;
	bool is_in_doubt; /* it may be in a log, or get there */
	uint64_t stamp; /* of the fences that its frontend has checked */
	uint32_t group_count;
	bool may_set_deadlines;
	bool has_range_check;
	uint64_t due_ms;
	struct forwarding forwarding; /* FORWARDED: how */
	const struct proposal *proposal; /* PROPOSED: in which */
	/* ANSWERED: */
	uint64_t index;
	enum status status;
	struct buffer reply;
	TAILQ_ENTRY(write) link;
};

TAILQ_HEAD(write_list, write);

struct writes {
	struct loop *loop;
	struct writes_options options;
	struct proposals *proposals;
	struct sequencer *sequencer;
	uint64_t applied_index; /* here */
	uint64_t led_term; /* the last one in which this node has led */
	uint64_t inherited_index; /* the log's last when that term began */
	struct write_hold *hold;
	uint64_t hold_index; /* of the last write before it; 0: not known yet */
	struct writers writers;
	struct admission admission; /* as of the last tick */
	struct write_list all; /* oldest first */
	size_t bytes[WRITE_STATES]; /* of their batches */
	size_t count; /* of frontends' */
	size_t forwarded_count; /* of other nodes' */
	size_t forwarded_bytes;
	struct write places[IPC_REQUESTS_MAX]; /* for frontends' */
	struct write_list free; /* of those */
	bool is_refused; /* nothing is proposed until the next tick */
	uint64_t led_ms; /* when somebody led last, as far as is known here */
	struct loop_task work;
	struct loop_timer *tick;
	struct ticks *ticks;
	struct buffer forward; /* kept for its memory */
};

static void on_tick(void *context);
static void work_run(void *context);
static void release_held(void *context);
static void
on_proposal_done(void *context, struct proposal *proposal, enum status status);

static uint64_t
now_ms(const struct writes *writes)
{
	return clock_monotonic_ms(writes->options.clock);
}

/* What has gathered in a turn of the loop goes on together. */
static void
wake(void *context)
{
	struct writes *writes = context;

	loop_defer(writes->loop, &writes->work);
}

struct writes *
writes_create(struct loop *loop, const struct writes_options *options)
{
	struct writes *writes = mem_new(sizeof(*writes));
	struct proposals_options proposals = {
	    .replicator = options->replicator,
	    .clock = options->clock,
	    .clock_ms = options->clock_ms,
	    .on_done = on_proposal_done,
	    .context = writes,
	};

	writes->loop = loop;
	writes->options = *options;
	writes->led_ms = now_ms(writes);
	writes->proposals = proposals_create(&proposals);
	writes->options.scripts.hold_ms = SEQUENCER_HOLD_MS;
	writes->options.scripts.silence_ms = SEQUENCER_SILENCE_MS;
	writes->options.scripts.on_change = wake;
	writes->options.scripts.context = writes;
	writes->sequencer = sequencer_create(loop, &writes->options.scripts);
	writes->hold = write_hold_create(loop, release_held, writes);
	TAILQ_INIT(&writes->all);
	TAILQ_INIT(&writes->free);
	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++)
		TAILQ_INSERT_TAIL(&writes->free, &writes->places[i], link);
	writes->work = (struct loop_task){.run = work_run, .context = writes};
	writes->tick = loop_timer_create(loop, on_tick, writes);
	loop_timer_start(writes->tick, TICK_MS);
	writes->ticks = ticks_create(
	    loop, options->clock, options->replicator, writes->proposals);
	return writes;
}

size_t
writes_count(const struct writes *writes)
{
	return writes->count;
}

/* Each write */

static void
move(struct writes *writes, struct write *write, enum write_state to)
{
	writes->bytes[write->state] -= write->batch.size;
	writes->bytes[to] += write->batch.size;
	write->state = to;
}

/* Has the batch's scripts run, if it has some, unless another node leads. */
static void
run_scripts(
    struct writes *writes, struct write *write, const struct batch *batch)
{
	if (!sequencer_add(writes->sequencer, batch, NULL))
		return;
	move(writes, write, WRITE_RUNNING);
	writes->options.on_await(writes->options.context);
}

/* The batch that raises the cluster is the only write that may go before it. */
static bool
must_wait(const struct writes *writes, const struct batch *batch)
{
	return write_hold_delays(writes->hold, batch) ||
	    (!format_floor_is_in(writes->options.features) &&
		batch->kind == BATCH_WRITES &&
		!format_floor_is_in(batch->features));
}

static void
insert(struct writes *writes, struct write *write, const struct batch *batch,
    struct slice bytes)
{
	write->state = WRITE_WAITING;
	write->batch = bytes;
	write->origin = batch->origin;
	write->stamp = batch->stamp_ms;
	write->group_count = batch->group_count;
	writes->bytes[WRITE_WAITING] += bytes.size;
	TAILQ_INSERT_TAIL(&writes->all, write, link);
	write->may_set_deadlines = deadlines_may_be_in(batch);
	write->has_range_check = batch->has_range_check;
	if (UNLIKELY(must_wait(writes, batch)))
		move(writes, write, WRITE_HELD);
	else
		run_scripts(writes, write, batch);
}

static void
remove_write(struct writes *writes, struct write *write)
{
	writes->bytes[write->state] -= write->batch.size;
	TAILQ_REMOVE(&writes->all, write, link);
}

/* A frontend's before another node's, if both have sent it. */
static struct write *
find_write(struct writes *writes, const struct batch_origin *origin)
{
	struct write *found = NULL;
	struct write *write;

	TAILQ_FOREACH(write, &writes->all, link) {
		if (write->origin.number != origin->number ||
		    memcmp(write->origin.writer, origin->writer,
			WRITER_ID_BYTES) != 0)
			continue;
		found = write;
		if (write->request != NULL)
			break;
	}
	return found;
}

/* Frontends' */

static void
answer(struct writes *writes, struct write *write, enum status status,
    struct slice content)
{
	struct buffer reply = write->reply;

	if (status == STATUS_OK)
		writers_answer(&writes->writers, &write->origin);
	remove_write(writes, write);
	ipc_request_reply(write->request, status, content);
	buffer_clear(&reply, REPLY_KEEP_BYTES_MAX);
	*write = (struct write){.reply = reply};
	TAILQ_INSERT_HEAD(&writes->free, write, link);
	writes->count--;
}

static enum status
check(struct writes *writes, const struct batch *batch, struct error *err)
{
	if (batch->kind == BATCH_TICK)
		return error_set(err, STATUS_INVALID,
		    "tick batches are reserved for the replicator");
	if (members_check(writes->options.replicator, writes->options.features,
		batch, err) != STATUS_OK)
		return err->code;
	if (writes->admission.space != SPACE_OK)
		writes->admission.room =
		    writes->options.find_room(writes->options.context);
	/* To register once more does no harm. */
	if (batch->kind == BATCH_REGISTRATION ||
	    writers_is_new(&writes->writers, &batch->origin))
		return admission_admit(&writes->admission, batch,
		    clock_wall_ms(writes->options.clock), err);
	return STATUS_OK;
}

void
writes_add(
    struct writes *writes, struct ipc_request *request, struct slice payload)
{
	struct batch batch;
	struct error err;
	struct write *write;

	if (write_hold_postpone(writes->hold, request, payload))
		return;
	if (batch_decode(payload, &batch, &err) != STATUS_OK ||
	    check(writes, &batch, &err) != STATUS_OK) {
		ipc_request_reply(request, err.code, slice_of_string(err.text));
		return;
	}
	write = find_write(writes, &batch.origin);
	if (write == NULL || write->request == NULL) {
		/* The server hands over no more than there are places. */
		write = TAILQ_FIRST(&writes->free);
		CHECK(write != NULL);
		TAILQ_REMOVE(&writes->free, write, link);
		insert(writes, write, &batch, payload);
		writers_take(&writes->writers, &batch.origin);
		writes->count++;
	} else {
		/*
		 * The same once more: who sent it first has lost its
		 * connection, and hears nothing of this.
		 */
		ipc_request_reply(write->request, STATUS_TIMEOUT,
		    slice_of_string("superseded by a retry"));
		writes->bytes[write->state] -= write->batch.size;
		writes->bytes[write->state] += payload.size;
		write->batch = payload;
		write->stamp = batch.stamp_ms;
		write->group_count = batch.group_count;
	}
	write->request = request;
	write->due_ms = now_ms(writes) + writes->options.wait_ms;
	wake(writes);
}

void
writes_on_answer(struct writes *writes, uint64_t index,
    const struct batch_origin *origin, enum status status, struct slice content)
{
	struct write *write = find_write(writes, origin);

	if (write == NULL || write->request == NULL ||
	    write->state == WRITE_ANSWERED)
		return;
	if (index <= replicator_quorum_index(writes->options.replicator)) {
		answer(writes, write, status, content);
		return;
	}
	move(writes, write, WRITE_ANSWERED);
	write->index = index;
	write->status = status;
	buffer_append_slice(&write->reply, content);
}

void
writes_on_quorum(struct writes *writes)
{
	uint64_t index = replicator_quorum_index(writes->options.replicator);

	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++) {
		struct write *write = &writes->places[i];

		if (write->state == WRITE_ANSWERED && write->index <= index)
			answer(writes, write, write->status,
			    buffer_slice(&write->reply));
	}
}

void
writes_on_skipped(struct writes *writes)
{
	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++) {
		struct write *write = &writes->places[i];

		/* In the log once more, it takes no effect, and is answered. */
		if (write->state == WRITE_COMMITTED) {
			move(writes, write, WRITE_WAITING);
			write->is_in_doubt = true;
		}
	}
	wake(writes);
}

void
writes_on_applied(struct writes *writes, uint64_t stamp_ms, uint32_t features)
{
	bool is_first_use = (features & ~writes->options.features) != 0;

	proposals_follow(writes->proposals, stamp_ms);
	writes->options.clock_ms = u64_max(writes->options.clock_ms, stamp_ms);
	writes->options.features |= features;
	if (UNLIKELY(is_first_use))
		release_held(writes);
}

void
writes_on_bundle(struct writes *writes, uint64_t term, struct slice bundle)
{
	ticks_note_bundle(writes->ticks, term, bundle);
}

uint64_t
writes_clock_ms(const struct writes *writes)
{
	return writes->options.clock_ms;
}

uint32_t
writes_features(const struct writes *writes)
{
	return writes->options.features;
}

/* It is in no log, and will get into none by itself. */
static bool
is_unheard(const struct write *write)
{
	return write->state <= WRITE_RUNNING && !write->is_in_doubt;
}

/* Its time is over: what may be said of it. */
static void
give_up(struct writes *writes, struct write *write)
{
	if (is_unheard(write))
		answer(writes, write, STATUS_NOT_LEADER,
		    slice_of_string("no leader accepted the write in time"));
	else if (write->state == WRITE_ANSWERED)
		answer(writes, write, STATUS_TIMEOUT,
		    slice_of_string("the write was applied, but is on fewer "
				    "nodes than required"));
	else
		answer(writes, write, STATUS_TIMEOUT,
		    slice_of_string("no quorum confirmed the write in time"));
}

/* Other nodes' */

void
writes_receive(struct writes *writes, struct slice body)
{
	struct slice bytes;

	while (forward_take(&body, &bytes)) {
		struct write *write;
		struct batch batch;
		struct error ignored;

		if (batch_decode(bytes, &batch, &ignored) != STATUS_OK ||
		    batch.kind == BATCH_TICK ||
		    members_check_voters(writes->options.replicator,
			writes->options.features, &batch,
			&ignored) != STATUS_OK ||
		    writes->forwarded_count == FORWARDED_MAX ||
		    (writes->forwarded_count > 0 &&
			writes->forwarded_bytes + bytes.size >
			    memory_budget(
				BUDGET_FORWARDED, FORWARDED_BYTES_MAX)) ||
		    find_write(writes, &batch.origin) != NULL)
			continue;
		write = mem_new(sizeof(*write));
		insert(writes, write, &batch,
		    slice_of(mem_dup(bytes.data, bytes.size), bytes.size));
		writes->forwarded_count++;
		writes->forwarded_bytes += bytes.size;
	}
	wake(writes);
}

/* Who forwarded them sees to them. */
static void
forget(struct writes *writes, enum write_state state)
{
	struct write *next;

	for (struct write *write = TAILQ_FIRST(&writes->all); write != NULL;
	     write = next) {
		next = TAILQ_NEXT(write, link);
		if (write->request != NULL || write->state != state)
			continue;
		remove_write(writes, write);
		writes->forwarded_count--;
		writes->forwarded_bytes -= write->batch.size;
		mem_free((void *)(uintptr_t)write->batch.data);
		mem_free(write);
	}
}

/* Writes that wait for the floor, or for the end of the hold of a move */

static void
release_held(void *context)
{
	struct writes *writes = context;
	struct error ignored;
	struct write *write;
	struct batch batch;

	TAILQ_FOREACH(write, &writes->all, link) {
		if (write->state != WRITE_HELD ||
		    batch_decode(write->batch, &batch, &ignored) != STATUS_OK ||
		    must_wait(writes, &batch))
			continue;
		move(writes, write, WRITE_WAITING);
		run_scripts(writes, write, &batch);
	}
	wake(writes);
}

void
writes_hold(
    struct writes *writes, struct ipc_request *request, struct slice payload)
{
	writes->hold_index = 0;
	write_hold_add(writes->hold, request, payload);
	wake(writes);
}

/* The writes that arrived before the hold still go into the log. */
static void
confirm_hold(struct writes *writes, uint64_t last_index)
{
	if (writes->bytes[WRITE_WAITING] + writes->bytes[WRITE_RUNNING] +
		writes->bytes[WRITE_PROPOSED] >
	    0)
		return;
	if (writes->hold_index == 0) {
		writes->hold_index = last_index;
		writes->options.on_await(writes->options.context);
	}
	if (writes->applied_index >= writes->hold_index)
		write_hold_confirm(writes->hold);
}

/* Into the log */

static void
on_proposal_done(void *context, struct proposal *proposal, enum status status)
{
	enum write_state to =
	    status == STATUS_OK ? WRITE_COMMITTED : WRITE_WAITING;
	struct writes *writes = context;
	struct write *write;

	TAILQ_FOREACH(write, &writes->all, link) {
		if (write->state != WRITE_PROPOSED ||
		    write->proposal != proposal)
			continue;
		move(writes, write, to);
		if (status == STATUS_UNKNOWN)
			write->is_in_doubt = true;
	}
	/* Who forwarded them takes a leader that is busy to have them. */
	if (status != STATUS_BUSY)
		forget(writes, to);
	if (status != STATUS_OK)
		writes->is_refused = true;
	wake(writes);
}

/* The entries of earlier leaders may change the fences. */
static bool
knows_fences(const struct writes *writes)
{
	return writes->applied_index >= writes->inherited_index;
}

void
writes_on_index(struct writes *writes, uint64_t index)
{
	if (writes_await_index(writes))
		wake(writes);
	writes->applied_index = index;
}

void
writes_set_databases(struct writes *writes, unsigned databases)
{
	sequencer_set_databases(writes->sequencer, databases);
}

bool
writes_await_index(const struct writes *writes)
{
	return writes->bytes[WRITE_RUNNING] > 0 ||
	    write_hold_is_pending(writes->hold) ||
	    (writes->bytes[WRITE_WAITING] > 0 && !knows_fences(writes));
}

bool
writes_await_inherited(const struct writes *writes)
{
	return !knows_fences(writes);
}

/* Whether others are to wait for them. */
static bool
await_scripts(struct writes *writes)
{
	struct replicator_status status;

	if (LIKELY(writes->bytes[WRITE_RUNNING] == 0))
		return false;
	replicator_status(writes->options.replicator, &status);
	/* While bundles are under way, others wait for more anyway. */
	return sequencer_advance(writes->sequencer, writes->applied_index,
	    status.last_index,
	    proposals_count(writes->proposals) == 0 ||
		writes->bytes[WRITE_WAITING] >= BUNDLE_BYTES_MIN);
}

/*
 * Logs a batch that changes nothing, in place of one that was checked against
 * other fences. Its reply reaches the frontend when that node has the current
 * ones.
 */
static bool
add_substitute(struct proposal *proposal, const struct write *write)
{
	struct batch_builder builder = {0};
	bool is_added;

	for (uint32_t i = fence_substitute_groups(write->group_count); i > 0;
	     i--)
		CHECK(fence_add_empty_group(&builder));
	is_added = proposal_add(
	    proposal, batch_builder_finish(&builder, &write->origin, 0), false);
	batch_builder_deinit(&builder);
	return is_added;
}

static void
fill(struct writes *writes, struct proposal *proposal)
{
	uint64_t fences = writes->options.find_fences(writes->options.context);
	struct sequenced_batch outcome;
	struct write *write;
	struct batch batch;
	struct error ignored;

	/* Outcomes hold for the log as it is, so nothing may come before. */
	while (sequencer_take(writes->sequencer, &outcome)) {
		write = find_write(writes, &outcome.original->origin);
		/* After a refusal, a writer reuses the number. */
		if (write == NULL || write->state != WRITE_RUNNING ||
		    !slice_equal(write->batch, outcome.original->bytes))
			continue;
		move(writes, write, WRITE_WAITING);
		if (fence_stamp_is_outdated(write->stamp, fences) ||
		    batch_decode(outcome.bytes, &batch, &ignored) !=
			STATUS_OK ||
		    !proposal_append(
			proposal, outcome.bytes, batch.has_range_check))
			continue;
		ticks_note_batch(writes->ticks, &batch);
		move(writes, write, WRITE_PROPOSED);
		write->proposal = proposal;
	}
	sequencer_release(writes->sequencer);
	TAILQ_FOREACH(write, &writes->all, link) {
		if (write->state != WRITE_WAITING ||
		    !(fence_stamp_is_outdated(write->stamp, fences)
			    ? add_substitute(proposal, write)
			    : proposal_add(proposal, write->batch,
				  write->has_range_check)))
			continue;
		/* A time to live counts from the stamp, not the arrival. */
		if (write->may_set_deadlines &&
		    batch_decode(write->batch, &batch, &ignored) == STATUS_OK)
			ticks_note_batch(writes->ticks, &batch);
		move(writes, write, WRITE_PROPOSED);
		write->proposal = proposal;
	}
}

static void
propose(struct writes *writes)
{
	bool waits = await_scripts(writes) || !knows_fences(writes);

	while (!writes->is_refused && !waits) {
		size_t under_way = proposals_count(writes->proposals);
		size_t least = under_way == 0 ? 1 : BUNDLE_BYTES_MIN;

		if ((writes->bytes[WRITE_WAITING] < least &&
			!sequencer_is_done(writes->sequencer)) ||
		    !proposals_may_begin(writes->proposals))
			break;
		fill(writes, proposals_begin(writes->proposals));
	}
	proposals_submit(writes->proposals);
}

/* To the leader */

static void
send_forward(struct writes *writes, uint64_t leader)
{
	if (buffer_size(&writes->forward) > 0)
		replicator_send(writes->options.replicator, leader,
		    ENVELOPE_FORWARD, buffer_slice(&writes->forward));
	buffer_clear(&writes->forward, REPLY_KEEP_BYTES_MAX);
}

static void
forward(struct writes *writes, const struct replicator_status *status)
{
	struct forwarding now = {
	    .term = status->term,
	    .time_ms = now_ms(writes),
	};
	struct replicator_member leader;
	struct write *write;

	if (replicator_find_member(
		writes->options.replicator, status->leader, &leader) &&
	    leader.has_peer)
		now.links = leader.link.links;
	TAILQ_FOREACH(write, &writes->all, link) {
		size_t size = write->batch.size;

		if (write->state == WRITE_WAITING
			? !forwarding_has_room(
			      writes->bytes[WRITE_FORWARDED], size)
			: write->state != WRITE_FORWARDED ||
			    !forwarding_is_due(&write->forwarding, &now, size))
			continue;
		if (!forward_add(&writes->forward, write->batch)) {
			send_forward(writes, status->leader);
			CHECK(forward_add(&writes->forward, write->batch));
		}
		move(writes, write, WRITE_FORWARDED);
		write->is_in_doubt = true;
		write->forwarding = now;
	}
	send_forward(writes, status->leader);
}

/* This node does not lead any more: who does may run them. */
static void
forget_scripts(struct writes *writes)
{
	struct write *write;

	sequencer_abort(writes->sequencer);
	sequencer_release(writes->sequencer);
	TAILQ_FOREACH(write, &writes->all, link)
		if (write->state == WRITE_RUNNING)
			move(writes, write, WRITE_WAITING);
}

/* Where writes go: into this node's log if it leads, else to who does. */
static void
work_run(void *context)
{
	struct writes *writes = context;
	struct replicator_status status;

	replicator_status(writes->options.replicator, &status);
	if (status.role == REPLICATOR_LEADER) {
		if (UNLIKELY(status.term != writes->led_term)) {
			writes->led_term = status.term;
			writes->inherited_index = status.last_index;
			writes->options.on_await(writes->options.context);
		}
		propose(writes);
		if (UNLIKELY(write_hold_is_pending(writes->hold)))
			confirm_hold(writes, status.last_index);
		return;
	}
	write_hold_end(writes->hold);
	if (writes->bytes[WRITE_RUNNING] > 0)
		forget_scripts(writes);
	forget(writes, WRITE_WAITING);
	if (status.leader != 0 && status.leader != status.id)
		forward(writes, &status);
}

void
writes_on_role(struct writes *writes)
{
	struct replicator_status status;
	struct write *write;

	replicator_status(writes->options.replicator, &status);
	/* An election can revert the promotion that admitted these writes. */
	for (size_t i = 0; status.lacks_voters && i < IPC_REQUESTS_MAX; i++)
		if (writes->places[i].request != NULL &&
		    writes->places[i].origin.number > 0)
			give_up(writes, &writes->places[i]);
	TAILQ_FOREACH(write, &writes->all, link) {
		if (write->state == WRITE_FORWARDED &&
		    status.role == REPLICATOR_LEADER)
			move(writes, write, WRITE_WAITING);
	}
	wake(writes);
}

/* Time */

static void
on_tick(void *context)
{
	struct writes *writes = context;
	uint64_t time_ms = now_ms(writes);
	struct replicator_status status;
	bool is_leaderless;

	replicator_status(writes->options.replicator, &status);
	if (status.leader != 0)
		writes->led_ms = time_ms;
	is_leaderless = time_ms >= writes->led_ms + writes->options.wait_ms;
	member_space_judge(
	    &writes->options, status.quorum_size, &writes->admission);
	member_space_publish(&writes->options, &writes->admission,
	    status.leader != 0 && !status.is_removed && !status.lacks_voters);
	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++) {
		struct write *write = &writes->places[i];

		/*
		 * A node that was removed will see nothing more applied. What
		 * came while others waited for a leader has no more to expect.
		 */
		if (write->request != NULL &&
		    (time_ms >= write->due_ms || status.is_removed ||
			(is_leaderless && is_unheard(write))))
			give_up(writes, write);
	}
	writes->is_refused = false;
	if (proposals_count(writes->proposals) == 0 &&
	    time_ms >= proposals_last_ms(writes->proposals) + IDLE_TICK_MS &&
	    !sync_point_skips("idle_tick"))
		ticks_propose(writes->ticks);
	for (unsigned i = 0; i < PROPOSALS_MAX &&
	     replicator_is_awaited(writes->options.replicator);
	     i++)
		ticks_propose(writes->ticks);
	wake(writes);
	loop_timer_start(writes->tick, TICK_MS);
}

void
writes_close(struct writes *writes)
{
	if (writes == NULL)
		return;
	loop_task_cancel(writes->loop, &writes->work);
	loop_timer_close(writes->tick);
	ticks_close(writes->ticks);
	/* All proposals have ended. */
	forget_scripts(writes);
	forget(writes, WRITE_WAITING);
	forget(writes, WRITE_HELD);
	write_hold_close(writes->hold);
	for (size_t i = 0; i < IPC_REQUESTS_MAX; i++)
		buffer_deinit(&writes->places[i].reply);
	proposals_close(writes->proposals);
	sequencer_close(writes->sequencer);
	buffer_deinit(&writes->forward);
	mem_free(writes);
}
