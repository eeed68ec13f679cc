#include "common/engine/journal/journal.h"

#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/engine/journal/journal_directory.h"
#include "common/engine/journal/journal_kept.h"
#include "common/engine/journal/journal_recovery.h"
#include "common/engine/journal/journal_work.h"
#include "common/engine/journal/journal_writer.h"
#include "common/os/file.h"
#include "common/os/random.h"
#include "common/store/store_files.h"

/* So much of a spare is synced at a time: a commit may have to wait for it. */
#define SPARE_PIECE_BYTES ((uint64_t)1 << 20U)

struct journal_spare {
	char path[PATH_BYTES_MAX];
};

struct journal {
	struct journal_options options;
	struct journal_writer writer; /* the current segment */
	struct executor *executor; /* owned; see journal_work.h */
	struct journal_change change; /* the last one */
	uint64_t synced; /* the segment that is noted so */
	uint64_t last_sequence;
	struct journal_position last_position; /* zeroed: nothing appended */
	struct journal_segment *segments; /* before it, oldest first */
	size_t segment_count;
	struct journal_spare **spares; /* owned; the first is used next */
	size_t spare_count;
	struct error failure; /* STATUS_OK while the files can be trusted */
};

static void
check_options(const struct journal_options *options)
{
	CHECK(options->segment_bytes >= JOURNAL_SEGMENT_BYTES_MIN);
	CHECK(options->segment_bytes <= JOURNAL_SEGMENT_BYTES_MAX);
	CHECK(options->segment_bytes % JOURNAL_PAGE_BYTES == 0);
}

/* All that was written of the current segment is on disk, and its name. */
static void
note_synced(struct journal *journal)
{
	uint64_t number = journal->writer.header.number;

	if (journal->synced == number || journal->writer.durable == 0)
		return;
	journal_synced_note(&journal->options, journal->synced, number);
	journal->synced = number;
}

/* The file keeps its name until it is used. */
static void
add_spare_file(struct journal *journal, const char *path)
{
	struct journal_spare *spare = mem_new(sizeof(*spare));

	snprintf(spare->path, sizeof(spare->path), "%s", path);
	journal_spare_give(journal, spare);
}

enum status
journal_open(const struct journal_options *options, uint64_t after_sequence,
    journal_on_record *on_record, void *context,
    struct journal_recovery *report, struct journal **out, struct error *err)
{
	struct journal_recovered recovered = {0};
	struct journal *journal = mem_new(sizeof(*journal));
	enum status status;

	check_options(options);
	*out = NULL;
	journal->options = *options;
	journal->options.helped = options->helped && options->mapped;
	status = journal_recover(options, after_sequence, on_record, context,
	    report, &recovered, err);
	journal->writer = recovered.tail;
	journal->segments = recovered.segments;
	journal->segment_count = recovered.segment_count;
	journal->last_sequence = recovered.last_sequence;
	journal->synced = recovered.synced;
	if (recovered.spare[0] != '\0')
		add_spare_file(journal, recovered.spare);
	journal->executor = journal_work_create();
	journal->writer.executor = journal->executor;
	if (status == STATUS_OK && journal->options.helped)
		executor_start(journal->executor);
	if (status == STATUS_OK)
		note_synced(journal);
	if (status == STATUS_OK && options->mapped)
		status = journal_writer_map(&journal->writer, err);
	if (status != STATUS_OK) {
		journal_close(journal);
		return error_wrap(err, "open journal");
	}
	*out = journal;
	return STATUS_OK;
}

void
journal_note_stop(const struct journal *journal)
{
	char path[PATH_BYTES_MAX];
	struct error ignored;
	struct file *file;

	if (journal->failure.code != STATUS_OK || journal->last_sequence == 0 ||
	    journal->change.is_under_way ||
	    journal->writer.durable != journal->writer.end)
		return;
	store_file_path(path, journal->options.directory, STORE_SEGMENT_STOPPED,
	    journal->last_sequence);
	if (file_create(journal->options.fs, path, &file, &ignored) ==
	    STATUS_OK)
		file_close(file);
}

void
journal_close(struct journal *journal)
{
	if (journal == NULL)
		return;
	executor_close(journal->executor);
	if (journal->change.is_under_way) {
		file_unmap(journal->change.mapping, journal->change.size_bytes);
		file_close(journal->change.file);
	}
	journal_writer_deinit(&journal->writer);
	for (size_t i = 0; i < journal->spare_count; i++)
		journal_spare_close(journal->spares[i]);
	mem_free(journal->spares);
	mem_free(journal->segments);
	mem_free(journal);
}

/*
 * After a failed write or sync the disk may hold any of it, and a later sync
 * that succeeds would not say so. Recovery finds out, from the files alone.
 */
static enum status
poison(struct journal *journal, struct error *err)
{
	error_wrap(err, "journal");
	/* NO_SPACE says that nothing has happened and all goes on. */
	if (err->code == STATUS_NO_SPACE)
		err->code = STATUS_IO;
	return error_copy(&journal->failure, err);
}

/* The writer's segment has its name now. */
static void
on_changed(struct executor_job *job)
{
	struct journal *journal = job->context;
	struct journal_change *change = &journal->change;
	char path[PATH_BYTES_MAX];

	change->is_under_way = false;
	store_file_path(
	    path, journal->options.directory, STORE_SEGMENT, change->number);
	file_set_path(journal->writer.file, path);
	journal_work_leave(journal->executor, change->file, change->mapping,
	    change->size_bytes);
}

/* Takes in the end of a change; waits for it, or only looks. */
static enum status
end_change(struct journal *journal, bool wait, struct error *err)
{
	struct journal_change *change = &journal->change;

	if (!change->is_under_way ||
	    (!wait && journal->options.helped &&
		!executor_has_ended(journal->executor)))
		return STATUS_OK;
	do {
		if (wait)
			executor_wait(journal->executor);
		(void)executor_poll(journal->executor);
	} while (wait && change->is_under_way);
	return change->error.code == STATUS_OK
	    ? STATUS_OK
	    : error_copy(err, &change->error);
}

static enum status
flush_and_sync(struct journal *journal, struct error *err)
{
	if (journal_writer_flush(&journal->writer, err) != STATUS_OK ||
	    end_change(journal, true, err) != STATUS_OK)
		return err->code;
	if (journal->writer.durable != journal->writer.end &&
	    journal_writer_sync(&journal->writer, err) != STATUS_OK)
		return err->code;
	note_synced(journal);
	return STATUS_OK;
}

/* Gives the first spare the name of a segment. */
static enum status
use_spare(struct journal *journal, const char *path, struct file **out,
    struct error *err)
{
	struct file_system *fs = journal->options.fs;
	struct journal_spare *spare = journal->spares[0];

	if (path_rename(fs, spare->path, path, err) != STATUS_OK)
		return err->code;
	journal->spare_count--;
	memmove(journal->spares, journal->spares + 1,
	    journal->spare_count * sizeof(*journal->spares));
	journal_spare_close(spare);
	return file_open_writable(fs, path, out, err);
}

static enum status
create_segment(struct journal *journal, const char *path, uint64_t size_bytes,
    struct file **out, struct error *err)
{
	struct error ignored;

	if (file_create(journal->options.fs, path, out, err) != STATUS_OK)
		return err->code;
	/* Reserved, not written: a change of segment must not take long. */
	if (file_allocate(*out, size_bytes, err) == STATUS_OK)
		return STATUS_OK;
	file_close(*out);
	/* What stays of it has no header, and recovery passes it over. */
	(void)!path_remove(journal->options.fs, path, &ignored);
	return err->code;
}

static void
retire_segment(struct journal *journal)
{
	size_t count = journal->segment_count++;

	journal->segments = mem_resize(
	    journal->segments, (count + 1) * sizeof(*journal->segments));
	journal->segments[count] = (struct journal_segment){
	    .number = journal->writer.header.number,
	    .last_sequence = journal->last_sequence,
	    .size_bytes = journal->writer.header.size_bytes,
	};
}

/* Of a segment that has room for the payload. */
static struct journal_segment_header
next_header(const struct journal *journal, size_t payload_bytes)
{
	struct journal_segment_header header = journal->writer.header;
	uint64_t wanted = JOURNAL_SEGMENT_HEADER_BYTES +
	    JOURNAL_RECORD_HEADER_BYTES_MAX + payload_bytes;

	header.number++;
	header.first_sequence = journal->last_sequence + 1;
	header.size_bytes = journal->options.segment_bytes;
	if (wanted > header.size_bytes)
		header.size_bytes = (wanted + JOURNAL_PAGE_BYTES - 1) /
		    JOURNAL_PAGE_BYTES * JOURNAL_PAGE_BYTES;
	return header;
}

/* The file of the next segment, under a name that no sync covers yet. */
static enum status
make_segment(struct journal *journal, const char *path, uint64_t size_bytes,
    struct file **out, struct error *err)
{
	enum status status = journal->spare_count > 0 &&
		size_bytes == journal->options.segment_bytes
	    ? use_spare(journal, path, out, err)
	    : create_segment(journal, path, size_bytes, out, err);

	if (status == STATUS_NO_SPACE)
		return error_wrap(err, "cannot create the next segment");
	return status == STATUS_OK ? status : poison(journal, err);
}

/*
 * Goes on in a file with a passing name, and has the rest follow. Who syncs
 * each commit waits for it before anything is written there, and so does who
 * could not have recovery make one segment of the two: they may be too large,
 * or a recovered tail may end before the recovery point.
 */
static enum status
change_segment(struct journal *journal, size_t payload_bytes, struct error *err)
{
	const struct journal_options *options = &journal->options;
	struct journal_writer *writer = &journal->writer;
	struct journal_segment_header header =
	    next_header(journal, payload_bytes);
	bool is_awaited = !options->mapped ||
	    journal->last_position.segment == 0 ||
	    journal_joined_bytes(writer->header.size_bytes, header.size_bytes) >
		JOURNAL_SEGMENT_BYTES_MAX;
	char path[PATH_BYTES_MAX];
	struct file *file;

	if (journal_writer_flush(writer, err) != STATUS_OK ||
	    end_change(journal, true, err) != STATUS_OK)
		return poison(journal, err);
	store_file_path(
	    path, options->directory, STORE_SEGMENT_NEXT, header.number);
	if (make_segment(journal, path, header.size_bytes, &file, err) !=
	    STATUS_OK)
		return err->code;
	retire_segment(journal);
	journal->change = (struct journal_change){
	    .job = {.on_done = on_changed, .context = journal},
	    .options = options,
	    .file = writer->file,
	    .mapping = writer->mapping,
	    .size_bytes = (size_t)writer->header.size_bytes,
	    .number = header.number,
	    .is_synced = writer->durable == writer->end,
	};
	writer->file = NULL;
	writer->mapping = NULL;
	journal_change_begin(&journal->change, journal->executor);
	journal_writer_begin(writer, file, &header);
	if (is_awaited && end_change(journal, true, err) != STATUS_OK)
		return poison(journal, err);
	return options->mapped ? journal_writer_map(writer, err) : STATUS_OK;
}

enum status
journal_append(struct journal *journal, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	CHECK(first_sequence == journal->last_sequence + 1);
	CHECK(count > 0);
	CHECK(payload.size > 0 && payload.size <= JOURNAL_PAYLOAD_BYTES_MAX);
	if (journal->failure.code != STATUS_OK)
		return error_copy(err, &journal->failure);
	if (!journal_writer_fits(&journal->writer, payload.size) &&
	    change_segment(journal, payload.size, err) != STATUS_OK)
		return err->code;
	journal->last_position =
	    journal_writer_position(&journal->writer, payload.size);
	if (journal_writer_append(&journal->writer, first_sequence, count,
		payload, journal->writer.durable, err) != STATUS_OK)
		return poison(journal, err);
	journal->last_sequence = first_sequence + count - 1;
	return STATUS_OK;
}

enum status
journal_start_writeback(struct journal *journal, struct error *err)
{
	struct journal_writer *writer = &journal->writer;

	CHECK(!journal->options.mapped);
	if (journal->failure.code != STATUS_OK)
		return error_copy(err, &journal->failure);
	if (journal_writer_flush(writer, err) != STATUS_OK)
		return poison(journal, err);
	file_write_out(
	    writer->file, writer->durable, writer->end - writer->durable);
	return STATUS_OK;
}

enum status
journal_commit(struct journal *journal, bool sync, struct error *err)
{
	/*
	 * A segment's header is on disk early, so that those before it can be
	 * released; mapped ones keep one more, and need no sync for it.
	 */
	bool begins = journal->writer.durable == 0 && !journal->options.mapped;
	enum status status;

	if (journal->failure.code != STATUS_OK)
		return error_copy(err, &journal->failure);
	if (sync || begins)
		status = flush_and_sync(journal, err);
	else
		status = journal_writer_flush(&journal->writer, err);
	if (status == STATUS_OK)
		status = end_change(journal, false, err);
	return status == STATUS_OK ? STATUS_OK : poison(journal, err);
}

/* Keeps its file for who copies it, uses it again, or removes it. */
static enum status
give_up(struct journal *journal, const struct journal_segment *segment,
    uint64_t copied, struct error *err)
{
	const struct journal_options *options = &journal->options;
	char path[PATH_BYTES_MAX];

	if (segment->number > copied && journal_keep(options, segment->number))
		return STATUS_OK;
	store_file_path(
	    path, options->directory, STORE_SEGMENT, segment->number);
	if (segment->size_bytes == options->segment_bytes &&
	    journal->spare_count < options->spares_max) {
		add_spare_file(journal, path);
		if (options->helped && !options->mapped)
			journal_work_evict(
			    journal->executor, options->fs, path);
	} else if (options->helped) {
		journal_work_remove(journal->executor, options->fs, path);
	} else if (path_remove(options->fs, path, err) != STATUS_OK) {
		return error_wrap(err, "journal");
	}
	return STATUS_OK;
}

enum status
journal_release(struct journal *journal, uint64_t sequence, struct error *err)
{
	size_t count = journal->segment_count;
	uint64_t copied;

	if (journal->failure.code != STATUS_OK)
		return error_copy(err, &journal->failure);
	/* Some segment that begins the journal must have its header on disk. */
	if (journal->writer.durable == 0 && count > 0)
		count--;
	/* Nor is it known yet that the one before has. */
	if (journal->change.is_under_way && count > 0)
		count--;
	if (count == 0 || journal->segments[0].last_sequence > sequence)
		return STATUS_OK;
	copied = journal_copied(&journal->options);
	while (count > 0 && journal->segments[0].last_sequence <= sequence) {
		if (give_up(journal, &journal->segments[0], copied, err) !=
		    STATUS_OK)
			return err->code;
		count--;
		journal->segment_count--;
		memmove(journal->segments, journal->segments + 1,
		    journal->segment_count * sizeof(*journal->segments));
	}
	return STATUS_OK;
}

bool
journal_wants_spare(const struct journal *journal)
{
	return journal->spare_count == 0;
}

static enum status
fill_spare(struct file *file, uint64_t size, const struct journal_pace *pace,
    struct error *err)
{
	for (uint64_t at = 0; at < size; at += SPARE_PIECE_BYTES) {
		uint64_t end = size - at < SPARE_PIECE_BYTES
		    ? size
		    : at + SPARE_PIECE_BYTES;

		if (journal_write_zeroes(file, at, end, err) != STATUS_OK ||
		    file_sync(file, err) != STATUS_OK)
			return err->code;
		/* README.md, "The page cache". */
		file_forget_pages(file, at, end - at);
		if (pace != NULL && end < size)
			pace->rest(pace->context);
	}
	return STATUS_OK;
}

enum status
journal_spare_prepare(const struct journal_options *options,
    const struct journal_pace *pace, struct journal_spare **out,
    struct error *err)
{
	struct journal_spare *spare = mem_new(sizeof(*spare));
	struct error more;
	struct file *file;
	uint64_t any;

	check_options(options);
	*out = NULL;
	random_fill(&any, sizeof(any));
	store_file_path(
	    spare->path, options->directory, STORE_SEGMENT_SPARE, any);
	if (file_create(options->fs, spare->path, &file, err) != STATUS_OK)
		goto fail;
	/* The space in one piece, and known to be there. */
	if (file_allocate(file, options->segment_bytes, err) != STATUS_OK ||
	    (!options->mapped &&
		fill_spare(file, options->segment_bytes, pace, err) !=
		    STATUS_OK)) {
		file_close(file);
		if (path_remove(options->fs, spare->path, &more) != STATUS_OK)
			error_wrap(err, "cannot remove %s", spare->path);
		goto fail;
	}
	file_close(file);
	*out = spare;
	return STATUS_OK;
fail:
	journal_spare_close(spare);
	return error_wrap(err, "journal: prepare a segment");
}

void
journal_spare_give(struct journal *journal, struct journal_spare *spare)
{
	journal->spares = mem_resize(journal->spares,
	    (journal->spare_count + 1) * sizeof(*journal->spares));
	journal->spares[journal->spare_count++] = spare;
}

void
journal_spares_keep(struct journal *journal, size_t count)
{
	while (journal->spare_count > count) {
		struct journal_spare *spare =
		    journal->spares[--journal->spare_count];
		struct error ignored;

		/* One that stays is removed by the next recovery. */
		(void)!path_remove(journal->options.fs, spare->path, &ignored);
		journal_spare_close(spare);
	}
}

void
journal_spare_close(struct journal_spare *spare)
{
	mem_free(spare);
}

uint64_t
journal_last_sequence(const struct journal *journal)
{
	return journal->last_sequence;
}

struct journal_position
journal_last_position(const struct journal *journal)
{
	CHECK(journal->last_position.segment > 0);
	return journal->last_position;
}

unsigned
journal_segment_count(const struct journal *journal)
{
	return (unsigned)journal->segment_count + 1;
}
