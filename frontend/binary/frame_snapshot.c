#include "frontend/binary/frame_snapshot.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/command/import_keys.h"
#include "common/protocols/access/rights.h"
#include "frontend/binary/frame_call.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/reply_source.h"
#include "frontend/core/session/session.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/engine/reader/value_chunks.h"
#include "common/protocols/binary/frame_export.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

#define PAGE_ENTRIES_MIN 16u
#define PAGE_ENTRIES_MAX 4096u

/* The user's rights when the request arrived. */
struct database_rights {
	bool is_forbidden;
	unsigned hidden_types;
};

/* The collection that is being sent in parts. */
struct large_value {
	unsigned passes_left; /* 0: there is none */
	enum value_type type;
	struct buffer head; /* the value of its key's entry */
	struct collection_cursor cursor;
};

struct export_source {
	struct reply_source source; /* first */
	uint64_t id;
	unsigned database;
	unsigned database_end;
	unsigned reported_end; /* omits empty databases above the limit */
	struct buffer start;
	struct buffer end;
	struct buffer next; /* the first key of `database` that was not sent */
	bool is_database_sent; /* apart from `large` */
	size_t page_entries;
	struct large_value large;
	struct database_rights rights[UINT8_MAX + 1];
	struct buffer refusal; /* the message for a forbidden database */
};

/* One step of the source, which makes one reply. */
struct step {
	struct export_source *export;
	const struct tcp_store *store;
	struct frame_reply_list reply;
	size_t bytes; /* of the entries that were visited */
	struct buffer value;
	/* The first key that was visited and not sent; empty: none. */
	struct buffer rest;
	struct error failure;
};

static void
add_item(struct step *step, struct frame_export_item *item)
{
	struct export_source *export = step->export;

	if (item->kind == FRAME_EXPORT_END) {
		item->database = (uint8_t) export->reported_end;
	} else {
		item->database = (uint8_t) export->database;
		if (export->reported_end <= export->database)
			export->reported_end = export->database + 1;
	}
	frame_export_append(step->reply.out, item);
	step->reply.count++;
}

static void
add_mark(struct step *step, enum frame_export_kind kind)
{
	add_item(step, &(struct frame_export_item){.kind = (uint8_t)kind});
}

/* Large collections */

static enum status
open_large(const struct step *step, struct value_view *out, struct error *err)
{
	const struct large_value *large = &step->export->large;
	const struct tcp_entry entry = {
	    .value = buffer_slice(&large->head), .type = large->type};

	if (value_view_open_copy(step->store, &entry, out))
		return STATUS_OK;
	return error_set(
	    err, STATUS_CORRUPT, "the metadata of a collection is corrupt");
}

static enum status
begin_large(struct step *step, const struct tcp_entry *entry, struct error *err)
{
	struct large_value *large = &step->export->large;
	struct value_view view;

	large->type = entry->type;
	buffer_replace(&large->head, entry->value);
	if (open_large(step, &view, err) != STATUS_OK)
		return err->code;
	large->passes_left = view.has_deadlines ? 3 : 2;
	large->cursor = value_chunks_all(&view);
	add_item(step,
	    &(struct frame_export_item){.kind = FRAME_EXPORT_LARGE,
		.type = (uint8_t)view.type,
		.deadline_ms = entry->deadline_ms,
		.key = entry->key});
	return STATUS_OK;
}

static enum status
add_part(struct step *step, struct error *err)
{
	struct large_value *large = &step->export->large;
	struct value_view view;

	if (open_large(step, &view, err) != STATUS_OK ||
	    value_chunks_read(&view, &large->cursor, CHUNK_ELEMENTS_MAX,
		&step->value, err) != STATUS_OK)
		return err->code;
	if (view.has_deadlines)
		value_chunks_drop_expired(step->store, &step->value);
	add_item(step,
	    &(struct frame_export_item){.kind = FRAME_EXPORT_PART,
		.value = buffer_slice(&step->value)});
	if (!collection_cursor_is_done(large->cursor))
		return STATUS_OK;
	add_mark(step, FRAME_EXPORT_PASS_END);
	large->passes_left--;
	large->cursor = value_chunks_all(&view);
	return STATUS_OK;
}

/* Pages of keys */

static enum status
check_type(
    const struct export_source *export, enum value_type type, struct error *err)
{
	struct type_filter filter = {
	    .hidden = export->rights[export->database].hidden_types};

	if (rights_check_type(&filter, type, err) == STATUS_OK)
		return STATUS_OK;
	return error_set(
	    err, STATUS_INVALID, "the user " RIGHTS_TYPE_TEXT, filter.missing);
}

static enum status
add_value(struct step *step, const struct tcp_entry *found, struct error *err)
{
	struct tcp_entry whole = *found;

	if (value_complete(step->store, &whole, SIZE_MAX, true, &step->value,
		err) != STATUS_OK)
		return err->code;
	add_item(step,
	    &(struct frame_export_item){.kind = FRAME_EXPORT_VALUE,
		.type = (uint8_t)value_type_visible(whole.type),
		.deadline_ms = whole.deadline_ms,
		.key = whole.key,
		.value = whole.value});
	return STATUS_OK;
}

static void
visit_entry(void *visitor, const struct tcp_entry *found)
{
	struct step *step = visitor;
	struct tcp_entry entry = *found;
	bool is_full = step->bytes >= REPLY_CHUNK_BYTES;
	size_t size = !value_type_has_header(entry.type)
	    ? entry.value.size
	    : value_size(step->store, &entry);
	bool is_large = value_type_is_collection(entry.type) &&
	    size > FRAME_EXPORT_WHOLE_BYTES_MAX;
	struct error ignored;

	if (import_entry_is_omitted(entry.key, entry.value,
		step->store->time(step->store->context).resolves_held))
		return;
	step->bytes += entry.key.size + size;
	if (buffer_size(&step->rest) > 0) {
		/* One wait for the disk then serves the whole page. */
		if (step->failure.code == STATUS_COLD && !is_full && !is_large)
			(void)!value_complete(step->store, &entry, SIZE_MAX,
			    true, &step->value, &ignored);
		return;
	}
	if (is_full ||
	    check_type(step->export, entry.type, &step->failure) != STATUS_OK ||
	    (is_large ? begin_large : add_value)(step, found, &step->failure) !=
		STATUS_OK)
		buffer_append_slice(&step->rest, found->key);
}

static void
next_database(struct export_source *export)
{
	export->database++;
	export->is_database_sent = false;
	buffer_replace(&export->next, buffer_slice(&export->start));
}

/* Sets *is_stuck if the page has not advanced, because its keys are cold. */
static enum status
add_page(struct step *step, bool *is_stuck, struct error *err)
{
	struct export_source *export = step->export;
	const struct tcp_range range = {.database = export->database,
	    .start = buffer_slice(&export->next),
	    .end = buffer_slice(&export->end),
	    .steps_max = PAGE_ENTRIES_MAX,
	    .entries_max = export->page_entries,
	    .bytes_max = REPLY_CHUNK_BYTES};
	struct buffer resume = {0};
	struct slice next;
	bool is_end = false;

	if (step->store->scan(step->store->context, &range, visit_entry, step,
		&resume, &is_end, err) != STATUS_OK) {
		buffer_deinit(&resume);
		return err->code;
	}
	next =
	    buffer_slice(buffer_size(&step->rest) > 0 ? &step->rest : &resume);
	is_end = is_end && buffer_size(&step->rest) == 0;
	*is_stuck = !is_end && slice_equal(next, range.start);
	export->is_database_sent = is_end;
	buffer_replace(&export->next, next);
	buffer_deinit(&resume);
	/* The scan counts only the metadata of a collection, not its size. */
	export->page_entries = u64_min(PAGE_ENTRIES_MAX,
	    PAGE_ENTRIES_MIN + 2 * (uint64_t)step->reply.count);
	return step->failure.code == STATUS_OK
	    ? STATUS_OK
	    : error_copy(err, &step->failure);
}

static enum status
add_items(struct step *step, bool *is_end, bool *is_stuck, struct error *err)
{
	struct export_source *export = step->export;

	if (export->large.passes_left > 0)
		return add_part(step, err);
	if (export->is_database_sent)
		next_database(export);
	for (; export->database < export->database_end; next_database(export)) {
		if (!export->rights[export->database].is_forbidden)
			return add_page(step, is_stuck, err);
		/* Report only the forbidden databases below the limit. */
		if (export->database >= export->reported_end)
			continue;
		add_item(step,
		    &(struct frame_export_item){.kind = FRAME_EXPORT_FORBIDDEN,
			.value = buffer_slice(&export->refusal)});
	}
	add_mark(step, FRAME_EXPORT_END);
	*is_end = true;
	return STATUS_OK;
}

static void
append_failure(
    const struct export_source *export, struct error *err, struct buffer *out)
{
	if (err->code == STATUS_INVALID)
		frame_reply_failure(out, FRAME_OPCODE_EXPORT, export->id,
		    &(struct frame_failure){.status = FRAME_STATUS_FORBIDDEN,
			.text = slice_of_string(err->text)});
	else
		frame_read_fail(&(struct frame_request){.id = export->id,
				    .opcode = FRAME_OPCODE_EXPORT},
		    err, out);
}

/*
 * A reply without items keeps the client from timing out while the scan passes
 * over deleted keys. It is not sent for cold data, because reply_source takes
 * any output for progress.
 */
static enum status
run_step(struct reply_source *source, struct buffer *out, bool *is_end,
    struct error *err)
{
	struct export_source *export = (struct export_source *)source;
	struct key_reader reader = {.view = source->snapshot.reader};
	const struct tcp_store store = tcp_reader_store(&reader);
	struct step step = {.export = export, .store = &store};
	size_t mark = buffer_size(out);
	bool is_stuck = false;
	enum status status;

	frame_reply_list_begin(
	    &step.reply, out, FRAME_OPCODE_EXPORT, export->id);
	status = add_items(&step, is_end, &is_stuck, err);
	frame_reply_list_end(&step.reply);
	if (step.reply.count == 0 && (is_stuck || status != STATUS_OK))
		out->end = out->start + mark;
	buffer_deinit(&step.value);
	buffer_deinit(&step.rest);
	key_reader_deinit(&reader);
	if (status == STATUS_OK || status == STATUS_COLD)
		return status;
	append_failure(export, err, out);
	*is_end = true;
	return STATUS_OK;
}

static void
free_source(struct reply_source *source)
{
	struct export_source *export = (struct export_source *)source;

	buffer_deinit(&export->start);
	buffer_deinit(&export->end);
	buffer_deinit(&export->next);
	buffer_deinit(&export->large.head);
	buffer_deinit(&export->refusal);
	mem_free(export);
}

static void
record_rights(struct export_source *export, struct identity *identity)
{
	const struct user *user;
	struct error err;

	if (!identity_is_limited(identity))
		return;
	user = identity_rights(identity, &err);
	buffer_printf(&export->refusal,
	    "user %s may not read all keys in the range",
	    identity_name(identity));
	for (unsigned i = export->database; i < export->database_end; i++) {
		struct database_rights *rights = &export->rights[i];

		rights->is_forbidden = user == NULL ||
		    rights_scan(user, i, buffer_slice(&export->start),
			buffer_slice(&export->end)) != ACCESS_GRANTED;
		if (!rights->is_forbidden)
			rights->hidden_types =
			    rights_type_filter(user, i).hidden;
	}
}

static void
choose_databases(struct export_source *export, const struct session *session,
    const struct frame_request *asked)
{
	bool takes_all = (asked->flags & FRAME_ALL_DATABASES) != 0;

	export->database = asked->database;
	export->reported_end =
	    takes_all ? session->front->limits.databases : asked->database + 1u;
	/* A database above `limits.databases` may still have keys. */
	export->database_end =
	    takes_all ? DATABASE_MAX + 1 : export->reported_end;
}

enum answer
frame_snapshot_send(struct session *session, const struct frame_request *asked,
    const struct request *request)
{
	struct export_source *export;

	if (!reply_source_admit(session, SNAPSHOT_EXPORT, request->mark))
		return ANSWER_WAITS;
	export = mem_new(sizeof(*export));
	reply_source_init(&export->source, session, 0, SLICE_EMPTY);
	export->source.snapshot.kind = SNAPSHOT_EXPORT;
	export->source.step = run_step;
	export->source.free = free_source;
	export->source.stream.memory_bytes = sizeof(*export) + SNAPSHOT_BYTES +
	    2 * asked->start.size + asked->end.size + asked->value.size;
	export->id = asked->id;
	choose_databases(export, session, asked);
	export->page_entries = PAGE_ENTRIES_MIN;
	buffer_append_slice(&export->start, asked->start);
	buffer_append_slice(&export->end, asked->end);
	buffer_append_slice(&export->next,
	    slice_compare(asked->value, asked->start) > 0 ? asked->value
							  : asked->start);
	record_rights(export, &session->identity);
	reply_source_send(&export->source, buffer_size(request->out));
	return ANSWER_DONE;
}
