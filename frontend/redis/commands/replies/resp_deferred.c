#include "frontend/redis/commands/replies/resp_deferred.h"

#include "common/base/mem.h"
#include "frontend/core/session/session.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/engine/reader/value_view.h"
#include "frontend/core/worker/front.h"

#define INLINE_BYTES (256u << 10)

/* While no snapshot is available, replies up to this size need not wait. */
#define INLINE_BYTES_WITHOUT_SNAPSHOT (4u << 20)

/* The memory of one request's parts, beyond which it defers no more. */
#define PARTS_BYTES_MAX (16u << 20)

void
resp_deferred_init(struct resp_deferred *deferred, struct session *session,
    const struct tcp_store *store)
{
	*deferred = (struct resp_deferred){.session = session,
	    .output = stream_output(session->stream),
	    .store = store};
	TAILQ_INIT(&deferred->parts);
}

static void
remove_part(struct resp_deferred *deferred, struct resp_part *part)
{
	TAILQ_REMOVE(&deferred->parts, part, link);
	deferred->memory_bytes -= part->source.stream.memory_bytes;
}

enum answer
resp_deferred_finish(
    struct resp_call *call, const struct request *request, enum answer answer)
{
	struct resp_deferred *deferred = call->deferred;
	bool is_sent = (answer == ANSWER_REPLIED || answer == ANSWER_DONE) &&
	    !resp_session_mutes(call->session) &&
	    (buffer_size(request->out) == request->mark ||
		buffer_slice(request->out).data[request->mark] != '-');
	struct resp_part *part;

	if (is_sent && answer == ANSWER_REPLIED) {
		is_sent = reply_source_admit(
		    deferred->session, SNAPSHOT_REPLY, request->mark);
		answer = is_sent ? ANSWER_DONE : ANSWER_WAITS;
	}
	/* A command that waits starts over. */
	if (answer == ANSWER_WAITS)
		tcp_task_deinit(call->task);
	while ((part = TAILQ_FIRST(&deferred->parts)) != NULL) {
		remove_part(deferred, part);
		part->source.snapshot.kind = SNAPSHOT_REPLY;
		if (is_sent)
			reply_source_send(&part->source, part->offset);
		else
			reply_source_discard(&part->source);
	}
	return answer;
}

bool
resp_can_defer(const struct resp_call *call)
{
	const struct resp_deferred *deferred = call->deferred;

	return deferred != NULL && call->out == deferred->output &&
	    call->store == deferred->store &&
	    deferred->memory_bytes < PARTS_BYTES_MAX;
}

size_t
resp_inline_bytes(const struct resp_call *call)
{
	return call->deferred != NULL &&
		snapshots_are_full(
		    call->deferred->session->front->snapshots, SNAPSHOT_REPLY)
	    ? INLINE_BYTES_WITHOUT_SNAPSHOT
	    : INLINE_BYTES;
}

static enum status
step_part(struct reply_source *source, struct buffer *out, bool *is_end,
    struct error *err)
{
	struct resp_part *part = (struct resp_part *)source;
	struct key_reader reader = {.view = source->snapshot.reader};
	const struct tcp_store store = tcp_reader_store(&reader);
	enum status status = part->step(part, &store, out, is_end, err);

	/* The part has replied with an error, instead of aborting the reply. */
	if (status == STATUS_OK && key_reader_is_unreadable(reader.failure))
		tally_error(&source->session->front->tally,
		    METRIC_REASON_CORRUPT, METRIC_PROTOCOL_RESP);
	key_reader_deinit(&reader);
	return status;
}

static void
free_part(struct reply_source *source)
{
	struct resp_part *part = (struct resp_part *)source;

	buffer_deinit(&part->key);
	buffer_deinit(&part->arguments);
	buffer_deinit(&part->position);
	mem_free(part);
}

void *
resp_defer(struct resp_call *call, const struct resp_part_options *options)
{
	struct resp_deferred *deferred = call->deferred;
	struct resp_part *part = mem_new(options->size);

	reply_source_init(
	    &part->source, deferred->session, call->database, options->key);
	/*
	 * The rest of a long read continues on its snapshot. It keeps that kind
	 * until it is sent, or the memtables that it has already pinned could
	 * make it start over again and again.
	 */
	if (call->task->snapshot != NULL)
		snapshot_assign(&part->source.snapshot, call->task->snapshot);
	part->source.step = step_part;
	part->source.free = free_part;
	part->step = options->step;
	part->database = call->database;
	part->protocol = call->session->is_resp3 ? 3 : 2;
	buffer_append_slice(&part->key, options->key);
	buffer_append_slice(&part->arguments, options->arguments);
	part->offset = buffer_size(call->out);
	/* The snapshot has a copy of the key, too. */
	part->source.stream.memory_bytes = options->size + SNAPSHOT_BYTES +
	    2 * part->key.capacity + part->arguments.capacity;
	deferred->memory_bytes += part->source.stream.memory_bytes;
	TAILQ_INSERT_TAIL(&deferred->parts, part, link);
	return part;
}

enum status
resp_part_open(struct resp_part *part, const struct tcp_store *store,
    struct value_view *out, struct error *err)
{
	struct tcp_entry entry;
	bool found;

	if (store->ask(store->context, part->database, buffer_slice(&part->key),
		&entry, &found, err) != STATUS_OK)
		return err->code;
	if (found) {
		/* The entry is only borrowed until the next lookup. */
		buffer_replace(&part->position, entry.value);
		entry.value = buffer_slice(&part->position);
	}
	return found && value_view_open(store, &entry, out) && out->is_large
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT,
		  "the snapshot no longer has the collection");
}

void
resp_take_back(struct resp_call *call, size_t mark)
{
	struct resp_deferred *deferred = call->deferred;
	struct resp_part *part;

	call->out->end = call->out->start + mark;
	if (deferred == NULL || call->out != deferred->output)
		return;
	/* A part at the mark itself ends the previous command's reply. */
	while ((part = TAILQ_LAST(&deferred->parts, resp_parts)) != NULL &&
	    part->offset > mark) {
		remove_part(deferred, part);
		reply_source_discard(&part->source);
	}
}
