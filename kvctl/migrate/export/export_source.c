#include "kvctl/migrate/export/export_source.h"

#include "common/base/text.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/export/export_redis.h"
#include "kvctl/migrate/export/export_writer.h"
#include "kvctl/migrate/loader/import_indexes.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/shard/shard_selection.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "kvctl/migrate/indexes/index_copy.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

#define ATTEMPTS_MAX 5

/* One attempt to read a snapshot. */
struct attempt {
	struct export_source *source;
	const struct selected_shard *shard; /* the current one */
	bool has_libraries; /* the export includes them */
	bool has_indexes; /* likewise */
	struct function_libraries libraries;
	struct frame_reply reply;
	bool is_lost; /* it failed, and another attempt may succeed */
};

/*
 * The image kvstore:redis recognizes a store's own dumps by this id. Empty if
 * the node does not report it; borrowed until the next request.
 */
static struct slice
fetch_store_id(const struct kvctl *kvctl)
{
	struct frame_request request = {.opcode = FRAME_OPCODE_INFO};
	struct frame_reply reply;
	struct error err;

	if (node_client_call(*kvctl->node, &request, &reply, &err) != STATUS_OK)
		return SLICE_EMPTY;
	return frame_reply_info(&reply, "store_id");
}

static enum status
read_libraries(const struct attempt *attempt, struct function_libraries *out,
    struct error *err)
{
	const struct kvctl *kvctl = &attempt->source->shards->shards[0].kvctl;
	struct node_link node = {.consistency = kvctl->consistency};
	enum status status;

	if (!attempt->has_libraries)
		return STATUS_OK;
	failover_init_like(&node.nodes, node_client_nodes(kvctl));
	status = node_link_run(&node, function_libraries_read, out, err);
	node_link_deinit(&node);
	return status;
}

/* Libraries that are equal before and after the snapshot belong to it. */
static enum status
confirm_libraries(struct attempt *attempt, struct error *err)
{
	struct function_libraries now = {0};
	enum status status = read_libraries(attempt, &now, err);

	attempt->is_lost = status == STATUS_OK &&
	    !slice_equal(buffer_slice(&now.bytes),
		buffer_slice(&attempt->libraries.bytes));
	function_libraries_deinit(&now);
	return attempt->is_lost
	    ? error_set(err, STATUS_BUSY, "a function library has changed")
	    : status;
}

/* Any shard may have all of database 0, and so its indexes. */
static enum status
copy_indexes(const struct export_source *source, struct error *err)
{
	const struct shard_selection *shards = source->shards;
	int database = arguments_has(source->kvctl->arguments, OPTION_DB)
	    ? source->kvctl->database
	    : -1;
	enum status status = STATUS_OK;
	struct index_list indexes = {0};
	bool is_hidden = false;

	for (size_t i = 0; status == STATUS_OK && i < shards->count; i++) {
		const struct kvctl *kvctl = &shards->shards[i].kvctl;
		struct node_link node = {.consistency = kvctl->consistency};

		failover_init_like(&node.nodes, node_client_nodes(kvctl));
		status =
		    index_copy_list(&node, database, &indexes, &is_hidden, err);
		node_link_deinit(&node);
	}
	if (is_hidden)
		export_report_hidden_indexes();
	export_writer_add_indexes(source->writer, &indexes);
	index_list_deinit(&indexes);
	return status;
}

/* Returns true if the shard has the key after which the export resumes. */
static bool
has_resume_key(
    const struct export_source *source, const struct selected_shard *shard)
{
	struct slice key = buffer_slice(&source->resume_key);

	return key.size > 0 &&
	    selected_shard_serves(
		shard, source->database, slice_of(key.data, key.size - 1));
}

/* Receives the first reply. It waits for a node that can serve the read. */
static enum status
request_snapshot(struct attempt *attempt, struct error *err)
{
	const struct export_source *source = attempt->source;
	const struct kvctl *kvctl = &attempt->shard->kvctl;
	struct frame_request request = {.opcode = FRAME_OPCODE_EXPORT,
	    .is_local = attempt->shard->number != 0,
	    .flags = frame_consistency_flag(kvctl->consistency),
	    .database = (uint8_t)source->database,
	    .start = buffer_slice(&kvctl->keys.start),
	    .end = buffer_slice(&kvctl->keys.end)};
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;
	struct frame_reply *reply = &attempt->reply;
	enum status status;

	if (has_resume_key(source, attempt->shard))
		request.value = buffer_slice(&source->resume_key);
	if (!arguments_has(kvctl->arguments, OPTION_DB) &&
	    attempt->shard->number <= 1)
		request.flags |= FRAME_ALL_DATABASES;
	do {
		status = node_client_call(*kvctl->node, &request, reply, err);
	} while (node_client_waits(
	    status == STATUS_UNAVAILABLE && reply->failure.retry_after_ms > 0
		? STATUS_BUSY
		: status,
	    reply, end_ms));
	return status;
}

static enum status
receive_reply(struct attempt *attempt, struct error *err)
{
	const struct kvctl *kvctl = &attempt->shard->kvctl;
	enum status status =
	    client_receive_event(node_client_connection(*kvctl->node),
		moment_ns_after(kvctl->timeout_ms), &attempt->reply, err);

	if (status == STATUS_TIMEOUT)
		error_set(
		    err, status, "the node sent nothing within --timeout");
	attempt->is_lost = failover_is_passing(status);
	return attempt->is_lost ? error_wrap(err, "the snapshot was lost")
				: status;
}

static void
record_forbidden(struct export_source *source, struct slice message)
{
	source->forbidden_count++;
	error_set(&source->forbidden, STATUS_INVALID,
	    "forbidden: %.*s; --prefix and --db select fewer",
	    TEXT_SHOWN(message, ERROR_TEXT_BYTES_MAX));
}

/* The END item has the number after the last database. */
static enum status
check_forbidden(struct export_source *source, unsigned end, struct error *err)
{
	return source->database + source->forbidden_count < end
	    ? STATUS_OK
	    : error_copy(err, &source->forbidden);
}

static enum status
write_snapshot(struct attempt *attempt, struct error *err)
{
	struct export_source *source = attempt->source;
	struct frame_export_item item;

	source->forbidden_count = 0;
	do {
		while (frame_export_next(&attempt->reply.list, &item)) {
			if (item.kind == FRAME_EXPORT_END)
				return check_forbidden(
				    source, item.database, err);
			/* The user could read database 0 on other shards. */
			if (item.kind == FRAME_EXPORT_FORBIDDEN &&
			    item.database == 0 && source->shards->count > 1)
				return error_set(err, STATUS_INVALID,
				    "forbidden: %.*s; see %s",
				    TEXT_SHOWN(
					item.value, ERROR_TEXT_BYTES_MAX),
				    ADVICE("shard sync"));
			if (item.kind == FRAME_EXPORT_FORBIDDEN)
				record_forbidden(source, item.value);
			if (export_writer_add(source->writer, &item, err) !=
			    STATUS_OK)
				return err->code;
		}
	} while (export_writer_flush(source->writer, err) == STATUS_OK &&
	    receive_reply(attempt, err) == STATUS_OK);
	return err->code;
}

static enum status
read_shard(struct attempt *attempt, struct error *err)
{
	if (request_snapshot(attempt, err) != STATUS_OK ||
	    confirm_libraries(attempt, err) != STATUS_OK)
		return err->code;
	return write_snapshot(attempt, err);
}

/* Returns how many shards, from shard 1 on, the file does not have in full. */
static size_t
count_remaining(const struct export_source *source)
{
	for (size_t i = 0; i < source->shards->count; i++)
		if (has_resume_key(source, &source->shards->shards[i]))
			return i + 1;
	return source->shards->count;
}

static enum status
run_attempt(struct attempt *attempt, struct error *err)
{
	struct export_source *source = attempt->source;
	struct export_writer *writer = source->writer;
	const struct selected_shard *shards = source->shards->shards;

	/* A dump of several shards is not that of any one store. */
	if (read_libraries(attempt, &attempt->libraries, err) != STATUS_OK ||
	    export_writer_begin(writer,
		writer->is_rdb && source->shards->count == 1
		    ? fetch_store_id(&shards[0].kvctl)
		    : SLICE_EMPTY,
		&attempt->libraries, err) != STATUS_OK)
		return err->code;
	if (attempt->has_indexes && copy_indexes(source, err) != STATUS_OK)
		return err->code;
	if (attempt->libraries.is_hidden)
		export_report_hidden_libraries(&shards[0].kvctl);
	for (size_t i = count_remaining(source); i-- > 0;) {
		attempt->shard = &shards[i];
		if (read_shard(attempt, err) != STATUS_OK)
			return selected_shard_wrap(attempt->shard, err);
	}
	return STATUS_OK;
}

enum status
export_source_read(struct export_source *source, struct error *err)
{
	const struct export_target *target = &source->writer->target;
	uint64_t kept_bytes = target->size_bytes;

	for (unsigned count = 1;; count++) {
		struct attempt attempt = {.source = source,
		    .has_libraries = kept_bytes == 0 &&
			import_takes_libraries(source->kvctl),
		    .has_indexes =
			kept_bytes == 0 && import_takes_indexes(source->kvctl)};
		enum status status = run_attempt(&attempt, err);

		function_libraries_deinit(&attempt.libraries);
		if (!attempt.is_lost || count == ATTEMPTS_MAX ||
		    (target->file == NULL && target->size_bytes > 0))
			return status;
		import_print("%s; starting over", err->text);
		for (size_t i = 0; i < source->shards->count; i++)
			failover_disconnect(node_client_nodes(
			    &source->shards->shards[i].kvctl));
		if (export_writer_rewind(source->writer, kept_bytes, err) !=
		    STATUS_OK)
			return err->code;
	}
}
