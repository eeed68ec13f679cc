#include "kvctl/migrate/loader/command_writer.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/resp/resp_writer.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/target/target_marks.h"

/* A full batch. Other writes wait while the node applies it. */
#define BATCH_BYTES (1u << 20)
#define BATCH_COMMANDS 4000u

/* The record of an abandoned import expires. */
#define RECORD_SECONDS (30 * 24 * 3600)
#define RECORD_LABEL "kvctl commands 1:"

struct command_step {
	size_t offset; /* in the writer's bytes */
	size_t size;
	uint64_t line;
	uint8_t database;
	bool is_repeatable;
	bool is_in_multi;
	bool is_alone;
	bool is_copy;
	bool ends_unit;
	bool is_refused; /* the node does not queue it */
	bool is_dropped; /* with all of its unit */
};

/* Whole units, which are committed together. */
struct writer_batch {
	struct command_writer *writer;
	struct command_step *first;
	struct command_step *end;
	bool is_repeatable;
	struct buffer record_text; /* after it; empty: it stores none */

	bool may_have_run; /* an attempt has had no clear reply */
	enum {
		BATCH_PENDING,
		BATCH_RUN,
		BATCH_REFUSED, /* because of commands that say so */
		BATCH_ABORTED, /* by EXEC, for the reason in `cause` */
		BATCH_UNKNOWN,
	} outcome;
	struct error cause;
};

void
command_writer_deinit(struct command_writer *writer)
{
	buffer_deinit(&writer->record_text);
	buffer_deinit(&writer->bytes);
	mem_free(writer->steps);
}

static struct node_link *
link_of(const struct command_writer *writer)
{
	return &writer->target->writer.link;
}

/* -- The record -- */

static void
format_record(const struct command_writer *writer, uint64_t done,
    uint64_t unanswered, struct buffer *out)
{
	buffer_printf(out,
	    RECORD_LABEL " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "%s",
	    done, unanswered, writer->record.failed, writer->record.lost,
	    writer->job->request);
}

static bool
parse_record(struct slice text, struct command_record *out)
{
	char line[2 * IMPORT_REQUEST_BYTES_MAX];
	int size = 0;

	text_copy(line, sizeof(line), text);
	if (sscanf(line,
		RECORD_LABEL " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
			     "%n",
		&out->done, &out->unanswered, &out->failed, &out->lost,
		&size) != 4)
		return false;
	text_copy(
	    out->request, sizeof(out->request), slice_of_string(line + size));
	return true;
}

/* Also sends what a shard needs for a batch of many slots. */
static unsigned
send_multi(const struct command_writer *writer, struct redis_client *client,
    unsigned database)
{
	bool is_shard = link_of(writer)->shard != 0;

	if (is_shard)
		redis_client_send_line(client, "CLIENT CROSS-SLOT ON");
	redis_client_send_line(client, "SELECT %u", database);
	redis_client_send_line(client, "MULTI");
	return 2u + is_shard;
}

/* Without MULTI, the commands of a batch would run at once, one by one. */
static enum status
probe_rights(void *context, struct redis_client *client, struct error *err)
{
	struct command_writer *writer = context;
	unsigned count = send_multi(writer, client, 0);

	redis_client_send_line(client, "EXEC");
	return redis_server_expect(client, count + 1, err);
}

static enum status
read_record(void *context, struct redis_client *client, struct error *err)
{
	struct command_writer *writer = context;
	struct slice key = slice_of_string(writer->key);
	const struct redis_reply *reply;

	if (redis_server_watch(client, writer->target->first_database, key,
		&reply, err) != STATUS_OK)
		return err->code;
	buffer_replace(&writer->record_text, reply->text);
	redis_client_send_line(client, "MULTI");
	redis_client_send_on(client, key, "SET @ 0");
	redis_client_send_on(client, key, "DEL @");
	redis_client_send_line(client, "DISCARD");
	return redis_server_expect(client, 4, err);
}

static void
disconnect(struct node_link *link)
{
	redis_client_close(link->client);
	link->client = NULL;
}

enum status
command_writer_open(
    struct command_writer *writer, const char *name, struct error *err)
{
	struct node_link *link = link_of(writer);

	/* The record proves nothing about another store. */
	link->nodes.is_bound = true;
	link->consistency = CONSISTENCY_QUORUM;
	disconnect(link);
	if (node_link_run(link, probe_rights, writer, err) != STATUS_OK)
		return err->code != STATUS_INVALID
		    ? err->code
		    : error_wrap(err,
			  "a file of commands needs the rights +multi +exec "
			  "+select%s",
			  link->shard != 0 ? " +client|cross-slot" : "");
	target_marks_key(writer->target, name, writer->key);
	if (node_link_run(link, read_record, writer, err) != STATUS_OK) {
		if (err->code != STATUS_INVALID &&
		    err->code != STATUS_OVER_QUOTA)
			return err->code;
		/* The user's rights do not cover the record. */
		if (err->code == STATUS_INVALID) {
			writer->key[0] = '\0';
			buffer_clear(&writer->record_text, 0);
		}
		disconnect(link);
	}
	if (buffer_size(&writer->record_text) > 0 &&
	    !parse_record(buffer_slice(&writer->record_text), &writer->record))
		return error_set(err, STATUS_VERSION,
		    "the node's key %s is not an import position that this "
		    "release can read",
		    writer->key);
	return STATUS_OK;
}

enum status
command_writer_delete_record(struct command_writer *writer, struct error *err)
{
	const struct redis_reply *reply;

	if (buffer_size(&writer->record_text) > 0 &&
	    node_link_request(link_of(writer), writer->target->first_database,
		WORDS(slice_of_string("DEL"), slice_of_string(writer->key)),
		&reply, err) != STATUS_OK)
		return err->code;
	buffer_clear(&writer->record_text, 0);
	writer->record = (struct command_record){0};
	return STATUS_OK;
}

void
command_writer_report_lost(
    struct command_writer *writer, uint64_t first, uint64_t last)
{
	writer->record.lost++;
	kvctl_shortfall("the commands in lines %" PRIu64 " to %" PRIu64
			" were sent once, but their replies were lost, so it "
			"is unknown whether any has failed",
	    first, last);
}

/* -- One attempt -- */

static void
report_error(struct command_writer *writer, const struct command_step *step,
    const struct error *err)
{
	writer->record.failed++;
	writer->job->on_error(writer->job->context, step->line, err);
}

static void
report_reply(struct command_writer *writer, const struct command_step *step,
    const struct redis_reply *reply)
{
	struct error err;

	if (reply->type != REDIS_REPLY_ERROR) {
		writer->job->succeeded += !step->is_copy;
		return;
	}
	error_set(&err, STATUS_INVALID, "%.*s",
	    TEXT_SHOWN(reply->text, ERROR_TEXT_BYTES_MAX));
	report_error(writer, step, &err);
}

static void
send_step(const struct command_writer *writer, const struct command_step *step,
    struct redis_client *client)
{
	redis_client_send_encoded(client,
	    slice_of(
		buffer_slice(&writer->bytes).data + step->offset, step->size));
}

static unsigned
first_database(const struct writer_batch *batch)
{
	return batch->first < batch->end
	    ? batch->first->database
	    : batch->writer->target->first_database;
}

/* Returns true if a SELECT precedes the step, and sets *database. */
static bool
selects(const struct command_step *step, unsigned *database)
{
	bool is_other = step->database != *database;

	*database = step->database;
	return is_other;
}

/* Sends what follows MULTI. Returns the number of commands after the steps. */
static unsigned
send_batch(const struct writer_batch *batch, struct redis_client *client)
{
	const struct command_writer *writer = batch->writer;
	unsigned own = writer->target->first_database;
	unsigned database = first_database(batch);
	bool has_record = buffer_size(&batch->record_text) > 0;

	for (struct command_step *step = batch->first; step < batch->end;
	     step++) {
		if (step->is_dropped)
			continue;
		if (selects(step, &database))
			redis_client_send_line(client, "SELECT %u", database);
		send_step(writer, step, client);
	}
	if (has_record && database != own)
		redis_client_send_line(client, "SELECT %u", own);
	if (has_record)
		redis_client_send_with(client,
		    WORDS(slice_of_string(writer->key),
			buffer_slice(&batch->record_text)),
		    "SET @ @ EX %d", RECORD_SECONDS);
	redis_client_send_line(client, "EXEC");
	return has_record ? 1u + (database != own) : 0;
}

/*
 * Reports the commands that the node does not queue, which abort the batch.
 * After a failure, *reply is NULL unless the node has sent it.
 */
static enum status
receive_queued(struct writer_batch *batch, struct redis_client *client,
    const struct redis_reply **reply, struct error *err)
{
	unsigned database = first_database(batch);

	for (struct command_step *step = batch->first; step < batch->end;
	     step++) {
		if (step->is_dropped)
			continue;
		if (selects(step, &database) &&
		    redis_server_receive(client, reply, err) != STATUS_OK)
			return err->code;
		if (redis_server_receive(client, reply, err) == STATUS_OK)
			continue;
		if (err->code != STATUS_INVALID || *reply == NULL)
			return err->code;
		if (!step->is_refused)
			report_error(batch->writer, step, err);
		step->is_refused = true;
		batch->outcome = BATCH_REFUSED;
	}
	return STATUS_OK;
}

static void
report_results(
    const struct writer_batch *batch, const struct redis_reply *results)
{
	const struct redis_reply *reply = redis_reply_first(results);
	unsigned database = first_database(batch);

	for (struct command_step *step = batch->first; step < batch->end;
	     step++) {
		if (step->is_dropped)
			continue;
		if (selects(step, &database))
			reply = redis_reply_next(reply);
		report_reply(batch->writer, step, reply);
		reply = redis_reply_next(reply);
	}
}

/* Any other error reply says that nothing was applied. */
static bool
is_unclear(const struct redis_reply *reply)
{
	return reply == NULL ||
	    (reply->type == REDIS_REPLY_ERROR &&
		slice_starts_with(reply->text, slice_of_string("UNKNOWN ")));
}

/* The outcome stays PENDING if another client has written the record. */
static enum status
run_transaction(
    struct writer_batch *batch, struct redis_client *client, struct error *err)
{
	unsigned before =
	    send_multi(batch->writer, client, first_database(batch));
	unsigned after = send_batch(batch, client);
	bool may_have_run = batch->may_have_run;
	const struct redis_reply *reply = NULL;
	enum status status;

	batch->may_have_run = true;
	if (redis_server_expect(client, before, err) != STATUS_OK)
		return err->code;
	if (receive_queued(batch, client, &reply, err) != STATUS_OK ||
	    redis_server_receive_all(client, after, &reply, NULL, err) !=
		STATUS_OK) {
		/* A command that was not queued makes EXEC fail. */
		batch->may_have_run = may_have_run || reply == NULL;
		return err->code;
	}
	status = redis_server_receive(client, &reply, err);
	if (is_unclear(reply))
		return status;
	batch->may_have_run = may_have_run;
	if (batch->outcome == BATCH_REFUSED)
		return STATUS_OK;
	if (status == STATUS_INVALID) {
		batch->outcome = BATCH_ABORTED;
		batch->cause = *err;
		return STATUS_OK;
	}
	if (status == STATUS_OK && reply->type == REDIS_REPLY_ARRAY) {
		batch->outcome = BATCH_RUN;
		report_results(batch, reply);
	}
	return status;
}

/* Decides by the node's record whether the batch is still to be run. */
static enum status
compare_record(
    struct writer_batch *batch, struct slice found, struct error *err)
{
	struct command_writer *writer = batch->writer;
	bool is_new = slice_equal(found, buffer_slice(&batch->record_text));
	bool is_in_doubt = batch->may_have_run && !batch->is_repeatable;

	if (is_new && is_in_doubt) {
		batch->outcome = BATCH_RUN;
		command_writer_report_lost(
		    writer, batch->first->line, batch->end[-1].line);
	} else if (slice_equal(found, buffer_slice(&writer->record_text))) {
		return STATUS_OK;
	} else if (found.size == 0 && is_in_doubt) {
		batch->outcome = BATCH_UNKNOWN;
	} else if (found.size > 0 && !is_new) {
		return error_set(err, STATUS_SHUTDOWN,
		    "another kvctl is importing the same file, or the store "
		    "was restored");
	}
	return STATUS_OK;
}

/* WATCH keeps an earlier attempt from committing after this one. */
static enum status
try_batch(void *context, struct redis_client *client, struct error *err)
{
	struct writer_batch *batch = context;
	struct command_writer *writer = batch->writer;
	bool has_record = buffer_size(&batch->record_text) > 0;
	const struct redis_reply *record;

	batch->outcome =
	    batch->may_have_run && !batch->is_repeatable && !has_record
	    ? BATCH_UNKNOWN
	    : BATCH_PENDING;
	while (batch->outcome == BATCH_PENDING) {
		if (has_record &&
		    (redis_server_watch(client, writer->target->first_database,
			 slice_of_string(writer->key), &record,
			 err) != STATUS_OK ||
			compare_record(batch, record->text, err) != STATUS_OK))
			return err->code;
		if (batch->outcome == BATCH_PENDING &&
		    run_transaction(batch, client, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
try_alone(void *context, struct redis_client *client, struct error *err)
{
	struct writer_batch *batch = context;
	const struct redis_reply *reply;
	enum status status;

	if (batch->may_have_run) {
		batch->outcome = BATCH_UNKNOWN;
		return STATUS_OK;
	}
	if (redis_server_select(client, batch->first->database, err) !=
	    STATUS_OK)
		return err->code;
	send_step(batch->writer, batch->first, client);
	status = redis_server_receive(client, &reply, err);
	batch->may_have_run = is_unclear(reply);
	if (batch->may_have_run ||
	    (status != STATUS_OK && status != STATUS_INVALID))
		return status;
	batch->outcome = BATCH_RUN;
	report_reply(batch->writer, batch->first, reply);
	return STATUS_OK;
}

/* -- Batches -- */

/* Adds to a failure what it means for the commands. */
static enum status
conclude(
    const struct writer_batch *batch, enum status status, struct error *err)
{
	if (status == STATUS_OK && batch->outcome != BATCH_UNKNOWN)
		return STATUS_OK;
	if (status == STATUS_OK)
		error_set(err, STATUS_UNKNOWN, "the connection was lost");
	if (batch->outcome == BATCH_RUN || !batch->may_have_run ||
	    batch->is_repeatable)
		return node_writer_explain(&batch->writer->target->writer, err);
	err->code = STATUS_UNKNOWN;
	return error_wrap(err,
	    "it is unknown whether the commands in lines %" PRIu64
	    " to %" PRIu64 " have run; the later ones have not",
	    batch->first->line, batch->end[-1].line);
}

/* Runs the batch, with a record that has these two lines. */
static enum status
commit(struct writer_batch *batch, uint64_t done, uint64_t unanswered,
    struct error *err)
{
	struct command_writer *writer = batch->writer;
	enum status status;

	if (writer->key[0] != '\0')
		format_record(writer, done, unanswered, &batch->record_text);
	status = node_link_run(link_of(writer), try_batch, batch, err);
	if (batch->outcome == BATCH_RUN)
		buffer_replace(
		    &writer->record_text, buffer_slice(&batch->record_text));
	buffer_deinit(&batch->record_text);
	return conclude(batch, status, err);
}

static enum status
commit_record(struct command_writer *writer, uint64_t done, uint64_t unanswered,
    struct error *err)
{
	struct writer_batch batch = {.writer = writer, .is_repeatable = true};

	if (writer->key[0] == '\0')
		return STATUS_OK;
	if (commit(&batch, done, unanswered, err) != STATUS_OK)
		return err->code;
	return batch.outcome == BATCH_RUN ? STATUS_OK
					  : error_copy(err, &batch.cause);
}

enum status
command_writer_store_record(struct command_writer *writer, struct error *err)
{
	return commit_record(writer, writer->record.done, 0, err);
}

static enum status
run_batch(struct writer_batch *batch, struct error *err)
{
	struct command_writer *writer = batch->writer;

	batch->is_repeatable = true;
	for (struct command_step *step = batch->first; step < batch->end;
	     step++)
		batch->is_repeatable &= step->is_repeatable || step->is_dropped;
	if (!batch->is_repeatable)
		return commit(
		    batch, batch->end[-1].line, batch->first->line, err);
	if (buffer_size(&writer->record_text) > 0)
		return commit(batch, writer->record.done, 0, err);
	return conclude(
	    batch, node_link_run(link_of(writer), try_batch, batch, err), err);
}

/* The record comes first, so that no later run repeats the command. */
static enum status
run_alone(struct writer_batch *batch, struct error *err)
{
	struct command_writer *writer = batch->writer;
	uint64_t line = batch->first->line;

	if (commit_record(writer, line, line, err) != STATUS_OK)
		return err->code;
	batch->is_repeatable = false;
	return conclude(
	    batch, node_link_run(link_of(writer), try_alone, batch, err), err);
}

/* As in Redis, a command that is not queued discards its whole MULTI. */
static void
drop_refused_units(const struct writer_batch *batch)
{
	struct command_step *start = batch->first;
	bool is_refused = false;

	for (struct command_step *step = start; step < batch->end; step++) {
		is_refused |= step->is_refused && !step->is_dropped;
		if (!step->ends_unit)
			continue;
		batch->writer->job->aborted += is_refused;
		for (; start <= step; start++)
			start->is_dropped |= is_refused;
		is_refused = false;
	}
}

/* Ends the batch after at most `units_max` units, and returns their number. */
static size_t
choose_end(struct writer_batch *batch, size_t units_max)
{
	const struct command_writer *writer = batch->writer;
	struct command_step *last = writer->steps + writer->whole_count;
	size_t units = 0;

	batch->end = batch->first;
	do
		units += (batch->end++)->ends_unit;
	while (batch->end < last && units < units_max &&
	    !batch->first->is_alone && !batch->end->is_alone);
	return units;
}

/* A limit of transactions may refuse what runs in smaller ones, or in none. */
static enum status
run_some(struct writer_batch *batch, size_t *units_max, struct error *err)
{
	size_t units = choose_end(batch, *units_max);
	struct command_step *first = batch->first;

	if ((first->is_alone ? run_alone(batch, err) : run_batch(batch, err)) !=
	    STATUS_OK)
		return err->code;
	if (batch->outcome == BATCH_RUN) {
		*units_max = u64_min(2 * *units_max, BATCH_COMMANDS);
	} else if (batch->outcome == BATCH_REFUSED) {
		drop_refused_units(batch);
	} else if (units > 1) {
		*units_max = units / 2;
	} else if (first->is_dropped) {
		return error_copy(err, &batch->cause);
	} else if (first->is_in_multi) {
		report_error(batch->writer, first, &batch->cause);
		first->is_refused = true;
		drop_refused_units(batch);
	} else {
		first->is_alone = true;
	}
	return STATUS_OK;
}

enum status
command_writer_flush(struct command_writer *writer, struct error *err)
{
	size_t units_max = BATCH_COMMANDS;

	CHECK(writer->whole_count == writer->count);
	for (size_t at = 0; at < writer->count;) {
		struct writer_batch batch = {
		    .writer = writer, .first = writer->steps + at};
		enum status status = run_some(&batch, &units_max, err);

		if (batch.outcome == BATCH_RUN) {
			writer->record.done = batch.end[-1].line;
			at = (size_t)(batch.end - writer->steps);
		}
		if (status != STATUS_OK) {
			/* Replies may still be due. */
			disconnect(link_of(writer));
			return status;
		}
	}
	writer->count = writer->whole_count = 0;
	buffer_clear(&writer->bytes, 2 * BATCH_BYTES);
	return STATUS_OK;
}

/* -- Units -- */

void
command_writer_add(
    struct command_writer *writer, const struct file_command *command)
{
	size_t offset = buffer_size(&writer->bytes);

	if (writer->count == writer->capacity) {
		writer->capacity = 2 * writer->capacity + 64;
		writer->steps = mem_resize(
		    writer->steps, writer->capacity * sizeof(*writer->steps));
	}
	resp_write_command(&writer->bytes, command->words, command->count);
	writer->steps[writer->count++] = (struct command_step){.offset = offset,
	    .size = buffer_size(&writer->bytes) - offset,
	    .line = command->line,
	    .database = command->database,
	    .is_repeatable = command->is_repeatable,
	    .is_in_multi = command->is_in_multi,
	    .is_alone = command->is_alone && !command->is_in_multi,
	    .is_copy = command->is_copy};
}

bool
command_writer_end_unit(struct command_writer *writer)
{
	if (writer->count > 0)
		writer->steps[writer->count - 1].ends_unit = true;
	writer->whole_count = writer->count;
	return writer->count >= BATCH_COMMANDS ||
	    buffer_size(&writer->bytes) >= BATCH_BYTES;
}

void
command_writer_discard_unit(struct command_writer *writer)
{
	if (writer->count > writer->whole_count)
		writer->bytes.end = writer->bytes.start +
		    writer->steps[writer->whole_count].offset;
	writer->count = writer->whole_count;
}
