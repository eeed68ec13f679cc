/*
 * Decides when a live import reads the edited JSON documents again. Whenever it
 * has applied all of the stream, it continues a pass over their record.
 */
#include <inttypes.h>

#include "common/base/arithmetic.h"
#include "common/client/moment.h"
#include "kvctl/migrate/live/live_import.h"
#include "kvctl/migrate/stream/document_reader.h"
#include "kvctl/migrate/stream/edited_documents.h"

/*
 * The delay between two passes is a multiple of the time that the reads took,
 * so that large and busy documents do not occupy the source.
 */
#define DELAY_FACTOR 4
#define DELAY_MS_MIN 100
#define DELAY_MS_MAX 5000
/* After a pass this quick, the cutover's pause will be short too. */
#define QUICK_PASS_MS 250
/* How long a cutover or a comparison retries a failed read. */
#define URGENT_RETRY_MS 10000

enum status
live_documents_open(struct live_import *live, struct error *err)
{
	if (live->link != NULL)
		live->documents.reader = document_reader_create(
		    &live->address, &live->scope, live->facts.major >= 7);
	return edited_documents_open(
	    &live->targets, &live->documents.edited, err);
}

void
live_documents_close(struct live_import *live)
{
	document_reader_close(live->documents.reader);
	edited_documents_close(live->documents.edited);
	live->documents = (struct live_documents){0};
}

static bool
is_readable(const struct live_documents *documents)
{
	return documents->reader != NULL &&
	    document_reader_mode(documents->reader) != EDIT_MODE_REPLAY;
}

uint64_t
live_documents_pending(const struct live_import *live)
{
	return is_readable(&live->documents)
	    ? edited_documents_count(live->documents.edited)
	    : 0;
}

static bool
is_urgent(const struct live_import *live)
{
	return live->documents.passes_awaited > 0 || live->gate.closed_ms != 0;
}

static void
queue_key(
    void *reader, unsigned database, struct slice key, enum edit_state state)
{
	(void)state;
	document_reader_add(reader, database, key);
}

/* The keys stay in the record, so a later pass reads them. */
static enum status
delay_after_failure(struct live_import *live, struct error *err)
{
	struct live_documents *documents = &live->documents;

	documents->is_last_page = false;
	if (!is_readable(documents))
		return STATUS_OK;
	error_wrap(err, "cannot read the edited JSON documents");
	if (documents->retries.delay_ms == 0)
		import_print("%s; retrying", err->text);
	if (!retries_next(&documents->retries, moment_ms(),
		is_urgent(live) ? URGENT_RETRY_MS : RETRIES_LONG_MS, err))
		return err->code;
	documents->resume_ms = moment_ms() + documents->retries.delay_ms;
	return STATUS_OK;
}

static enum status
read_queue(struct live_import *live, bool *has_worked, struct error *err)
{
	struct live_documents *documents = &live->documents;
	uint64_t start_ms = moment_ms();
	size_t bytes;

	if (document_reader_read(documents->reader, &bytes, err) != STATUS_OK)
		return delay_after_failure(live, err);
	if (bytes > 0) {
		*has_worked = true;
		documents->retries = (struct retries){0};
		documents->reading_ms += moment_ms() - start_ms;
		documents->read_bytes += bytes;
		if (live->gate.closed_ms == 0)
			pace_keep(&live->pace, bytes);
	}
	if (stream_applier_store_documents(live->applier, err) != STATUS_OK)
		return err->code;
	return stream_applier_flush(live->applier, err);
}

static void
end_pass(struct live_documents *documents)
{
	documents->passes_awaited -= documents->passes_awaited > 0;
	documents->is_last_page = false;
	documents->resume_ms = moment_ms() +
	    u64_min(DELAY_MS_MIN + DELAY_FACTOR * documents->reading_ms,
		DELAY_MS_MAX);
	documents->reading_ms = 0;
}

enum status
live_documents_step(
    struct live_import *live, bool *has_worked, struct error *err)
{
	struct live_documents *documents = &live->documents;

	*has_worked = false;
	if (!is_readable(documents) && !documents->has_warned) {
		documents->has_warned = true;
		kvctl_warn("%s forbids reading JSON documents, so an "
			   "ambiguous edit will prevent the cutover; the "
			   "import needs " DOCUMENT_READER_RIGHTS,
		    live->address.endpoint);
	}
	if (!is_readable(documents) ||
	    stream_applier_count(live->applier).is_in_multi)
		return STATUS_OK;
	if (!document_reader_is_empty(documents->reader))
		return read_queue(live, has_worked, err);
	if (documents->is_last_page)
		end_pass(documents);
	if (live_documents_pending(live) == 0 ||
	    (moment_ms() < documents->resume_ms &&
		(!is_urgent(live) || documents->retries.delay_ms > 0)))
		return STATUS_OK;
	*has_worked = true;
	if (edited_documents_visit_page(documents->edited,
		&(struct edit_visitor){queue_key, documents->reader},
		&documents->is_last_page, err) != STATUS_OK)
		return err->code;
	return read_queue(live, has_worked, err);
}

static bool
awaits_pass(struct live_group *group)
{
	bool awaits = false;

	FOR_EACH_IMPORT(live, group) {
		if (live_documents_pending(live) == 0 || kvctl_is_interrupted())
			live->documents.passes_awaited = 0;
		awaits |= live->documents.passes_awaited > 0;
	}
	return awaits;
}

enum status
live_documents_catch_up(struct live_group *group, struct error *err)
{
	uint64_t previous_ms = UINT64_MAX;

	/* The first of two passes may be nearly over already. */
	for (unsigned passes = 2;; passes = 1) {
		uint64_t start_ms = moment_ms();
		uint64_t took_ms;

		FOR_EACH_IMPORT(live, group)
			live->documents.passes_awaited = passes;
		while (awaits_pass(group))
			if (live_import_step_all(group, err) != STATUS_OK)
				return err->code;
		took_ms = moment_ms() - start_ms;
		if (took_ms <= QUICK_PASS_MS || took_ms > previous_ms / 4 * 3)
			return STATUS_OK;
		previous_ms = took_ms;
	}
}

enum status
live_documents_check(struct live_import *live, struct error *err)
{
	struct doubtful_documents doubtful = {0};

	if (is_readable(&live->documents) ||
	    import_documents_are_accepted(live->kvctl) ||
	    stream_applier_count(live->applier).is_in_multi)
		return STATUS_OK;
	if (stream_applier_flush(live->applier, err) != STATUS_OK ||
	    import_documents_name(live->documents.edited, &doubtful, err) !=
		STATUS_OK)
		return err->code;
	if (doubtful.count == 0)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "%" PRIu64 " JSON documents may differ from the source's, which "
	    "forbids reading them; give the import's "
	    "user " DOCUMENT_READER_RIGHTS ", or accept them with --skip JSON",
	    doubtful.count);
}

enum status
live_documents_end(struct live_import *live, struct error *err)
{
	struct edited_documents *edited = live->documents.edited;

	/* --finish may have only a part of the snapshot. */
	if (edited == NULL)
		return STATUS_OK;
	if (import_documents_name(edited, &live->group->doubtful, err) !=
	    STATUS_OK)
		return err->code;
	return edited_documents_discard(edited, err);
}
