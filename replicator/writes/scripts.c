#include "replicator/writes/scripts.h"

#include <stdio.h>
#include <string.h>
#include <sys/queue.h>

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/range_check.h"
#include "common/engine/command/system_keys.h"
#include "common/ipc/damage_reporter.h"
#include "common/ipc/ipc_client.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/path.h"
#include "common/os/random.h"
#include "replicator/writes/round_quota.h"

/* How long others are not held back after a round that took too long. */
#define REST_MS 100

/* A mark is gone by itself, if no batch has come to take it away. */
#define MARK_MS 1000
#define MARK_BYTES (sizeof(SCRIPT_MARK_KEY_PREFIX) - 1 + 2 * sizeof(uint64_t))

/* A batch. */
struct part {
	struct batch_origin origin;
	struct buffer request;
	uint32_t count; /* of its scripts */
	uint64_t place; /* in its round, from 0 */
	uint64_t index; /* it must see the log up to there; 0: not known yet */
	bool has_run;
	bool has_reader; /* a set without a commit, and so without conditions */
	bool has_outcome; /* all but its last command: */
	struct batch_builder outcome;
	TAILQ_ENTRY(part) link;
};

TAILQ_HEAD(part_list, part);

/*
 *   IDLE --> OPEN --each has run, or one in vain--> DONE --all taken--> IDLE
 */
enum round_state {
	ROUND_IDLE,
	ROUND_OPEN,
	ROUND_DONE,
};

struct scripts {
	struct scripts_options options;
	struct loop *loop;
	struct ipc_client *worker;
	unsigned place; /* of that worker */
	struct damage_reporter *damage; /* for tables that workers name */
	struct loop_timer *silence; /* of that worker, or of the applier */
	struct part_list parts; /* those that have run are in front */
	size_t count;
	struct part *running;
	struct part *taken; /* last */
	enum round_state state;
	uint64_t round;
	uint64_t index; /* up to there it is to see the log */
	uint64_t run_count;
	struct loop_timer *hold; /* until then ... */
	bool holds; /* ... others are held back for this round */
	bool rests; /* ... none are */
	struct buffer message; /* kept for its memory */
	struct round_quota quota;
};

static void on_reply(void *context, enum status status, struct slice payload);
static void on_lost(void *context);

static void
change(struct scripts *scripts)
{
	scripts->options.on_change(scripts->options.context);
}

/* The worker */

static void
on_ready(void *context, uint64_t incarnation)
{
	change(context);
}

/* Moves to the next worker: this one runs a slow script, or does not answer. */
static void
connect_next(struct scripts *scripts)
{
	unsigned count = scripts->options.worker_count;
	char path[PATH_BYTES_MAX];
	struct ipc_client_options options = {.path = path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = scripts};
	struct error err;

	ipc_client_close(scripts->worker);
	scripts->worker = NULL;
	if (count == 0)
		return;
	/* Frontends prefer the first. */
	scripts->place = (scripts->place + count - 1) % count;
	snprintf(path, sizeof(path), "%s/script-%u.sock",
	    scripts->options.runtime_directory, scripts->place);
	if (ipc_client_create(
		scripts->loop, &options, &scripts->worker, &err) != STATUS_OK)
		log_event(LOG_ERROR, "scripts_unreachable", "reason=\"%s\"",
		    err.text);
}

static bool
is_there(const struct scripts *scripts)
{
	return scripts->running != NULL ||
	    (scripts->worker != NULL && ipc_client_is_ready(scripts->worker));
}

/* The one that runs has an outcome, or the round ends with it. */
static void
end_running(struct scripts *scripts, bool has_outcome)
{
	struct part *part = scripts->running;

	loop_timer_stop(scripts->silence);
	if (part != NULL) {
		part->has_run = true;
		part->has_outcome = has_outcome;
		if (!has_outcome)
			scripts->state = ROUND_DONE;
	}
	scripts->running = NULL;
	change(scripts);
}

static void
on_lost(void *context)
{
	end_running(context, false);
}

static void
on_silence(void *context)
{
	struct scripts *scripts = context;
	struct part *part;

	/* A worker aborts a script once its caller has disconnected. */
	if (scripts->running != NULL || !is_there(scripts))
		connect_next(scripts);
	else
		TAILQ_FOREACH(part, &scripts->parts, link)
			part->has_run = true;
	if (scripts->state == ROUND_OPEN)
		scripts->state = ROUND_DONE;
	end_running(scripts, false);
}

static void
on_hold_over(void *context)
{
	struct scripts *scripts = context;

	scripts->rests = scripts->holds;
	scripts->holds = false;
	if (scripts->rests)
		loop_timer_start(scripts->hold, REST_MS);
	change(scripts);
}

struct scripts *
scripts_create(struct loop *loop, const struct scripts_options *options)
{
	struct scripts *scripts = mem_new(sizeof(*scripts));

	scripts->options = *options;
	scripts->loop = loop;
	scripts->damage = damage_reporter_create(loop, options->storaged);
	TAILQ_INIT(&scripts->parts);
	round_quota_init(&scripts->quota, options->runtime_directory);
	scripts->silence = loop_timer_create(loop, on_silence, scripts);
	scripts->hold = loop_timer_create(loop, on_hold_over, scripts);
	random_fill(&scripts->round, sizeof(scripts->round));
	connect_next(scripts);
	return scripts;
}

/* Rounds */

static void
part_free(struct part *part)
{
	if (part == NULL)
		return;
	buffer_deinit(&part->request);
	batch_builder_deinit(&part->outcome);
	mem_free(part);
}

bool
scripts_add(struct scripts *scripts, const struct batch_origin *origin,
    struct slice request)
{
	struct part *part;
	uint32_t count;
	struct error ignored;

	if (!is_there(scripts) || scripts->count == SCRIPT_BATCHES_MAX ||
	    script_request_check(request, &count, &ignored) != STATUS_OK ||
	    count == 0)
		return false;
	part = mem_new(sizeof(*part));
	part->origin = *origin;
	part->count = count;
	buffer_append_slice(&part->request, request);
	TAILQ_INSERT_TAIL(&scripts->parts, part, link);
	scripts->count++;
	return true;
}

/*
 * Runs the next batch. The round is over without one, or without a worker, or
 * if the batch arrived after an entry that the round need not see.
 */
static void
run_next(struct scripts *scripts)
{
	struct part *part = TAILQ_FIRST(&scripts->parts);

	while (part != NULL && part->has_run)
		part = TAILQ_NEXT(part, link);
	if (part == NULL || part->index > scripts->index ||
	    !is_there(scripts)) {
		loop_timer_stop(scripts->silence);
		scripts->state = ROUND_DONE;
		return;
	}
	part->place = scripts->run_count++;
	scripts->running = part;
	buffer_clear(&scripts->message, SCRIPT_BATCH_BYTES_MAX);
	u64_append(&scripts->message, scripts->round);
	buffer_append_slice(&scripts->message, buffer_slice(&part->request));
	loop_timer_start(scripts->silence, scripts->options.silence_ms);
	ipc_client_send(
	    scripts->worker, IPC_SCRIPT, buffer_slice(&scripts->message));
}

/*
 * For a round whose outcomes will follow entries that it has not seen. A reader
 * may have seen the writes of an earlier batch without those entries, and no
 * condition would reveal that. The batches after it depend on its mark.
 */
static void
discard_readers(struct scripts *scripts)
{
	bool discards = false;
	struct part *part;

	TAILQ_FOREACH(part, &scripts->parts, link) {
		discards |= part->has_reader && part->place > 0;
		if (discards)
			part->has_outcome = false;
	}
}

bool
scripts_advance(
    struct scripts *scripts, uint64_t applied, uint64_t last, bool may_begin)
{
	struct part *part = TAILQ_LAST(&scripts->parts, part_list);

	for (; part != NULL && part->index == 0;
	     part = TAILQ_PREV(part, part_list, link))
		part->index = last;
	if (scripts->state == ROUND_IDLE && may_begin &&
	    !TAILQ_EMPTY(&scripts->parts)) {
		scripts->state = ROUND_OPEN;
		scripts->round++;
		scripts->run_count = 0;
		round_quota_begin(&scripts->quota);
		scripts->index = last;
		loop_timer_start(scripts->silence, scripts->options.silence_ms);
		scripts->holds = !scripts->rests;
		if (scripts->holds)
			loop_timer_start(
			    scripts->hold, scripts->options.hold_ms);
	}
	if (scripts->state == ROUND_OPEN && scripts->running == NULL &&
	    applied >= scripts->index)
		run_next(scripts);
	if (scripts->state == ROUND_DONE && last != scripts->index)
		discard_readers(scripts);
	return scripts->state == ROUND_OPEN && scripts->holds;
}

/* Outcomes */

/* The key of the mark that is left at that place of the round. */
static struct slice
mark_of(
    const struct scripts *scripts, uint64_t place, uint8_t memory[MARK_BYTES])
{
	uint8_t *number = memory + sizeof(SCRIPT_MARK_KEY_PREFIX) - 1;

	memcpy(
	    memory, SCRIPT_MARK_KEY_PREFIX, sizeof(SCRIPT_MARK_KEY_PREFIX) - 1);
	u64_store(number, scripts->round);
	u64_store(number + sizeof(uint64_t), place);
	return slice_of(memory, MARK_BYTES);
}

/* Adds the commands of a set's group. */
static bool
add_group(
    struct scripts *scripts, struct batch_builder *outcome, struct slice bytes)
{
	struct command last = {0};
	struct batch_cursor cursor;
	struct command command;
	struct batch batch;
	bool group_end;
	struct error ignored;

	if (bytes.size == 0)
		return true;
	if (batch_decode(bytes, &batch, &ignored) != STATUS_OK)
		return false;
	cursor = batch_cursor_at_start(&batch);
	for (; batch_cursor_next(&cursor, &command, &group_end);
	     last = command) {
		/* Scripts may write only client data. */
		bool is_allowed = command.database == SYSTEM_DATABASE
		    ? range_check_matches(&command)
		    : round_quota_admit(&scripts->quota, &last, &command);

		if (!is_allowed || !batch_builder_add(outcome, &command))
			return false;
	}
	return true;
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

/*
 * Adds what all sets write, as one group, to the outcome. `text` becomes the
 * reply without that, as the frontend is to have it: nothing is left to write.
 */
static bool
take_apart(struct scripts *scripts, struct part *part, struct slice reply,
    struct buffer *text)
{
	struct slice rest = reply;
	struct script_result result;
	struct slice refusals;
	struct slice batch;
	uint32_t sets = 0;
	struct error ignored;

	if (script_reply_check(reply, part->count, &refusals, &ignored) !=
		STATUS_OK ||
	    has_build_request(refusals))
		return false;
	if (!damage_reporter_is_busy(scripts->damage))
		damage_reporter_send(
		    scripts->damage, script_refusals_find_damage(refusals));
	for (uint32_t i = 0; i < part->count; i++) {
		script_result_take(&rest, &result);
		if (result.outcome == SCRIPT_DONE && result.set >= sets)
			sets = result.set + 1;
	}
	buffer_append_slice(text, slice_of(reply.data, reply.size - rest.size));
	for (; sets > 0; sets--) {
		script_batch_take(&rest, &batch);
		sized_append(text, SLICE_EMPTY);
		part->has_reader |= batch.size == 0;
		if (!add_group(scripts, &part->outcome, batch))
			return false;
	}
	buffer_append_slice(text, refusals);
	return buffer_size(text) <= VALUE_BYTES_MAX;
}

/* The reply is the mark as well: the last command will return it. */
static bool
add_outcome(struct scripts *scripts, struct part *part, struct slice reply)
{
	uint8_t memory[MARK_BYTES];
	struct command command = {.op = COMMAND_DELETE,
	    .flags = COMMAND_IF_PRESENT,
	    .database = SYSTEM_DATABASE};
	struct buffer text = {0};
	bool is_added = true;

	if (part->place > 0) {
		command.key = mark_of(scripts, part->place - 1, memory);
		is_added = batch_builder_add(&part->outcome, &command);
	}
	if (is_added && take_apart(scripts, part, reply, &text)) {
		command = (struct command){.op = COMMAND_PUT,
		    .flags = COMMAND_EXPIRY_RELATIVE,
		    .expiry_ms = MARK_MS,
		    .database = SYSTEM_DATABASE,
		    .key = mark_of(scripts, part->place, memory),
		    .value = buffer_slice(&text)};
		is_added = batch_builder_add(&part->outcome, &command);
	} else {
		is_added = false;
	}
	buffer_deinit(&text);
	return is_added;
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct scripts *scripts = context;
	struct part *part = scripts->running;

	end_running(scripts,
	    part != NULL && status == STATUS_OK &&
		add_outcome(scripts, part, payload));
}

bool
scripts_are_done(const struct scripts *scripts)
{
	return scripts->state == ROUND_DONE;
}

/* Adds the last command, which deletes the mark if no later batch needs it. */
static struct slice
finish(struct scripts *scripts, struct part *part)
{
	const struct part *next = TAILQ_NEXT(part, link);
	uint8_t memory[MARK_BYTES];
	struct command command = {.op = next != NULL && next->has_outcome
		? COMMAND_CHECK
		: COMMAND_DELETE,
	    .flags = COMMAND_RETURN_OLD,
	    .database = SYSTEM_DATABASE,
	    .key = mark_of(scripts, part->place, memory)};

	if (!part->has_outcome || !batch_builder_add(&part->outcome, &command))
		return SLICE_EMPTY;
	batch_builder_end_group(&part->outcome);
	return batch_builder_finish(&part->outcome, &part->origin, 0);
}

bool
scripts_take(
    struct scripts *scripts, struct batch_origin *origin, struct slice *outcome)
{
	struct part *part = TAILQ_FIRST(&scripts->parts);

	part_free(scripts->taken);
	scripts->taken = NULL;
	if (scripts->state != ROUND_DONE)
		return false;
	/* Without a worker there is no next round for the others. */
	if (part == NULL || (!part->has_run && is_there(scripts))) {
		scripts->state = ROUND_IDLE;
		if (scripts->holds)
			loop_timer_stop(scripts->hold);
		scripts->holds = false;
		return false;
	}
	*origin = part->origin;
	*outcome = finish(scripts, part);
	TAILQ_REMOVE(&scripts->parts, part, link);
	scripts->count--;
	scripts->taken = part;
	return true;
}

void
scripts_forget(struct scripts *scripts)
{
	struct part *part;

	while ((part = TAILQ_FIRST(&scripts->parts)) != NULL) {
		TAILQ_REMOVE(&scripts->parts, part, link);
		part_free(part);
	}
	scripts->count = 0;
	scripts->running = NULL;
	scripts->state = ROUND_IDLE;
}

void
scripts_close(struct scripts *scripts)
{
	if (scripts == NULL)
		return;
	scripts_forget(scripts);
	part_free(scripts->taken);
	ipc_client_close(scripts->worker);
	damage_reporter_close(scripts->damage);
	loop_timer_close(scripts->silence);
	loop_timer_close(scripts->hold);
	buffer_deinit(&scripts->message);
	round_quota_deinit(&scripts->quota);
	mem_free(scripts);
}
