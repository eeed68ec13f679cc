/*
 * What a crash can leave, and what it cannot, decides here. A segment is
 * synced before the next one gets its name, and its own header is synced
 * before anything in it is called written. Each record says how much of its
 * segment was on disk when it was written. So where a record is missing or
 * damaged,
 *   - in the last segment, with nothing intact behind it but records that
 *     say it was not yet on disk: it never was; the journal ends there,
 *     unless a clean stop has recorded a later end;
 *   - with an intact record behind it that says it was on disk, or with a
 *     later segment: the disk lost it. If everything that is lost is at or
 *     below the recovery point, nobody needs it; else we refuse.
 * A file "*.next" was begun before the last segment was on disk. It goes on
 * where that ends, if nothing of that is missing; else it is as if it had never
 * been, since nothing in it was promised to outlive a power cut.
 * What is read of the last segment, and of the next, goes to one fresh file:
 * after a failed sync the kernel shows bytes that are not on disk and calls
 * them clean. On a full disk they are rewritten in place (journal_resume.h).
 */
#include "common/engine/journal/journal_recovery.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/journal/journal.h"
#include "common/engine/journal/journal_directory.h"
#include "common/engine/journal/journal_kept.h"
#include "common/engine/journal/journal_reader.h"
#include "common/engine/journal/journal_resume.h"
#include "common/os/file.h"
#include "common/os/file_rewrite.h"
#include "common/store/store_files.h"

struct recovery {
	const struct journal_options *options;
	uint64_t after_sequence;
	journal_on_record *on_record;
	void *context;
	struct journal_recovery *report;
	struct journal_recovered *recovered; /* NULL: only reading */
	struct journal_directory directory;
	size_t start; /* the first file that is needed */
	const struct journal_file *tail; /* the last one with a header */
	uint64_t expected; /* the next sequence */
	struct file *fresh; /* for the tail; owned until that is begun */
	bool is_in_place; /* there was no space for that file */
	struct journal_end end;
	/* Of the file being read: */
	const struct journal_file *file;
	char path[PATH_BYTES_MAX];
	bool is_tail; /* the last one with a header, or what follows it */
};

static enum status
lost(const char *path, uint64_t offset, const char *why, struct error *err)
{
	return error_set(err, STATUS_CORRUPT,
	    "%s: damaged at offset %" PRIu64 ": %s", path, offset, why);
}

/* What holds the tail and all that follows it. */
static uint64_t
tail_bytes(const struct recovery *recovery)
{
	const struct journal_file *next = &recovery->directory.next;
	uint64_t size = 0;

	if (recovery->tail != NULL)
		size = recovery->tail->header.size_bytes;
	if (next->number > 0)
		size = journal_joined_bytes(size, next->header.size_bytes);
	return u64_max(size, recovery->options->segment_bytes);
}

static uint64_t
tail_number(const struct recovery *recovery)
{
	return recovery->tail == NULL ? 1 : recovery->tail->number;
}

/*
 * Creates a fresh file for the tail, under a temporary name, or decides to do
 * without. This precedes the replay, which reports the records' positions.
 */
static enum status
reserve_tail(struct recovery *recovery, struct error *err)
{
	const struct journal_options *options = recovery->options;
	char name[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX + 4];
	enum status status;

	store_file_path(
	    name, options->directory, STORE_SEGMENT, tail_number(recovery));
	snprintf(path, sizeof(path), "%s.new", name);
	status = file_create(options->fs, path, &recovery->fresh, err);
	if (status == STATUS_OK)
		status =
		    file_reserve(recovery->fresh, tail_bytes(recovery), err);
	if (status == STATUS_OK)
		return journal_directory_clear(
		    options, STORE_SEGMENT_SPARE, err);
	if (status != STATUS_NO_SPACE || recovery->tail == NULL)
		return status;
	file_close(recovery->fresh);
	recovery->fresh = NULL;
	recovery->is_in_place = true;
	return path_remove(options->fs, path, err);
}

static void
begin_tail(struct recovery *recovery, uint64_t first_sequence)
{
	const struct journal_options *options = recovery->options;
	struct journal_segment_header header = {
	    .version = JOURNAL_FORMAT_VERSION,
	    .shard = options->shard,
	    .number = tail_number(recovery),
	    .first_sequence = first_sequence,
	    .size_bytes = tail_bytes(recovery),
	};

	memcpy(header.store_id, options->store_id, sizeof(header.store_id));
	journal_writer_begin(
	    &recovery->recovered->tail, recovery->fresh, &header);
	recovery->fresh = NULL;
}

/*
 * A kept record of the last segment goes to the fresh file. That gets its
 * name only when all of it is on disk, so each record may say that what
 * stands before it is.
 */
static enum status
keep(struct recovery *recovery, const struct journal_found *found,
    struct error *err)
{
	struct journal_writer *tail = &recovery->recovered->tail;

	if (tail->file == NULL)
		begin_tail(recovery, found->record.first_sequence);
	/* Its header gets shorter, if anything: nothing before is unsynced. */
	if (journal_record_bytes(&found->record) > journal_writer_room(tail))
		return lost(recovery->path, found->offset,
		    "the segment is longer than its header declares", err);
	recovery->report->position =
	    journal_writer_position(tail, found->payload.size);
	if (journal_writer_append(tail, found->record.first_sequence,
		found->record.count, found->payload, tail->end,
		err) != STATUS_OK)
		return err->code;
	if (buffer_size(&tail->gather) < (size_t)1 << 20)
		return STATUS_OK;
	return journal_writer_flush(tail, err);
}

static enum status
take(struct recovery *recovery, const struct journal_found *found,
    struct error *err)
{
	struct journal_recovery *report = recovery->report;
	uint64_t last = journal_record_last(&found->record);
	bool is_kept = recovery->is_tail && recovery->recovered != NULL &&
	    !recovery->is_in_place;

	recovery->expected = last + 1;
	if (last <= recovery->after_sequence) {
		/* Who copies the journal may not have it yet. */
		return is_kept && recovery->options->kept_bytes_max > 0
		    ? keep(recovery, found, err)
		    : STATUS_OK;
	}
	report->record_count++;
	report->position = (struct journal_position){recovery->file->number,
	    (uint32_t)found->offset, found->record.payload_bytes};
	/* First, so that the position is the one in the fresh file. */
	if (is_kept && keep(recovery, found, err) != STATUS_OK)
		return err->code;
	if (recovery->on_record(recovery->context, found->record.first_sequence,
		found->record.count, found->payload, err) != STATUS_OK)
		return error_wrap(err, "%s: record at offset %" PRIu64,
		    recovery->path, found->offset);
	return STATUS_OK;
}

/* Reads on from *offset while records are intact; *offset is where not. */
static enum status
read_run(struct recovery *recovery, struct journal_reader *reader,
    struct journal_found *found, uint64_t *offset, struct error *err)
{
	for (;;) {
		uint64_t first;

		if (journal_reader_at(reader, *offset, found, err) != STATUS_OK)
			return err->code;
		if (found->place != JOURNAL_PLACE_INTACT)
			return STATUS_OK;
		first = found->record.first_sequence;
		if (first < recovery->expected ||
		    (first > recovery->expected &&
			first > recovery->after_sequence + 1))
			return lost(recovery->path, *offset,
			    "the sequence numbers are not consecutive", err);
		if (take(recovery, found, err) != STATUS_OK)
			return err->code;
		*offset += journal_record_bytes(&found->record);
	}
}

static void
report_torn(struct recovery *recovery, uint64_t offset)
{
	recovery->report->torn = true;
	recovery->report->torn_offset = offset;
	snprintf(recovery->report->torn_path,
	    sizeof(recovery->report->torn_path), "%s", recovery->path);
}

/*
 * Reading stopped at `damage`. Finds where it can go on, if all that is
 * missing is below the recovery point: *offset is there then. Otherwise
 * *offset is `damage`, and the journal ends there or is refused.
 */
static enum status
pass_damage(struct recovery *recovery, struct journal_reader *reader,
    uint64_t damage, uint64_t *offset, struct error *err)
{
	uint64_t next = damage + 1;

	*offset = damage;
	for (;;) {
		struct journal_found found;

		if (journal_reader_scan(reader, next, &found, err) != STATUS_OK)
			return err->code;
		if (found.place != JOURNAL_PLACE_INTACT)
			return STATUS_OK;
		if (found.record.first_sequence >= recovery->expected &&
		    found.record.first_sequence <=
			recovery->after_sequence + 1) {
			*offset = found.offset;
			return STATUS_OK;
		}
		if (found.record.durable_bytes > damage || !recovery->is_tail)
			return lost(recovery->path, damage,
			    "an intact record follows", err);
		report_torn(recovery, damage);
		next = found.offset + journal_record_bytes(&found.record);
	}
}

/* Whether the last segment ends at `offset` as no clean one does. */
static enum status
check_torn(struct recovery *recovery, struct journal_reader *reader,
    const struct journal_found *found, uint64_t offset, struct error *err)
{
	bool residue;

	if (journal_reader_has_residue(reader, offset, &residue, err) !=
	    STATUS_OK)
		return err->code;
	if (residue || found->place == JOURNAL_PLACE_HEADER ||
	    reader->size_bytes < recovery->file->header.size_bytes)
		report_torn(recovery, offset);
	return STATUS_OK;
}

/*
 * Whether the next segment says that this one ends here. One without a header
 * says nothing, and is refused in its turn.
 */
static bool
next_follows_on(const struct recovery *recovery)
{
	const struct journal_file *next = &recovery->directory.next;

	if (recovery->is_tail)
		return next->number == recovery->file->number + 1 &&
		    next->header.first_sequence == recovery->expected;
	next = recovery->file + 1;
	return !next->intact ||
	    next->header.first_sequence == recovery->expected;
}

static enum status
read_records(
    struct recovery *recovery, struct journal_reader *reader, struct error *err)
{
	uint64_t offset = JOURNAL_SEGMENT_HEADER_BYTES;

	recovery->end = (struct journal_end){.file = recovery->file};
	memcpy(recovery->end.path, recovery->path, sizeof(recovery->path));
	for (;; recovery->end.has_damage = true) {
		struct journal_found found;
		uint64_t stop;

		if (read_run(recovery, reader, &found, &offset, err) !=
		    STATUS_OK)
			return err->code;
		recovery->end.offset = offset;
		if (next_follows_on(recovery))
			return STATUS_OK;
		stop = offset;
		if (pass_damage(recovery, reader, stop, &offset, err) !=
		    STATUS_OK)
			return err->code;
		if (offset > stop)
			continue;
		if (recovery->is_tail)
			return check_torn(recovery, reader, &found, stop, err);
		return lost(recovery->path, stop,
		    "records are missing before the next segment", err);
	}
}

static enum status
read_segment(struct recovery *recovery, struct error *err)
{
	struct journal_reader reader = {0};
	struct file *opened;
	enum status status;

	if (file_open(recovery->options->fs, recovery->path, &opened, err) !=
	    STATUS_OK)
		return err->code;
	recovery->report->segment_count++;
	status = journal_reader_init(&reader, opened,
	    &(struct journal_base){
		recovery->file->seed, recovery->file->header.first_sequence},
	    err);
	if (status == STATUS_OK)
		status = read_records(recovery, &reader, err);
	journal_reader_deinit(&reader);
	file_close(opened);
	return status;
}

/*
 * The last file has no header: its name was given, and then either nothing
 * of it reached the disk, or damage hit the header. It had to be the one that
 * follows on, so its seed is known; a record that says that something of
 * this segment was on disk contradicts the first.
 */
static enum status
check_headless(struct recovery *recovery, struct error *err)
{
	struct journal_segment_header header = {
	    .version = JOURNAL_FORMAT_VERSION,
	    .shard = recovery->options->shard,
	    .number = recovery->file->number,
	    .first_sequence = recovery->expected,
	    .size_bytes = recovery->file->size_bytes,
	};
	uint64_t offset = JOURNAL_SEGMENT_HEADER_BYTES;
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES];
	struct journal_base base = {.first_sequence = header.first_sequence};
	struct journal_reader reader = {0};
	struct journal_found found = {.place = JOURNAL_PLACE_INTACT};
	struct file *opened;
	enum status status;

	memcpy(header.store_id, recovery->options->store_id,
	    sizeof(header.store_id));
	/* It did not get its space yet, or lost what it had: who knows? */
	if (header.size_bytes < recovery->options->segment_bytes)
		report_torn(recovery, 0);
	if (file_open(recovery->options->fs, recovery->path, &opened, err) !=
	    STATUS_OK)
		return err->code;
	base.seed = journal_segment_header_encode(bytes, &header);
	status = journal_reader_init(&reader, opened, &base, err);
	while (status == STATUS_OK && found.place == JOURNAL_PLACE_INTACT) {
		status = journal_reader_at(&reader, offset, &found, err);
		if (status != STATUS_OK || found.place != JOURNAL_PLACE_INTACT)
			break;
		report_torn(recovery, 0);
		if (found.record.durable_bytes > 0)
			status = lost(recovery->path, 0,
			    "invalid header, but intact records follow", err);
		offset += journal_record_bytes(&found.record);
	}
	journal_reader_deinit(&reader);
	file_close(opened);
	return status;
}

/*
 * The number of the first segment that is needed and not there; 0: all are,
 * as far as names and headers tell. Segments have consecutive numbers from
 * the first that is needed on, and the one noted as synced was there.
 */
static uint64_t
find_missing(const struct journal_directory *directory, uint64_t after_sequence)
{
	const struct journal_file *files = directory->files;
	size_t count = directory->file_count;
	size_t start = count;

	if (count == 0)
		return directory->synced;
	for (size_t i = 0; i < count; i++) {
		if (files[i].intact &&
		    files[i].header.first_sequence <= after_sequence + 1)
			start = i;
	}
	/* Number 1 begins where the store had come to. */
	if (start == count)
		return files[0].intact ? files[0].number - 1 : 0;
	for (size_t i = start + 1; i < count; i++) {
		if (files[i].number != files[i - 1].number + 1)
			return files[i - 1].number + 1;
	}
	return files[count - 1].number < directory->synced
	    ? files[count - 1].number + 1
	    : 0;
}

static enum status
check_missing(struct recovery *recovery, struct error *err)
{
	uint64_t number =
	    find_missing(&recovery->directory, recovery->after_sequence);
	char path[PATH_BYTES_MAX];

	if (number == 0)
		return STATUS_OK;
	store_file_path(
	    path, recovery->options->directory, STORE_SEGMENT, number);
	return error_set(err, STATUS_CORRUPT,
	    "%s is missing, and its records are lost", path);
}

/* The first file needed: the last that begins at or below what is next. */
static enum status
find_start(struct recovery *recovery, size_t *tail, struct error *err)
{
	const struct journal_directory *directory = &recovery->directory;
	bool found = false;

	for (size_t i = 0; i < directory->file_count; i++) {
		const struct journal_file *file = &directory->files[i];

		if (!file->intact)
			continue;
		*tail = i;
		if (file->header.first_sequence <=
		    recovery->after_sequence + 1) {
			recovery->start = i;
			found = true;
		}
	}
	if (found)
		return STATUS_OK;
	/* The first segment's header is on disk before it has its name. */
	store_file_path(recovery->path, recovery->options->directory,
	    STORE_SEGMENT, directory->files[0].number);
	if (!directory->files[0].intact)
		return lost(recovery->path, 0, "no intact header", err);
	return error_set(err, STATUS_CORRUPT,
	    "%s: offset 0: the journal begins at sequence %" PRIu64
	    "; earlier records from %" PRIu64 " on are missing",
	    recovery->path, directory->files[0].header.first_sequence,
	    recovery->after_sequence + 1);
}

static void
go_to_file(struct recovery *recovery, size_t i, size_t tail)
{
	recovery->file = &recovery->directory.files[i];
	recovery->is_tail = i == tail;
	store_file_path(recovery->path, recovery->options->directory,
	    STORE_SEGMENT, recovery->file->number);
}

static void
add_segment(struct recovery *recovery)
{
	struct journal_recovered *recovered = recovery->recovered;

	recovered->segments = mem_resize(recovered->segments,
	    (recovered->segment_count + 1) * sizeof(*recovered->segments));
	recovered->segments[recovered->segment_count++] =
	    (struct journal_segment){
		.number = recovery->file->number,
		.last_sequence = recovery->expected - 1,
		.size_bytes = recovery->file->header.size_bytes,
	    };
}

/* Goes on in the file that was begun before the tail was on disk. */
static enum status
read_next(struct recovery *recovery, struct error *err)
{
	/* The two files cannot be joined, so each becomes a segment. */
	if (recovery->is_in_place) {
		if (file_rewrite(recovery->options->fs, recovery->path,
			recovery->end.offset, err) != STATUS_OK)
			return err->code;
		add_segment(recovery);
	}
	recovery->file = &recovery->directory.next;
	store_file_path(recovery->path, recovery->options->directory,
	    STORE_SEGMENT_NEXT, recovery->file->number);
	return read_segment(recovery, err);
}

static enum status
check_stopped_end(const struct recovery *recovery, struct error *err)
{
	uint64_t stopped = recovery->directory.stopped_sequence;

	if (stopped < recovery->expected || stopped <= recovery->after_sequence)
		return STATUS_OK;
	return lost(recovery->end.path, recovery->end.offset,
	    "the journal was longer when the server stopped", err);
}

/* Reads all that is needed, and leaves recovery->file at the tail. */
static enum status
read_all(struct recovery *recovery, struct error *err)
{
	const struct journal_directory *directory = &recovery->directory;
	size_t tail = 0;

	if (find_start(recovery, &tail, err) != STATUS_OK)
		return err->code;
	recovery->tail = &directory->files[tail];
	if (recovery->recovered != NULL &&
	    reserve_tail(recovery, err) != STATUS_OK)
		return err->code;
	recovery->expected =
	    directory->files[recovery->start].header.first_sequence;
	for (size_t i = recovery->start; i <= tail; i++) {
		go_to_file(recovery, i, tail);
		if (!recovery->file->intact)
			return lost(recovery->path, 0,
			    "no intact header, and a later segment follows",
			    err);
		if (read_segment(recovery, err) != STATUS_OK)
			return err->code;
		if (!recovery->is_tail && recovery->recovered != NULL)
			add_segment(recovery);
	}
	if (next_follows_on(recovery) && read_next(recovery, err) != STATUS_OK)
		return err->code;
	if (tail + 1 < directory->file_count) {
		if (recovery->report->torn)
			return lost(recovery->path,
			    recovery->report->torn_offset,
			    "a later segment follows", err);
		go_to_file(recovery, tail + 1, tail);
		if (tail + 2 < directory->file_count)
			return lost(recovery->path, 0,
			    "no intact header, and a later segment follows",
			    err);
		if (check_headless(recovery, err) != STATUS_OK)
			return err->code;
	}
	go_to_file(recovery, tail, tail);
	return check_stopped_end(recovery, err);
}

/* Its space must be there before it is mapped. */
static enum status
fill_tail(struct journal_writer *tail, const struct journal_options *options,
    struct error *err)
{
	return options->mapped
	    ? file_allocate(tail->file, tail->header.size_bytes, err)
	    : journal_writer_fill(tail, err);
}

static enum status
sync_tail(struct recovery *recovery, struct error *err)
{
	const struct journal_options *options = recovery->options;
	struct journal_writer *tail = &recovery->recovered->tail;

	if (recovery->is_in_place)
		return journal_resume(options, &recovery->end, tail, err);
	if (tail->file == NULL)
		begin_tail(recovery, recovery->expected);
	if (journal_writer_flush(tail, err) != STATUS_OK ||
	    fill_tail(tail, options, err) != STATUS_OK)
		return err->code;
	return journal_writer_sync(tail, err);
}

/*
 * Makes the fresh tail the real one, durably. What stood in a file with a
 * passing name is in it: that goes only then, and for good.
 */
static enum status
finish_tail(struct recovery *recovery, struct error *err)
{
	const struct journal_options *options = recovery->options;
	struct journal_writer *tail = &recovery->recovered->tail;
	char path[PATH_BYTES_MAX];

	if (sync_tail(recovery, err) != STATUS_OK)
		return err->code;
	store_file_path(
	    path, options->directory, STORE_SEGMENT, tail->header.number);
	if ((strcmp(file_path(tail->file), path) != 0 &&
		path_rename(options->fs, file_path(tail->file), path, err) !=
		    STATUS_OK) ||
	    journal_directory_clear(options, STORE_SEGMENT_NEXT, err) !=
		STATUS_OK ||
	    directory_sync(options->fs, options->directory, err) != STATUS_OK)
		return err->code;
	file_set_path(tail->file, path);
	/* README.md, "The page cache". */
	if (!options->mapped)
		file_forget_pages(tail->file, 0, tail->header.size_bytes);
	return STATUS_OK;
}

/* Removes segments by their index. On a full disk they become spares. */
static enum status
remove_segments(
    struct recovery *recovery, size_t first, size_t end, struct error *err)
{
	const struct journal_options *options = recovery->options;
	char spare[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	for (size_t i = first; i < end; i++) {
		uint64_t number = recovery->directory.files[i].number;

		store_file_path(
		    path, options->directory, STORE_SEGMENT, number);
		store_file_path(
		    spare, options->directory, STORE_SEGMENT_SPARE, number);
		if ((!recovery->is_in_place ||
			path_rename(options->fs, path, spare, err) !=
			    STATUS_OK) &&
		    path_remove(options->fs, path, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Nobody needs what lies before the recovery point, but who copies it. */
static enum status
give_up_segments(struct recovery *recovery, struct error *err)
{
	const struct journal_options *options = recovery->options;
	uint64_t copied = journal_copied(options);

	for (size_t i = 0; i < recovery->start; i++) {
		const struct journal_file *file = &recovery->directory.files[i];

		if ((!file->intact || file->number <= copied ||
			!journal_keep(options, file->number)) &&
		    remove_segments(recovery, i, i + 1, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
remove_leftovers(const struct journal_options *options, struct error *err)
{
	if (journal_directory_clear(options, STORE_SEGMENT_NEW, err) !=
	    STATUS_OK)
		return err->code;
	return options->kept_bytes_max > 0
	    ? STATUS_OK
	    : journal_directory_clear(options, STORE_SEGMENT_KEPT, err);
}

/* The place of the first file behind the tail's. */
static size_t
behind_tail(const struct recovery *recovery)
{
	return recovery->file == NULL
	    ? 0
	    : (size_t)(recovery->file - recovery->directory.files) + 1;
}

enum status
journal_recover(const struct journal_options *options, uint64_t after_sequence,
    journal_on_record *on_record, void *context,
    struct journal_recovery *report, struct journal_recovered *recovered,
    struct error *err)
{
	struct recovery recovery = {
	    .options = options,
	    .after_sequence = after_sequence,
	    .on_record = on_record,
	    .context = context,
	    .report = report,
	    .recovered = recovered,
	};
	enum status status;

	*report = (struct journal_recovery){0};
	status = journal_directory_read(&recovery.directory, options, err);
	if (status == STATUS_OK)
		status = check_missing(&recovery, err);
	if (status == STATUS_OK)
		status = remove_leftovers(options, err);
	if (status == STATUS_OK)
		status = recovery.directory.file_count > 0
		    ? read_all(&recovery, err)
		    : reserve_tail(&recovery, err);
	if (status == STATUS_OK)
		status = give_up_segments(&recovery, err);
	/*
	 * Behind the tail is at most a name whose file holds nothing. It must
	 * be gone for good before the tail grows again: a torn tail with a
	 * later segment is refused. The folder is synced with the fresh tail.
	 */
	if (status == STATUS_OK)
		status = remove_segments(&recovery, behind_tail(&recovery),
		    recovery.directory.file_count, err);
	if (recovery.expected <= after_sequence)
		recovery.expected = after_sequence + 1;
	if (status == STATUS_OK)
		status = finish_tail(&recovery, err);
	if (status == STATUS_OK && recovery.directory.stopped_sequence > 0)
		status = journal_directory_clear(
		    options, STORE_SEGMENT_STOPPED, err);
	if (status == STATUS_OK && recovery.is_in_place)
		status = journal_resume_spare(options, recovered->spare, err);
	file_close(recovery.fresh);
	/* An unfinished tail must not hold space until the next attempt. */
	if (status == STATUS_NO_SPACE || recovery.fresh != NULL)
		(void)!journal_directory_clear(
		    options, STORE_SEGMENT_NEW, &(struct error){0});
	recovered->last_sequence = recovery.expected - 1;
	recovered->synced = recovery.directory.synced;
	journal_directory_deinit(&recovery.directory);
	return status;
}

enum status
journal_read(const struct journal_options *options, uint64_t after_sequence,
    journal_on_record *on_record, void *context,
    struct journal_recovery *report, struct error *err)
{
	struct recovery recovery = {
	    .options = options,
	    .after_sequence = after_sequence,
	    .on_record = on_record,
	    .context = context,
	    .report = report,
	};
	enum status status;

	*report = (struct journal_recovery){0};
	status = journal_directory_read(&recovery.directory, options, err);
	/* What is there is read first: it may be all that can be had. */
	if (status == STATUS_OK && recovery.directory.file_count > 0)
		status = read_all(&recovery, err);
	if (status == STATUS_OK || status == STATUS_CORRUPT) {
		struct error missing;

		if (check_missing(&recovery, &missing) != STATUS_OK)
			status = error_copy(err, &missing);
	}
	journal_directory_deinit(&recovery.directory);
	return status;
}

enum status
journal_check(const struct journal_options *options, uint64_t after_sequence,
    size_t *segment_count, char missing[PATH_BYTES_MAX], struct error *err)
{
	struct journal_directory directory = {0};
	enum status status;
	uint64_t number;

	*segment_count = 0;
	missing[0] = '\0';
	status = journal_directory_read(&directory, options, err);
	*segment_count = directory.file_count;
	number = find_missing(&directory, after_sequence);
	if (status == STATUS_OK && number != 0)
		store_file_path(
		    missing, options->directory, STORE_SEGMENT, number);
	journal_directory_deinit(&directory);
	return status;
}
