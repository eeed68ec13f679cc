#include "common/engine/journal/journal_kept.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/os/small_file.h"
#include "common/store/store_files.h"

#define NOTE_NAME "copied"
#define NUMBER_DIGITS 16

/* The number, a blank, and the path: FORMAT.md. */
void
journal_copied_read(struct file_system *fs, const char *directory,
    struct journal_copied_note *out)
{
	struct buffer text = {0};
	struct error ignored;

	*out = (struct journal_copied_note){0};
	if (small_file_read(fs, directory, NOTE_NAME,
		NUMBER_DIGITS + PATH_BYTES_MAX, &text, &ignored) == STATUS_OK &&
	    buffer_size(&text) > NUMBER_DIGITS + 2) {
		const char *line = (const char *)text.data + text.start;

		out->number = strtoull(line, NULL, 16);
		snprintf(out->target, sizeof(out->target), "%.*s",
		    (int)(buffer_size(&text) - NUMBER_DIGITS - 2),
		    line + NUMBER_DIGITS + 1);
	}
	buffer_deinit(&text);
}

enum status
journal_copied_write(struct file_system *fs, const char *directory,
    const struct journal_copied_note *note, struct error *err)
{
	struct buffer text = {0};

	buffer_printf(&text, "%016" PRIx64 " %s\n", note->number, note->target);
	return small_file_replace(fs, directory, NOTE_NAME, &text, err);
}

uint64_t
journal_copied(const struct journal_options *options)
{
	struct journal_copied_note note;

	if (options->kept_bytes_max == 0)
		return UINT64_MAX;
	journal_copied_read(options->fs, options->directory, &note);
	return note.number;
}

/* Removes the oldest until the rest is within the bound. */
static bool
make_room(const struct journal_options *options)
{
	uint64_t bytes = options->segment_bytes;
	enum status status = STATUS_OK;
	char path[PATH_BYTES_MAX];
	struct number_list kept;
	struct error ignored;
	size_t first;

	if (store_files_read(options->directory, STORE_SEGMENT_KEPT, &kept,
		&ignored) != STATUS_OK)
		return false;
	for (first = kept.count; first > 0; first--) {
		struct stat info = {0};

		store_file_path(path, options->directory, STORE_SEGMENT_KEPT,
		    kept.numbers[first - 1]);
		(void)!stat(path, &info);
		bytes += (uint64_t)info.st_size;
		if (bytes > options->kept_bytes_max)
			break;
	}
	for (size_t i = 0; i < first && status == STATUS_OK; i++) {
		store_file_path(path, options->directory, STORE_SEGMENT_KEPT,
		    kept.numbers[i]);
		status = path_remove(options->fs, path, &ignored);
	}
	number_list_deinit(&kept);
	return status == STATUS_OK &&
	    options->segment_bytes <= options->kept_bytes_max;
}

bool
journal_keep(const struct journal_options *options, uint64_t number)
{
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];
	struct error ignored;

	if (!make_room(options))
		return false;
	store_file_path(from, options->directory, STORE_SEGMENT, number);
	store_file_path(to, options->directory, STORE_SEGMENT_KEPT, number);
	return path_rename(options->fs, from, to, &ignored) == STATUS_OK;
}
