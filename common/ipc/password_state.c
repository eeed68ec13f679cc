#include "common/ipc/password_state.h"

#include <string.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/os/small_file.h"

#define FILE_NAME "password-state"

struct password_state
password_state_read(const char *runtime_directory)
{
	struct password_state state = {0};
	struct buffer bytes = {0};
	struct error ignored;

	if (small_file_read(file_system_real(), runtime_directory, FILE_NAME,
		sizeof(state), &bytes, &ignored) == STATUS_OK &&
	    buffer_size(&bytes) == sizeof(state))
		memcpy(&state, buffer_slice(&bytes).data, sizeof(state));
	buffer_deinit(&bytes);
	state.open_users[sizeof(state.open_users) - 1] = '\0';
	return state;
}

enum status
password_state_open(const char *runtime_directory,
    const struct password_state *state, struct file **out, struct error *err)
{
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX];
	enum status status;

	*out = NULL;
	path_join(path, runtime_directory, FILE_NAME);
	/* Readers must not find it empty while a worker restarts. */
	status = file_open_writable(fs, path, out, err);
	if (status == STATUS_NOT_FOUND)
		status = file_create(fs, path, out, err);
	if (status == STATUS_OK)
		status = file_write_at(
		    *out, 0, slice_of(state, sizeof(*state)), err);
	if (status != STATUS_OK) {
		file_close(*out);
		*out = NULL;
	}
	return status;
}

void
password_state_clear(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];

	path_join(path, runtime_directory, FILE_NAME);
	/* After a failed reload, the previous worker writes to it again. */
	(void)!truncate(path, 0);
}

void
password_state_publish(struct file *file, const struct password_state *state)
{
	struct error ignored;

	(void)!file_write_at(
	    file, 0, slice_of(state, sizeof(*state)), &ignored);
}
