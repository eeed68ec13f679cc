/*
 * redis-server - starts a node from the arguments of Redis or Valkey.
 *
 * Job         Translates the options, imports Redis's files, stores the users,
 *             and then executes the server. README.md has the steps.
 * Privileges  Root prepares the store as the node's user (account.h).
 * Files       The store is the directory "kvstore" in Redis's `dir`.
 * Signals     SIGTERM and SIGINT stop the preparation; the next start repeats
 *             it.
 * Exit codes  0  stopped by a signal; with `daemonize yes`, the node serves
 *             65 Redis's files cannot be imported without a loss, or the
 *                store is damaged
 *             69 the store cannot be prepared, or a step makes no progress
 *             78 an option or a variable is invalid or refused, or the
 *                operator must choose between versions of the data
 *             Once it runs, the server has its own.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/version.h"
#include "common/log/log.h"
#include "common/log/streams.h"
#include "common/os/path.h"
#include "common/os/replaced_name.h"
#include "common/revision/revision.h"
#include "common/store/store_layout.h"
#include "common/protocols/resp/redis_version.h"
#include "workers/launcher/account.h"
#include "workers/launcher/admission.h"
#include "workers/launcher/background.h"
#include "workers/launcher/bitnami.h"
#include "workers/launcher/companion.h"
#include "workers/launcher/process.h"
#include "workers/launcher/stored_settings.h"
#include "workers/launcher/variables.h"
#include "workers/launcher/volume.h"
#include "workers/launcher/watchdog.h"
#include "supervisor/resources/listen.h"

#define STORE "kvstore"
#define DEFAULT_SAVE_RULES "3600 1 300 100 60 10000"

/* Redis can run without writing, but a node stores every write. */
static enum status
check_writable(const char *path, struct error *err)
{
	char full_path[PATH_MAX];
	char remedy[48] = "";
	struct stat info;
	int errnum;

	if (faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS) == 0)
		return STATUS_OK;
	errnum = errno;
	if (errnum == EACCES && stat(path, &info) == 0 &&
	    info.st_uid != geteuid())
		snprintf(remedy, sizeof(remedy), "set 'user: %u', or ",
		    (unsigned)info.st_uid);
	return error_set(err, STATUS_UNAVAILABLE,
	    "uid %u cannot write to the directory %.50s (%s), where every "
	    "write is stored; %smount a writable volume there, or a tmpfs for "
	    "a cache",
	    (unsigned)geteuid(),
	    realpath(path, full_path) != NULL ? full_path : path,
	    strerror(errnum), remedy);
}

/* The lock keeps a second container out until this one executes the server. */
static enum status
enter_volume(const char *directory, struct error *err)
{
	int fd;

	if (strcmp(directory, ".") == 0 && path_exists("/bitnami"))
		return error_set(err, STATUS_INVALID,
		    "a volume is mounted below /bitnami, but the data is kept "
		    "in /data; mount it there, or name it with --dir");
	fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fchdir(fd) != 0)
		return error_set(err, STATUS_INVALID, "dir: %.100s: %s",
		    directory, strerror(errno));
	if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return error_set(err, STATUS_BUSY,
		    "another server is starting on this volume");
	if (path_exists(STORE_IDENTITY_NAME) && path_exists(STORE_LOCK_NAME))
		return error_set(err, STATUS_INVALID,
		    "the volume holds a store of the image kvstore; use that "
		    "image, or move the files into the subdirectory " STORE);
	return check_writable(path_exists(STORE) ? STORE : ".", err);
}

/* Redis has no such port, so a conflict must not prevent the start. */
static void
disable_port_if_in_use(struct config *config, enum config_key key)
{
	struct address address = config_address(config, key);
	int listeners[LISTEN_FDS];
	struct error err;

	if (address.is_off || config->values[key].origin != CONFIG_FROM_FILE)
		return;
	if (listen_open(&address, "", "", listeners, &err) == STATUS_OK) {
		listen_close(listeners);
		return;
	}
	log_event(LOG_WARN, "port_disabled",
	    "setting=%s text=\"cannot listen on port %u\"",
	    schema_key(key)->path, address.port);
	CHECK(config_set(config, key, "off", CONFIG_FROM_FILE, "", &err) ==
	    STATUS_OK);
}

/*
 * Redis's default rules cost disk space and time at each stop. So they apply
 * only where a job may rely on them: on a volume that has had an RDB file.
 */
static bool
needs_default_rules(const struct translation *translation)
{
	char kept[PATH_BYTES_MAX];

	snprintf(kept, sizeof(kept), REPLACED_NAME_FORMAT,
	    translation->rdb_name, 1u);
	return translation->saving == SAVING_BY_DEFAULT &&
	    translation->config.values[CONFIG_RDB_RULES].origin ==
	    CONFIG_FROM_DEFAULT &&
	    !translation_disables_import(translation) &&
	    (path_exists(translation->rdb_name) || path_exists(kept));
}

/* KVSTORE_BACKUP_RDB_FILE overrides the file that `dbfilename` names. */
static enum status
enable_saves(struct translation *translation, struct error *err)
{
	struct config *config = &translation->config;
	const char *name = translation->rdb_name;
	char directory[PATH_MAX] = "";
	char path[2 * PATH_MAX];

	if (config->values[CONFIG_RDB_FILE].origin != CONFIG_FROM_DEFAULT ||
	    name[0] == '\0')
		return STATUS_OK;
	if (name[0] != '/' && getcwd(directory, sizeof(directory)) == NULL)
		return error_set_errno(err, errno, "find the path of dir");
	if (needs_default_rules(translation) &&
	    config_set(config, CONFIG_RDB_RULES, DEFAULT_SAVE_RULES,
		CONFIG_FROM_FILE, "save", err) != STATUS_OK)
		return err->code;
	if (config_is(config, CONFIG_RDB_RULES, "none") && path_exists(name))
		log_event(LOG_WARN, "rdb_not_updated",
		    "file=%s text=\"only SAVE and BGSAVE update this file; if "
		    "a "
		    "backup job copies it without them, add a rule such as "
		    "--save 300 1\"",
		    name);
	snprintf(path, sizeof(path), "%s%s%s", directory,
	    strlen(directory) > 1 ? "/" : "", name);
	return config_set(
	    config, CONFIG_RDB_FILE, path, CONFIG_FROM_FILE, "dbfilename", err);
}

static enum status
prepare(struct translation *translation, const struct users *users,
    struct error *err)
{
	struct config *config = &translation->config;
	struct store_record record = {0};
	enum status status;

	process_block_signals();
	umask(0027);
	if (account_assume(translation, STORE, err) != STATUS_OK ||
	    enter_volume(translation->directory, err) != STATUS_OK)
		return err->code;
	variables_export(config);
	admission_note_password(users);
	status = volume_prepare(translation, STORE, &record, err);
	if (status == STATUS_OK)
		status = stored_settings_apply(
		    translation, users, STORE, &record, err);
	if (status == STATUS_OK)
		status = enable_saves(translation, err);
	if (status == STATUS_OK) {
		disable_port_if_in_use(config, CONFIG_HTTP_ADDR);
		disable_port_if_in_use(config, CONFIG_METRICS_ADDR);
		variables_export(config);
		admission_apply(translation, users, &record);
	}
	store_record_deinit(&record);
	return status;
}

static const char *
name_transport(const struct config *config)
{
	if (config_address(config, CONFIG_TCP_ADDR).is_off)
		return "unix";
	return config_is(config, CONFIG_PORT_TLS_REQUIRED, "yes") ? "tls"
								  : "tcp";
}

static enum status
detach_and_prepare(struct translation *translation, const struct users *users,
    struct companion_options *companion, struct error *err)
{
	if ((translation->is_daemon &&
		background_enter(translation, companion->arguments,
		    &companion->ready_fd, err) != STATUS_OK) ||
	    prepare(translation, users, err) != STATUS_OK)
		return err->code;
	companion->transport = name_transport(&translation->config);
	companion->users = stored_users_describe(users);
	stale_files_find(translation, &companion->stale_files);
	snprintf(companion->pid_file, sizeof(companion->pid_file), "%s",
	    translation->pid_file);
	return STATUS_OK;
}

static enum status
translate_and_prepare(const struct directives *directives,
    struct slice disabled_commands, struct companion_options *companion,
    struct error *err)
{
	struct translation translation;
	struct buffer password = {0};
	struct users users = {0};
	enum status status;

	if (translation_init(&translation, directives, err) != STATUS_OK ||
	    variables_import(&translation, &password, err) != STATUS_OK ||
	    users_load(&users, &translation, directives, disabled_commands,
		err) != STATUS_OK) {
		status = err->code = STATUS_INVALID;
	} else {
		translation_log_ignored(&translation, directives);
		status =
		    detach_and_prepare(&translation, &users, companion, err);
	}
	users_deinit(&users);
	translation_deinit(&translation);
	buffer_forget(&password);
	return status;
}

static enum status
configure_and_prepare(struct companion_options *companion, struct error *err)
{
	struct buffer disabled_commands = {0};
	struct directives directives;
	enum status status;

	if (watchdog_start(err) != STATUS_OK)
		return err->code;
	watchdog_enter("reading the configuration");
	directives_init(&directives);
	if (bitnami_load(&directives, companion->arguments + 1,
		&disabled_commands, err) != STATUS_OK)
		status = err->code = STATUS_INVALID;
	else
		status = translate_and_prepare(&directives,
		    buffer_slice(&disabled_commands), companion, err);
	buffer_deinit(&disabled_commands);
	directives_deinit(&directives);
	/* The passwords have been freed by now. */
	return status == STATUS_OK ? companion_start(companion, err) : status;
}

static bool
is_flag(const char *argument, const char *short_name, const char *long_name)
{
	return argument != NULL &&
	    (strcmp(argument, short_name) == 0 ||
		strcmp(argument, long_name) == 0);
}

int
main(int argc, char **argv)
{
	struct companion_options companion = {
	    .store = STORE, .ready_fd = -1, .arguments = argv};
	struct error err;

	streams_open();
	log_open("redis-server", LOG_INFO);
	if (is_flag(argv[1], "-v", "--version")) {
		/* Scripts parse Redis's line, to learn which commands exist. */
		printf("Redis server v=%s sha=00000000:0 malloc=libc bits=%zu "
		       "build=0 (kvstore %s, commit %s)\n",
		    RESP_REDIS_VERSION, sizeof(void *) * CHAR_BIT,
		    KVSTORE_VERSION, revision_commit());
		return EXIT_SUCCESS;
	}
	if (is_flag(argv[1], "-h", "--help")) {
		puts(
		    "Usage: redis-server [FILE] [--NAME VALUE]... [-]\n\n"
		    "Runs a kvstore node with the options of Redis or Valkey.");
		return EXIT_SUCCESS;
	}
	process_exit_on_signals();
	switch (configure_and_prepare(&companion, &err)) {
	case STATUS_OK:
		account_restore_root();
		/* The server's banner gives advice for its own command line. */
		(void)!freopen("/dev/null", "w", stdout);
		process_exec(
		    (const char *[]){PROCESS_SERVER, "-data-dir", STORE, NULL});
	case STATUS_SHUTDOWN:
		log_event(LOG_INFO, "start_interrupted", "%s", "");
		return EXIT_SUCCESS;
	default:
		log_event(LOG_ERROR, "start_failed", "reason=\"%s\"", err.text);
		return err.code == STATUS_INVALID ? EX_CONFIG
		    : err.code == STATUS_CORRUPT  ? EX_DATAERR
						  : EX_UNAVAILABLE;
	}
}
