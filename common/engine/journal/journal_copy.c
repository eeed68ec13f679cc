/*
 * A segment is complete once the next one has its header. Until then its
 * records are copied as they arrive. It is copied again from the start if its
 * file was replaced: recovery rewrites the last segment, and may have lost
 * unsynced data. That may include the next segment's header, so a segment that
 * counted as complete can be written to again.
 */
#include "common/engine/journal/journal_copy.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/mem.h"
#include "common/engine/journal/journal_format.h"
#include "common/engine/journal/journal_kept.h"
#include "common/engine/journal/journal_reader.h"
#include "common/os/file.h"
#include "common/os/file_copy.h"
#include "common/store/store_files.h"

struct journal_copy {
	struct file_system *fs;
	char journal[PATH_BYTES_MAX];
	struct journal_copied_note note;
	/* A copier before this one has begun segment 1: the note is still 0. */
	bool has_first;
	uint64_t number; /* of the segment that is being copied; 0: none */
	struct journal_base base;
	ino_t inode;
	struct file *target; /* owned */
	uint64_t end; /* of what is copied and on disk */
	uint64_t last_offset; /* of the last copied record; 0: none */
	uint64_t last_checksum;
	uint64_t told_before; /* the last missing_before */
};

/* One that can be copied, in either of its names. */
struct source {
	struct file *file; /* owned */
	struct journal_segment_header header;
	uint64_t seed;
	ino_t inode;
};

struct numbers {
	const struct journal_copy *copy;
	uint64_t from;
	uint64_t first; /* of those from there on; UINT64_MAX: there is none */
	uint64_t last;
};

void
journal_copy_target(
    struct file_system *fs, const char *journal, char out[PATH_BYTES_MAX])
{
	struct journal_copied_note note;

	journal_copied_read(fs, journal, &note);
	memcpy(out, note.target, PATH_BYTES_MAX);
}

enum status
journal_copy_set_target(struct file_system *fs, const char *journal,
    const char *target, bool has_moved, struct error *err)
{
	struct journal_copied_note note;

	journal_copied_read(fs, journal, &note);
	if (!has_moved)
		note.number = 0;
	snprintf(note.target, PATH_BYTES_MAX, "%s", target);
	return journal_copied_write(fs, journal, &note, err);
}

struct journal_copy *
journal_copy_create(
    struct file_system *fs, const char *journal, const char *target)
{
	struct journal_copy *copy = mem_new(sizeof(*copy));
	char first[PATH_BYTES_MAX];

	copy->fs = fs;
	snprintf(copy->journal, PATH_BYTES_MAX, "%s", journal);
	journal_copied_read(fs, journal, &copy->note);
	if (strcmp(copy->note.target, target) != 0)
		copy->note = (struct journal_copied_note){0};
	snprintf(copy->note.target, PATH_BYTES_MAX, "%s", target);
	store_file_path(first, copy->note.target, STORE_SEGMENT, 1);
	copy->has_first = path_exists(first);
	return copy;
}

void
journal_copy_close(struct journal_copy *copy)
{
	if (copy == NULL)
		return;
	file_close(copy->target);
	mem_free(copy);
}

static enum status
on_name(void *context, const char *name, struct error *err)
{
	struct numbers *numbers = context;
	char path[PATH_BYTES_MAX];
	uint64_t number;

	if (store_file_is(name, STORE_SEGMENT_KEPT, &number)) {
		if (number <= numbers->copy->note.number) {
			path_join(path, numbers->copy->journal, name);
			return path_remove(numbers->copy->fs, path, err);
		}
	} else if (!store_file_is(name, STORE_SEGMENT, &number)) {
		return STATUS_OK;
	}
	if (number >= numbers->from && number < numbers->first)
		numbers->first = number;
	if (number > numbers->last)
		numbers->last = number;
	return STATUS_OK;
}

static void
source_close(struct source *source)
{
	file_close(source->file);
	source->file = NULL;
}

/* *found: it is there, and its header is its own. */
static enum status
source_open(const struct journal_copy *copy, uint64_t number,
    struct source *out, bool *found, struct error *err)
{
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES];
	char path[PATH_BYTES_MAX];
	struct stat info;
	enum status status;
	size_t got = 0;

	*out = (struct source){0};
	*found = false;
	store_file_path(path, copy->journal, STORE_SEGMENT, number);
	status = file_open(copy->fs, path, &out->file, err);
	if (status == STATUS_NOT_FOUND) {
		store_file_path(
		    path, copy->journal, STORE_SEGMENT_KEPT, number);
		status = file_open(copy->fs, path, &out->file, err);
	}
	if (status != STATUS_OK)
		return status == STATUS_NOT_FOUND ? STATUS_OK : status;
	status = file_read_at(out->file, 0, bytes, sizeof(bytes), &got, err);
	if (status == STATUS_OK &&
	    fstat(file_descriptor(out->file), &info) == 0 &&
	    got == sizeof(bytes)) {
		out->inode = info.st_ino;
		*found = journal_segment_header_decode(
			     bytes, &out->header, &out->seed) &&
		    out->header.number == number;
	}
	if (!*found)
		source_close(out);
	return status;
}

/* Records that all earlier segments are copied or permanently lost. */
static enum status
note(struct journal_copy *copy, uint64_t number, struct error *err)
{
	if (copy->note.number == number && number > 0)
		return STATUS_OK;
	copy->note.number = number;
	return journal_copied_write(copy->fs, copy->journal, &copy->note, err);
}

/* Begins its copy, under a passing name until something is in it. */
static enum status
begin(struct journal_copy *copy, const struct source *source, struct error *err)
{
	uint64_t number = source->header.number;
	char name[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX + 4];

	file_close(copy->target);
	copy->target = NULL;
	copy->number = 0;
	store_file_path(name, copy->note.target, STORE_SEGMENT, number);
	snprintf(path, sizeof(path), "%s.new", name);
	if (note(copy, number - 1, err) != STATUS_OK ||
	    file_create(copy->fs, path, &copy->target, err) != STATUS_OK)
		return err->code;
	copy->number = number;
	copy->base =
	    (struct journal_base){source->seed, source->header.first_sequence};
	copy->inode = source->inode;
	copy->end = 0;
	copy->last_offset = 0;
	return STATUS_OK;
}

/* Finds the end of the records. */
static enum status
find_end(struct journal_copy *copy, struct file *file, uint64_t *end,
    struct error *err)
{
	struct journal_reader reader = {0};
	struct journal_found found;
	enum status status =
	    journal_reader_init(&reader, file, &copy->base, err);

	*end = copy->end == 0 ? JOURNAL_SEGMENT_HEADER_BYTES : copy->end;
	while (status == STATUS_OK) {
		status = journal_reader_at(&reader, *end, &found, err);
		if (status != STATUS_OK || found.place != JOURNAL_PLACE_INTACT)
			break;
		copy->last_offset = *end;
		copy->last_checksum = found.record.payload_checksum;
		*end += journal_record_bytes(&found.record);
	}
	journal_reader_deinit(&reader);
	return status;
}

/* Gives the copy its name. A later one is of what a crash has taken back. */
static enum status
give_name(struct journal_copy *copy, struct error *err)
{
	char path[PATH_BYTES_MAX];

	store_file_path(
	    path, copy->note.target, STORE_SEGMENT, copy->number + 1);
	if (path_remove(copy->fs, path, err) != STATUS_OK)
		return err->code;
	store_file_path(path, copy->note.target, STORE_SEGMENT, copy->number);
	if (path_rename(copy->fs, file_path(copy->target), path, err) !=
		STATUS_OK ||
	    directory_sync(copy->fs, copy->note.target, err) != STATUS_OK)
		return err->code;
	file_set_path(copy->target, path);
	return STATUS_OK;
}

/* Returns true if the target was unlinked, so that writes would be lost. */
static bool
is_removed(const struct journal_copy *copy)
{
	struct stat info;

	return copy->target != NULL &&
	    fstat(file_descriptor(copy->target), &info) == 0 &&
	    info.st_nlink == 0;
}

/* On a full disk, recovery drops lost records without replacing the file. */
static bool
has_last_record(const struct journal_copy *copy, struct file *file)
{
	uint8_t bytes[JOURNAL_RECORD_HEADER_BYTES_MAX];
	struct journal_record_header record;
	struct error ignored;
	size_t got;

	if (copy->last_offset == 0)
		return true;
	return file_read_at(file, copy->last_offset, bytes, sizeof(bytes), &got,
		   &ignored) == STATUS_OK &&
	    journal_record_header_decode(slice_of(bytes, got), &copy->base,
		copy->last_offset, &record) &&
	    record.payload_checksum == copy->last_checksum;
}

/* After a failure the state of the copy is unknown, so it is recreated. */
static enum status
copy_records(struct journal_copy *copy, const struct source *source,
    struct journal_copied *out, struct error *err)
{
	uint64_t end;

	if (copy->number != source->header.number ||
	    copy->inode != source->inode || copy->base.seed != source->seed ||
	    is_removed(copy) || !has_last_record(copy, source->file))
		if (begin(copy, source, err) != STATUS_OK)
			return err->code;
	if (find_end(copy, source->file, &end, err) == STATUS_OK &&
	    (end == copy->end ||
		(file_copy(source->file, copy->end, end, copy->target, err) ==
			STATUS_OK &&
		    (copy->end > 0 || give_name(copy, err) == STATUS_OK)))) {
		out->bytes = end - copy->end;
		copy->end = end;
		return STATUS_OK;
	}
	copy->number = 0;
	return err->code;
}

/* The segment whose turn it is; UINT64_MAX: there is none. */
static enum status
pick(struct journal_copy *copy, struct journal_copied *out, uint64_t *number,
    struct error *err)
{
	uint64_t copied = copy->note.number;
	struct numbers numbers = {.copy = copy, .first = UINT64_MAX};

	/* Start at the current segment, unless it is complete. */
	numbers.from = copy->number > copied ? copy->number : copied + 1;
	if (directory_list(copy->journal, on_name, &numbers, err) != STATUS_OK)
		return err->code;
	/* A crash has taken back the beginning of the last one. */
	if (numbers.first == UINT64_MAX && numbers.last > 0 &&
	    numbers.last < numbers.from)
		numbers.first = numbers.last;
	*number = numbers.first;
	if (numbers.first != UINT64_MAX && numbers.first > copied + 1 &&
	    numbers.first != copy->told_before &&
	    (copied > 0 || copy->number > 0 || copy->has_first)) {
		out->missing_before = copy->told_before = numbers.first;
		out->has_more = true;
		*number = UINT64_MAX;
	}
	return STATUS_OK;
}

enum status
journal_copy_step(
    struct journal_copy *copy, struct journal_copied *out, struct error *err)
{
	struct source source;
	struct source next;
	uint64_t number = UINT64_MAX;
	bool is_there;
	enum status status;

	*out = (struct journal_copied){0};
	if (pick(copy, out, &number, err) != STATUS_OK)
		return err->code;
	if (number == UINT64_MAX)
		return STATUS_OK;
	status = source_open(copy, number, &source, &is_there, err);
	if (status != STATUS_OK || !is_there)
		return status;
	/* Asked for first: then all of this one is there to be copied. */
	status = source_open(copy, number + 1, &next, &out->has_more, err);
	if (status == STATUS_OK)
		status = copy_records(copy, &source, out, err);
	if (status == STATUS_OK && out->has_more)
		status = note(copy, number, err);
	source_close(&source);
	source_close(&next);
	return status;
}

bool
journal_copy_is_due(const struct journal_copy *copy)
{
	char path[PATH_BYTES_MAX];

	store_file_path(path, copy->journal, STORE_SEGMENT, copy->number + 1);
	return path_exists(path);
}
