#include "common/protocols/workers/save_state.h"

#include <sys/stat.h>

#include "common/codec/integer.h"
#include "common/engine/command/sequence_jump.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"

#define STATE_NAME "last-save"

void
save_state_encode(const struct save_state *state, uint8_t out[SAVE_STATE_BYTES])
{
	const uint64_t fields[] = {state->phase, state->started_ms,
	    state->previous_s, state->file_ms, state->sequence,
	    state->created_s, state->duration_ms, state->save_count,
	    state->is_for_valkey};

	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		u64_store(out + i * sizeof(fields[0]), fields[i]);
}

bool
save_state_decode(struct slice bytes, struct save_state *out)
{
	uint64_t *fields[] = {&out->phase, &out->started_ms, &out->previous_s,
	    &out->file_ms, &out->sequence, &out->created_s, &out->duration_ms,
	    &out->save_count, &out->is_for_valkey};

	if (bytes.size < SAVE_STATE_BYTES || u64_load(bytes.data) > SAVE_FAILED)
		return false;
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		*fields[i] = u64_load(bytes.data + i * sizeof(uint64_t));
	return true;
}

static bool
read_state(const char *directory, struct save_state *out)
{
	char path[PATH_BYTES_MAX];
	uint8_t bytes[SAVE_STATE_BYTES];
	struct error ignored;
	struct file *file;
	size_t size = 0;
	bool is_read;

	path_join(path, directory, STATE_NAME);
	if (file_open(file_system_real(), path, &file, &ignored) != STATUS_OK)
		return false;
	is_read = file_read_at(file, 0, bytes, sizeof(bytes), &size,
		      &ignored) == STATUS_OK &&
	    save_state_decode(slice_of(bytes, size), out);
	file_close(file);
	return is_read;
}

struct save_state
save_state_read(const char *runtime_directory, const char *data_directory)
{
	struct save_state state = {0};

	if (!read_state(runtime_directory, &state))
		(void)read_state(data_directory, &state);
	return state;
}

/*
 * Overwrites the file in place, which also works on a full disk. The phase is
 * written last, so that a reader of a new phase also gets the new times.
 */
static enum status
write_state(const char *directory, const uint8_t bytes[SAVE_STATE_BYTES],
    struct error *err)
{
	struct file_system *fs = file_system_real();
	size_t phase_bytes = sizeof(uint64_t);
	char path[PATH_BYTES_MAX];
	struct file *file;
	enum status status;

	path_join(path, directory, STATE_NAME);
	status = file_open_writable(fs, path, &file, err);
	if (status == STATUS_NOT_FOUND)
		return file_put(
		    fs, path, slice_of(bytes, SAVE_STATE_BYTES), err);
	if (status != STATUS_OK)
		return status;
	status = file_write_at(file, phase_bytes,
	    slice_of(bytes + phase_bytes, SAVE_STATE_BYTES - phase_bytes), err);
	if (status == STATUS_OK)
		status =
		    file_write_at(file, 0, slice_of(bytes, phase_bytes), err);
	file_close(file);
	return status;
}

enum status
save_state_write(const char *runtime_directory, const char *data_directory,
    const struct save_state *state, struct error *err)
{
	uint8_t bytes[SAVE_STATE_BYTES];
	struct error ignored;

	save_state_encode(state, bytes);
	(void)write_state(data_directory, bytes, &ignored);
	return write_state(runtime_directory, bytes, err);
}

uint64_t
save_file_ms(const char *path)
{
	struct stat info;

	if (stat(path, &info) != 0 || !S_ISREG(info.st_mode) ||
	    info.st_mtim.tv_sec < 0)
		return 0;
	return (uint64_t)info.st_mtim.tv_sec * 1000 +
	    (uint64_t)info.st_mtim.tv_nsec / 1000000;
}

uint64_t
save_count_changes(
    const struct save_state *state, const char *path, uint64_t sequence)
{
	/* Nothing is known about a file that the saver has not written. */
	if (!save_is_running(state) && save_file_ms(path) != state->file_ms)
		return sequence_distance(0, sequence);
	return sequence_distance(state->sequence, sequence);
}

uint64_t
save_time_s(const char *path, const char *data_directory)
{
	uint64_t time_ms = path != NULL ? save_file_ms(path) : 0;
	char identity[PATH_BYTES_MAX];

	path_join(identity, data_directory, STORE_IDENTITY_NAME);
	return (time_ms != 0 ? time_ms : save_file_ms(identity)) / 1000;
}
