#include "workers/launcher/first_import.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/file_tree.h"
#include "common/os/replaced_name.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "workers/launcher/file_digest.h"
#include "workers/launcher/private_node.h"
#include "workers/launcher/process.h"
#include "workers/launcher/watchdog.h"
#include "supervisor/resources/data_directory.h"

#define TEMPORARY_STORE "kvstore.importing"
#define TEMPORARY_EXPORT TEMPORARY_STORE "/comparison.rdb"

/* Exit codes that say nothing about the file. */
#define KVCTL_UNREACHABLE 3
#define KVCTL_OUTCOME_UNKNOWN 4
#define KILLED_BY_SIGNAL 128

static _Noreturn void
exec_kvctl(const char *const *arguments, const char *input, const char *output)
{
	/* These would be the login of an operator's kvctl. */
	unsetenv("KVSTORE_USER");
	unsetenv("KVSTORE_SECRET_FILE");
	if (input != NULL && freopen(input, "r", stdin) == NULL) {
		log_event(LOG_ERROR, "import_unreadable",
		    "file=%s reason=\"%s\"", input, strerror(errno));
		_exit(EX_NOINPUT);
	}
	if (output != NULL && freopen(output, "w", stdout) == NULL)
		_exit(EX_CANTCREAT);
	process_exec(arguments);
}

/*
 * `input` and `output` may be NULL. Returns UNAVAILABLE if kvctl was killed or
 * lost the node, and CORRUPT for a refusal or an incomplete result.
 */
static enum status
run_kvctl(const char *const *arguments, const char *input, const char *output,
    struct error *err)
{
	int exit_code;
	pid_t pid;

	if (process_fork(&pid, err) != STATUS_OK)
		return err->code;
	if (pid == 0)
		exec_kvctl(arguments, input, output);
	if (process_wait(pid, -1, &exit_code) == PROCESS_INTERRUPTED) {
		(void)process_stop(pid, SIGKILL);
		return error_set(err, STATUS_SHUTDOWN, "interrupted");
	}
	if (exit_code == KVCTL_UNREACHABLE ||
	    exit_code == KVCTL_OUTCOME_UNKNOWN || exit_code > KILLED_BY_SIGNAL)
		return error_set(err, STATUS_UNAVAILABLE,
		    "the import broke off with the exit code %d, as when "
		    "memory is short; the next start repeats it",
		    exit_code);
	return exit_code == 0
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT, "kvctl exited with %d", exit_code);
}

/* From standard input, kvctl creates no progress file beside the RDB file. */
static enum status
import_file(
    const struct first_import *import, const char *socket, struct error *err)
{
	const char *arguments[] = {"kvctl", "import", "--endpoint", socket,
	    import->is_aof ? "--format" : NULL, "aof", import->path, NULL};
	enum status status;

	watchdog_enter("importing Redis's data");
	status = run_kvctl(
	    arguments, import->is_aof ? NULL : import->path, NULL, err);
	if (status != STATUS_CORRUPT)
		return status;
	return error_set(err, STATUS_CORRUPT,
	    "%.60s cannot be imported completely, as reported above. Remove "
	    "the cause, or set KVSTORE_IMPORT=no to start empty, and run "
	    "'kvctl import' with your own options",
	    import->path);
}

static enum status
compare_with_rdb(const char *path, const char *socket, struct error *err)
{
	const char *arguments[] = {"kvctl", "export", "--endpoint", socket,
	    "--format", "rdb", "--for", "valkey", NULL};
	bool is_equal = false;
	enum status status;

	watchdog_enter("comparing the AOF with the RDB file");
	status = run_kvctl(arguments, NULL, TEMPORARY_EXPORT, err);
	/* Keys that expired during the export are left out of both files. */
	if (status == STATUS_OK)
		status = file_digest_compare(path, TEMPORARY_EXPORT,
		    clock_wall_ms(&clock_system), &is_equal, err);
	(void)unlink(TEMPORARY_EXPORT);
	if (status == STATUS_SHUTDOWN || is_equal)
		return status;
	return error_set(
	    err, STATUS_CONFLICT, "%.100s differs from the AOF", path);
}

static enum status
fill_temporary_store(const struct first_import *import, struct error *err)
{
	struct private_node node;
	enum status status;

	/* The server would create it for the volume's owner, not this user. */
	if (directory_create(file_system_real(), TEMPORARY_STORE, 0750, err) !=
	    STATUS_OK)
		return err->code;
	status = private_node_start(&node, TEMPORARY_STORE, true, err);
	if (status == STATUS_OK)
		status = import_file(import, node.socket, err);
	if (status == STATUS_OK && import->expected_rdb != NULL)
		status =
		    compare_with_rdb(import->expected_rdb, node.socket, err);
	if (private_node_stop(&node, status, err) != STATUS_OK)
		return err->code;
	return store_record_write(TEMPORARY_STORE, import->record, err);
}

static enum status
set_store_aside(const char *store, struct error *err)
{
	struct data_directory *directory = NULL;
	char path[PATH_BYTES_MAX];
	enum status status;

	if (!store_has(store, STORE_IDENTITY_NAME))
		return STATUS_OK;
	/* Fails if a server is running on the store. */
	if (data_directory_open(store, -1, &directory, err) != STATUS_OK &&
	    err->code != STATUS_CORRUPT)
		return err->code = STATUS_UNAVAILABLE;
	replaced_name_find(path, store);
	status = path_rename(file_system_real(), store, path, err);
	data_directory_close(directory);
	if (status == STATUS_OK)
		log_event(LOG_WARN, "store_replaced",
		    "text=\"the previous store is now %s; delete it when you "
		    "no "
		    "longer need it\"",
		    path);
	return status;
}

enum status
first_import_clean_up(struct error *err)
{
	return file_tree_remove(TEMPORARY_STORE, err);
}

enum status
first_import_run(const struct first_import *import, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct error ignored;

	log_event(LOG_INFO, "import_started", "file=%s", import->path);
	if (fill_temporary_store(import, err) != STATUS_OK ||
	    set_store_aside(import->store, err) != STATUS_OK ||
	    path_rename(fs, TEMPORARY_STORE, import->store, err) != STATUS_OK ||
	    directory_sync(fs, ".", err) != STATUS_OK) {
		(void)!first_import_clean_up(&ignored);
		return err->code;
	}
	log_event(LOG_INFO, "import_finished", "file=%s", import->path);
	return STATUS_OK;
}
