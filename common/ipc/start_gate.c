#include "common/ipc/start_gate.h"

#include "common/base/buffer.h"
#include "common/os/file.h"
#include "common/os/path.h"

#define GATE_NAME "start-gate"
#define CLOSED "0"
#define OPEN "1"

enum status
start_gate_create(const char *runtime_directory, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, runtime_directory, GATE_NAME);
	return file_put(file_system_real(), path, slice_of_string(CLOSED), err);
}

bool
start_gate_is_closed(const char *runtime_directory)
{
	char path[PATH_BYTES_MAX];
	struct buffer bytes = {0};
	struct error ignored;
	enum status status;
	bool is_open;

	path_join(path, runtime_directory, GATE_NAME);
	status = file_read_whole(file_system_real(), path, 1, &bytes, &ignored);
	is_open = status == STATUS_NOT_FOUND ||
	    slice_equal(buffer_slice(&bytes), slice_of_string(OPEN));
	buffer_deinit(&bytes);
	return !is_open;
}

enum status
start_gate_take(
    const char *runtime_directory, struct file **out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	*out = NULL;
	if (!start_gate_is_closed(runtime_directory))
		return STATUS_OK;
	path_join(path, runtime_directory, GATE_NAME);
	return file_open_writable(file_system_real(), path, out, err);
}

enum status
start_gate_open(struct file *gate, struct error *err)
{
	return file_write_at(gate, 0, slice_of_string(OPEN), err);
}
