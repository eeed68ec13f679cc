/* Reads the keys of a node before release 0.5.0, which has no EXPORT. */
#include "common/command/limits.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/types/json/type_json.h"
#include "frontend/kvctl/cli/arguments.h"
#include "frontend/kvctl/connect/node_client.h"
#include "frontend/kvctl/export/export_source.h"
#include "frontend/kvctl/export/export_writer.h"
#include "frontend/kvctl/loader/import_run.h"
#include "frontend/protocol/frame_format.h"
#include "frontend/protocol/frame_reply.h"

#define PAGE_BYTES (4u << 20)

struct export_scan {
	struct export_source *source;
	struct node_scan pages;
	bool has_answered;
};

static enum status
write_page(
    struct export_scan *scan, struct frame_reply *reply, struct error *err)
{
	const struct frame_request *request = &scan->pages.request;
	uint64_t ahead_ms = request->flags & FRAME_WITH_DEADLINES
	    ? 0
	    : clock_wall_ms(&clock_system);
	struct frame_entry entry;

	while (frame_reply_next_entry(&reply->list, &entry)) {
		const struct frame_export_item item = {
		    .kind = FRAME_EXPORT_VALUE,
		    .database = request->database,
		    .type = entry.type,
		    .deadline_ms =
			entry.ttl_ms == 0 ? 0 : entry.ttl_ms + ahead_ms,
		    .key = entry.key,
		    .value = entry.value};

		if (export_writer_add(scan->source->writer, &item, err) !=
		    STATUS_OK)
			return err->code;
	}
	return export_writer_flush(scan->source->writer, err);
}

static enum status
record_left_out(struct export_scan *scan, const struct frame_entry *skipped,
    struct error *err)
{
	enum value_type type = (enum value_type)skipped->type;
	struct export_writer *writer = scan->source->writer;

	kvctl_say_bytes(NODE_SCAN_SKIPPED_TEXT, skipped->key);
	(void)kvctl_say(EXIT_REFUSED,
	    "to get this %s, upgrade the node, or read %s",
	    value_type_name(type),
	    value_type_is_collection(type) ? type_json(type)->read_hint
					   : "it with the Redis command DUMP");
	scan->source->left_out++;
	if (writer->target.file == NULL ||
	    file_replace(file_system_real(), writer->target.gap_flag,
		SLICE_EMPTY, err) == STATUS_OK)
		return STATUS_OK;
	writer->is_unwritable = true;
	return err->code;
}

/* Writes what is left of a database. */
static enum status
scan_database(
    struct export_scan *scan, struct frame_reply *reply, struct error *err)
{
	const struct kvctl *kvctl = scan->source->kvctl;
	struct frame_entry skipped;

	do {
		enum status status =
		    node_scan_next(&scan->pages, kvctl, reply, err);
		bool is_older = !scan->has_answered &&
		    reply->failure.status == FRAME_STATUS_INVALID;

		scan->has_answered = true;
		if (is_older) {
			/* This node returns only TTLs, not deadlines. */
			scan->pages.request.flags &=
			    (uint8_t)~FRAME_WITH_DEADLINES;
			reply->more = true;
			continue;
		}
		if (status != STATUS_OK &&
		    node_scan_skip(&scan->pages, kvctl, reply, &skipped)) {
			if (record_left_out(scan, &skipped, err) != STATUS_OK)
				return err->code;
			continue;
		}
		if (status != STATUS_OK ||
		    write_page(scan, reply, err) != STATUS_OK)
			return err->code;
	} while (reply->more);
	return STATUS_OK;
}

/* The first database that the node refuses as invalid ends the export. */
static enum status
scan_databases(struct export_scan *scan, struct error *err)
{
	struct export_source *source = scan->source;
	bool is_one = arguments_has(source->kvctl->arguments, OPTION_DB);
	unsigned database = source->database;

	for (; database <= DATABASE_MAX; database++) {
		struct frame_reply reply = {0};
		enum status status;

		scan->pages.request.database = (uint8_t)database;
		status = scan_database(scan, &reply, err);
		if (is_one)
			return status;
		node_scan_init(&scan->pages, source->kvctl);
		if (reply.failure.status == FRAME_STATUS_FORBIDDEN) {
			source->forbidden_count++;
			error_copy(&source->forbidden, err);
		} else if (status != STATUS_OK) {
			if (database == 0 ||
			    reply.failure.status != FRAME_STATUS_INVALID)
				return status;
			break;
		}
	}
	return source->forbidden_count < database
	    ? STATUS_OK
	    : error_copy(err, &source->forbidden);
}

enum status
export_source_scan(struct export_source *source, struct error *err)
{
	struct export_scan scan = {.source = source,
	    .pages = {.request = {.flags = FRAME_WITH_DEADLINES,
			  .count_max = FRAME_SCAN_COUNT_MAX,
			  .bytes_max = PAGE_BYTES},
		.is_patient = true}};
	enum status status;

	import_print("note: the node is older than 0.5.0, so the export is "
		     "not one snapshot");
	node_scan_init(&scan.pages, source->kvctl);
	if (buffer_size(&source->resume_key) > 0)
		buffer_replace(
		    &scan.pages.next, buffer_slice(&source->resume_key));
	status = scan_databases(&scan, err);
	node_scan_deinit(&scan.pages);
	return status;
}
