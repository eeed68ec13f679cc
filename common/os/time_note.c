#include "common/os/time_note.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/small_file.h"

#define NOTE_BYTES 13
#define NOTE_BYTES_MAX 32

uint64_t
time_note_read(const char *folder, const char *name)
{
	struct buffer text = {0};
	struct error ignored;
	uint64_t time_s = 0;

	if (small_file_read(file_system_real(), folder, name, NOTE_BYTES_MAX,
		&text, &ignored) == STATUS_OK)
		for (size_t i = text.start;
		     i < text.end && text.data[i] >= '0' && text.data[i] <= '9';
		     i++)
			time_s = time_s * 10 + (text.data[i] - '0');
	buffer_deinit(&text);
	return time_s;
}

static struct slice
text_of(uint64_t time_s, char text[NOTE_BYTES_MAX])
{
	snprintf(text, NOTE_BYTES_MAX, "%012" PRIu64 "\n", time_s);
	return slice_of(text, NOTE_BYTES);
}

void
time_note_write(struct file_system *fs, const char *folder, const char *name,
    uint64_t time_s)
{
	char text[NOTE_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct file *file;
	struct error ignored;

	path_join(path, folder, name);
	if (file_open_writable(fs, path, &file, &ignored) != STATUS_OK &&
	    file_create(fs, path, &file, &ignored) != STATUS_OK)
		return;
	(void)!file_write_at(file, 0, text_of(time_s, text), &ignored);
	file_close(file);
}

enum status
time_note_write_synced(struct file_system *fs, const char *folder,
    const char *name, uint64_t time_s, struct error *err)
{
	char text[NOTE_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct file *file;
	enum status status;

	path_join(path, folder, name);
	if (file_open_writable(fs, path, &file, err) != STATUS_OK)
		return time_note_replace(fs, folder, name, time_s, err);
	status = file_write_at(file, 0, text_of(time_s, text), err);
	if (status == STATUS_OK)
		status = file_sync(file, err);
	file_close(file);
	return status;
}

enum status
time_note_replace(struct file_system *fs, const char *folder, const char *name,
    uint64_t time_s, struct error *err)
{
	char text[NOTE_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	path_join(path, folder, name);
	return file_replace(fs, path, text_of(time_s, text), err);
}
