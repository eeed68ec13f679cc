#include "common/engine/journal/journal_directory.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/os/file.h"
#include "common/store/store_files.h"

uint64_t
journal_joined_bytes(uint64_t size_bytes, uint64_t next_bytes)
{
	uint64_t more = next_bytes / 4 + JOURNAL_PAGE_BYTES - 1;

	return size_bytes + next_bytes +
	    more / JOURNAL_PAGE_BYTES * JOURNAL_PAGE_BYTES;
}

void
journal_synced_note(
    const struct journal_options *options, uint64_t before, uint64_t number)
{
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];
	struct error ignored;
	struct file *file;

	store_file_path(from, options->directory, STORE_SEGMENT_SYNCED, before);
	store_file_path(to, options->directory, STORE_SEGMENT_SYNCED, number);
	if (before != 0 && path_exists(from) &&
	    path_rename(options->fs, from, to, &ignored) == STATUS_OK)
		return;
	if (file_create(options->fs, to, &file, &ignored) == STATUS_OK)
		file_close(file);
}

/* What an intact header says must be for us to read. */
static enum status
check_identity(const struct journal_file *file, const char *path,
    const struct journal_options *options, struct error *err)
{
	const struct journal_segment_header *header = &file->header;

	if (header->version != JOURNAL_FORMAT_VERSION)
		return error_set(err, STATUS_VERSION,
		    "%s: journal format %u, this build reads %u", path,
		    header->version, JOURNAL_FORMAT_VERSION);
	if (memcmp(header->store_id, options->store_id,
		sizeof(header->store_id)) != 0)
		return error_set(
		    err, STATUS_INVALID, "%s: belongs to another store", path);
	if (header->shard != options->shard)
		return error_set(err, STATUS_INVALID,
		    "%s: belongs to shard %u, not to %u", path, header->shard,
		    options->shard);
	/* So much will be written for what is read of it. */
	if (header->size_bytes == 0 ||
	    header->size_bytes % JOURNAL_PAGE_BYTES != 0 ||
	    header->size_bytes > JOURNAL_SEGMENT_BYTES_MAX)
		return error_set(err, STATUS_CORRUPT,
		    "%s: invalid segment size of %" PRIu64 " bytes", path,
		    header->size_bytes);
	return STATUS_OK;
}

static enum status
read_header(struct journal_file *file, const char *path,
    const struct journal_options *options, struct error *err)
{
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES];
	struct file *opened;
	enum status status;
	size_t got;

	if (file_open(options->fs, path, &opened, err) != STATUS_OK)
		return err->code;
	status = file_size(opened, &file->size_bytes, err);
	if (status == STATUS_OK)
		status =
		    file_read_at(opened, 0, bytes, sizeof(bytes), &got, err);
	file_close(opened);
	if (status != STATUS_OK)
		return status;
	if (got < sizeof(bytes) ||
	    !journal_segment_header_decode(bytes, &file->header, &file->seed))
		return STATUS_OK;
	/* A recycled file that was renamed and not yet begun has an old one. */
	file->intact = file->header.number == file->number;
	return check_identity(file, path, options, err);
}

/*
 * Of all passing names only the one that follows the last segment counts, and
 * no writer begins one that cannot be joined to that.
 */
static enum status
read_next(struct journal_directory *directory,
    const struct journal_options *options, struct error *err)
{
	const struct journal_file *last;
	struct journal_file next = {0};
	char path[PATH_BYTES_MAX];

	if (directory->file_count == 0)
		return STATUS_OK;
	last = &directory->files[directory->file_count - 1];
	next.number = last->number + 1;
	store_file_path(
	    path, options->directory, STORE_SEGMENT_NEXT, next.number);
	if (!path_exists(path))
		return STATUS_OK;
	if (read_header(&next, path, options, err) != STATUS_OK)
		return err->code;
	if (next.intact &&
	    journal_joined_bytes(last->header.size_bytes,
		next.header.size_bytes) <= JOURNAL_SEGMENT_BYTES_MAX)
		directory->next = next;
	return STATUS_OK;
}

static enum status
read_highest_note(const struct journal_options *options, enum store_file kind,
    uint64_t *out, struct error *err)
{
	struct number_list notes;

	if (store_files_read(options->directory, kind, &notes, err) !=
	    STATUS_OK)
		return err->code;
	*out = notes.count > 0 ? notes.numbers[notes.count - 1] : 0;
	number_list_deinit(&notes);
	return STATUS_OK;
}

enum status
journal_directory_read(struct journal_directory *directory,
    const struct journal_options *options, struct error *err)
{
	struct number_list segments;
	enum status status =
	    store_files_read(options->directory, STORE_SEGMENT, &segments, err);

	directory->file_count = segments.count;
	directory->files =
	    mem_new_array(segments.count + 1, sizeof(*directory->files));
	for (size_t i = 0; i < segments.count && status == STATUS_OK; i++) {
		struct journal_file *file = &directory->files[i];
		char path[PATH_BYTES_MAX];

		file->number = segments.numbers[i];
		store_file_path(
		    path, options->directory, STORE_SEGMENT, file->number);
		status = read_header(file, path, options, err);
	}
	number_list_deinit(&segments);
	if (status != STATUS_OK ||
	    read_highest_note(options, STORE_SEGMENT_SYNCED, &directory->synced,
		err) != STATUS_OK ||
	    read_highest_note(options, STORE_SEGMENT_STOPPED,
		&directory->stopped_sequence, err) != STATUS_OK)
		return err->code;
	return read_next(directory, options, err);
}

enum status
journal_directory_clear(const struct journal_options *options,
    enum store_file kind, struct error *err)
{
	struct number_list files;
	enum status status =
	    store_files_read(options->directory, kind, &files, err);

	for (size_t i = 0; i < files.count && status == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		store_file_path(
		    path, options->directory, kind, files.numbers[i]);
		status = path_remove(options->fs, path, err);
	}
	number_list_deinit(&files);
	return status;
}

void
journal_directory_deinit(struct journal_directory *directory)
{
	mem_free(directory->files);
	*directory = (struct journal_directory){0};
}
