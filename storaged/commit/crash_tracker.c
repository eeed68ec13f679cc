#include "storaged/commit/crash_tracker.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>

#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/crash_record.h"

/*
 * Two unrelated kills may hit one slow batch. The supervisor abandons a start
 * after five deaths, and the report must come before that.
 */
#define REPORTED_DEATHS_MIN 3

#define COUNTERS_BYTES offsetof(struct crash_record, report)

struct mapped_record {
	char path[PATH_BYTES_MAX];
	struct file *file; /* NULL: not open */
	void *mapping;
};

struct crash_tracker {
	/* Points to the mapping of `shared`, or else to `unshared`. */
	struct crash_record *record;
	struct crash_record unshared;
	struct mapped_record shared; /* in the runtime directory */
	struct mapped_record copy; /* in the data directory */
	uint64_t started_ms;
	uint64_t sequence; /* of the current batch */
	bool is_replaying;
	bool has_tried_copy;
	bool is_recovered; /* batches now come before they are journaled */
};

/* Reuses the blocks of an existing file, since the disk may be full. */
static bool
map_record(struct mapped_record *mapped, const struct crash_record *content)
{
	struct file_system *fs = file_system_real();
	struct file *file;
	struct error err;

	if (file_open_writable(fs, mapped->path, &file, &err) != STATUS_OK &&
	    file_create(fs, mapped->path, &file, &err) != STATUS_OK)
		return false;
	if (file_write_at(file, 0, slice_of(content, sizeof(*content)), &err) !=
		STATUS_OK ||
	    file_map(file, sizeof(*content), true, &mapped->mapping, &err) !=
		STATUS_OK) {
		file_close(file);
		return false;
	}
	mapped->file = file;
	return true;
}

static void
unmap_record(struct mapped_record *mapped)
{
	if (mapped->file != NULL)
		file_unmap(mapped->mapping, sizeof(struct crash_record));
	file_close(mapped->file);
	mapped->file = NULL;
}

static void
remove_copy(struct crash_tracker *tracker)
{
	struct error ignored;

	unmap_record(&tracker->copy);
	(void)!path_remove(file_system_real(), tracker->copy.path, &ignored);
}

/* On a full copy-on-write file system, a plain store would raise SIGBUS. */
static void
update_copy(struct crash_tracker *tracker, size_t size)
{
	struct mapped_record *copy = &tracker->copy;
	struct error ignored;

	if (copy->file != NULL &&
	    file_write_mapped(copy->file, copy->mapping, 0,
		slice_of(tracker->record, size), &ignored) != STATUS_OK)
		remove_copy(tracker);
}

struct crash_tracker *
crash_tracker_open(const char *data_directory, const char *runtime_directory)
{
	struct crash_tracker *tracker = mem_new(sizeof(*tracker));
	struct crash_record *record = &tracker->unshared;

	if (!crash_record_read(runtime_directory, record))
		(void)crash_record_read(data_directory, record);
	if (record->current_id != 0) {
		if (record->current_id != record->suspect_id)
			record->death_count = 0;
		record->death_count++;
		record->suspect_id = record->current_id;
		record->current_id = 0;
	}
	path_join(tracker->shared.path, runtime_directory, CRASH_RECORD_NAME);
	path_join(tracker->copy.path, data_directory, CRASH_RECORD_NAME);
	tracker->record = map_record(&tracker->shared, record)
	    ? tracker->shared.mapping
	    : record;
	tracker->started_ms = clock_wall_ms(&clock_system);
	tracker->is_replaying = true;
	return tracker;
}

void
crash_tracker_close(struct crash_tracker *tracker)
{
	if (tracker == NULL)
		return;
	if (tracker->record->death_count == 0)
		remove_copy(tracker);
	unmap_record(&tracker->copy);
	unmap_record(&tracker->shared);
	mem_free(tracker);
}

static __attribute__((noinline)) void
report_loop(struct crash_tracker *tracker, const struct batch *batch,
    struct batch_position position)
{
	struct crash_record *record = tracker->record;
	char text[BATCH_TEXT_BYTES];

	snprintf(record->report, sizeof(record->report),
	    "storaged has died %" PRIu64 " times while applying %s. %s",
	    record->death_count, batch_text(batch, position, text),
	    tracker->is_recovered
		? "The batch is neither stored nor acknowledged: stop the "
		  "client that sends it, and restart the node"
		: "If storaged is not short of memory, stop the node, and run "
		  "kvctl db salvage on its data directory");
	record->reported_sequence = position.sequence;
	update_copy(tracker, sizeof(*record));
	log_event(LOG_ERROR, "crash_loop",
	    "batch=%" PRIu64 " index=%" PRIu64 " text=\"%s\"",
	    position.sequence, position.index, record->report);
}

static void
withdraw_report(struct crash_tracker *tracker)
{
	tracker->record->report[0] = '\0';
	update_copy(tracker, sizeof(*tracker->record));
}

/* A replicated log has no end, but its first new batch ends the replay. */
static __attribute__((noinline)) void
track_replay(struct crash_tracker *tracker, const struct batch *batch,
    bool is_replicated)
{
	if (is_replicated && batch->stamp_ms > tracker->started_ms) {
		tracker->is_replaying = false;
		remove_copy(tracker);
	} else if (!tracker->has_tried_copy && batch->kind == BATCH_WRITES) {
		tracker->has_tried_copy = true;
		(void)map_record(&tracker->copy, tracker->record);
	} else {
		update_copy(tracker, COUNTERS_BYTES);
	}
}

void
crash_tracker_begin(struct crash_tracker *tracker, const struct batch *batch,
    struct batch_position position)
{
	struct crash_record *record = tracker->record;

	/* A batch that a frontend resends may get another sequence. */
	record->current_id = batch->kind == BATCH_TICK
	    ? position.sequence
	    : u64_load(batch->origin.writer) + batch->origin.number;
	tracker->sequence = position.sequence;
	if (UNLIKELY(tracker->is_replaying))
		track_replay(tracker, batch, position.index != 0);
	if (UNLIKELY(record->death_count >= REPORTED_DEATHS_MIN) &&
	    record->current_id == record->suspect_id)
		report_loop(tracker, batch, position);
}

void
crash_tracker_end(struct crash_tracker *tracker, bool is_applied)
{
	struct crash_record *record = tracker->record;

	if (UNLIKELY(record->death_count > 0) &&
	    record->current_id == record->suspect_id)
		record->death_count = 0;
	record->current_id = 0;
	/* Also if the store has passed the batch by installing a snapshot. */
	if (UNLIKELY(record->report[0] != '\0') && is_applied &&
	    tracker->sequence >= record->reported_sequence)
		withdraw_report(tracker);
	if (UNLIKELY(tracker->is_replaying))
		update_copy(tracker, COUNTERS_BYTES);
}

void
crash_tracker_on_recovered(struct crash_tracker *tracker)
{
	tracker->is_recovered = true;
	tracker->is_replaying = false;
	remove_copy(tracker);
	withdraw_report(tracker);
}
