#include "frontend/redis/server/cursor_writer.h"

#include <sys/queue.h>

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/protocols/workers/script_message.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "common/engine/reader/write_status.h"
#include "frontend/redis/commands/keys/cursor_cache.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "frontend/redis/commands/keys/scan_cursor.h"
#include "frontend/redis/server/resp_state.h"
#include "frontend/write_client/write_submit.h"

/* A SCAN waits at most this long, and notices a lost leader at each poll. */
#define TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 5000)
#define POLL_MS 100

/* After a failed write cursors only go to the cache for this long. */
#define BACKOFF_MS 5000

/* A write is freed when its result has come and no session refers to it. */
struct cursor_write {
	struct write_waiter waiter; /* first: it is the write client's token */
	struct cursor_writer *writer;
	struct resp *resp; /* NULL after the session has stopped waiting */
	uint64_t id; /* of the cursor; 0 for a barrier */
	uint64_t deadline_ms;
	enum scan_cursor_progress progress;
	struct loop_timer *poll;
	bool has_result;
	bool is_overdue;
	LIST_ENTRY(cursor_write) link; /* until the result has come */
};

struct cursor_writer {
	struct scan_cursor_store store;
	struct tcp_shared *tcp;
	struct cursor_cache *cache; /* may be NULL */
	struct write_waiter unwatched; /* for results that are not needed */
	LIST_HEAD(, cursor_write) pending;
	unsigned overdue_count;
	uint64_t backoff_end_ms;
};

static bool
admits_cursors(const struct cursor_writer *writer)
{
	const struct front *front = writer->tcp->front;

	return !write_status_refuses(
	    front->write_status, loop_now_ms(front->loop));
}

static bool
can_write(const struct cursor_writer *writer)
{
	const struct front *front = writer->tcp->front;

	return writer->overdue_count == 0 &&
	    loop_now_ms(front->loop) >= writer->backoff_end_ms &&
	    front->pause == FRONT_PAUSES_NONE &&
	    write_client_is_open(front->write_client) && admits_cursors(writer);
}

static bool
is_writable(void *context, const struct resp_call *call)
{
	const struct cursor_writer *writer = context;

	return writer->cache != NULL ||
	    (resp_may_wait(resp_of(call)) && can_write(writer));
}

static enum status
find_cursor(
    void *context, struct scan_cursor *out, bool *found, struct error *err)
{
	const struct cursor_writer *writer = context;

	return scan_cursor_find(
	    &writer->tcp->store, writer->cache, out, found, err);
}

static void
free_write(struct cursor_write *write)
{
	loop_timer_close(write->poll);
	mem_free(write);
}

void
cursor_writer_forget(struct resp *resp)
{
	struct cursor_write *write = resp->cursor_write;

	if (write == NULL)
		return;
	resp->cursor_write = NULL;
	write->resp = NULL;
	if (write->has_result)
		free_write(write);
}

/* Wakes the session, which may free the write. */
static void
finish_waiting(struct cursor_write *write, enum scan_cursor_progress progress)
{
	if (write->resp == NULL || write->progress != SCAN_CURSOR_PENDING)
		return;
	write->progress = progress;
	session_wake(write->resp->session);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct cursor_write *write = (struct cursor_write *)waiter;
	struct cursor_writer *writer = write->writer;
	bool is_applied = result->outcome == WRITE_EVALUATED &&
	    result->group.result == GROUP_APPLIED;

	LIST_REMOVE(write, link);
	loop_timer_stop(write->poll);
	write->has_result = true;
	writer->overdue_count -= write->is_overdue;
	if (!is_applied)
		writer->backoff_end_ms =
		    loop_now_ms(writer->tcp->front->loop) + BACKOFF_MS;
	if (write->resp == NULL)
		free_write(write);
	else
		finish_waiting(
		    write, is_applied ? SCAN_CURSOR_DONE : SCAN_CURSOR_FAILED);
}

static void
on_poll(void *context)
{
	struct cursor_write *write = context;
	struct cursor_writer *writer = write->writer;

	if (loop_now_ms(writer->tcp->front->loop) < write->deadline_ms &&
	    admits_cursors(writer)) {
		loop_timer_start(write->poll, POLL_MS);
		return;
	}
	write->is_overdue = true;
	writer->overdue_count++;
	finish_waiting(write, SCAN_CURSOR_FAILED);
}

static bool
add_cursor(struct batch_builder *batch, const void *cursor)
{
	return scan_cursor_add(batch, cursor);
}

static enum scan_cursor_progress
start_write(struct cursor_writer *writer, struct resp *resp,
    const struct scan_cursor *cursor)
{
	struct loop *loop = writer->tcp->front->loop;
	struct cursor_write *write = mem_new(sizeof(*write));
	struct write_client *client = writer->tcp->front->write_client;
	struct error ignored;
	bool is_sent = cursor == NULL
	    ? write_submit_barrier(client, &write->waiter)
	    : write_submit(client, add_cursor, cursor, &write->waiter,
		  &ignored) == STATUS_OK;

	if (!is_sent) {
		mem_free(write);
		return SCAN_CURSOR_FAILED;
	}
	*write = (struct cursor_write){.waiter.on_result = on_result,
	    .writer = writer,
	    .resp = resp,
	    .id = cursor != NULL ? cursor->id : 0,
	    .deadline_ms = loop_now_ms(loop) + TIMEOUT_MS,
	    .progress = SCAN_CURSOR_PENDING,
	    .poll = loop_timer_create(loop, on_poll, write)};
	loop_timer_start(write->poll, POLL_MS);
	LIST_INSERT_HEAD(&writer->pending, write, link);
	resp->cursor_write = write;
	return SCAN_CURSOR_PENDING;
}

static enum scan_cursor_progress
write_cursor(struct cursor_writer *writer, struct resp *resp,
    const struct scan_cursor *cursor)
{
	const struct cursor_write *write = resp->cursor_write;

	if (!resp_may_wait(resp))
		return SCAN_CURSOR_FAILED;
	if (write != NULL && write->id == (cursor != NULL ? cursor->id : 0)) {
		enum scan_cursor_progress progress = write->progress;

		if (progress != SCAN_CURSOR_PENDING)
			cursor_writer_forget(resp);
		return progress;
	}
	/* An earlier call may have ended without its result. */
	cursor_writer_forget(resp);
	/* A standalone node sees all cursors without a barrier. */
	if (cursor == NULL && writer->tcp->front->reads == NULL)
		return SCAN_CURSOR_DONE;
	return can_write(writer) ? start_write(writer, resp, cursor)
				 : SCAN_CURSOR_FAILED;
}

static enum scan_cursor_progress
save_cursor(void *context, const struct resp_call *call,
    const struct scan_cursor *cursor)
{
	struct cursor_writer *writer = context;
	enum scan_cursor_progress progress =
	    write_cursor(writer, resp_of(call), cursor);

	return progress == SCAN_CURSOR_FAILED && cursor != NULL &&
		cursor_cache_add(writer->cache, cursor)
	    ? SCAN_CURSOR_DONE
	    : progress;
}

static void
check_command(void *needs_cursor, const struct resp_call *call)
{
	*(bool *)needs_cursor |= resp_scan_needs_cursor(call);
}

bool
cursor_writer_would_store(struct resp *resp)
{
	bool needs_cursor = false;

	resp_transaction_show(resp->client.transaction, &resp->call,
	    check_command, &needs_cursor);
	return needs_cursor && can_write(resp->tcp->cursor_writer);
}

static bool
add_notes(struct batch_builder *batch, const void *source)
{
	struct slice notes = *(const struct slice *)source;
	struct scan_cursor cursor;
	struct slice bytes;

	while (script_cursor_take(&notes, &bytes))
		if (!scan_cursor_decode(bytes, &cursor) ||
		    !scan_cursor_add(batch, &cursor))
			return false;
	return true;
}

bool
cursor_writer_save_notes(struct cursor_writer *writer, struct slice notes)
{
	struct slice rest = notes;
	struct scan_cursor cursor;
	struct slice bytes;
	struct error ignored;
	bool has_cursors = false;

	/* The script's reply has the cursors even if their write fails. */
	while (script_cursor_take(&rest, &bytes)) {
		has_cursors = true;
		if (scan_cursor_decode(bytes, &cursor))
			(void)cursor_cache_add(writer->cache, &cursor);
	}
	return has_cursors && can_write(writer) &&
	    write_submit(writer->tcp->front->write_client, add_notes, &notes,
		&writer->unwatched, &ignored) == STATUS_OK;
}

static void
ignore_result(struct write_waiter *waiter, const struct write_result *result)
{
}

struct cursor_writer *
cursor_writer_create(struct tcp_shared *tcp)
{
	struct cursor_writer *writer = mem_new(sizeof(*writer));

	writer->store = (struct scan_cursor_store){.context = writer,
	    .is_writable = is_writable,
	    .find = find_cursor,
	    .save = save_cursor};
	writer->tcp = tcp;
	writer->cache = cursor_cache_open(
	    settings_string(tcp->front->settings, CONFIG_RUNTIME_DIR));
	writer->unwatched.on_result = ignore_result;
	LIST_INIT(&writer->pending);
	return writer;
}

void
cursor_writer_close(struct cursor_writer *writer)
{
	struct cursor_write *write;

	if (writer == NULL)
		return;
	while ((write = LIST_FIRST(&writer->pending)) != NULL) {
		LIST_REMOVE(write, link);
		free_write(write);
	}
	cursor_cache_close(writer->cache);
	mem_free(writer);
}

const struct scan_cursor_store *
cursor_writer_store(const struct cursor_writer *writer)
{
	return &writer->store;
}
