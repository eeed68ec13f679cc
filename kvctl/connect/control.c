#include "kvctl/connect/control.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/ipc/supervisor_client.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/chosen_store.h"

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

/* Returns the value of KVSTORE_DATA_DIR, or NULL if it is unset or empty. */
static const char *
read_directory_variable(void)
{
	const char *directory = getenv("KVSTORE_DATA_DIR");

	return directory != NULL && directory[0] != '\0' ? directory : NULL;
}

const char *
control_default_directory(void)
{
	const char *directory = read_directory_variable();

	return directory != NULL ? directory : "./data";
}

bool
control_has_directory_variable(void)
{
	return read_directory_variable() != NULL;
}

enum status
control_read_runtime(
    const char *directory, char path[PATH_BYTES_MAX], struct error *err)
{
	if (supervisor_client_find_runtime(directory, path, err) != STATUS_OK)
		return err->code;
	return check_runtime_owner(directory, path, err);
}

enum status
control_find_runtime(
    const struct kvctl *kvctl, char path[PATH_BYTES_MAX], struct error *err)
{
	const char *directory = kvctl->data_dir != NULL
	    ? kvctl->data_dir
	    : control_default_directory();
	enum status status = STATUS_NOT_FOUND;

	if (strlen(directory) > PATH_BYTES_MAX / 2)
		return error_set(
		    err, STATUS_INVALID, "--data-dir: the path is too long");
	if (!chosen_store.is_service)
		status = control_read_runtime(directory, path, err);
	if (status == STATUS_OK || status == STATUS_UNAVAILABLE)
		return status;
	if (kvctl->data_dir == NULL &&
	    (chosen_store.is_service || !control_has_directory_variable()) &&
	    (status == STATUS_NOT_FOUND ||
		path_exists(CONTROL_RUNTIME_DIR_SYSTEM))) {
		/* What is called so here need not be a node's. */
		snprintf(path, PATH_BYTES_MAX, CONTROL_RUNTIME_DIR_SYSTEM);
		status = STATUS_OK;
	} else if (status == STATUS_NOT_FOUND) {
		status = error_set(err, STATUS_UNAVAILABLE,
		    "no node has run in %s: %s/runtime does not exist",
		    directory, directory);
	}
	return status;
}

bool
control_find_operator_socket(
    const struct kvctl *kvctl, char path[PATH_BYTES_MAX])
{
	char runtime[PATH_BYTES_MAX];
	struct error ignored;

	if (control_find_runtime(kvctl, runtime, &ignored) != STATUS_OK)
		return false;
	path_join(path, runtime, CONTROL_OPERATOR_SOCKET);
	return true;
}

const char *
control_data_directory(const struct kvctl *kvctl, const char *runtime)
{
	if (kvctl->data_dir != NULL)
		return kvctl->data_dir;
	return strcmp(runtime, CONTROL_RUNTIME_DIR_SYSTEM) == 0
	    ? CONTROL_DATA_DIR_SYSTEM
	    : control_default_directory();
}

enum status
control_no_node(const char *runtime, struct error *err)
{
	return error_set(err, STATUS_UNAVAILABLE,
	    "no node responds in %s (is it running? use --data-dir DIR to "
	    "specify its data directory)",
	    runtime);
}

enum status
control_ask_at(const char *runtime, uint64_t timeout_ms, const char *request,
    json_t **answer, struct error *err)
{
	struct buffer line = {0};
	enum status status;

	*answer = NULL;
	status =
	    supervisor_client_call(runtime, 0, request, timeout_ms, &line, err);
	if (status == STATUS_UNAVAILABLE)
		status = control_no_node(runtime, err);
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

enum status
control_ask(const struct kvctl *kvctl, const char *request, json_t **answer,
    struct error *err)
{
	char runtime[PATH_BYTES_MAX];

	*answer = NULL;
	if (control_find_runtime(kvctl, runtime, err) != STATUS_OK)
		return err->code;
	return control_ask_at(runtime, kvctl->timeout_ms, request, answer, err);
}

const char *
control_find_port(const json_t *status)
{
	const char *port = NULL;
	const json_t *listener;
	size_t i;

	json_array_foreach(json_object_get(status, "listeners"), i, listener)
	{
		if (field_is(listener, "role", "tcp") ||
		    (field_is(listener, "role", "socket") && port == NULL))
			port = field_text(listener, "address");
	}
	return port;
}
