/*
 * The switch of a live import: writes at the source wait until the node has
 * everything; then clients go there, and nothing is taken from the source any
 * more.
 *
 *     hold writes -> the rest comes over -> "now" -> go -> writes are refused
 *     at the source -> what came meanwhile comes over -> the mark says so
 *
 * Whatever fails before the mark says so leads back: the source goes on as if
 * nothing had been.
 */
#include <inttypes.h>
#include <poll.h>

#include "common/os/clock.h"
#include "frontend/client/moment.h"
#include "frontend/kvctl/arguments.h"
#include "frontend/kvctl/live_import.h"
#include "frontend/kvctl/node_client.h"
#include "frontend/kvctl/switch_answer.h"
#include "frontend/migration/batch_writer.h"
#include "frontend/migration/deadline.h"
#include "frontend/migration/redis_client.h"
#include "frontend/migration/redis_export.h"
#include "frontend/migration/replica_link.h"
#include "frontend/migration/write_gate.h"

/*
 * Deadlines that are further away are true before the switch already, so that
 * little is left to do behind it. It has to be over by then.
 */
#define HORIZON_MS UINT64_C(3600000)
#define MARGIN_MS UINT64_C(60000)

/* So long may the rest take; else clients go on, and it is tried again. */
#define REST_MS 1000
#define TRIES_MAX 20
#define TURN_MS 20

bool
live_import_may_wait(const struct live_import *live)
{
	return live->gate.closed_ms == 0 || live->is_deciding ||
	    (!kvctl_is_interrupted() && moment_ms() < live->patience_ms);
}

/* -- Holding -- */

static void
reopen(struct live_import *live)
{
	struct error err;

	if (write_gate_open(&live->gate, &err) != STATUS_OK)
		live_import_say(
		    "the source could not be told to go on: %s. CONFIG SET "
		    "min-replicas-to-write %" PRIu64 " there does it",
		    err.text, live->gate.former);
}

/* Has all written that the source has done by now; TIMEOUT: it takes long. */
static enum status
take_rest(struct live_import *live, struct error *err)
{
	uint64_t offset;

	live->patience_ms = moment_ms() + REST_MS;
	if (redis_source_offset(&live->source, &offset, err) != STATUS_OK)
		return err->code;
	for (;;) {
		if (live_import_step(live, TURN_MS, err) != STATUS_OK)
			return err->code;
		if (live->applier != NULL &&
		    stream_applier_count(live->applier).position >= offset)
			return STATUS_OK;
		if (kvctl_is_interrupted())
			return error_set(err, STATUS_SHUTDOWN, "interrupted");
		if (moment_ms() > live->patience_ms)
			return error_set(err, STATUS_TIMEOUT,
			    "the rest takes longer than %d ms", REST_MS);
	}
}

/* Has the source wait, with everything here. */
static enum status
stand_still(struct live_import *live, struct error *err)
{
	enum status status = STATUS_TIMEOUT;

	for (int i = 0; i < TRIES_MAX && status == STATUS_TIMEOUT; i++) {
		do {
			if (live_import_step(live, TURN_MS, err) != STATUS_OK)
				return err->code;
		} while (live_import_measure(live).ms > REST_MS / 4 &&
		    !kvctl_is_interrupted());
		if (write_gate_hold(&live->gate, err) != STATUS_OK)
			return err->code;
		status = take_rest(live, err);
		if (status != STATUS_OK)
			reopen(live);
	}
	return status;
}

/*
 * Waits until clients were led to the node, while the source stands still; OK
 * if they were.
 */
static enum status
await_clients(struct live_import *live, struct error *err)
{
	struct switch_question question;

	switch_question_ask(&question, live->kvctl);
	live_import_say(
	    "now: the node has everything, and writes at the source wait%s",
	    question.command == NULL && !question.is_answered
		? ". Lead your clients to the node, then type go; or back"
		: "");
	do {

		live->patience_ms = moment_ms() + REST_MS;
		if (write_gate_hold(&live->gate, err) != STATUS_OK ||
		    live_import_step(live, TURN_MS, err) != STATUS_OK)
			return err->code;
		if (switch_question_look(&question,
			kvctl_is_interrupted() ||
			    clock_wall_ms(&clock_system) + MARGIN_MS >
				live->mark->horizon_ms,
			err) != STATUS_OK)
			return err->code;
	} while (!question.is_answered);
	return STATUS_OK;
}

/* -- The decision -- */

/*
 * From here on the source takes no write, so that what is still to come can be
 * known whatever has become of the hold.
 */
static enum status
decide(struct live_import *live, struct error *err)
{
	struct import_mark mark;

	if (write_gate_shut(&live->gate, err) != STATUS_OK ||
	    take_rest(live, err) != STATUS_OK ||
	    stream_applier_flush(live->applier, err) != STATUS_OK)
		return err->code;
	live_import_leave_stream(live);
	mark = *live->mark;
	mark.phase = IMPORT_SWITCHED;
	/* Whether it holds must be known, however long that takes. */
	live->is_deciding = true;
	return batch_writer_mark(live->writer, &mark, NULL, err);
}

/* -- Behind it -- */

static enum status
remove_mark(struct live_import *live, struct error *err)
{
	const struct redis_reply *reply;
	struct redis_client *client;

	for (;;) {
		if (batch_writer_connection(live->writer, &client, err) !=
		    STATUS_OK)
			return err->code;
		/* The place of the way back has come from the source, too. */
		redis_client_send_on(client, slice_of_string(live->mark_key),
		    "DEL @ " EXPORT_KEY);
		if (redis_client_receive(client, &reply, err) == STATUS_OK &&
		    reply->type == REDIS_REPLY_INTEGER)
			return STATUS_OK;
		batch_writer_disconnect(live->writer);
		poll(NULL, 0, TURN_MS);
	}
}

enum exit_code
live_import_finish(struct live_import *live)
{
	struct error err;

	if (live_import_pass(live, 0, &err) != STATUS_OK ||
	    remove_mark(live, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (spool_remove(live->spool, &err) != STATUS_OK)
		live_import_say("%s", err.text);
	live->spool = NULL;
	live_import_say(
	    "done: keys end at their own time again, and nothing is taken from "
	    "%s any more",
	    live->address.endpoint);
	return EXIT_DONE;
}

/* The source goes on; and so can the import, whenever that is. */
static enum exit_code
go_back(struct live_import *live, const struct error *failure)
{
	struct error err;

	reopen(live);
	live_import_say("back, and the source goes on: %s", failure->text);
	if (kvctl_is_interrupted())
		return kvctl_say(EXIT_REFUSED,
		    "the same command goes on with the import, for an hour "
		    "without copying everything anew");
	if (live->applier != NULL &&
	    live_import_set_horizon(live, DEADLINE_HORIZON_NONE, &err) !=
		STATUS_OK)
		return kvctl_fail(&err);
	return kvctl_say(
	    EXIT_REFUSED, "the same command goes on with the import");
}

/* What changes at the node behind the switch can be sent to the source. */
static void
prepare_way_back(struct live_import *live)
{
	const struct redis_export_options options = {.address = &live->address,
	    .nodes = node_client_nodes(live->kvctl),
	    .database = live->scope.database < 0 ? -1 : live->scope.target,
	    .target_database = (unsigned)live->scope.database};
	struct error err;

	if (redis_export_prepare(&options, &err) != STATUS_OK)
		live_import_say(
		    "there will be no way back by kvctl export: %s", err.text);
}

enum exit_code
live_import_switch(struct live_import *live)
{
	struct error err;
	uint64_t begun_ms;

	if (live->facts.is_replica)
		return kvctl_say(EXIT_REFUSED,
		    "%s is a replica: clients write to its master, which can "
		    "be switched alone",
		    live->address.endpoint);
	if (live_import_set_horizon(live,
		clock_wall_ms(&clock_system) + HORIZON_MS, &err) != STATUS_OK)
		return kvctl_fail(&err);
	prepare_way_back(live);
	kvctl_catch_signals();
	if (stand_still(live, &err) != STATUS_OK ||
	    await_clients(live, &err) != STATUS_OK)
		return go_back(live, &err);
	begun_ms = live->gate.closed_ms;
	if (decide(live, &err) != STATUS_OK)
		return go_back(live, &err);
	if (write_gate_let_go(&live->gate, &err) != STATUS_OK)
		live_import_say("%s", err.text);
	live_import_say("switched: writes waited for %" PRIu64 " ms, and %s %s",
	    moment_ms() - begun_ms, live->address.endpoint,
	    live->gate.is_long
		? "has them wait for an hour: stop it by then"
		: "refuses them from now on (min-replicas-to-write)");
	replica_link_stop(live->link);
	live->link = NULL;
	return live_import_finish(live);
}
