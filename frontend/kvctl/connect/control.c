#include "frontend/kvctl/connect/control.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "frontend/client/connection.h"
#include "frontend/client/moment.h"
#include "frontend/kvctl/cli/field.h"
#include "frontend/kvctl/cli/kvctl.h"

#define DATA_DIR_DEFAULT "data"
#define DATA_DIR_SYSTEM "/var/lib/kvstore"
#define RUNTIME_DIR_SYSTEM "/run/kvstore"
#define SOCKET_NAME "control.sock"
#define CONNECT_MS 5000

/* Whether a unit calls us, whose node is the system's and runs. */
static bool
is_for_system(const struct kvctl *kvctl)
{
	const char *folder = getenv("RUNTIME_DIRECTORY");

	return kvctl->data_dir == NULL && folder != NULL &&
	    strcmp(folder, RUNTIME_DIR_SYSTEM) == 0 &&
	    path_exists(RUNTIME_DIR_SYSTEM "/" SOCKET_NAME);
}

/* In another container, the owner's path may be missing or empty. */
static bool
is_other_store(struct slice owner, const char *directory)
{
	char path[PATH_BYTES_MAX - sizeof("/" STORE_LOCK_NAME)];
	char lock[PATH_BYTES_MAX];
	struct stat ours;
	struct stat theirs;

	text_copy(path, sizeof(path), owner);
	path_join(lock, path, STORE_LOCK_NAME);
	return path_exists(lock) && stat(path, &theirs) == 0 &&
	    stat(directory, &ours) == 0 &&
	    (ours.st_dev != theirs.st_dev || ours.st_ino != theirs.st_ino);
}

/*
 * Until its first start, a copied data directory names the runtime directory of
 * its original.
 */
static enum status
check_runtime_owner(
    const char *directory, const char *runtime, struct error *err)
{
	enum status status = STATUS_OK;
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	struct slice rest = SLICE_EMPTY;
	struct slice store_id;
	struct slice owner;
	struct error ignored;

	path_join(path, runtime, "owner");
	if (file_read_whole(file_system_real(), path, PATH_BYTES_MAX, &text,
		&ignored) == STATUS_OK)
		rest = buffer_slice(&text);
	if (text_cut(&rest, '\n', &store_id) && text_cut(&rest, '\n', &owner) &&
	    is_other_store(owner, directory))
		status = error_set(err, STATUS_UNAVAILABLE,
		    "no node is running in %.80s: its file \"runtime\" leads "
		    "to the node of %.*s, as in a copy of that directory",
		    directory, (int)owner.size, (const char *)owner.data);
	buffer_deinit(&text);
	return status;
}

enum status
control_find_runtime(
    const struct kvctl *kvctl, char path[PATH_BYTES_MAX], struct error *err)
{
	struct buffer note = {0};
	char note_path[PATH_BYTES_MAX];
	const char *directory =
	    kvctl->data_dir != NULL ? kvctl->data_dir : DATA_DIR_DEFAULT;
	enum status status;

	if (is_for_system(kvctl)) {
		snprintf(path, PATH_BYTES_MAX, "%s", RUNTIME_DIR_SYSTEM);
		return STATUS_OK;
	}
	if (strlen(directory) > PATH_BYTES_MAX / 2)
		return error_set(
		    err, STATUS_INVALID, "--data-dir: the path is too long");
	path_join(note_path, directory, "runtime");
	status = file_read_whole(
	    file_system_real(), note_path, PATH_BYTES_MAX / 2, &note, err);
	if (status == STATUS_OK) {
		buffer_append_byte(&note, '\0');
		note.data[strcspn((char *)note.data, "\n")] = '\0';
		snprintf(path, PATH_BYTES_MAX, "%s", (char *)note.data);
		status = check_runtime_owner(directory, path, err);
	} else if (kvctl->data_dir == NULL &&
	    (status == STATUS_NOT_FOUND || path_exists(RUNTIME_DIR_SYSTEM))) {
		/* What is called so here need not be a node's. */
		snprintf(path, PATH_BYTES_MAX, "%s", RUNTIME_DIR_SYSTEM);
		status = STATUS_OK;
	} else if (status == STATUS_NOT_FOUND) {
		status = error_set(err, STATUS_UNAVAILABLE,
		    "no node has run in %s: %s does not exist", directory,
		    note_path);
	}
	buffer_deinit(&note);
	return status;
}

const char *
control_data_directory(const struct kvctl *kvctl, const char *runtime)
{
	if (kvctl->data_dir != NULL)
		return kvctl->data_dir;
	return strcmp(runtime, RUNTIME_DIR_SYSTEM) == 0 ? DATA_DIR_SYSTEM
							: DATA_DIR_DEFAULT;
}

enum status
control_no_node(const char *runtime, struct error *err)
{
	return error_set(err, STATUS_UNAVAILABLE,
	    "no node responds in %s (is it running? use --data-dir DIR to "
	    "specify its data directory)",
	    runtime);
}

static enum status
connect_to(const char *runtime, struct connection **out, struct error *err)
{
	char path[PATH_BYTES_MAX];
	enum status status;

	path_join(path, runtime, SOCKET_NAME);
	status = connection_open(path, NULL, CONNECT_MS, out, err);
	if (status != STATUS_UNAVAILABLE)
		return status;
	if (access(path, W_OK) != 0 && errno == EACCES)
		return error_set(err, STATUS_INVALID,
		    "%s: permission denied; run kvctl as the node's user",
		    path);
	return control_no_node(runtime, err);
}

/* Appends the line that answers, with its end. */
static enum status
ask(const struct kvctl *kvctl, const char *request, struct buffer *answer,
    struct error *err)
{
	uint64_t end_ns = moment_ns_after(kvctl->timeout_ms);
	char runtime[PATH_BYTES_MAX];
	struct connection *connection;
	struct buffer line = {0};
	enum status status = STATUS_OK;

	if (control_find_runtime(kvctl, runtime, err) != STATUS_OK ||
	    connect_to(runtime, &connection, err) != STATUS_OK)
		return err->code;
	buffer_printf(&line, "%s\n", request);
	while (status == STATUS_OK &&
	    (answer->end == 0 || answer->data[answer->end - 1] != '\n'))
		status =
		    connection_move(connection, &line, answer, end_ns, err);
	if (status == STATUS_TIMEOUT)
		status = error_set(err, STATUS_UNKNOWN,
		    "timed out waiting for the supervisor's reply");
	else if (status != STATUS_OK && buffer_size(&line) == 0)
		status = error_set(err, STATUS_UNKNOWN,
		    "the server exited before it replied; if kvctl status does "
		    "not find it, start it again");
	buffer_deinit(&line);
	connection_close(connection);
	return status;
}

enum status
control_ask(const struct kvctl *kvctl, const char *request, json_t **answer,
    struct error *err)
{
	struct buffer line = {0};
	enum status status = ask(kvctl, request, &line, err);

	*answer = NULL;
	if (status == STATUS_OK) {
		*answer = field_parse(buffer_slice(&line));
		if (*answer == NULL)
			status = error_set(err, STATUS_CORRUPT,
			    "the supervisor's reply is not a JSON object");
		else if (!field_is_true(*answer, "ok"))
			status = error_set(err, STATUS_INVALID, "%s",
			    field_text(*answer, "error"));
	}
	buffer_deinit(&line);
	if (status != STATUS_OK) {
		json_decref(*answer);
		*answer = NULL;
	}
	return status;
}
