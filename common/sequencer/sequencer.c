#include "common/sequencer/sequencer.h"

#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/ipc/damage_reporter.h"
#include "common/ipc/ipc_client.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"
#include "common/sequencer/outcome.h"

/* How long other writes are not held after a round that took too long. */
#define REST_MS 100

/* A larger reply is left to its frontend, which can stage the values. */
#define PART_BYTES_MAX (4u << 20)

/* After replies of this size, the remaining batches wait for the next round. */
#define ROUND_BYTES_MAX (1u << 20)

/* A script batch. */
struct part {
	void *owner;
	struct batch batch; /* its bytes are owned */
	struct slice scripts; /* in the batch */
	uint32_t script_count;
	uint64_t position; /* it must see the log up to there; 0: not known */
	struct buffer reply; /* of the worker; empty if it is of no use */
	struct batch_builder outcome;
};

/*
 *   IDLE --> OPEN --each has run, or one has failed--> DONE --release--> IDLE
 */
enum round_state {
	ROUND_IDLE,
	ROUND_OPEN,
	ROUND_DONE,
};

struct sequencer {
	struct sequencer_options options;
	struct loop *loop;
	struct ipc_client *worker;
	unsigned worker_number;
	struct damage_reporter *damage; /* for tables that workers name */
	struct loop_timer *silence; /* of that worker, or of the applier */
	/* A part's index is its place in the round. */
	struct part parts[SEQUENCER_BATCHES_MAX];
	uint32_t count;
	uint32_t finished_count; /* the first parts */
	uint32_t taken_count; /* of those */
	bool is_running; /* the worker has the next part */
	enum round_state state;
	uint64_t round;
	uint64_t position; /* the round sees the log up to there */
	size_t reply_bytes;
	struct loop_timer *hold; /* until then ... */
	bool holds; /* ... others are held back for this round */
	bool rests; /* ... none are */
	struct buffer message; /* kept for its memory */
	struct outcomes outcomes;
};

static void on_reply(void *context, enum status status, struct slice payload);
static void on_lost(void *context);

static void
notify(void *context)
{
	struct sequencer *sequencer = context;

	sequencer->options.on_change(sequencer->options.context);
}

/* The worker */

static void
on_ready(void *context, uint64_t incarnation)
{
	notify(context);
}

/* Moves to the next worker. The last one then aborts what it runs for us. */
static void
connect_next(struct sequencer *sequencer)
{
	unsigned count = sequencer->options.worker_count;
	char path[PATH_BYTES_MAX];
	struct ipc_client_options options = {.path = path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = sequencer};
	struct error err;

	ipc_client_close(sequencer->worker);
	sequencer->worker = NULL;
	sequencer->is_running = false;
	if (count == 0)
		return;
	/* Frontends prefer the first. */
	sequencer->worker_number =
	    (sequencer->worker_number + count - 1) % count;
	snprintf(path, sizeof(path), "%s/script-%u.sock",
	    sequencer->options.runtime_directory, sequencer->worker_number);
	if (ipc_client_create(sequencer->loop, &options, &sequencer->worker,
		&err) != STATUS_OK)
		log_event(LOG_ERROR, "scripts_unreachable", "reason=\"%s\"",
		    err.text);
}

static bool
has_worker(const struct sequencer *sequencer)
{
	return sequencer->is_running ||
	    (sequencer->worker != NULL &&
		ipc_client_is_ready(sequencer->worker));
}

/* Rounds */

/* Without a worker there is no next round for the remaining batches. */
static void
end_round(struct sequencer *sequencer)
{
	if (!has_worker(sequencer))
		sequencer->finished_count = sequencer->count;
	loop_timer_stop(sequencer->silence);
	if (sequencer->holds)
		loop_timer_stop(sequencer->hold);
	sequencer->holds = false;
	sequencer->state = ROUND_DONE;
}

void
sequencer_abort(struct sequencer *sequencer)
{
	if (sequencer->count == 0)
		return;
	if (sequencer->is_running)
		connect_next(sequencer);
	sequencer->finished_count = sequencer->count;
	end_round(sequencer);
}

static void
on_lost(void *context)
{
	struct sequencer *sequencer = context;

	sequencer->is_running = false;
	sequencer_abort(sequencer);
	notify(sequencer);
}

static void
on_silence(void *context)
{
	sequencer_abort(context);
	notify(context);
}

static void
on_hold_over(void *context)
{
	struct sequencer *sequencer = context;

	sequencer->rests = sequencer->holds;
	sequencer->holds = false;
	if (sequencer->rests)
		loop_timer_start(sequencer->hold, REST_MS);
	notify(sequencer);
}

struct sequencer *
sequencer_create(struct loop *loop, const struct sequencer_options *options)
{
	struct sequencer *sequencer = mem_new(sizeof(*sequencer));

	sequencer->options = *options;
	sequencer->loop = loop;
	sequencer->damage = damage_reporter_create(loop, options->storaged);
	outcomes_init(&sequencer->outcomes, options->runtime_directory);
	sequencer->silence = loop_timer_create(loop, on_silence, sequencer);
	sequencer->hold = loop_timer_create(loop, on_hold_over, sequencer);
	random_fill(&sequencer->round, sizeof(sequencer->round));
	connect_next(sequencer);
	return sequencer;
}

void
sequencer_set_databases(struct sequencer *sequencer, unsigned databases)
{
	sequencer->options.databases = databases;
}

bool
sequencer_add(
    struct sequencer *sequencer, const struct batch *batch, void *owner)
{
	struct part part = {.owner = owner};
	struct slice bytes = batch->bytes;
	struct error ignored;

	if (!script_batch_find(batch, &part.scripts) ||
	    !has_worker(sequencer) ||
	    sequencer->count == SEQUENCER_BATCHES_MAX ||
	    script_request_check(part.scripts, &part.script_count, &ignored) !=
		STATUS_OK ||
	    part.script_count == 0)
		return false;
	bytes.data = mem_dup(bytes.data, bytes.size);
	CHECK(batch_decode(bytes, &part.batch, &ignored) == STATUS_OK);
	CHECK(script_batch_find(&part.batch, &part.scripts));
	sequencer->parts[sequencer->count++] = part;
	return true;
}

bool
sequencer_is_empty(const struct sequencer *sequencer)
{
	return sequencer->count == 0;
}

static void
begin_round(struct sequencer *sequencer, uint64_t last)
{
	sequencer->state = ROUND_OPEN;
	sequencer->round++;
	sequencer->position = last;
	sequencer->reply_bytes = 0;
	loop_timer_start(sequencer->silence, sequencer->options.silence_ms);
	sequencer->holds = !sequencer->rests;
	if (sequencer->holds)
		loop_timer_start(sequencer->hold, sequencer->options.hold_ms);
}

/*
 * Runs the next batch. The round ends if there is none, or if it arrived after
 * a write that the round need not see.
 */
static void
run_next(struct sequencer *sequencer)
{
	uint32_t place = sequencer->finished_count;
	struct buffer *message = &sequencer->message;

	if (place == sequencer->count ||
	    sequencer->parts[place].position > sequencer->position ||
	    sequencer->reply_bytes > ROUND_BYTES_MAX ||
	    !has_worker(sequencer)) {
		end_round(sequencer);
		return;
	}
	sequencer->is_running = true;
	buffer_clear(message, SCRIPT_BATCH_BYTES_MAX);
	u64_append(message, sequencer->round);
	u32_append(message, place);
	buffer_append_slice(message, sequencer->parts[place].scripts);
	loop_timer_start(sequencer->silence, sequencer->options.silence_ms);
	ipc_client_send(sequencer->worker, IPC_SEQUENCE, buffer_slice(message));
}

bool
sequencer_advance(struct sequencer *sequencer, uint64_t applied, uint64_t last,
    bool may_begin)
{
	for (uint32_t i = 0; i < sequencer->count; i++)
		if (sequencer->parts[i].position == 0)
			sequencer->parts[i].position = last;
	if (sequencer->state == ROUND_IDLE && may_begin && sequencer->count > 0)
		begin_round(sequencer, last);
	if (sequencer->state == ROUND_OPEN && !sequencer->is_running &&
	    applied >= sequencer->position)
		run_next(sequencer);
	return sequencer->holds;
}

/* Only the script's own frontend can build a collection for it. */
static bool
has_build_request(struct slice notes)
{
	struct slice request;

	while (notes.size > 0)
		if (script_notes_find_build(
			script_refusals_decode(&notes), &request))
			return true;
	return false;
}

static bool
has_publication(struct slice notes)
{
	struct script_publication ignored;

	while (notes.size > 0) {
		struct slice script = script_refusals_decode(&notes);

		if (script_publication_take(&script, &ignored))
			return true;
	}
	return false;
}

/* Keeps a reply that can become an outcome. Returns false to end the round. */
static bool
keep_reply(struct sequencer *sequencer, struct part *part, struct slice reply)
{
	struct error ignored;
	struct slice notes;

	if (reply.size > PART_BYTES_MAX ||
	    script_reply_check(reply, part->script_count, &notes, &ignored) !=
		STATUS_OK ||
	    has_build_request(notes))
		return false;
	if (!damage_reporter_is_busy(sequencer->damage))
		damage_reporter_send(
		    sequencer->damage, script_refusals_find_damage(notes));
	buffer_append_slice(&part->reply, reply);
	sequencer->reply_bytes += reply.size;
	/* The frontends of one round would publish in any order. */
	return !has_publication(notes);
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct sequencer *sequencer = context;
	struct part *part = &sequencer->parts[sequencer->finished_count];

	/* A slow script keeps its worker until we disconnect. */
	if (status == STATUS_BUSY)
		connect_next(sequencer);
	sequencer->is_running = false;
	if (status == STATUS_CONFLICT && sequencer->finished_count > 0) {
		/* The batch begins the next round instead. */
		end_round(sequencer);
	} else {
		sequencer->finished_count++;
		if (status != STATUS_OK ||
		    !keep_reply(sequencer, part, payload))
			end_round(sequencer);
	}
	notify(sequencer);
}

bool
sequencer_has_round(const struct sequencer *sequencer)
{
	return sequencer->state != ROUND_IDLE;
}

bool
sequencer_is_done(const struct sequencer *sequencer)
{
	return sequencer->state == ROUND_DONE;
}

static void
build_outcomes(struct sequencer *sequencer)
{
	outcomes_begin(&sequencer->outcomes, sequencer->round,
	    sequencer->options.databases);
	for (uint32_t place = sequencer->finished_count; place-- > 0;) {
		struct part *part = &sequencer->parts[place];
		const struct outcome_source source = {.place = place,
		    .group_count = part->batch.group_count,
		    .script_count = part->script_count,
		    .reply = buffer_slice(&part->reply)};

		if (source.reply.size == 0 ||
		    !outcomes_build(
			&sequencer->outcomes, &source, &part->outcome))
			batch_builder_deinit(&part->outcome);
	}
}

bool
sequencer_take(struct sequencer *sequencer, struct sequenced_batch *out)
{
	struct part *part;

	if (sequencer->state != ROUND_DONE ||
	    sequencer->taken_count == sequencer->finished_count)
		return false;
	if (sequencer->taken_count == 0)
		build_outcomes(sequencer);
	part = &sequencer->parts[sequencer->taken_count++];
	*out = (struct sequenced_batch){.owner = part->owner,
	    .original = &part->batch,
	    .bytes = part->batch.bytes};
	if (part->outcome.end.group_count > 0)
		out->bytes = batch_builder_finish(
		    &part->outcome, &part->batch.origin, part->batch.stamp_ms);
	return true;
}

static void
free_parts(struct sequencer *sequencer, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		struct part *part = &sequencer->parts[i];

		mem_free((void *)(uintptr_t)part->batch.bytes.data);
		buffer_deinit(&part->reply);
		batch_builder_deinit(&part->outcome);
	}
	sequencer->count -= count;
	memmove(sequencer->parts, sequencer->parts + count,
	    sequencer->count * sizeof(*sequencer->parts));
}

void
sequencer_release(struct sequencer *sequencer)
{
	if (sequencer->state != ROUND_DONE)
		return;
	free_parts(sequencer, sequencer->finished_count);
	sequencer->finished_count = 0;
	sequencer->taken_count = 0;
	sequencer->state = ROUND_IDLE;
}

void
sequencer_close(struct sequencer *sequencer)
{
	if (sequencer == NULL)
		return;
	free_parts(sequencer, sequencer->count);
	ipc_client_close(sequencer->worker);
	damage_reporter_close(sequencer->damage);
	loop_timer_close(sequencer->silence);
	loop_timer_close(sequencer->hold);
	buffer_deinit(&sequencer->message);
	outcomes_deinit(&sequencer->outcomes);
	mem_free(sequencer);
}
