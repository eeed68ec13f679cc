#include "frontend/redis/search/document_delete.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/command/drop_marker.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_stop.h"
#include "common/protocols/resp/resp_reply.h"
#include "frontend/write_client/write_submit.h"

/* The delay before checking again whether there is room for writes. */
#define PAUSE_MS 20U

struct document_delete {
	struct write_waiter waiter; /* first: the token of a page's groups */
	struct document_delete_options options;
	uint64_t sequence; /* of the store at the start */
	struct indexer_query *query; /* for the current page */
	struct slice page; /* the documents of its reply */
	struct slice cursor; /* of the next page; empty after the last */
	uint64_t page_number;
	struct loop_timer *timer; /* submits the page */
	struct cold_wait cold;
	uint64_t deleted_count;
	bool is_marked; /* the first page has written drop_marker.h's command */
};

static void request_page(struct document_delete *deletion);

/* The deletion may be closed when this returns. */
static void
end_deletion(
    struct document_delete *deletion, const struct write_result *failure)
{
	deletion->options.on_done(
	    deletion->options.context, deletion->deleted_count, failure);
}

static void
fail_deletion(
    struct document_delete *deletion, enum status status, const char *reason)
{
	end_deletion(deletion,
	    &(struct write_result){.outcome = WRITE_NOT_APPLIED,
		.status = status,
		.reason = reason});
}

/* Sets the key and the sequence of the command. */
static bool
take_document(struct slice *page, struct command *command)
{
	struct resp_token key;
	struct resp_token sequence;

	if (!resp_reply_expect(page, '$', &key) ||
	    !resp_reply_expect(page, ':', &sequence))
		return false;
	command->key = key.text;
	command->sequence = (uint64_t)sequence.number;
	return key.text.size > 0 && key.text.size <= KEY_BYTES_MAX &&
	    sequence.number > 0;
}

static void
finish_page(struct document_delete *deletion)
{
	if (deletion->cursor.size > 0)
		request_page(deletion);
	else
		end_deletion(deletion, NULL);
}

static bool
add_marker(struct batch_builder *batch, const struct document_delete *deletion)
{
	struct buffer bounds = {0};
	const struct command marker = drop_marker_make(
	    deletion->options.database, deletion->options.index, &bounds);
	bool fits = batch_builder_add(batch, &marker);

	if (fits)
		batch_builder_end_group(batch);
	buffer_deinit(&bounds);
	return fits;
}

/* Each key has its own group, since any of them may just have been written. */
static bool
add_deletes(struct batch_builder *batch, const void *source)
{
	const struct document_delete *deletion = source;
	struct slice page = deletion->page;
	struct command command = {.op = COMMAND_DELETE,
	    .flags = COMMAND_IF_SEQUENCE,
	    .database = deletion->options.database};

	if (!deletion->is_marked && !add_marker(batch, deletion))
		return false;
	while (take_document(&page, &command)) {
		if (!batch_builder_add(batch, &command))
			return false;
		batch_builder_end_group(batch);
	}
	return true;
}

static enum status
submit_page(struct document_delete *deletion, struct error *err)
{
	struct front *front = deletion->options.session->front;
	struct write_draft draft;

	if (view_reader_refresh(front->reader, err) != STATUS_OK ||
	    write_submit_draft(front->write_client, add_deletes, deletion,
		&draft, err) != STATUS_OK)
		return err->code;
	/* storaged looks the keys up, and must not wait for the disk. */
	if (!cold_reads_have(
		front->cold, batch_builder_since(draft.batch, &draft.begun)) &&
	    cold_reads_await(
		front->cold, &deletion->cold, deletion->page_number))
		batch_builder_rewind(draft.batch, &draft.begun);
	else
		(void)write_client_commit(
		    front->write_client, &deletion->waiter);
	return STATUS_OK;
}

static void
on_timer(void *context)
{
	struct document_delete *deletion = context;
	const struct session *session = deletion->options.session;
	struct write_client *client = session->front->write_client;
	struct error err;

	if (session->stream == NULL)
		fail_deletion(deletion, STATUS_UNAVAILABLE,
		    "the client has disconnected");
	else if (session_stop_interrupts(session))
		fail_deletion(deletion, STATUS_SHUTDOWN,
		    "this worker is being restarted");
	else if (deletion->page.size == 0)
		finish_page(deletion);
	else if (!write_client_admit_step(client) &&
	    write_client_is_open(client))
		loop_timer_start(deletion->timer, PAUSE_MS);
	else if (submit_page(deletion, &err) != STATUS_OK)
		fail_deletion(deletion, err.code, err.text);
}

static void
on_read(struct cold_wait *wait)
{
	struct document_delete *deletion =
	    (struct document_delete *)((char *)wait -
		offsetof(struct document_delete, cold));

	loop_timer_start(deletion->timer, 0);
}

/* Checks the indexer's reply, and leaves only its documents in *page. */
static enum status
open_page(struct slice *page, struct slice *cursor, struct error *err)
{
	struct resp_token token = {0};
	struct command command;
	bool is_valid;

	if (resp_reply_expect(page, '-', &token)) {
		bool is_loading = text_take(&token.text, "LOADING ");

		(void)text_take(&token.text, "ERR ");
		return error_set(err,
		    is_loading ? STATUS_UNAVAILABLE : STATUS_IO, "%.*s",
		    TEXT_SHOWN(token.text, sizeof(err->text)));
	}
	is_valid =
	    resp_reply_open_array(page) && resp_reply_expect(page, '$', &token);
	*cursor = token.text;
	for (struct slice rest = *page; is_valid && rest.size > 0;)
		is_valid = take_document(&rest, &command);
	return is_valid ? STATUS_OK
			: error_set(err, STATUS_CORRUPT,
			      "the indexer's reply is malformed");
}

static void
on_page(void *context)
{
	struct document_delete *deletion = context;
	const struct indexer_result *result =
	    indexer_query_result(deletion->query);
	struct error err = result->error;

	deletion->page = buffer_slice(&result->reply);
	if (err.code != STATUS_OK ||
	    open_page(&deletion->page, &deletion->cursor, &err) != STATUS_OK)
		fail_deletion(deletion, err.code, err.text);
	else
		loop_timer_start(deletion->timer, 0);
}

static void
request_page(struct document_delete *deletion)
{
	const struct document_delete_options *options = &deletion->options;
	char digits[24];
	struct slice words[] = {SLICE_EMPTY, deletion->cursor};
	struct indexer_query *previous = deletion->query;
	const struct search_request request = {.verb = SEARCH_DOCUMENTS,
	    .protocol = 2,
	    .database = options->database,
	    .index = options->index,
	    .definition_hash = options->definition_hash,
	    .words = words,
	    .word_count = 2};

	snprintf(digits, sizeof(digits), "%" PRIu64, deletion->sequence);
	words[0] = slice_of_string(digits);
	deletion->page_number++;
	deletion->query = indexer_query_start(
	    options->link, &request, options->session, on_page, deletion);
	indexer_query_close(previous);
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct document_delete *deletion = (struct document_delete *)waiter;
	struct reply_cursor cursor = result->commands;
	struct reply_group group = result->group;
	struct command command;

	if (result->outcome != WRITE_EVALUATED) {
		end_deletion(deletion, result);
		return;
	}
	/* The first group of the first page is the marker. */
	if (!deletion->is_marked)
		(void)reply_cursor_next_group(&cursor, &group);
	deletion->is_marked = true;
	while (take_document(&deletion->page, &command)) {
		deletion->deleted_count += group.result == GROUP_APPLIED;
		if (!reply_cursor_next_group(&cursor, &group))
			break;
	}
	if (result->worst <= GROUP_CONDITION_FAILED)
		finish_page(deletion);
	else
		fail_deletion(deletion, STATUS_LIMITED,
		    "the store refused to delete a document");
}

struct document_delete *
document_delete_start(const struct document_delete_options *options)
{
	struct document_delete *deletion = mem_new(sizeof(*deletion));
	struct front *front = options->session->front;

	*deletion = (struct document_delete){
	    .waiter = {on_result, options->session->waiter.passes_fences},
	    .options = *options,
	    .sequence = view_reader_sequence(front->reader),
	    .timer = loop_timer_create(front->loop, on_timer, deletion),
	    .cold.on_read = on_read};
	request_page(deletion);
	return deletion;
}

void
document_delete_close(struct document_delete *deletion)
{
	if (deletion == NULL)
		return;
	indexer_query_close(deletion->query);
	loop_timer_close(deletion->timer);
	cold_reads_release(&deletion->cold);
	mem_free(deletion);
}
