/*
 * The cutover of a live import. Each step is done for all sources of the group
 * before the next one begins:
 *
 *     pause writes -> apply the rest -> open the node -> move the clients
 *     -> refuse writes -> apply what arrived meanwhile -> record the decision
 *
 * A failure before the first mark records it cancels the cutover: the node
 * refuses writes again, and the sources accept them.
 */
#include <inttypes.h>
#include <string.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/live/source_check.h"
#include "kvctl/cli/switch_answer.h"
#include "kvctl/migrate/target/deadline.h"
#include "common/client/redis/redis_client.h"
#include "kvctl/migrate/source/redis_connect.h"
#include "kvctl/migrate/to_redis/redis_export.h"
#include "kvctl/migrate/source/replica_link.h"
#include "kvctl/migrate/source/write_gate.h"

/*
 * Deadlines beyond this horizon get their real values before the cutover, so
 * that little work remains after it. The cutover must finish within the
 * horizon.
 */
#define HORIZON_MS UINT64_C(3600000)
#define MARGIN_MS UINT64_C(60000)

/* Time limit for the final catch-up; then clients resume, and it is retried. */
#define REST_MS 1000
#define TRIES_MAX 20
#define TURN_MS 20

/*
 * The node admits writes for this long at a time. If kvctl dies, it closes
 * before the source's pause ends.
 */
#define OPEN_MS (WRITE_GATE_HOLD_MS - 2 * OPEN_RENEW_MS)
#define OPEN_RENEW_MS 1000

bool
live_import_may_wait(void *context)
{
	struct live_import *live = context;

	live_import_show(live);
	return live->gate.closed_ms == 0 || live->is_deciding ||
	    (!kvctl_is_interrupted() && moment_ms() < live->patience_ms);
}

/* -- Holding -- */

static void
reopen(struct live_import *live)
{
	struct error err;

	if (write_gate_open(&live->gate, &err) != STATUS_OK)
		kvctl_warn(
		    "cannot restore the source's settings: %s. If it refuses "
		    "writes, run %s there",
		    err.text, live->facts.undo);
}

/*
 * Reads the source's offset. Fails if clients may be writing to another master,
 * whose writes the import would miss.
 */
static enum status
read_master_offset(
    struct live_import *live, struct source_replication *out, struct error *err)
{
	if (redis_source_replication(&live->source, out, err) != STATUS_OK)
		return err->code;
	if (strcmp(out->id, live->facts.replication.id) != 0)
		return error_set(err, STATUS_INVALID,
		    "the source restarted or failed over during the cutover");
	if (out->is_replica || out->is_failing_over)
		return error_set(err, STATUS_INVALID,
		    "a failover of the source began during the cutover");
	if (out->replica_count < live->replica_count)
		return error_set(err, STATUS_INVALID,
		    "a replica left the source during the cutover; if it was "
		    "promoted by a failover, it has writes that the node "
		    "lacks");
	return STATUS_OK;
}

/*
 * Clients may edit more documents at once than can be read in REST_MS. Further
 * attempts would fail too, so the pause lasts while the reads make progress.
 */
static enum status
extend_pause(struct live_import *live, struct error *err)
{
	FOR_EACH_IMPORT(other, live->group)
		if (write_gate_hold(&other->gate, err) != STATUS_OK)
			return err->code;
	live->patience_ms = moment_ms() + REST_MS;
	return STATUS_OK;
}

/* Has all written that the source has done by now; TIMEOUT: it takes long. */
static enum status
take_rest(struct live_import *live, struct error *err)
{
	struct source_replication source;

	live->patience_ms = moment_ms() + REST_MS;
	if (read_master_offset(live, &source, err) != STATUS_OK)
		return err->code;
	for (;;) {
		struct spool_extent extent = spool_look(live->spool);
		/* Offsets of a restarted source are those of another stream. */
		bool is_same_stream = strcmp(extent.id, source.id) == 0 &&
		    copy_name_equal(&extent.copy, &live->reader.copy);
		uint64_t read_bytes = live->documents.read_bytes;

		if (live_import_step(live, TURN_MS, err) != STATUS_OK)
			return err->code;
		if (is_same_stream && live_documents_pending(live) == 0 &&
		    live_import_position(live) >= source.offset)
			return live_documents_check(live, err);
		if (live->group->extends_pause &&
		    live->documents.read_bytes > read_bytes &&
		    extend_pause(live, err) != STATUS_OK)
			return err->code;
		if (kvctl_is_interrupted())
			return error_set(err, STATUS_SHUTDOWN, "interrupted");
		if (moment_ms() <= live->patience_ms)
			continue;
		if (!is_same_stream)
			return error_set(err, STATUS_TIMEOUT,
			    "the source has another replication id; it may "
			    "have restarted or failed over");
		return error_set(err, STATUS_TIMEOUT,
		    "the last writes take longer than %d ms to apply", REST_MS);
	}
}

/* Runs a step of the cutover for each import, until one fails. */
static enum status
for_all(struct live_group *group,
    enum status (*step)(struct live_import *live, struct error *err),
    struct error *err)
{
	FOR_EACH_IMPORT(live, group)
		if (step(live, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

static enum status
pause_writes(struct live_import *live, struct error *err)
{
	live->patience_ms = moment_ms() + REST_MS;
	return write_gate_hold(&live->gate, err);
}

static bool
is_lagging(const struct live_group *group)
{
	FOR_EACH_IMPORT(live, group)
		if (live_import_measure(live).ms > REST_MS / 4)
			return true;
	return false;
}

/* Pauses the sources, and applies all their writes. */
static enum status
stand_still(struct live_group *group, struct error *err)
{
	enum status status = STATUS_TIMEOUT;

	for (int i = 0; i < TRIES_MAX && status == STATUS_TIMEOUT; i++) {
		do {
			if (live_import_step_all(group, err) != STATUS_OK)
				return err->code;
		} while (is_lagging(group) && !kvctl_is_interrupted());
		if (live_documents_catch_up(group, err) != STATUS_OK ||
		    for_all(group, live_documents_check, err) != STATUS_OK ||
		    for_all(group, pause_writes, err) != STATUS_OK)
			return err->code;
		status = for_all(group, take_rest, err);
		/* The first attempt may have met a backlog of the stream. */
		group->extends_pause = true;
		if (status != STATUS_OK)
			FOR_EACH_IMPORT(live, group)
				reopen(live);
	}
	return status == STATUS_OK ? live_group_check_layout(group, err)
				   : status;
}

/*
 * Unlike a paused source, a refusing one still expires and evicts keys. Those
 * deletions must not hit what clients write to the node. They stay in the
 * spool, because a cancelled cutover needs them.
 */
static enum status
prepare_opening(struct live_import *live, struct error *err)
{
	if (pause_writes(live, err) != STATUS_OK ||
	    stream_applier_flush(live->applier, err) != STATUS_OK)
		return err->code;
	live->commands_at_open = stream_applier_count(live->applier).commands;
	if (live->gate.is_refusing)
		live_import_begin_preview(live);
	return STATUS_OK;
}

static enum status
open_node(struct live_group *group, uint64_t ms, struct error *err)
{
	group->opened_ms = moment_ms();
	FOR_EACH_IMPORT(live, group)
		if (target_fences_open(&live->targets, ms, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

/* Keeps the sources paused, and the node open. */
static enum status
renew_cutover(struct live_group *group, struct error *err)
{
	if (for_all(group, pause_writes, err) != STATUS_OK)
		return err->code;
	return moment_ms() < group->opened_ms + OPEN_RENEW_MS
	    ? STATUS_OK
	    : open_node(group, OPEN_MS, err);
}

/*
 * Waits, with the source paused, until clients are redirected to the node.
 * Returns OK if they were.
 */
static enum status
await_clients(struct live_group *group, struct error *err)
{
	const struct live_import *live = group->imports;
	struct switch_question question;

	if (for_all(group, prepare_opening, err) != STATUS_OK ||
	    renew_cutover(group, err) != STATUS_OK)
		return err->code;
	switch_question_ask(&question, live->kvctl);
	import_print(
	    "now: the node has everything, and writes at the source %s%s",
	    live->gate.is_refusing ? "are refused" : "are paused",
	    question.command == NULL && !question.is_answered
		? ". Point your clients to the node, then type go, or back to "
		  "cancel"
		: "");
	do {
		if (renew_cutover(group, err) != STATUS_OK ||
		    live_import_step_all(group, err) != STATUS_OK)
			return err->code;
		if (switch_question_look(&question,
			kvctl_is_interrupted() ||
			    clock_wall_ms(&clock_system) + MARGIN_MS >
				live_import_mark(live).horizon_ms,
			err) != STATUS_OK)
			return err->code;
	} while (!question.is_answered);
	return open_node(group, FENCE_OPEN_FOREVER, err);
}

/* -- The decision -- */

static enum status
refuse_writes(struct live_import *live, struct error *err)
{
	return write_gate_shut(&live->gate, err);
}

/* The pause may have lapsed, so the source may have accepted more writes. */
static enum status
apply_last_writes(struct live_import *live, struct error *err)
{
	if (take_rest(live, err) != STATUS_OK ||
	    stream_applier_flush(live->applier, err) != STATUS_OK)
		return err->code;
	return target_set_flush(&live->targets, err);
}

/* Both sides have acknowledged their writes, so neither can be preferred. */
static enum status
report_overlap(struct live_import *live, struct error *err)
{
	uint64_t count = stream_applier_count(live->applier).commands -
	    live->commands_at_open;
	bool has_writes = false;

	if (count > 0 &&
	    target_fences_find_writes(&live->targets, &has_writes, err) !=
		STATUS_OK)
		return err->code;
	if (has_writes)
		kvctl_shortfall("%s accepted writes during the cutover, and "
				"%" PRIu64 " of its commands may have "
				"overwritten newer writes of clients",
		    live->master.endpoint, count);
	return STATUS_OK;
}

static enum status
record_decision(struct live_import *live, struct error *err)
{
	struct import_mark mark = live_import_mark(live);

	live_import_leave_stream(live);
	/* An interrupted run may have removed this mark already. */
	if (mark.phase == IMPORT_NONE)
		return STATUS_OK;
	mark.phase = IMPORT_SWITCHED;
	live->is_deciding = true;
	return target_marks_write(&live->targets, &mark, err);
}

/* -- The way back -- */

static struct redis_export_options
way_back(const struct live_import *live)
{
	const struct kvctl *kvctl = live->kvctl;

	return (struct redis_export_options){.address = &live->master,
	    .nodes = node_client_nodes(kvctl),
	    .database = live->scope.database < 0 ? -1 : live->scope.target,
	    .target_database = (unsigned)live->scope.database,
	    .prefix = buffer_slice(&kvctl->keys.prefix),
	    .has_bounds = arguments_has(kvctl->arguments, OPTION_START) ||
		arguments_has(kvctl->arguments, OPTION_END)};
}

/* Prepares for exporting the changes after the cutover back to the source. */
static void
prepare_way_back(struct live_import *live)
{
	const struct redis_export_options options = way_back(live);
	struct error err;

	if (redis_export_prepare(&options, &err) == STATUS_OK)
		live->has_export_key = true;
	else
		kvctl_warn("kvctl export will not be able to resume from "
			   "the cutover: %s",
		    err.text);
}

static void
cancel_way_back(struct live_import *live)
{
	const struct redis_export_options options = way_back(live);
	struct buffer key = {0};
	struct error err;

	redis_export_position_key(&options, &key);
	if (redis_source_delete(&live->source,
		options.database < 0 ? 0 : options.target_database,
		buffer_slice(&key), &err) != STATUS_OK)
		import_print("cannot delete the key %.*s from the source: %s",
		    TEXT_SHOWN(buffer_slice(&key), KEY_BYTES_MAX), err.text);
	buffer_deinit(&key);
}

/* The position of the way back was replicated from the source, too. */
static enum status
remove_copied_position(struct live_import *live, struct error *err)
{
	const struct redis_export_options options = way_back(live);
	unsigned database = (unsigned)live->scope.target;
	enum status status = STATUS_OK;
	const struct redis_reply *reply;
	struct buffer bytes = {0};
	struct slice key;

	redis_export_position_key(&options, &bytes);
	key = buffer_slice(&bytes);
	if (kvctl_has_key(live->kvctl, key))
		status = node_link_request(
		    &target_set_find(&live->targets, database, key)
			 ->writer.link,
		    database, WORDS(slice_of_string("DEL"), key), &reply, err);
	buffer_deinit(&bytes);
	return status;
}

/* -- After the decision -- */

static enum status
restore_deadlines(struct live_import *live, struct error *err)
{
	return live_import_pass(live, 0, err);
}

static enum status
remove_fences(struct live_import *live, struct error *err)
{
	return target_fences_remove(&live->targets, err);
}

static enum status
remove_mark_and_spool(struct live_import *live, struct error *err)
{
	if (live == live->group->imports &&
	    remove_copied_position(live, err) != STATUS_OK)
		return err->code;
	if (target_marks_delete(&live->targets, err) != STATUS_OK)
		return err->code;
	if (spool_remove(live->spool, err) != STATUS_OK)
		kvctl_warn("%s", err->text);
	live->spool = NULL;
	return STATUS_OK;
}

/* The marks go last, so that an interrupted run can be repeated. */
static enum status
end_group(struct live_group *group, struct error *err)
{
	if (for_all(group, restore_deadlines, err) != STATUS_OK ||
	    for_all(group, remove_fences, err) != STATUS_OK ||
	    for_all(group, remove_mark_and_spool, err) != STATUS_OK)
		return err->code;
	live_group_remove(group);
	return STATUS_OK;
}

enum exit_code
live_import_finish(struct live_group *group)
{
	struct error err;

	/* No mark is removed while another one would resume replication. */
	if (for_all(group, record_decision, &err) != STATUS_OK ||
	    end_group(group, &err) != STATUS_OK)
		return kvctl_fail(&err);
	import_print("done: keys expire at their true deadlines again, and "
		     "the import from %s has ended",
	    group->address.endpoint);
	return import_documents_report(group->imports->kvctl, &group->doubtful);
}

/* Fails if the source still has the data, and so may have newer writes. */
static enum status
check_source_is_lost(struct live_import *live, struct error *err)
{
	struct source_replication source;
	bool has_data = false;

	if (redis_source_replication(&live->source, &source, err) != STATUS_OK)
		return failover_is_passing(err->code) ? STATUS_OK : err->code;
	if (source.is_loading)
		return error_set(err, STATUS_INVALID,
		    "%s is loading its data, which may have newer writes; try "
		    "again when it has finished",
		    live->address.endpoint);
	FOR_EACH_TARGET(target, &live->targets)
		has_data |= import_mark_is_of(
		    &target->writer.mark, source.id, source.previous_id);
	if (!has_data)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "%s is running and still has the data, so --finish would lose its "
	    "newer writes; use --switch, or omit the URL to abandon the "
	    "migration",
	    live->address.endpoint);
}

/* The spool has the only copy of its writes, so it is applied in any case. */
static enum status
drain_spool(struct live_import *live, struct error *err)
{
	const struct import_mark before = live_import_mark(live);
	bool has_writes;

	if (target_fences_find_writes(&live->targets, &has_writes, err) !=
		STATUS_OK ||
	    live_import_drain(live, err) != STATUS_OK)
		return err->code;
	if (has_writes && live_import_mark(live).position != before.position)
		kvctl_shortfall("%s may have overwritten newer writes of "
				"clients, made in a cancelled cutover or under "
				"release 0.7.0",
		    live->folder);
	return STATUS_OK;
}

enum exit_code
live_import_finish_alone(struct live_group *group)
{
	bool has_mark = false;
	bool is_whole = true;
	struct error err;

	FOR_EACH_IMPORT(live, group)
		has_mark |= live_import_mark(live).phase != IMPORT_NONE;
	if (!has_mark)
		return kvctl_say(EXIT_REFUSED,
		    "the node has no unfinished import from %s; use the URL "
		    "and the key range with which it was started",
		    group->address.endpoint);
	if (for_all(group, check_source_is_lost, &err) != STATUS_OK ||
	    for_all(group, drain_spool, &err) != STATUS_OK ||
	    for_all(group, live_documents_end, &err) != STATUS_OK)
		return kvctl_fail(&err);
	FOR_EACH_IMPORT(live, group) {
		is_whole &= live_import_mark(live).phase == IMPORT_FOLLOWING;
		if (live_import_mark(live).phase == IMPORT_FOLLOWING)
			import_print("the node has the source's writes up to "
				     "replication offset %" PRIu64
				     "; any later ones are lost",
			    stream_applier_count(live->applier).position);
	}
	kvctl_warn("only --switch copies the source's users and settings; set "
		   "up on the node those that your applications need");
	if (is_whole)
		return live_import_finish(group);
	/* Without a decision, so that a later run does not report success. */
	if (end_group(group, &err) != STATUS_OK)
		return kvctl_fail(&err);
	return kvctl_say(EXIT_REFUSED,
	    "the import has ended with only a part of the source's keys, "
	    "because its snapshot is not in %s",
	    group->folder);
}

static enum status
hold_near_deadlines(struct live_import *live, struct error *err)
{
	return live_import_set_horizon(
	    live, clock_wall_ms(&clock_system) + HORIZON_MS, err);
}

static enum status
hold_all_deadlines(struct live_import *live, struct error *err)
{
	return live_import_set_horizon(live, DEADLINE_HORIZON_NONE, err);
}

/* Cancels the cutover. The sources accept writes, and the import can resume. */
static enum exit_code
go_back(struct live_group *group, const struct error *failure)
{
	struct live_import *first = group->imports;
	/* After a command that the node refused, apply nothing more. */
	bool stops = kvctl_is_interrupted() ||
	    failure->code == STATUS_INVALID || failure->code == STATUS_MOVED ||
	    failure->code == STATUS_OVER_QUOTA;
	bool is_node_lost;
	struct error err;

	is_node_lost =
	    group->opened_ms != 0 && open_node(group, 0, &err) != STATUS_OK;
	if (is_node_lost)
		kvctl_warn("the node may accept writes until the import runs "
			   "again: %s",
		    err.text);
	stops |= is_node_lost;
	FOR_EACH_IMPORT(live, group) {
		live_import_end_preview(live);
		reopen(live);
		stops |= live->applier == NULL;
	}
	if (first->has_export_key)
		cancel_way_back(first);
	import_print("the cutover is cancelled: %s", failure->text);
	/* The source's next writes must not overwrite those of clients. */
	if (group->opened_ms != 0 && !is_node_lost &&
	    target_fences_check_resume(&first->targets, &err) != STATUS_OK)
		import_print("%s", err.text);
	else if (stops)
		import_print("run the import again within an hour to resume "
			     "it without a full resync");
	else if (for_all(group, hold_all_deadlines, &err) != STATUS_OK)
		return kvctl_fail(&err);
	else
		import_print("run the import again to resume it");
	if (failover_is_passing(failure->code))
		live_import_hint_finish();
	return EXIT_REFUSED;
}

/* Checks the source once more, and announces what the cutover changes there. */
static enum status
begin_cutover(struct live_import *live, struct error *err)
{
	const struct source_facts *facts = &live->facts;

	/* A cancellation restores this server, even after a failover. */
	if (redis_connect_resolve(&live->address, &live->master, err) !=
	    STATUS_OK)
		return err->code;
	redis_source_deinit(&live->source);
	live->source.address = &live->master;
	if (redis_source_survey(&live->source, &live->facts, err) !=
		STATUS_OK ||
	    source_check_cutover(&live->source, facts,
		!live->gate.must_not_pause, err) != STATUS_OK)
		return err->code;
	live->replica_count = facts->replication.replica_count;
	/* Clients would wait for a replica that is down. */
	source_replicas_check(&live->gate.replicas);
	live->gate.was_refusing = facts->refuses_writes;
	import_print("the cutover will raise min-replicas-to-write on %s, "
		     "so that it refuses writes%s; %s undoes that",
	    live->master.endpoint,
	    live->scope.database < 0 && !kvctl_has_key_range(live->kvctl)
		? ""
		: ", also to the keys that are not imported",
	    facts->undo);
	return STATUS_OK;
}

/* Ends the pause, so that the waiting clients get their errors. */
static void
release_source(struct live_import *live)
{
	uint64_t begun_ms = live->gate.closed_ms;
	struct error err;

	if (write_gate_let_go(&live->gate, &err) != STATUS_OK)
		import_print("%s", err.text);
	import_print("switched: writes waited for %" PRIu64 " ms, and %s %s",
	    moment_ms() - begun_ms, live->master.endpoint,
	    live->gate.is_long
		? "pauses them for an hour; stop it before then"
		: "refuses them from now on (min-replicas-to-write)");
	if (!live->gate.is_long)
		import_print("to keep that setting through a restart, run "
			     "CONFIG REWRITE there and on its replicas");
}

enum exit_code
live_import_switch(struct live_group *group)
{
	struct error err;

	if (for_all(group, hold_near_deadlines, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (for_all(group, begin_cutover, &err) != STATUS_OK)
		return go_back(group, &err);
	live_group_show_replicas(group);
	kvctl_catch_signals();
	/* An export cannot read from or write to several shards. */
	if (group->count == 1 && !group->imports->targets.is_sharded)
		prepare_way_back(group->imports);
	if (stand_still(group, &err) != STATUS_OK ||
	    await_clients(group, &err) != STATUS_OK ||
	    for_all(group, refuse_writes, &err) != STATUS_OK ||
	    for_all(group, apply_last_writes, &err) != STATUS_OK ||
	    for_all(group, report_overlap, &err) != STATUS_OK ||
	    live_group_check_layout(group, &err) != STATUS_OK ||
	    for_all(group, live_documents_end, &err) != STATUS_OK)
		return go_back(group, &err);
	live_group_show_replicas(group);
	if (for_all(group, record_decision, &err) != STATUS_OK)
		return kvctl_say(EXIT_OUTCOME_UNKNOWN,
		    "the node may not have recorded the cutover: %s. The "
		    "source refuses writes; run the same command again",
		    err.text);
	FOR_EACH_IMPORT(live, group)
		release_source(live);
	FOR_EACH_IMPORT(live, group) {
		replica_link_stop(live->link);
		live->link = NULL;
	}
	return live_import_finish(group);
}
