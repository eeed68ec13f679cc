#include "common/engine/journal/journal_resume.h"

#include <stdio.h>

#include "common/engine/journal/journal_directory.h"
#include "common/engine/journal/journal_writer.h"
#include "common/os/file.h"
#include "common/os/file_rewrite.h"

/* A segment without room makes the next append begin another one. */
static void
seal(struct journal_writer *writer)
{
	writer->end = writer->header.size_bytes;
}

/* A torn write may have left intact records, which must never be replayed. */
static enum status
erase_rest(struct journal_writer *writer, struct error *err)
{
	enum status status = journal_writer_fill(writer, err);

	if (status != STATUS_NO_SPACE)
		return status;
	/* A power cut or a sparse copy has left the rest without blocks. */
	if (file_truncate(writer->file, writer->end, err) != STATUS_OK)
		return err->code;
	seal(writer);
	return file_truncate(writer->file, writer->header.size_bytes, err);
}

enum status
journal_resume(const struct journal_options *options,
    const struct journal_end *end, struct journal_writer *writer,
    struct error *err)
{
	struct file_system *fs = options->fs;

	writer->header = end->file->header;
	writer->base = (struct journal_base){
	    end->file->seed, writer->header.first_sequence};
	writer->end = end->offset;
	if (end->offset > writer->header.size_bytes)
		return error_set(err, STATUS_CORRUPT,
		    "%s: the segment is longer than its header declares",
		    end->path);
	if (file_rewrite(fs, end->path, end->offset, err) != STATUS_OK ||
	    file_open_writable(fs, end->path, &writer->file, err) !=
		STATUS_OK ||
	    erase_rest(writer, err) != STATUS_OK)
		return err->code;
	/* The archiver copies a segment only up to its first damage. */
	if (end->has_damage)
		seal(writer);
	return journal_writer_sync(writer, err);
}

/* A power cut may have undone the renaming of a spare that has records. */
static enum status
erase_spare(
    const struct journal_options *options, const char *path, struct error *err)
{
	uint64_t size = options->segment_bytes;
	struct file *file;
	enum status status;

	if (file_open_writable(options->fs, path, &file, err) != STATUS_OK)
		return err->code;
	status = file_truncate(file, size, err);
	if (status == STATUS_OK)
		status = journal_write_zeroes(file, 0, size, err);
	if (status == STATUS_OK)
		status = file_sync(file, err);
	/* README.md, "The page cache". */
	file_forget_pages(file, 0, size);
	file_close(file);
	return status;
}

enum status
journal_resume_spare(const struct journal_options *options,
    char kept[PATH_BYTES_MAX], struct error *err)
{
	struct number_list spares;
	enum status status = store_files_read(
	    options->directory, STORE_SEGMENT_SPARE, &spares, err);

	kept[0] = '\0';
	for (size_t i = 0; i < spares.count && status == STATUS_OK; i++) {
		char path[PATH_BYTES_MAX];

		store_file_path(path, options->directory, STORE_SEGMENT_SPARE,
		    spares.numbers[i]);
		if (kept[0] == '\0' &&
		    erase_spare(options, path, err) == STATUS_OK)
			snprintf(kept, PATH_BYTES_MAX, "%s", path);
		else
			status = path_remove(options->fs, path, err);
	}
	number_list_deinit(&spares);
	return status;
}
