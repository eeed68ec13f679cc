#include "kvctl/migrate/target/node_writer.h"

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/codec/append.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/value_parts.h"
#include "common/client/moment.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "common/protocols/resp/resp_writer.h"
#include "kvctl/cli/advice.h"

/* The entries in flight. A single one may have more bytes. */
#define PIPELINE_COUNT_MAX 16384u
#define PIPELINE_BYTES_MAX (8u << 20)

/* One request. A larger one would wait for others (LARGE_REQUEST_BYTES). */
#define GROUP_BYTES (48u << 10)
#define GROUP_COUNT 512u

/* One mutation of a large collection. Other writes wait while it is applied. */
#define PART_BYTES (64u << 10)

/* The bytes of a transaction that are sent before replies are received. */
#define SEND_BYTES (1u << 20)

#define EVICTION_CHECK_MS 1000

struct pending_entry {
	struct frame_request request; /* borrows from the pipeline */
	uint64_t number;
	uint64_t line;
};

struct pending_request {
	uint32_t entries;
	uint32_t replies;
};

static void
clear_pipeline(struct pipeline *pipeline)
{
	buffer_deinit(&pipeline->entries);
	buffer_deinit(&pipeline->requests);
	buffer_deinit(&pipeline->group);
	*pipeline = (struct pipeline){0};
}

void
node_writer_deinit(struct node_writer *writer)
{
	node_link_deinit(&writer->link);
	buffer_deinit(&writer->mark_text);
	clear_pipeline(&writer->pipeline);
}

/* -- Size limits -- */

static enum status
check_eviction(struct node_writer *writer, struct error *err)
{
	const struct frame_request info = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	unsigned number = 0;

	/* --check works without a node. */
	if (writer->link.nodes.endpoint_count == 0)
		return STATUS_OK;
	if (node_link_call(&writer->link, &info, &reply, err) != STATUS_OK)
		return err->code;
	writer->checked_ms = moment_ms();
	while (!writer->is_target[number] ||
	    !frame_reply_is_evicting(&reply, number))
		if (++number > UINT8_MAX)
			return STATUS_OK;
	writer->has_eviction = true;
	return error_set(err, STATUS_OVER_QUOTA,
	    "database %d evicts keys at its size limit, so the import could "
	    "lose keys; run %s, import again, and then restore the limit",
	    (int)number, ADVICE("limit set %d 0", (int)number));
}

enum status
node_writer_explain(const struct node_writer *writer, struct error *err)
{
	if (err->code == STATUS_MOVED && writer->link.shard != 0)
		return error_set(err, STATUS_MOVED,
		    "slots of shard %u have moved during the import%s",
		    writer->link.shard,
		    writer->mark_key[0] != '\0'
			? "; --replace copies all keys again"
			: "");
	if (writer->link.shard != 0)
		error_wrap(err, "shard %u", writer->link.shard);
	if (err->code != STATUS_OVER_QUOTA)
		return err->code;
	return error_wrap(err,
	    "a target database is full; raise its size limit with %s, and "
	    "resume the import",
	    ADVICE("limit set"));
}

/* -- Entries -- */

static bool
next_entry(struct slice *entries, struct pending_entry *out)
{
	uint8_t database;
	uint64_t ttl_ms;

	if (!u64_take(entries, &out->number) ||
	    !u64_take(entries, &out->line) || !u64_take(entries, &ttl_ms) ||
	    !u8_take(entries, &database) ||
	    !frame_list_next_command(entries, &out->request))
		return false;
	out->request.database = database;
	out->request.ttl_ms = ttl_ms;
	return true;
}

/* A failure to send is reported with the replies. */
static void
send_request(struct node_writer *writer, const struct frame_request *request)
{
	struct error ignored;

	client_send(writer->link.nodes.client, request);
	(void)!client_flush(writer->link.nodes.client, &ignored);
}

static void
expect_replies(struct pipeline *pipeline, uint32_t entries, uint32_t replies)
{
	const struct pending_request request = {entries, replies};

	buffer_append(&pipeline->requests, &request, sizeof(request));
	pipeline->grouped = 0;
}

static void
send_batch(struct node_writer *writer)
{
	struct pipeline *pipeline = &writer->pipeline;

	send_request(writer,
	    &(struct frame_request){.opcode = FRAME_OPCODE_BATCH,
		.database = pipeline->database,
		.count = pipeline->commands,
		.list = buffer_slice(&pipeline->group)});
	pipeline->commands = 0;
	buffer_clear(&pipeline->group, PIPELINE_BYTES_MAX);
}

static void
send_group(struct node_writer *writer)
{
	if (writer->pipeline.grouped == 0)
		return;
	send_batch(writer);
	expect_replies(&writer->pipeline, writer->pipeline.grouped, 1);
}

/* The deadline of a collection is a command of its own. */
static void
add_to_group(struct pipeline *pipeline, struct frame_request request)
{
	bool is_collection = request.opcode == FRAME_OPCODE_ELEMENTS;

	if (is_collection)
		request.flags &= (uint8_t)~FRAME_TTL_IS_DEADLINE;
	frame_list_add_command(&pipeline->group, &request);
	pipeline->commands++;
	pipeline->database = request.database;
	if (is_collection && request.ttl_ms > 0)
		add_to_group(pipeline,
		    (struct frame_request){.opcode = FRAME_OPCODE_EXPIRE,
			.flags = FRAME_TTL_IS_DEADLINE,
			.database = request.database,
			.key = request.key,
			.ttl_ms = request.ttl_ms});
}

/*
 * Sends a collection that exceeds one mutation. Each request has the deadline,
 * so that an expired key cannot return in part. A condition needs one request.
 */
static void
send_parts(struct node_writer *writer, const struct frame_request *request)
{
	bool is_single = (request->flags & FRAME_IF_ABSENT) != 0;
	struct frame_request part = *request;
	struct buffer mutation = {0};
	struct value_parts parts;
	uint32_t count = 0;

	value_parts_init(&parts, elements_named(request->value), PART_BYTES);
	while (value_parts_next(&parts, &mutation)) {
		bool sends = !is_single || parts.is_over;

		part.value = buffer_slice(&mutation);
		part.ttl_ms = sends ? request->ttl_ms : 0;
		add_to_group(&writer->pipeline, part);
		part.flags &= (uint8_t)~FRAME_IF_ABSENT;
		buffer_clear(&mutation, SIZE_MAX);
		if (sends)
			send_batch(writer);
		count += sends;
	}
	buffer_deinit(&mutation);
	expect_replies(&writer->pipeline, 1, count);
}

static void
send_entry(struct node_writer *writer, const struct frame_request *request)
{
	struct pipeline *pipeline = &writer->pipeline;
	size_t size = request->key.size + request->value.size;
	bool is_collection = request->opcode == FRAME_OPCODE_ELEMENTS;
	/* A condition that is false would cancel the whole group. */
	bool is_alone = pipeline->alone > 0 || size > GROUP_BYTES ||
	    (request->opcode != FRAME_OPCODE_EXPIRE &&
		(request->flags &
		    (FRAME_IF_ABSENT | FRAME_IF_PRESENT | FRAME_IF_SEQUENCE)) !=
		    0);

	if (is_alone || request->database != pipeline->database ||
	    buffer_size(&pipeline->group) + size > GROUP_BYTES ||
	    pipeline->commands + 2 > GROUP_COUNT)
		send_group(writer);
	pipeline->alone -= pipeline->alone > 0;
	if (is_collection && !elements_fit(request->value)) {
		send_parts(writer, request);
	} else if (is_alone && (!is_collection || request->ttl_ms == 0)) {
		send_request(writer, request);
		expect_replies(pipeline, 1, 1);
	} else {
		add_to_group(pipeline, *request);
		pipeline->grouped++;
		if (is_alone)
			send_group(writer);
	}
}

/* Returns the first failure among the replies to one request. */
static enum status
receive_replies(struct client *client, size_t count, struct error *err)
{
	struct frame_reply reply;
	struct error other;

	*err = (struct error){STATUS_OK, ""};
	for (; count > 0; count--) {
		struct error *first = err->code == STATUS_OK ? err : &other;

		if (client_receive(client, &reply, first) == STATUS_OK)
			continue;
		if (reply.failure.detail == FRAME_DETAIL_OVER_QUOTA)
			first->code = STATUS_OVER_QUOTA;
		if (reply.failure.detail == FRAME_DETAIL_READ_ONLY)
			first->code = STATUS_READ_ONLY;
	}
	return err->code;
}

static struct frame_request
stat_request(const struct frame_request *entry)
{
	return (struct frame_request){.opcode = FRAME_OPCODE_STAT,
	    .flags = FRAME_CONSISTENCY_QUORUM,
	    .database = entry->database,
	    .key = entry->key};
}

/* Waits for a node that serves a quorum read, and so also accepts writes. */
static enum status
await_node(
    struct node_writer *writer, struct frame_request probe, struct error *err)
{
	struct frame_reply reply;

	do {
		if (!node_link_retry(&writer->link, err))
			return node_writer_explain(writer, err);
	} while (failover_is_passing(
	    failover_call(&writer->link.nodes, &probe, &reply, err)));
	/* A user that may only write gets a refusal, which also proves that. */
	return writer->link.nodes.client != NULL ? STATUS_OK : err->code;
}

/* Sends all entries again, after the failure of the first one in `err`. */
static enum status
resend_entries(struct node_writer *writer, struct error *err)
{
	struct pipeline *pipeline = &writer->pipeline;
	struct slice entries = buffer_slice(&pipeline->entries);
	struct client *client = writer->link.nodes.client;
	struct pending_entry entry;
	struct error ignored;

	/* An earlier attempt must not be applied after the next one. */
	(void)receive_replies(client, client_in_flight(client), &ignored);
	CHECK(next_entry(&entries, &entry));
	if (err->code == STATUS_CONFLICT || err->code == STATUS_INVALID) {
		pipeline->alone = PIPELINE_COUNT_MAX;
	} else if (await_node(writer, stat_request(&entry.request), err) !=
	    STATUS_OK) {
		clear_pipeline(pipeline);
		return err->code;
	}
	buffer_clear(&pipeline->requests, SIZE_MAX);
	buffer_clear(&pipeline->group, SIZE_MAX);
	pipeline->grouped = pipeline->commands = 0;
	do
		send_entry(writer, &entry.request);
	while (next_entry(&entries, &entry));
	return STATUS_OK;
}

static void
report_results(struct node_writer *writer, uint32_t count, struct error *err)
{
	struct pipeline *pipeline = &writer->pipeline;
	struct slice entries = buffer_slice(&pipeline->entries);
	struct pending_entry entry;

	for (uint32_t i = 0; i < count; i++) {
		CHECK(next_entry(&entries, &entry));
		/* The first attempt of a repeated append changed the key. */
		if (err->code == STATUS_CONFLICT &&
		    (entry.request.flags & FRAME_IF_SEQUENCE) != 0)
			*err = writer->link.retries.delay_ms > 0
			    ? (struct error){STATUS_OK, ""}
			    : (struct error){STATUS_INVALID,
				  "another client changed the key while it was "
				  "being written"};
		writer->on_result(
		    writer->context, entry.number, entry.line, err);
	}
	buffer_consume(
	    &pipeline->entries, buffer_size(&pipeline->entries) - entries.size);
	buffer_consume(&pipeline->requests, sizeof(struct pending_request));
	pipeline->count -= count;
	writer->link.retries = (struct retries){0};
}

/* Receives results until at most `count` entries and `bytes` are in flight. */
static enum status
await_results(
    struct node_writer *writer, size_t count, size_t bytes, struct error *err)
{
	struct pipeline *pipeline = &writer->pipeline;
	struct failover *nodes = &writer->link.nodes;

	while (pipeline->count > count ||
	    buffer_size(&pipeline->entries) > bytes) {
		struct pending_request request;
		enum status status;

		if (buffer_size(&pipeline->requests) == 0)
			send_group(writer);
		memcpy(&request, buffer_slice(&pipeline->requests).data,
		    sizeof(request));
		client_set_timeout(nodes->client, nodes->options.timeout_ms);
		status = receive_replies(nodes->client, request.replies, err);
		if (status == STATUS_OK ||
		    (request.entries == 1 &&
			(status == STATUS_CONFLICT ||
			    status == STATUS_INVALID)))
			report_results(writer, request.entries, err);
		else if (resend_entries(writer, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
node_writer_flush(struct node_writer *writer, struct error *err)
{
	if (await_results(writer, 0, 0, err) != STATUS_OK)
		return err->code;
	return check_eviction(writer, err);
}

enum status
node_writer_add_targets(struct node_writer *writer, unsigned first,
    unsigned last, struct error *err)
{
	bool is_new = false;

	for (unsigned i = first; i <= last; i++) {
		is_new |= !writer->is_target[i];
		writer->is_target[i] = true;
	}
	return is_new ? node_writer_flush(writer, err) : STATUS_OK;
}

enum status
node_writer_put(struct node_writer *writer, const struct frame_request *request,
    uint64_t number, uint64_t line, struct error *err)
{
	struct pipeline *pipeline = &writer->pipeline;
	struct frame_request entry = *request;
	size_t size = entry.key.size + entry.value.size;
	bool appends = entry.opcode == FRAME_OPCODE_ELEMENTS &&
	    type_layout(elements_list_type(entry.value))->is_sequence &&
	    elements_continue(entry.value);
	struct frame_reply reply;

	if (await_results(writer, appends ? 0 : PIPELINE_COUNT_MAX - 1,
		size < PIPELINE_BYTES_MAX ? PIPELINE_BYTES_MAX - size : 0,
		err) != STATUS_OK)
		return err->code;
	if (appends || writer->link.nodes.client == NULL) {
		const struct frame_request stat = stat_request(request);

		if (node_link_call(&writer->link, appends ? &stat : NULL,
			&reply, err) != STATUS_OK) {
			if (err->code != STATUS_NOT_FOUND)
				return err->code;
			error_set(err, STATUS_INVALID,
			    "the key was deleted or expired while it was being "
			    "written");
			writer->on_result(writer->context, number, line, err);
			return STATUS_OK;
		}
	}
	if (appends) {
		entry.flags = FRAME_IF_SEQUENCE;
		entry.sequence = reply.entry.sequence;
		entry.ttl_ms = 0; /* the key keeps its deadline */
	}
	u64_append(&pipeline->entries, number);
	u64_append(&pipeline->entries, line);
	u64_append(&pipeline->entries, entry.ttl_ms);
	buffer_append_byte(&pipeline->entries, entry.database);
	frame_list_add_command(&pipeline->entries, &entry);
	pipeline->count++;
	send_entry(writer, &entry);
	return appends ? await_results(writer, 0, 0, err) : STATUS_OK;
}

/* -- Transactions -- */

struct commit {
	struct node_writer *writer;
	struct transaction *transaction;
	struct buffer mark_text; /* the new one; once committed, as stored */
};

/*
 * Sends the commands from SELECT to EXEC, and sets their number. The mark is
 * copied to its database, because some commands cannot share a transaction
 * with SELECT.
 */
static enum status
send_transaction(const struct commit *commit, struct redis_client *client,
    uint32_t *count, struct error *err)
{
	const struct transaction *transaction = commit->transaction;
	struct slice key = slice_of_string(commit->writer->mark_key);
	struct slice rest = transaction->commands;

	redis_client_send_line(
	    client, "SELECT %d", transaction->first_database);
	redis_client_send_line(client, "MULTI");
	if (transaction->script != NULL)
		redis_client_send_on(
		    client, slice_of_string(transaction->script), "EVAL @ 0");
	for (; rest.size > SEND_BYTES; rest = text_behind(rest, SEND_BYTES)) {
		redis_client_send_encoded(
		    client, slice_of(rest.data, SEND_BYTES));
		if (redis_client_flush(client, err) != STATUS_OK)
			return err->code;
	}
	redis_client_send_encoded(client, rest);
	redis_client_send_with(
	    client, WORDS(key, buffer_slice(&commit->mark_text)), "SET");
	*count = (transaction->script != NULL) + transaction->count + 2;
	/* The node appends the failures of the commands. */
	if (transaction->count > 0) {
		redis_client_send_on(client, key, "GET @");
		*count += 1;
	}
	if (transaction->last_database != commit->writer->mark_database) {
		redis_client_send_with(client, WORDS(key, key),
		    "COPY @ @ DB %d REPLACE", commit->writer->mark_database);
		redis_client_send_on(client, key, "DEL @");
		*count += 2;
	}
	redis_client_send_line(client, "EXEC");
	return STATUS_OK;
}

/* Converts the index of a reply into that of the caller's command. */
static uint32_t
command_index(const struct transaction *transaction, uint32_t index)
{
	uint32_t first = transaction->script != NULL;

	return index >= first && index - first < transaction->count
	    ? index - first
	    : UINT32_MAX;
}

/* Returns OK without `is_committed` if a client has written the mark. */
static enum status
run_transaction(
    struct commit *commit, struct redis_client *client, struct error *err)
{
	struct transaction *transaction = commit->transaction;
	const struct redis_reply *reply;
	uint32_t count = 0;
	uint32_t index;
	/* The commands and the SET precede it. */
	uint32_t get_index =
	    (transaction->script != NULL) + transaction->count + 1;

	if (send_transaction(commit, client, &count, err) != STATUS_OK ||
	    redis_server_expect(client, 2, err) != STATUS_OK)
		return err->code;
	if (redis_server_receive_all(client, count, &reply, &index, err) !=
	    STATUS_OK) {
		transaction->failed_count =
		    err->code == STATUS_INVALID && reply != NULL;
		transaction->failed_index = command_index(transaction, index);
		return err->code;
	}
	transaction->is_committed = reply->type == REDIS_REPLY_ARRAY;
	count = reply->count;
	reply = redis_reply_first(reply);
	for (uint32_t i = 0; i < count; i++, reply = redis_reply_next(reply))
		if (reply->type == REDIS_REPLY_ERROR &&
		    transaction->failed_count++ == 0)
			error_set(err, STATUS_INVALID, "%.*s",
			    (int)reply->text.size,
			    (const char *)reply->text.data);
		else if (i == get_index && reply->type == REDIS_REPLY_TEXT)
			buffer_replace(&commit->mark_text, reply->text);
	return transaction->failed_count > 0 ? STATUS_INVALID : STATUS_OK;
}

/* Fails with the reason why the node's mark is not the writer's. */
static enum status
explain_mark(struct node_writer *writer, struct slice mark, struct error *err)
{
	const struct failover *nodes = &writer->link.nodes;

	if (!node_identity_has_same_data(&nodes->expected, &nodes->reached))
		return error_set(err, STATUS_SHUTDOWN,
		    "%.60s belongs to another store than the import's, or that "
		    "store was restored or recovered; run the import again "
		    "with only its endpoints",
		    nodes->options.endpoint);
	return error_set(err, STATUS_SHUTDOWN, "%s",
	    mark.size > 0 ? "another kvctl is running the same import, or "
			    "the store was restored"
			  : "the key with the import's progress was deleted; "
			    "--replace copies all keys again");
}

/*
 * Takes a mark that is neither the old nor the new one. An attempt without a
 * reply may have committed, and recorded failures in the new one.
 */
static enum status
judge_mark(struct commit *commit, struct slice text, struct error *err)
{
	struct slice sent = buffer_slice(&commit->mark_text);
	struct import_mark mark;

	if (!slice_starts_with(text, sent) ||
	    !slice_starts_with(text_behind(text, sent.size),
		slice_of_string(IMPORT_FAILURES_HEADER)) ||
	    !import_mark_read(text, &mark))
		return explain_mark(commit->writer, text, err);
	buffer_replace(&commit->mark_text, text);
	commit->transaction->is_committed = true;
	commit->transaction->failed_count = mark.failed_count;
	return error_set(
	    err, STATUS_INVALID, "the reply with the reason was lost");
}

/* A transaction without a mark adopts the node's, and writes it back. */
static enum status
try_commit(void *context, struct redis_client *client, struct error *err)
{
	struct commit *commit = context;
	struct node_writer *writer = commit->writer;
	struct transaction *transaction = commit->transaction;
	const struct redis_reply *mark;

	if (failover_identify(&writer->link.nodes, err) != STATUS_OK)
		return err->code;
	while (!transaction->is_committed) {
		if (redis_server_watch(client, (unsigned)writer->mark_database,
			slice_of_string(writer->mark_key), &mark,
			err) != STATUS_OK)
			return err->code;
		if (transaction->mark == NULL) {
			buffer_replace(&commit->mark_text, mark->text);
			transaction->is_committed = mark->text.size == 0;
		} else if (slice_equal(
			       mark->text, buffer_slice(&commit->mark_text))) {
			/*
			 * An attempt with an unknown outcome has committed,
			 * unless the commands do not advance the mark, as when
			 * they store documents that were read again.
			 */
			transaction->is_committed = transaction->count == 0 ||
			    !slice_equal(
				mark->text, buffer_slice(&writer->mark_text));
		} else if (!slice_equal(
			       mark->text, buffer_slice(&writer->mark_text))) {
			return judge_mark(commit, mark->text, err);
		}
		if (!transaction->is_committed &&
		    run_transaction(commit, client, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/*
 * After the copy, each transaction checks the mark, so the import outlives a
 * recovery that has kept it. Nothing but the identity protects the copy.
 */
static void
accept_mark(struct node_writer *writer)
{
	struct failover *nodes = &writer->link.nodes;

	(void)import_mark_read(buffer_slice(&writer->mark_text), &writer->mark);
	nodes->is_bound = writer->mark.phase == IMPORT_COPYING;
	if (nodes->reached.is_known)
		nodes->expected = nodes->reached;
}

enum status
node_writer_commit(struct node_writer *writer, struct transaction *transaction,
    struct error *err)
{
	struct commit commit = {.writer = writer, .transaction = transaction};
	const struct import_mark *mark = transaction->mark;
	struct error other;
	enum status status;

	transaction->is_committed = false;
	transaction->failed_count = 0;
	/* A limit may be set at any time, and is harmless after the cutover. */
	if (mark != NULL && mark->phase == IMPORT_FOLLOWING &&
	    moment_ms() >= writer->checked_ms + EVICTION_CHECK_MS &&
	    check_eviction(writer, err) != STATUS_OK)
		return err->code;
	if (mark != NULL)
		import_mark_write(mark, &commit.mark_text);
	status = node_link_run(&writer->link, try_commit, &commit, err);
	if (transaction->is_committed) {
		buffer_replace(
		    &writer->mark_text, buffer_slice(&commit.mark_text));
		if (mark != NULL)
			accept_mark(writer);
	}
	buffer_deinit(&commit.mark_text);
	/* The mark itself may have been evicted. */
	if (status == STATUS_SHUTDOWN &&
	    check_eviction(writer, &other) == STATUS_OVER_QUOTA)
		return error_copy(err, &other);
	return status == STATUS_OK ? status : node_writer_explain(writer, err);
}

enum status
node_writer_mark(struct node_writer *writer, const struct import_mark *mark,
    const char *command, struct error *err)
{
	struct transaction transaction = {.count = command != NULL,
	    .first_database = writer->mark_database,
	    .last_database = writer->mark_database,
	    .mark = mark};
	struct buffer bytes = {0};
	enum status status;

	if (command != NULL)
		resp_write_command(&bytes, WORDS(slice_of_string(command)));
	transaction.commands = buffer_slice(&bytes);
	status = node_writer_commit(writer, &transaction, err);
	buffer_deinit(&bytes);
	return status;
}

enum status
node_writer_load_mark(struct node_writer *writer, struct error *err)
{
	if (node_writer_mark(writer, NULL, NULL, err) != STATUS_OK)
		return err->code;
	if (!import_mark_read(buffer_slice(&writer->mark_text), &writer->mark))
		writer->mark = (struct import_mark){
		    .phase = buffer_size(&writer->mark_text) > 0
			? IMPORT_FOREIGN
			: IMPORT_NONE};
	return STATUS_OK;
}

void
node_writer_discard_evicted(struct node_writer *writer)
{
	const struct import_mark none = {
	    .phase = IMPORT_COPYING, .holds_fields = writer->mark.holds_fields};
	struct error err;

	if (writer->has_eviction && writer->mark.copy.id[0] != '\0' &&
	    writer->mark.phase != IMPORT_SWITCHED &&
	    node_writer_mark(writer, &none, NULL, &err) == STATUS_OK)
		writer->link.report("keys may have been evicted, so the next "
				    "import starts over");
}
