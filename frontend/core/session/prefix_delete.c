#include "frontend/core/session/prefix_delete.h"

#include <stddef.h>

#include "common/base/buffer.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/shard/slot_table.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/store/cold_reads.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/write_client/write_submit.h"

/* The size of a group bounds how long other writes wait. */
#define GROUP_BYTES_MAX (1u << 20)

/* This many groups are sent without waiting for results, to share a sync. */
#define GROUPS_MAX 4u

/* The delay before checking again whether there is room for writes. */
#define PAUSE_MS 20u

#define SLOTS_CHANGED_TEXT "the slots of this shard changed during the deletion"

struct prefix_delete {
	struct write_waiter waiter; /* first: the token of a group */
	struct buffer start; /* of the next page */
	struct buffer end;
	uint8_t database;
	int slot; /* of the prefix: common/engine/shard/slot.h */
	bool is_last; /* the last page was read */
	uint64_t count;
	/* Once started: */
	uint32_t reply_number;
	struct session *session;
	struct key_reader *reader;
	struct slot_table *slots; /* at the start; retained, or NULL */
	void (*on_done)(struct session *session, uint32_t reply_number,
	    const struct write_result *result);
	struct loop_timer *timer; /* sends the next group */
	struct cold_wait cold; /* for the disk read of the next page */
	uint64_t waits; /* counts those reads */
	unsigned due; /* groups without a result */
	enum write_outcome outcome; /* of the first group that failed */
	struct error failure; /* its reason; OK if none has failed */
};

struct prefix_delete *
prefix_delete_create(uint8_t database, struct slice prefix)
{
	struct prefix_delete *deletion = mem_new(sizeof(*deletion));

	deletion->database = database;
	deletion->slot = slot_of_prefix(database, prefix);
	buffer_append_slice(&deletion->start, prefix);
	buffer_append_prefix_end(&deletion->end, prefix);
	return deletion;
}

void
prefix_delete_close(struct prefix_delete *deletion)
{
	if (deletion == NULL)
		return;
	loop_timer_close(deletion->timer);
	slot_table_close(deletion->slots);
	cold_reads_release(&deletion->cold);
	buffer_deinit(&deletion->start);
	buffer_deinit(&deletion->end);
	mem_free(deletion);
}

struct key_range
prefix_delete_range(const struct prefix_delete *deletion)
{
	return (struct key_range){
	    buffer_slice(&deletion->start), buffer_slice(&deletion->end)};
}

uint64_t
prefix_delete_count(const struct prefix_delete *deletion)
{
	return deletion->count;
}

/* Reads the next page, which the scan owns, and advances the start. */
static enum status
read_page(struct prefix_delete *deletion, struct key_reader *reader,
    struct view_scan **scan, struct view_scan_page *page, struct error *err)
{
	const struct view_scan_limits limits = {
	    .entries_max = VIEW_SCAN_STEPS_DEFAULT,
	    .bytes_max = GROUP_BYTES_MAX,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT,
	    .keys_only = true,
	};
	struct key_range range = prefix_delete_range(deletion);

	if (key_reader_scan(reader, deletion->database, &range, scan, err) !=
	    STATUS_OK)
		return err->code;
	if (view_scan_read(*scan, &limits, page, err) != STATUS_OK) {
		view_scan_close(*scan);
		return err->code;
	}
	deletion->is_last = page->is_end;
	if (!page->is_end) {
		buffer_clear(&deletion->start, KEY_BYTES_MAX);
		buffer_append_slice(&deletion->start,
		    key_reader_strip(reader, deletion->database,
			view_scan_resume_key(*scan)));
	}
	return STATUS_OK;
}

enum status
prefix_delete_count_page(struct prefix_delete *deletion,
    struct key_reader *reader, bool *is_end, struct error *err)
{
	struct view_scan_page page;
	struct view_scan *scan;

	if (read_page(deletion, reader, &scan, &page, err) != STATUS_OK)
		return err->code;
	deletion->count += page.count;
	*is_end = page.is_end;
	view_scan_close(scan);
	return STATUS_OK;
}

/* No more groups are sent. */
static void
record_failure(struct prefix_delete *deletion, enum write_outcome outcome,
    enum status status, const char *reason)
{
	if (status == STATUS_MOVED) {
		outcome = WRITE_UNKNOWN;
		status = STATUS_UNKNOWN;
		reason = SLOTS_CHANGED_TEXT;
	}
	if (deletion->failure.code == STATUS_OK) {
		deletion->outcome = outcome;
		error_set(&deletion->failure, status, "%s", reason);
	}
	/* One unknown outcome makes the whole outcome unknown. */
	if (outcome == WRITE_UNKNOWN)
		deletion->outcome = outcome;
}

/*
 * Schedules the next group, or calls on_done(). The deletion may be closed when
 * this returns.
 */
static void
advance(struct prefix_delete *deletion)
{
	bool has_failed = deletion->failure.code != STATUS_OK;

	if (!has_failed && !deletion->is_last) {
		if (deletion->due < GROUPS_MAX)
			loop_timer_start(deletion->timer, 0);
	} else if (deletion->due == 0) {
		deletion->on_done(deletion->session, deletion->reply_number,
		    &(struct write_result){.outcome = deletion->outcome,
			.status = deletion->failure.code,
			.reason = deletion->failure.text});
	}
}

struct page_deletion {
	const struct prefix_delete *deletion;
	const struct view_scan_page *page;
};

static bool
add_deletes(struct batch_builder *batch, const void *source)
{
	const struct page_deletion *keys = source;
	struct command command = {
	    .op = COMMAND_DELETE, .database = keys->deletion->database};

	for (size_t i = 0; i < keys->page->count; i++) {
		command.key = key_reader_strip(keys->deletion->reader,
		    command.database, keys->page->entries[i].key);
		if (!batch_builder_add(batch, &command))
			return false;
	}
	return true;
}

/*
 * Returns true if storaged, which looks up the keys that it deletes, need not
 * wait for the disk. Otherwise discards the group, to read the page again.
 */
static bool
are_keys_in_memory(struct prefix_delete *deletion,
    const struct view_scan_page *page, struct batch_builder *batch,
    const struct batch_mark *mark)
{
	if (cold_reads_have(deletion->session->front->cold,
		batch_builder_since(batch, mark)))
		return true;
	batch_builder_rewind(batch, mark);
	deletion->is_last = false;
	buffer_clear(&deletion->start, KEY_BYTES_MAX);
	buffer_append_slice(&deletion->start,
	    key_reader_strip(
		deletion->reader, deletion->database, page->entries[0].key));
	return false;
}

static enum status
submit_page(struct prefix_delete *deletion, const struct view_scan_page *page,
    struct error *err)
{
	struct write_client *client = deletion->session->front->write_client;
	const struct page_deletion keys = {deletion, page};
	struct write_draft draft;

	if (write_submit_draft(client, add_deletes, &keys, &draft, err) !=
	    STATUS_OK)
		return err->code;
	if (are_keys_in_memory(deletion, page, draft.batch, &draft.begun)) {
		(void)write_client_commit(client, &deletion->waiter);
		deletion->due++;
	}
	return STATUS_OK;
}

/* Epochs are compared too, because a slot may have left and returned. */
static bool
has_same_slots(
    const struct prefix_delete *deletion, const struct slot_table *now)
{
	const struct slot_table *old = deletion->slots;

	if (old == now || deletion->database != 0)
		return true;
	if (old == NULL || now == NULL)
		return old == NULL && now->is_whole;
	return slot_table_same_owner(old, now, deletion->slot);
}

/* Deletes the next page of the current keys. */
static enum status
delete_page(struct prefix_delete *deletion, struct error *err)
{
	struct view_reader *view = deletion->session->front->reader;
	struct view_scan_page page;
	struct view_scan *scan;
	enum status status = STATUS_OK;

	if (view_reader_refresh(view, err) != STATUS_OK)
		return err->code;
	if (!has_same_slots(deletion, view_reader_slots(view)))
		return error_set(err, STATUS_MOVED, SLOTS_CHANGED_TEXT);
	if (read_page(deletion, deletion->reader, &scan, &page, err) !=
	    STATUS_OK)
		return err->code;
	if (page.count > 0)
		status = submit_page(deletion, &page, err);
	view_scan_close(scan);
	return status;
}

/* The next page has been read from disk. */
static void
on_read(struct cold_wait *wait)
{
	struct prefix_delete *deletion = (struct prefix_delete *)((char *)wait -
	    offsetof(struct prefix_delete, cold));

	loop_timer_start(deletion->timer, 0);
}

static void
on_timer(void *context)
{
	struct prefix_delete *deletion = context;
	struct cold_reads *cold = deletion->session->front->cold;
	struct write_client *client = deletion->session->front->write_client;
	struct error err;

	if (deletion->failure.code != STATUS_OK ||
	    cold_wait_is_on(&deletion->cold))
		return;
	if (!write_client_admit_step(client) && write_client_is_open(client)) {
		loop_timer_start(deletion->timer, PAUSE_MS);
		return;
	}
	if (deletion->session->stream == NULL)
		record_failure(deletion, WRITE_NOT_APPLIED, STATUS_UNAVAILABLE,
		    "the client has disconnected");
	else if (session_stop_interrupts(deletion->session))
		record_failure(deletion, WRITE_NOT_APPLIED, STATUS_SHUTDOWN,
		    "this worker is being restarted");
	else if (delete_page(deletion, &err) != STATUS_OK)
		record_failure(deletion, WRITE_NOT_APPLIED, err.code, err.text);
	else if (!deletion->is_last && cold_reads_miss(cold) &&
	    cold_reads_await(cold, &deletion->cold, ++deletion->waits))
		return;
	advance(deletion);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct prefix_delete *deletion = (struct prefix_delete *)waiter;
	struct reply_cursor commands = result->commands;
	struct reply_command command;

	deletion->due--;
	if (result->outcome != WRITE_EVALUATED)
		record_failure(
		    deletion, result->outcome, result->status, result->reason);
	else if (result->group.result != GROUP_APPLIED)
		record_failure(deletion, WRITE_NOT_APPLIED, STATUS_LIMITED,
		    "the reply had no room for the result");
	else
		while (reply_cursor_next_command(&commands, &command))
			deletion->count += command.affected;
	advance(deletion);
}

void
prefix_delete_start(struct prefix_delete *deletion, struct session *session,
    struct key_reader *reader,
    void (*on_done)(struct session *session, uint32_t reply_number,
	const struct write_result *result))
{
	admin_log_prefix_deletion(&session->identity, deletion->database,
	    buffer_slice(&deletion->start));
	deletion->on_done = on_done;
	deletion->waiter.on_result = on_result;
	deletion->cold.on_read = on_read;
	deletion->session = session;
	deletion->reply_number = session_next_reply(session);
	deletion->reader = reader;
	deletion->slots =
	    slot_table_retain(view_reader_slots(session->front->reader));
	deletion->timer =
	    loop_timer_create(session->front->loop, on_timer, deletion);
	loop_timer_start(deletion->timer, 0);
}
