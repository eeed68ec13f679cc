#include "frontend/migration/batch_writer.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "frontend/client/failover.h"
#include "frontend/migration/backoff.h"
#include "frontend/migration/import_mark.h"
#include "frontend/migration/node_link.h"
#include "frontend/migration/redis_client.h"
#include "frontend/protocol/frame_reply.h"
#include "frontend/protocol/frame_request.h"
#include "frontend/redis/protocol/resp_writer.h"

/* A transaction of 64 MiB may take some time. */
#define ANSWER_MS 60000
/* Bytes that are sent before replies are received. */
#define PART_BYTES (1u << 20)

struct batch_writer {
	struct batch_writer_options options;
	struct redis_client *client; /* NULL: not connected */
	struct import_mark last; /* that was written ... */
	struct buffer mark; /* ... and its text; empty: there is none */
	struct buffer next; /* the one that is being written */
	bool is_mark_known; /* to be that of the last transaction */
	struct backoff backoff; /* since the node last completed a request */
	bool is_lent; /* others may have selected another database */
};

struct batch_writer *
batch_writer_create(const struct batch_writer_options *options)
{
	struct batch_writer *writer = mem_new(sizeof(*writer));

	writer->options = *options;
	return writer;
}

static void
disconnect(struct batch_writer *writer)
{
	redis_client_close(writer->client);
	writer->client = NULL;
	writer->is_mark_known = false;
	writer->is_lent = false;
}

void
batch_writer_close(struct batch_writer *writer)
{
	if (writer == NULL)
		return;
	disconnect(writer);
	buffer_deinit(&writer->mark);
	buffer_deinit(&writer->next);
	mem_free(writer);
}

/* Returns true for an error after which a retry may succeed. */
static bool
is_passing(struct slice text)
{
	static const char *const codes[] = {"LOADING ", "TRYAGAIN ", "MISCONF ",
	    "CLUSTERDOWN ", "UNKNOWN ", "BUSY ", NULL};

	return text_starts_with_any(text, codes);
}

static enum status
fail(struct slice text, struct error *err)
{
	return error_set(err,
	    is_passing(text) ? STATUS_UNAVAILABLE : STATUS_INVALID, "%.*s",
	    (int)text.size, (const char *)text.data);
}

/* Sends what is queued, and takes `count` replies that must be good. */
static enum status
expect(struct redis_client *client, int count, struct error *err)
{
	const struct redis_reply *reply;

	for (; count > 0; count--) {
		if (redis_client_receive(client, &reply, err) != STATUS_OK)
			return err->code;
		if (reply->type == REDIS_REPLY_ERROR)
			return fail(reply->text, err);
	}
	return STATUS_OK;
}

/* With the mark's database selected; reads have what was acknowledged. */
static enum status
connect_once(struct batch_writer *writer, struct error *err)
{
	struct frame_request ping = {.opcode = FRAME_OPCODE_PING};
	struct client_options options;
	struct frame_reply reply;
	bool is_new = writer->client == NULL;

	if (!is_new && !writer->is_lent)
		return STATUS_OK;
	if (is_new) {
		/* That finds one which is there. */
		if (failover_call(writer->options.nodes, &ping, &reply, err) !=
		    STATUS_OK)
			return err->code;
		options = writer->options.nodes->options;
		options.timeout_ms = ANSWER_MS;
		if (node_link_open(&options, fail, &writer->client, err) !=
		    STATUS_OK)
			return err->code;
		redis_client_send_line(
		    writer->client, "CLIENT CONSISTENCY quorum");
	}
	writer->is_lent = false;
	redis_client_send_line(
	    writer->client, "SELECT %d", writer->options.mark_database);
	if (expect(writer->client, is_new ? 2 : 1, err) == STATUS_OK)
		return STATUS_OK;
	disconnect(writer);
	return err->code;
}

/* Returns true, after a delay, if the failure is worth a retry. */
static bool
await_retry(struct batch_writer *writer, struct error *err)
{
	if (!failover_is_passing(err->code))
		return false;
	disconnect(writer);
	if (writer->options.nodes->endpoint_count > 1)
		failover_leave(writer->options.nodes);
	return writer->options.on_wait(writer->options.context, err) &&
	    backoff_wait(&writer->backoff, err);
}

static enum status
lend_connection(
    struct batch_writer *writer, struct redis_client **out, struct error *err)
{
	while (connect_once(writer, err) != STATUS_OK)
		if (!await_retry(writer, err))
			return err->code;
	writer->is_lent = true;
	*out = writer->client;
	return STATUS_OK;
}

static enum status
watch(struct batch_writer *writer, struct buffer *mark, struct error *err)
{
	struct slice key = slice_of_string(writer->options.mark_key);
	const struct redis_reply *reply;

	if (connect_once(writer, err) != STATUS_OK)
		return err->code;
	redis_client_send_on(writer->client, key, "WATCH @");
	redis_client_send_on(writer->client, key, "GET @");
	if (expect(writer->client, 1, err) != STATUS_OK ||
	    redis_client_receive(writer->client, &reply, err) != STATUS_OK)
		return err->code;
	if (reply->type == REDIS_REPLY_ERROR)
		return fail(reply->text, err);
	if (reply->type == REDIS_REPLY_TEXT)
		buffer_append_slice(mark, reply->text);
	return STATUS_OK;
}

enum status
batch_writer_call(struct batch_writer *writer,
    enum status (*call)(
	void *context, struct redis_client *client, struct error *err),
    void *context, struct error *err)
{
	struct redis_client *client = NULL;

	while (lend_connection(writer, &client, err) == STATUS_OK) {
		if (call(context, client, err) == STATUS_OK) {
			writer->backoff = (struct backoff){0};
			return STATUS_OK;
		}
		/* Replies may still be due. */
		disconnect(writer);
		if (!await_retry(writer, err))
			break;
	}
	return err->code;
}

struct request {
	const struct slice *words;
	size_t count;
	const struct redis_reply **reply;
};

static enum status
send_request(void *context, struct redis_client *client, struct error *err)
{
	const struct request *request = context;
	const struct redis_reply **reply = request->reply;

	redis_client_send(client, request->words, request->count);
	if (redis_client_receive(client, reply, err) != STATUS_OK)
		return err->code;
	return (*reply)->type == REDIS_REPLY_ERROR ? fail((*reply)->text, err)
						   : STATUS_OK;
}

enum status
batch_writer_request(struct batch_writer *writer, const struct slice *words,
    size_t count, const struct redis_reply **out, struct error *err)
{
	struct request request = {words, count, out};

	return batch_writer_call(writer, send_request, &request, err);
}

/* -- One transaction -- */

/*
 * Queues the commands that write the mark, and returns their number. The mark
 * is copied to its database, because some commands cannot share a transaction
 * with SELECT.
 */
static uint32_t
send_mark(struct batch_writer *writer, int database)
{
	struct slice key = slice_of_string(writer->options.mark_key);
	const struct slice set[] = {
	    slice_of_string("SET"), key, buffer_slice(&writer->next)};

	redis_client_send(writer->client, set, 3);
	if (database == writer->options.mark_database)
		return 1;
	redis_client_send_on(writer->client, key, "COPY @ @ DB %d REPLACE",
	    writer->options.mark_database);
	redis_client_send_on(writer->client, key, "DEL @");
	return 3;
}

/* Sends all up to EXEC; *queued: how many commands are in it. */
static enum status
send_transaction(struct batch_writer *writer,
    const struct marked_commands *commands, uint32_t *queued, struct error *err)
{
	struct redis_client *client = writer->client;
	struct slice rest = commands->bytes;

	redis_client_send_line(client, "SELECT %d", commands->first_database);
	redis_client_send_line(client, "MULTI");
	while (rest.size > 0) {
		size_t size = rest.size < PART_BYTES ? rest.size : PART_BYTES;

		redis_client_send_encoded(client, slice_of(rest.data, size));
		rest = slice_of(rest.data + size, rest.size - size);
		if (rest.size > 0 &&
		    redis_client_flush(client, err) != STATUS_OK)
			return err->code;
	}
	*queued = commands->count + send_mark(writer, commands->last_database);
	redis_client_send_line(client, "EXEC");
	redis_client_send_line(
	    client, "SELECT %d", writer->options.mark_database);
	return STATUS_OK;
}

static void
refuse(struct refusal *refusal, bool is_written, uint32_t index,
    const struct redis_reply *reply)
{
	refusal->is_written = is_written;
	refusal->count = 1;
	refusal->index = index;
	snprintf(refusal->text, sizeof(refusal->text), "%.*s",
	    (int)reply->text.size, (const char *)reply->text.data);
}

/* Takes what the node says to each command when it queues them. */
static enum status
take_queued(struct batch_writer *writer, uint32_t count,
    struct refusal *refusal, struct error *err)
{
	const struct redis_reply *reply;

	refusal->is_written = false;
	refusal->text[0] = '\0';
	for (uint32_t i = 0; i < count; i++) {
		if (redis_client_receive(writer->client, &reply, err) !=
		    STATUS_OK)
			return err->code;
		if (reply->type != REDIS_REPLY_ERROR ||
		    refusal->text[0] != '\0')
			continue;
		if (is_passing(reply->text))
			return fail(reply->text, err);
		refuse(refusal, false, i, reply);
	}
	return STATUS_OK;
}

/* Receives the reply to EXEC. *is_done is false if the mark had changed. */
static enum status
take_outcome(struct batch_writer *writer, struct refusal *refusal,
    bool *is_done, struct error *err)
{
	const struct redis_reply *reply;
	const struct redis_reply *at;

	if (redis_client_receive(writer->client, &reply, err) != STATUS_OK)
		return err->code;
	*is_done = reply->type == REDIS_REPLY_ARRAY;
	if (reply->type == REDIS_REPLY_ERROR) {
		if (is_passing(reply->text))
			return fail(reply->text, err);
		if (refusal->text[0] == '\0')
			refuse(refusal, false, UINT32_MAX, reply);
		return error_set(err, STATUS_INVALID, "%s", refusal->text);
	}
	at = redis_reply_first(reply);
	for (uint32_t i = 0; i < reply->count; i++) {
		if (at->type == REDIS_REPLY_ERROR && refusal->is_written)
			refusal->count++;
		else if (at->type == REDIS_REPLY_ERROR)
			refuse(refusal, true, i, at);
		at = redis_reply_next(at);
	}
	return refusal->is_written
	    ? error_set(err, STATUS_INVALID, "%s", refusal->text)
	    : STATUS_OK;
}

/* Runs the transaction. `due` replies precede its own. */
static enum status
run(struct batch_writer *writer, const struct marked_commands *commands,
    int due, struct refusal *refusal, bool *is_done, struct error *err)
{
	uint32_t queued = 0;
	enum status status;

	writer->is_mark_known = false;
	if (send_transaction(writer, commands, &queued, err) != STATUS_OK ||
	    expect(writer->client, due + 2, err) != STATUS_OK ||
	    take_queued(writer, queued, refusal, err) != STATUS_OK)
		return err->code;
	status = take_outcome(writer, refusal, is_done, err);
	if (status != STATUS_OK && status != STATUS_INVALID)
		return status;
	writer->is_mark_known = *is_done;
	writer->backoff = (struct backoff){0};
	if (expect(writer->client, 1, err) != STATUS_OK)
		disconnect(writer);
	return status;
}

/* Runs it, if the mark is the one before it; else finds out why it is not. */
static enum status
try_write(struct batch_writer *writer, const struct marked_commands *commands,
    struct refusal *refusal, bool *is_done, struct error *err)
{
	const struct slice key = slice_of_string(writer->options.mark_key);
	struct buffer mark = {0};
	enum status status = connect_once(writer, err);

	if (status != STATUS_OK)
		return status;
	if (writer->is_mark_known) {
		redis_client_send_on(writer->client, key, "WATCH @");
		return run(writer, commands, 1, refusal, is_done, err);
	}
	status = watch(writer, &mark, err);
	*is_done =
	    slice_equal(buffer_slice(&mark), buffer_slice(&writer->next));
	if (status == STATUS_OK && !*is_done &&
	    !slice_equal(buffer_slice(&mark), buffer_slice(&writer->mark)))
		status = error_set(err, STATUS_SHUTDOWN,
		    "another kvctl is running the same import");
	buffer_deinit(&mark);
	return status != STATUS_OK || *is_done
	    ? status
	    : run(writer, commands, 0, refusal, is_done, err);
}

enum status
batch_writer_write(struct batch_writer *writer,
    const struct marked_commands *commands, struct refusal *refusal,
    struct error *err)
{
	enum status status = STATUS_OK;
	bool is_done;

	refusal->is_written = false;
	buffer_clear(&writer->next, SIZE_MAX);
	import_mark_write(commands->after, &writer->next);
	is_done = commands->count == 0 &&
	    slice_equal(
		buffer_slice(&writer->mark), buffer_slice(&writer->next));
	while (!is_done && status == STATUS_OK) {
		if (try_write(writer, commands, refusal, &is_done, err) ==
		    STATUS_OK)
			continue;
		is_done = false;
		if (!await_retry(writer, err))
			status = err->code;
	}
	if (status == STATUS_OK ||
	    (status == STATUS_INVALID && refusal->is_written)) {
		writer->last = *commands->after;
		buffer_clear(&writer->mark, SIZE_MAX);
		buffer_append_slice(&writer->mark, buffer_slice(&writer->next));
	}
	return status;
}

enum status
batch_writer_mark(struct batch_writer *writer, const struct import_mark *mark,
    const char *command, struct error *err)
{
	struct slice word = slice_of_string(command != NULL ? command : "");
	struct marked_commands commands = {.count = command != NULL,
	    .first_database = writer->options.mark_database,
	    .last_database = writer->options.mark_database,
	    .after = mark};
	struct buffer bytes = {0};
	struct refusal refusal;
	enum status status;

	if (command != NULL)
		resp_write_command(&bytes, &word, 1);
	commands.bytes = buffer_slice(&bytes);
	status = batch_writer_write(writer, &commands, &refusal, err);
	buffer_deinit(&bytes);
	return status;
}

/* Writes the mark that there is; *is_done is false if it has changed. */
static enum status
renew_mark(struct batch_writer *writer, bool *is_done, struct error *err)
{
	struct marked_commands none = {
	    .first_database = writer->options.mark_database,
	    .last_database = writer->options.mark_database,
	};
	struct refusal refusal;

	buffer_clear(&writer->next, SIZE_MAX);
	if (watch(writer, &writer->next, err) != STATUS_OK)
		return err->code;
	*is_done = buffer_size(&writer->next) == 0;
	if (*is_done)
		return STATUS_OK;
	return run(writer, &none, 0, &refusal, is_done, err);
}

enum status
batch_writer_take_mark(struct batch_writer *writer, struct error *err)
{
	bool is_done = false;

	while (!is_done)
		if (renew_mark(writer, &is_done, err) != STATUS_OK &&
		    !await_retry(writer, err))
			return err->code;
	buffer_append_slice(&writer->mark, buffer_slice(&writer->next));
	if (buffer_size(&writer->mark) == 0)
		writer->last.phase = IMPORT_NONE;
	else if (!import_mark_read(buffer_slice(&writer->mark), &writer->last))
		writer->last = (struct import_mark){.phase = IMPORT_FOREIGN};
	return STATUS_OK;
}

const struct import_mark *
batch_writer_last(const struct batch_writer *writer)
{
	return &writer->last;
}
