#include "frontend/redis/script_client/script_commit.h"

#include "common/base/mem.h"
#include "common/base/mem_release.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/catalog_flush.h"
#include "common/protocols/workers/script_message.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "frontend/core/session/commits.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "common/engine/reader/write_status.h"
#include "frontend/redis/bulk/staged_value.h"
#include "frontend/redis/script_client/script_admission.h"
#include "frontend/redis/script_client/script_gate.h"
#include "frontend/redis/script_client/script_reservation.h"
#include "frontend/redis/script_client/script_sequencing.h"
#include "frontend/redis/script_client/script_stats.h"
#include "frontend/redis/script_client/script_system_writes.h"
#include "frontend/core/session/staging.h"
#include "frontend/redis/server/cursor_writer.h"
#include "frontend/redis/script_client/value_builder.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_submit.h"

/* Scripts that share keys, and their group while it is in flight. */
struct script_set {
	struct write_waiter waiter; /* first: it is the token */
	struct script_commits *commits;
	struct script_calls calls;
	struct staging *staging; /* of the group's large values, or NULL */
	bool is_done; /* needs no commit, except of texts and cursors */
	bool is_listed; /* in the list `done` */
	struct buffer keys; /* to reserve after a conflict */
	TAILQ_ENTRY(script_set) link; /* in `held` or `done` */
	LIST_ENTRY(script_set) all_link;
};

static const struct write_result done = {.outcome = WRITE_EVALUATED};

/* State while a worker's reply is split into sets. */
struct sorting {
	struct script_commits *commits;
	struct script_calls again;
	struct script_set **sets;
	uint32_t set_count;
	bool is_done; /* the writes have already committed */
	bool has_aborted; /* a script was aborted after others had run */
};

/* Returns true on a conflict: another write changed what the scripts read. */
static bool
has_lost(const struct write_result *result)
{
	return result->outcome == WRITE_EVALUATED &&
	    result->group.result == GROUP_CONDITION_FAILED;
}

static void
run_again(struct script_set *set, bool is_defeat)
{
	struct script_call *call;

	TAILQ_FOREACH(call, &set->calls, link) {
		/*
		 * This ends step_aside(): the session may send scripts again.
		 */
		if (call->resp->scripts.slow == call)
			call->resp->scripts.slow = NULL;
		call->defeats += is_defeat;
	}
	set->commits->on_again(set->commits->context, &set->calls);
}

static void
set_free(struct script_set *set)
{
	LIST_REMOVE(set, all_link);
	staging_close(set->staging);
	buffer_deinit(&set->keys);
	mem_free(set);
}

void
script_commits_count_result(struct script_commits *commits)
{
	if (--commits->due == 0)
		commits->on_settled(commits->context);
}

/* Makes later scripts of the same sessions wait, but not those of others. */
static void
step_aside(struct script_set *set)
{
	struct script_call *call;

	TAILQ_FOREACH(call, &set->calls, link)
		if (call->resp->scripts.slow == NULL)
			call->resp->scripts.slow = call;
}

/* Reservations */

void
script_commits_resume(struct script_commits *commits)
{
	struct script_set *set = TAILQ_FIRST(&commits->held);

	TAILQ_INIT(&commits->held);
	while (set != NULL) {
		struct script_set *next = TAILQ_NEXT(set, link);

		run_again(set, false);
		set_free(set);
		set = next;
	}
}

void
script_commits_deinit(struct script_commits *commits)
{
	struct script_set *set = LIST_FIRST(&commits->all);

	value_builders_close(&commits->builders);
	script_sequencing_deinit(&commits->sequencing);
	while (set != NULL) {
		struct script_set *next = LIST_NEXT(set, all_link);

		script_calls_free(&set->calls);
		set_free(set);
		set = next;
	}
}

static void
on_barrier(struct write_waiter *waiter, const struct write_result *result)
{
	struct script_set *set = (struct script_set *)waiter;

	script_commits_count_result(set->commits);
	run_again(set, true);
	set_free(set);
}

/*
 * Sends a no-op group as a barrier. When its result arrives, the writes that
 * were in flight when the keys were reserved are applied: all of this worker's,
 * and most likely those of others. Returns false if the write client refuses
 * it.
 */
static bool
send_barrier(struct script_set *set,
    void (*on_done)(
	struct write_waiter *waiter, const struct write_result *result))
{
	if (!write_submit_barrier(
		set->commits->front->write_client, &set->waiter))
		return false;
	set->waiter.on_result = on_done;
	set->commits->due++;
	return true;
}

/* Results */

/*
 * Returns true if the store refused a group that several scripts share. The
 * scripts then run separately, so that only the one that caused the error gets
 * it, as when one of them met corrupt data.
 *
 * A single script is also retried once if the store has changed since it ran.
 * After a database has become full, the next run shows what the script removes.
 * After MOVED, it finds out whether the script had declared the key.
 */
static bool
separate(struct script_set *set, const struct write_result *result)
{
	struct script_call *call = TAILQ_FIRST(&set->calls);
	enum status cause =
	    result->outcome == WRITE_NOT_APPLIED ? result->status : STATUS_OK;
	bool is_new =
	    script_admission_may_retry(call, cause) || cause == STATUS_MOVED;
	bool is_refused = result->outcome == WRITE_EVALUATED
	    ? result->group.result != GROUP_APPLIED
	    : cause == STATUS_CORRUPT || cause == STATUS_READ_ONLY || is_new;
	bool may_retry = is_new && !call->runs_alone;

	if (!is_refused || (TAILQ_NEXT(call, link) == NULL && !may_retry))
		return false;
	TAILQ_FOREACH(call, &set->calls, link)
		call->runs_alone = true;
	return true;
}

/*
 * Returns true if a short disk has refused a group with texts of EVAL. The
 * scripts then run again without storing those, since they may free space.
 */
static bool
drop_texts(struct script_set *set, const struct write_result *result)
{
	struct script_call *call;
	bool has_dropped = false;

	if (result->outcome != WRITE_NOT_APPLIED ||
	    result->status != STATUS_NO_SPACE)
		return false;
	TAILQ_FOREACH(call, &set->calls, link)
		if (script_system_writes_exist(call) &&
		    !script_system_writes_are_required(call))
			has_dropped = call->skips_texts = true;
	return has_dropped;
}

/* Acts on the result of the set's group, or of one of its staged pieces. */
static void
conclude(struct script_set *set, const struct write_result *result)
{
	/* A retry at once would lose to the writes that are in flight. */
	if (has_lost(result) &&
	    script_reservation_make(
		set->commits->front, TAILQ_FIRST(&set->calls), &set->keys) &&
	    send_barrier(set, on_barrier))
		return;
	if (has_lost(result) || separate(set, result) ||
	    drop_texts(set, result))
		run_again(set, has_lost(result));
	else
		script_calls_deliver(&set->calls, result);
	set_free(set);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct script_set *set = (struct script_set *)waiter;

	script_commits_count_result(set->commits);
	if (set->is_listed)
		TAILQ_REMOVE(&set->commits->done, set, link);
	/* A script that needed no commit does not fail with its texts. */
	conclude(set, set->is_done ? &done : result);
}

/* Returns true if a write would wait, and not be refused at once. */
static bool
would_write_wait(const struct front *front)
{
	uint64_t now_ms = loop_now_ms(front->loop);

	/* A short disk refuses at once; a missing leader makes writes wait. */
	return reads_is_isolated(front->reads) ||
	    write_status_is_unavailable(front->write_status, now_ms);
}

void
script_commits_release_done(struct script_commits *commits)
{
	struct script_set *set;

	while ((set = TAILQ_FIRST(&commits->done)) != NULL &&
	    would_write_wait(commits->front)) {
		TAILQ_REMOVE(&commits->done, set, link);
		set->is_listed = false;
		script_calls_deliver(&set->calls, &done);
	}
}

static struct script_set *
set_find(struct sorting *sorting, uint32_t number)
{
	while (number >= sorting->set_count) {
		struct script_set *set = mem_new(sizeof(*set));

		set->waiter.on_result = on_result;
		set->commits = sorting->commits;
		LIST_INSERT_HEAD(&set->commits->all, set, all_link);
		set->is_done = sorting->is_done;
		TAILQ_INIT(&set->calls);
		sorting->sets = mem_resize(sorting->sets,
		    (sorting->set_count + 1) * sizeof(*sorting->sets));
		sorting->sets[sorting->set_count++] = set;
	}
	return sorting->sets[number];
}

static void
sort_call(struct sorting *sorting, struct script_call *call,
    const struct script_result *result)
{
	/*
	 * Only an aborted script has a reply while earlier ones have none. That
	 * reply must not overtake theirs, and may depend on their discarded
	 * writes. The script has changed nothing, so it runs again after them.
	 */
	if (result->outcome == SCRIPT_DONE && !TAILQ_EMPTY(&sorting->again)) {
		call->runs_alone = true;
		sorting->has_aborted = true;
	}
	if (result->outcome == SCRIPT_AGAIN || sorting->has_aborted) {
		TAILQ_INSERT_TAIL(&sorting->again, call, link);
		return;
	}
	script_history_add_run(&sorting->commits->sequencing.history,
	    call->script,
	    !call->is_lua || script_stats_has_write(buffer_slice(&call->notes)),
	    result->reply.size);
	buffer_clear(&call->reply, SIZE_MAX);
	mem_release_move(&call->reply, result->reply);
	buffer_replace(&call->new_names, result->new_names);
	/* See drop_texts(). SCRIPT LOAD has to store its text, or fail. */
	if (call->skips_texts && !script_system_writes_are_required(call))
		buffer_clear(&call->new_names, SIZE_MAX);
	TAILQ_INSERT_TAIL(&set_find(sorting, result->set)->calls, call, link);
}

struct set_write {
	const struct script_set *set;
	const struct batch *commands;
};

/* Adds the group of a set; false if there is no room for it. */
static bool
add_group(struct batch_builder *batch, const void *source)
{
	const struct set_write *write = source;
	const struct script_set *set = write->set;
	const struct batch *commands = write->commands;
	struct batch_cursor cursor = batch_cursor_at_start(commands);
	const struct script_call *call;
	struct command previous = {0};
	struct command command;
	bool group_end;

	for (; batch_cursor_next(&cursor, &command, &group_end);
	     previous = command) {
		if (script_reservation_waives(
			TAILQ_FIRST(&set->calls), &previous, &command))
			continue;
		/*
		 * A worker runs clients' code, so it may write only their data
		 * and libraries, and flush indexes; never users or settings.
		 */
		if ((command.database >= set->commits->databases &&
			!staged_key_is_target(&command) &&
			!catalog_flush_matches(&command) &&
			!command_is_on_functions(&command)) ||
		    !staging_add(set->staging, &command, &cursor, batch))
			return false;
	}
	TAILQ_FOREACH(call, &set->calls, link)
		if (!script_system_writes_add(call, batch))
			return false;
	return script_admission_mark(&set->calls, commands, batch);
}

static void
hold_or_refuse(
    struct script_set *set, enum admission admission, const struct error *err)
{
	struct write_result refusal;

	/* A long reservation or eviction must not block other sessions. */
	if (admission == WRITE_HELD) {
		step_aside(set);
		TAILQ_INSERT_TAIL(&set->commits->held, set, link);
		return;
	}
	refusal = script_call_refusal(err);
	conclude(set, &refusal);
}

/* Submits the group of a set, or returns why it cannot. */
static enum status
submit_commands(
    struct script_set *set, const struct batch *commands, struct error *err)
{
	struct front *front = set->commits->front;
	const struct set_write write = {set, commands};
	enum admission admission = WRITE_ADMITTED;
	struct write_draft draft;
	enum status status;

	/* Its requests have already waited for room in the queue. */
	write_client_allow_excess(front->write_client, set->commits->due == 0);
	status = write_submit_draft(
	    front->write_client, add_group, &write, &draft, err);
	write_client_allow_excess(front->write_client, false);
	/* The next round begins when the earlier sets have left the queue. */
	if (status == STATUS_BUSY && !set->is_done) {
		run_again(set, false);
		set_free(set);
		return STATUS_OK;
	}
	if (status == STATUS_INVALID)
		return error_set(err, status,
		    "the script's writes exceed the batch size limit of 64 "
		    "MiB");
	if (status != STATUS_OK)
		return status;
	/* Other writes may have taken the room while values were staged. */
	if (set->staging != NULL)
		admission = script_admission_check(&set->calls,
		    batch_builder_since(draft.batch, &draft.begun), err);
	if (admission != WRITE_ADMITTED) {
		batch_builder_rewind(draft.batch, &draft.begun);
		hold_or_refuse(set, admission, err);
		return STATUS_OK;
	}
	set->commits->due++;
	/* The script of an import is alone in its set. */
	set->waiter.passes_fences =
	    TAILQ_FIRST(&set->calls)->resp->session->waiter.passes_fences;
	(void)commits_send(
	    front, &set->waiter, NULL, draft.batch, &draft.begun);
	return STATUS_OK;
}

/* Called when staging ends. If it failed, nothing else is written either. */
static void
on_staged(void *context, const struct write_result *failure)
{
	struct script_set *set = context;
	struct error err;

	if (failure != NULL) {
		conclude(set, failure);
	} else if (submit_commands(set, staging_commands(set->staging), &err) !=
	    STATUS_OK) {
		script_calls_fail(&set->calls, &err);
		set_free(set);
	}
}

/*
 * Like submit_commands(), but stages large values first. Meanwhile only the
 * sessions of these scripts wait.
 */
static enum status
submit(struct script_set *set, struct slice bytes, struct error *err)
{
	struct batch commands = {0};
	enum admission admission = WRITE_ADMITTED;

	if (bytes.size > 0 && batch_decode(bytes, &commands, err) != STATUS_OK)
		return err->code;
	/* SCRIPT LOAD has no commands, and its text counts towards no quota. */
	if (script_reservation_holds(
		set->commits->front, &set->calls, &commands))
		admission = WRITE_HELD;
	else if (commands.command_count > 0)
		admission = script_admission_check(
		    &set->calls, batch_cursor_at_start(&commands), err);
	if (admission != WRITE_ADMITTED) {
		hold_or_refuse(set, admission, err);
		return STATUS_OK;
	}
	script_admission_count(&set->calls, batch_cursor_at_start(&commands));
	script_reservation_plan(
	    TAILQ_FIRST(&set->calls), &commands, &set->keys);
	if (!staging_helps(&commands))
		return submit_commands(set, &commands, err);
	set->staging =
	    staging_start(set->commits->front, &commands, on_staged, set, err);
	if (set->staging == NULL)
		return err->code;
	step_aside(set);
	return STATUS_OK;
}

/* Submits the cursors of the set's SCANs. Returns true if there are any. */
static bool
save_cursors(const struct script_set *set)
{
	const struct script_call *call;
	bool has_cursors = false;

	TAILQ_FOREACH(call, &set->calls, link)
		has_cursors |= cursor_writer_save_notes(
		    call->resp->tcp->cursor_writer, buffer_slice(&call->notes));
	return has_cursors;
}

/*
 * Returns true if the set, which has no commit, must run again on current data:
 * a script has read locally, and its writes changed nothing there.
 */
static bool
upgrade_local_writers(struct script_set *set)
{
	struct script_call *call;
	bool has_upgraded = false;

	TAILQ_FOREACH(call, &set->calls, link)
		if (call->consistency == CONSISTENCY_LOCAL &&
		    script_stats_has_write(buffer_slice(&call->notes))) {
			call->consistency =
			    script_gate_consistency(call->resp, true);
			has_upgraded = true;
		}
	return has_upgraded;
}

/*
 * Replies to a set that needs no commit. The replies wait for its texts and
 * cursors, but do not fail with them. Local reads do not wait for a quorum.
 */
static void
finish_set(struct script_set *set, bool has_texts, bool has_cursors)
{
	static const struct batch nothing = {0};
	const struct script_call *call;
	bool is_local = false;
	struct error ignored;

	TAILQ_FOREACH(call, &set->calls, link)
		is_local |= call->consistency == CONSISTENCY_LOCAL;
	/* A client that reads locally expects a reply without a majority. */
	if (has_texts && is_local && would_write_wait(set->commits->front))
		has_texts = false;
	set->is_done = true;
	if ((has_texts &&
		submit_commands(set, &nothing, &ignored) == STATUS_OK) ||
	    (has_cursors && send_barrier(set, on_result))) {
		set->is_listed = is_local;
		if (is_local)
			TAILQ_INSERT_TAIL(&set->commits->done, set, link);
		return;
	}
	script_calls_deliver(&set->calls, &done);
	set_free(set);
}

static void
settle_set(struct script_set *set, struct slice batch)
{
	const struct script_call *call;
	bool writes = batch.size > 0;
	bool has_texts = false;
	bool has_cursors;
	struct error err;

	/* On a lagging follower, a DEL may have found nothing to delete. */
	if (!writes && !set->is_done && upgrade_local_writers(set)) {
		run_again(set, false);
		set_free(set);
		return;
	}
	/* A large COPY or SUNIONSTORE has aborted until its result is built. */
	if (!writes &&
	    value_builder_start(&set->commits->builders, &set->calls)) {
		set_free(set);
		return;
	}
	TAILQ_FOREACH(call, &set->calls, link) {
		writes |= script_system_writes_are_required(call);
		has_texts |= script_system_writes_exist(call);
	}
	has_cursors = save_cursors(set);
	/* If the sequencer has run the scripts, only their texts are left. */
	if (!writes || set->is_done) {
		finish_set(set, has_texts, has_cursors);
	} else if (submit(set, batch, &err) != STATUS_OK) {
		script_calls_fail(&set->calls, &err);
		set_free(set);
	}
}

static void
settle_sequenced_set(struct script_set *set, enum script_fate fate)
{
	const struct script_call *call;

	if (fate != SCRIPT_FATE_APPLIED) {
		script_sequencing_fail(set->commits, &set->calls, fate);
		set_free(set);
		return;
	}
	TAILQ_FOREACH(call, &set->calls, link)
		metrics_add(METRIC_SCRIPTS_SEQUENCED, 0, 0, 1);
	settle_set(set, SLICE_EMPTY);
}

static void
take_apart(struct script_commits *commits, struct script_calls *calls,
    struct slice reply, struct slice refusals, bool is_done)
{
	struct sorting sorting = {.commits = commits, .is_done = is_done};
	struct script_result result;
	struct script_call *call;
	struct slice notes;

	TAILQ_INIT(&sorting.again);
	while ((call = TAILQ_FIRST(calls)) != NULL) {
		TAILQ_REMOVE(calls, call, link);
		script_result_take(&reply, &result);
		notes = script_refusals_decode(&refusals);
		/*
		 * A script after an unfinished one runs again, and reports
		 * then.
		 */
		if (TAILQ_EMPTY(&sorting.again))
			script_call_note_refusals(call, notes);
		buffer_clear(&call->notes, SIZE_MAX);
		mem_release_move(&call->notes, notes);
		sort_call(&sorting, call, &result);
	}
	/* If no script finished, the first is too large to share a round. */
	call = TAILQ_FIRST(&sorting.again);
	if (call != NULL && sorting.set_count == 0 && !sorting.has_aborted)
		call->runs_alone = true;
	commits->on_again(commits->context, &sorting.again);
	for (uint32_t i = 0; i < sorting.set_count; i++) {
		struct slice batch;

		script_batch_take(&reply, &batch);
		if (!is_done)
			settle_set(sorting.sets[i], batch);
		else
			settle_sequenced_set(sorting.sets[i],
			    script_sequencing_take_fate(commits, i, batch));
	}
	mem_free(sorting.sets);
}

void
script_commit(struct script_commits *commits, struct script_calls *calls,
    struct slice reply, struct slice refusals)
{
	take_apart(commits, calls, reply, refusals, false);
}

void
script_commit_sequenced(struct script_commits *commits,
    struct script_calls *calls, struct slice reply, struct slice refusals)
{
	take_apart(commits, calls, reply, refusals, true);
}
