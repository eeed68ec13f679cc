#include "storaged/archive/archive_list.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/bundle.h"
#include "common/engine/journal/journal_format.h"
#include "common/os/archive_state.h"
#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "common/os/file_tree.h"
#include "common/store/store_files.h"
#include "storaged/archive/timeline_stop.h"
#include "storaged/backup/backup_order.h"
#include "storaged/inspect/data_folder.h"

/* Names and notes have whole seconds. */
#define DUE_SLACK_MS 2000
/* A deposed leader stamps entries for at most this long after its successor. */
#define LEADER_OVERLAP_MS 60000
#define NOTE_BYTES_MAX 4096

/* How certain it is that a timeline continues a backup. */
enum match {
	MATCH_NONE,
	MATCH_POSSIBLE, /* its last batch is not there to be compared */
	MATCH_CERTAIN,
};

static bool
is_missing(const char *path)
{
	return access(path, F_OK) != 0 && errno == ENOENT;
}

enum status
archive_origin_read(
    const char *timeline, struct archive_origin *out, struct error *err)
{
	struct journal_segment_header header;
	struct number_list segments;
	bool has_segment = false;
	bool found = false;

	if (store_files_read(timeline, STORE_SEGMENT, &segments, err) !=
	    STATUS_OK)
		return err->code;
	for (size_t i = 0; i < segments.count && !found; i++) {
		char path[PATH_BYTES_MAX];

		store_file_path(
		    path, timeline, STORE_SEGMENT, segments.numbers[i]);
		found = data_folder_read_segment(path, &header);
		/* A prune may have removed it since the listing. */
		has_segment |= found || !is_missing(path);
	}
	number_list_deinit(&segments);
	if (!has_segment)
		return error_set(err, STATUS_NOT_FOUND,
		    "%s contains no journal segment", timeline);
	if (!found)
		return error_set(err, STATUS_IO,
		    "the journal segments in %s are damaged or unreadable",
		    timeline);
	memcpy(out->owner, header.store_id, sizeof(out->owner));
	out->shard = header.shard;
	out->first_sequence = header.first_sequence;
	return STATUS_OK;
}

/* Nodes that run as other users may share the archive. Root is no such user. */
static bool
is_closed_by_other_user(const char *timeline)
{
	struct stat info;

	return access(timeline, R_OK | X_OK) != 0 && errno == EACCES &&
	    stat(timeline, &info) == 0 && info.st_uid != 0 &&
	    info.st_uid != geteuid();
}

/* A note may be missing, but one that cannot be read must not count as that. */
static enum status
check_note(const char *timeline, const char *name, struct error *err)
{
	struct buffer text = {0};
	enum status status = small_file_read(
	    file_system_real(), timeline, name, NOTE_BYTES_MAX, &text, err);

	buffer_deinit(&text);
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Adds the timeline if it has a segment, or records why it is unreadable. */
static void
add(struct archive_list *list, const char *archive, const char *name)
{
	struct archive_timeline *timeline = &list->timelines[list->count];
	struct error err;

	path_join(timeline->path, archive, name);
	memcpy(timeline->name, name, BACKUP_NAME_BYTES);
	if (archive_origin_read(timeline->path, &timeline->origin, &err) !=
		STATUS_OK ||
	    check_note(timeline->path, ARCHIVED_NAME, &err) != STATUS_OK ||
	    check_note(timeline->path, TIMELINE_WRITER_NAME, &err) !=
		STATUS_OK) {
		if (err.code != STATUS_NOT_FOUND &&
		    !is_closed_by_other_user(timeline->path))
			list->problem = err;
		return;
	}
	timeline->has_writer = timeline_writer_read(timeline->path,
				   &timeline->writer, &err) == STATUS_OK;
	timeline->is_stopped = timeline_stop_is_recorded(timeline->path);
	timeline->complete_ms =
	    time_note_read(timeline->path, ARCHIVED_NAME) * 1000;
	list->count++;
}

enum status
archive_list_read(
    const char *archive, struct archive_list *out, struct error *err)
{
	const char *slash = strrchr(archive, '/');
	const char *last = slash == NULL ? archive : slash + 1;
	char around[PATH_BYTES_MAX];
	struct name_list names;

	*out = (struct archive_list){0};
	if (backup_is_name(last)) {
		path_around(around, archive);
		out->timelines = mem_new(sizeof(*out->timelines));
		add(out, around, last);
		return STATUS_OK;
	}
	if (name_list_read(archive, &names, err) != STATUS_OK)
		return err->code;
	out->timelines =
	    mem_new_array(names.count + 1, sizeof(*out->timelines));
	for (size_t i = 0; i < names.count; i++)
		if (backup_is_name(names.names[i]))
			add(out, archive, names.names[i]);
	name_list_deinit(&names);
	return STATUS_OK;
}

void
archive_list_deinit(struct archive_list *list)
{
	mem_free(list->timelines);
	*list = (struct archive_list){0};
}

static bool
is_id(const uint8_t a[STORE_ID_BYTES], const uint8_t b[STORE_ID_BYTES])
{
	return memcmp(a, b, STORE_ID_BYTES) == 0;
}

bool
archive_list_is_of(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const uint8_t store_id[STORE_ID_BYTES])
{
	if (timeline->has_writer)
		return is_id(timeline->writer.store_id, store_id);
	if (is_id(timeline->origin.owner, store_id))
		return true;
	/*
	 * A replicated log has its own owner id, which a later timeline maps.
	 */
	for (size_t i = 0; i < list->count; i++) {
		const struct archive_timeline *other = &list->timelines[i];

		if (other->has_writer &&
		    is_id(other->writer.store_id, store_id) &&
		    is_id(other->origin.owner, timeline->origin.owner))
			return true;
	}
	return false;
}

/* Compares one record with the end of a backup, or finds out what it is. */
struct probe {
	const struct archive_backup *backup;
	enum match match;
	bool is_batch;
};

static enum status
on_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct probe *probe = context;
	const struct archive_backup *backup = probe->backup;
	struct batch batch;

	probe->is_batch = batch_decode(payload, &batch, err) == STATUS_OK;
	probe->match = probe->is_batch &&
		first_sequence + count - 1 == backup->sequence &&
		batch.stamp_ms == backup->clock_ms
	    ? MATCH_CERTAIN
	    : MATCH_NONE;
	return error_set(err, STATUS_SHUTDOWN, "one is enough");
}

/* Returns true if it has read up to the end, and found no damage. */
static bool
read_after(const struct archive_timeline *timeline, uint64_t after_sequence,
    journal_on_record *on_each, void *context)
{
	struct journal_options journal = {
	    .fs = file_system_real(),
	    .directory = timeline->path,
	    .store_id = timeline->origin.owner,
	    .shard = timeline->origin.shard,
	};
	struct journal_recovery report;
	struct error ignored;

	return journal_read(&journal, after_sequence, on_each, context, &report,
		   &ignored) == STATUS_OK;
}

bool
archive_backup_is_due(const struct archive_backup *backup, uint64_t archived_ms)
{
	return backup->is_foreign ||
	    archived_ms > DUE_SLACK_MS +
		u64_max(backup_order_name_time(backup->name) * 1000,
		    backup->clock_ms);
}

/* Looks for a backup's last entry, whose stamp is the backup's clock. */
struct log_probe {
	archive_decode_entry *decode_entry;
	const struct archive_backup *backup;
	uint64_t index; /* of the last entry that was read */
	bool has_clock; /* an entry had that stamp */
	bool differs; /* the last entry with its index has another stamp */
};

static enum status
on_first_entry(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct log_probe *probe = context;
	struct archive_entry entry;

	if (probe->decode_entry(payload, &entry, err) == STATUS_OK)
		probe->index = entry.index;
	return error_set(err, STATUS_SHUTDOWN, "one is enough");
}

/* Returns the sequence before the segment that may have the backup's entry. */
static uint64_t
find_segment(const struct archive_timeline *timeline, struct log_probe probe)
{
	uint64_t after_sequence = timeline->origin.first_sequence - 1;
	struct number_list segments;
	struct error ignored;

	if (store_files_read(timeline->path, STORE_SEGMENT, &segments,
		&ignored) != STATUS_OK)
		return after_sequence;
	for (size_t low = 0, high = segments.count; low + 1 < high;) {
		size_t middle = low + (high - low) / 2;
		struct journal_segment_header header;
		char path[PATH_BYTES_MAX];

		store_file_path(path, timeline->path, STORE_SEGMENT,
		    segments.numbers[middle]);
		probe.index = UINT64_MAX;
		if (data_folder_read_segment(path, &header))
			(void)read_after(timeline, header.first_sequence - 1,
			    on_first_entry, &probe);
		if (probe.index > probe.backup->applied_index) {
			high = middle;
			continue;
		}
		low = middle;
		after_sequence = header.first_sequence - 1;
	}
	number_list_deinit(&segments);
	return after_sequence;
}

/* Reads on after a difference, because a later entry may replace that one. */
static enum status
on_entry(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct log_probe *probe = context;
	const struct archive_backup *backup = probe->backup;
	struct archive_entry entry;
	struct bundle bundle = {0};
	uint64_t stamp_ms = 0;

	if (probe->decode_entry(payload, &entry, err) != STATUS_OK)
		return err->code;
	if (entry.bundle.size > 0 &&
	    bundle_decode(entry.bundle, &bundle, err) == STATUS_OK)
		stamp_ms = bundle.stamp_ms;
	bundle_deinit(&bundle);
	probe->index = entry.index;
	/* Time does not go back, so the clock may be an earlier stamp. */
	probe->has_clock |= stamp_ms == backup->clock_ms;
	if (entry.index == backup->applied_index)
		probe->differs = stamp_ms > backup->clock_ms ||
		    (stamp_ms > 0 && !probe->has_clock);
	/* The backup may have a part of the next entry. */
	if (entry.index == backup->applied_index + 1 &&
	    stamp_ms == backup->clock_ms)
		probe->differs = false;
	return entry.index >= backup->applied_index &&
		(!probe->differs ||
		    stamp_ms > backup->clock_ms + LEADER_OVERLAP_MS)
	    ? error_set(err, STATUS_SHUTDOWN, "that is past the backup")
	    : STATUS_OK;
}

/* Two copies of a member's volume reuse both indexes and terms. */
static enum match
compare_log(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const struct archive_backup *backup)
{
	struct log_probe probe = {
	    .decode_entry = list->decode_entry, .backup = backup};

	if (list->decode_entry == NULL)
		return MATCH_CERTAIN;
	if (read_after(
		timeline, find_segment(timeline, probe), on_entry, &probe) &&
	    probe.index < backup->applied_index)
		return archive_backup_is_due(backup, timeline->complete_ms)
		    ? MATCH_NONE
		    : MATCH_POSSIBLE;
	return probe.differs ? MATCH_NONE : MATCH_CERTAIN;
}

static enum match
match_log(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const struct archive_backup *backup)
{
	struct probe probe = {.backup = backup};

	if (archive_list_is_of(list, timeline, backup->store_id))
		return compare_log(list, timeline, backup);
	if (timeline->has_writer)
		return MATCH_NONE;
	(void)read_after(
	    timeline, timeline->origin.first_sequence - 1, on_record, &probe);
	return probe.is_batch ? MATCH_NONE : MATCH_POSSIBLE;
}

static enum match
match(const struct archive_list *list, const struct archive_timeline *timeline,
    const struct archive_backup *backup)
{
	struct probe probe = {.backup = backup, .match = MATCH_POSSIBLE};
	bool is_earlier = strcmp(timeline->name, backup->name) <= 0;

	if (!is_id(timeline->origin.owner, backup->store_id))
		return is_earlier ? match_log(list, timeline, backup)
				  : MATCH_NONE;
	/* Whether what is missing was ever there, reading it will say. */
	if (timeline->origin.first_sequence > backup->sequence + 1)
		return is_earlier ? MATCH_POSSIBLE : MATCH_NONE;
	/* The backup's last batch has been pruned. */
	if (timeline->origin.first_sequence == backup->sequence + 1)
		return MATCH_CERTAIN;
	/* A copy of the volume may have written more than its original. */
	if (backup->sequence > 0 &&
	    read_after(timeline, backup->sequence - 1, on_record, &probe) &&
	    archive_backup_is_due(backup, timeline->complete_ms))
		return MATCH_NONE;
	return probe.match;
}

const struct archive_timeline *
archive_list_find(
    const struct archive_list *list, const struct archive_backup *backup)
{
	const struct archive_timeline *best = NULL;
	enum match best_match = MATCH_NONE;

	for (size_t i = 0; i < list->count; i++) {
		const struct archive_timeline *timeline = &list->timelines[i];
		bool is_earlier = strcmp(timeline->name, backup->name) <= 0;
		enum match found = match(list, timeline, backup);

		/* The last one that began before the backup, or the first. */
		if (found > best_match ||
		    (found == best_match && found != MATCH_NONE &&
			is_earlier)) {
			best = timeline;
			best_match = found;
		}
	}
	return best;
}

bool
archive_list_continues(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const struct archive_backup *backup)
{
	enum match found = match(list, timeline, backup);

	return found == MATCH_CERTAIN ||
	    (found == MATCH_POSSIBLE &&
		archive_list_find(list, backup) == timeline);
}
