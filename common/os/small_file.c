#include "common/os/small_file.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/path.h"

enum status
small_file_read(struct file_system *fs, const char *folder, const char *name,
    size_t size_max, struct buffer *out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, folder, name);
	return file_read_whole(fs, path, size_max, out, err);
}

enum status
small_file_replace(struct file_system *fs, const char *folder, const char *name,
    struct buffer *bytes, struct error *err)
{
	char path[PATH_BYTES_MAX];
	enum status status;

	path_join(path, folder, name);
	status = file_replace(fs, path, buffer_slice(bytes), err);
	buffer_deinit(bytes);
	return status;
}

void
small_file_text(const char *folder, const char *name, char *out, size_t size)
{
	char path[PATH_BYTES_MAX];
	ssize_t got;
	int fd;

	path_join(path, folder, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	got = fd < 0 ? 0 : read(fd, out, size - 1);
	out[got < 0 ? 0 : got] = '\0';
	if (fd >= 0)
		close(fd);
}
