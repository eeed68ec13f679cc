/*
 * redis-server - starts a node from the arguments of Redis or Valkey.
 *
 * Job         Translates the options, imports Redis's files at the first start,
 *             stores the password, and then executes the server. README.md has
 *             the steps.
 * Privileges  Root gives a volume that root owns to the user "redis". The
 *             server then runs as the volume's owner.
 * Files       The store is the directory "kvstore" in Redis's `dir`.
 * Signals     SIGTERM and SIGINT stop the preparation; the next start repeats
 *             it.
 * Exit codes  0  stopped by a signal
 *             65 Redis's files cannot be imported without a loss
 *             69 the store cannot be prepared
 *             78 an option or a variable is invalid or refused
 *             Once it runs, the server has its own.
 */
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/log/log.h"
#include "common/log/streams.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "packaging/redis/first_import.h"
#include "packaging/redis/process.h"
#include "packaging/redis/stored_settings.h"
#include "packaging/redis/variables.h"
#include "supervisor/listen.h"

#define STORE "kvstore"
#define USER "redis"

/* The lock keeps a second container out until this one executes the server. */
static enum status
enter_volume(const char *directory, struct error *err)
{
	const struct passwd *user = getpwnam(USER);
	struct stat info;
	int fd;

	if (strcmp(directory, ".") == 0 && path_exists("/bitnami"))
		return error_set(err, STATUS_INVALID,
		    "a volume is mounted below /bitnami, but the data is kept "
		    "in /data; mount it there, or name it with --dir");
	fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fchdir(fd) != 0 || fstat(fd, &info) != 0)
		return error_set(err, STATUS_INVALID, "dir: %.100s: %s",
		    directory, strerror(errno));
	if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return error_set(err, STATUS_BUSY,
		    "another server is starting on this volume");
	if (path_exists(STORE_IDENTITY_NAME) && path_exists(STORE_LOCK_NAME))
		return error_set(err, STATUS_INVALID,
		    "the volume holds a store of the image kvstore; use that "
		    "image, or move the files into the subdirectory " STORE);
	/* Without the capability for this, the node runs as root. */
	if (geteuid() == 0 && info.st_uid == 0 && user != NULL &&
	    !path_exists(STORE))
		(void)!fchown(fd, user->pw_uid, user->pw_gid);
	return STATUS_OK;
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

static enum status
prepare(struct translation *translation, struct error *err)
{
	struct config *config = &translation->config;

	if (enter_volume(translation->directory, err) != STATUS_OK)
		return err->code;
	variables_export(config);
	if (first_import_run(translation, STORE, err) != STATUS_OK ||
	    stored_settings_apply(translation, STORE, err) != STATUS_OK)
		return err->code;
	disable_port_if_in_use(config, CONFIG_HTTP_ADDR);
	disable_port_if_in_use(config, CONFIG_METRICS_ADDR);
	variables_export(config);
	if (config_is(config, CONFIG_ACCESS, "local"))
		log_event(LOG_WARN, "other_hosts_refused",
		    "text=\"no password is set, so other hosts and containers "
		    "are refused; set REDIS_PASSWORD, or "
		    "KVSTORE_AUTH_ACCESS=open to admit them without one\"");
	return STATUS_OK;
}

static enum status
configure_and_prepare(char *const *arguments, struct error *err)
{
	struct directives directives;
	struct translation translation;
	struct buffer password = {0};
	enum status status;

	directives_init(&directives);
	status = directives_load(&directives, arguments, err);
	if (status == STATUS_OK) {
		if (translation_init(&translation, &directives, err) !=
			STATUS_OK ||
		    variables_import(&translation, &password, err) !=
			STATUS_OK) {
			status = err->code = STATUS_INVALID;
		} else {
			translation_log_ignored(&directives);
			status = prepare(&translation, err);
		}
		translation_deinit(&translation);
	}
	buffer_forget(&password);
	directives_deinit(&directives);
	return status;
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
	struct error err;

	streams_open();
	log_open("redis-server", LOG_INFO);
	if (is_flag(argv[1], "-v", "--version"))
		process_exec(
		    (const char *[]){PROCESS_SERVER, "-version", NULL});
	if (is_flag(argv[1], "-h", "--help")) {
		puts(
		    "Usage: redis-server [FILE] [--NAME VALUE]... [-]\n\n"
		    "Runs a kvstore node with the options of Redis or Valkey.");
		return EXIT_SUCCESS;
	}
	process_block_signals();
	switch (configure_and_prepare(argv + 1, &err)) {
	case STATUS_OK:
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
