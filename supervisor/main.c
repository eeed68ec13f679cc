/*
 * server - runs one node of kvstore.
 *
 * Job         Reads the configuration, opens the public sockets, locks the
 *             data directory; starts storaged, the frontends and the exporter,
 *             and starts each again that ends; ends them in order.
 * Peers       The workers, over a socket pair each; kvctl, over control.sock
 *             in the runtime directory; the service manager (sd_notify).
 * Privileges  None are needed beyond those of its ports and directories.
 *             Started by root it takes the ids of the data directory's owner,
 *             and keeps the right to read what its settings name.
 * Files       The data directory's store, lock and runtime; the runtime
 *             directory. See FORMAT.md and README.md.
 * Signals     SIGTERM, SIGINT: an orderly end; a second one: at once. SIGHUP
 *             means the same from a terminal; without one the configuration is
 *             read again.
 * Exit codes  0  an orderly end, or an answer to -help and the like
 *             1  ended at once by a second signal
 *             64 wrong flags            65 the store's identity is damaged
 *             66 the configuration file cannot be read
 *             68 a host name without an address
 *             69 a port, or the data directory, is in use
 *             70 a worker died again and again at the first start
 *             71 the system refused something   72 a program is missing
 *             73 the data directory cannot be created
 *             74 an input or output error
 *             77 no permission          78 wrong configuration, or a data
 *                directory that is not ours or too new
 *             A worker that refuses to start gives its own code (65: damage
 *             in the data, 78: ...).
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/version.h"
#include "common/log/log.h"
#include "common/log/streams.h"
#include "common/revision/revision.h"
#include "config/arguments.h"
#include "config/config.h"
#include "config/drop_ins.h"
#include "replicator/upgrade/reachability.h"
#include "supervisor/node/reexec.h"
#include "supervisor/node/release_change.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/supervisor.h"

/* How long what is printed before the node runs may wait for a reader. */
#define PRINT_WAIT_S 10

static void
on_alarm(int number)
{
}

/* Then a write fails: scripts that check the configuration go on. */
static void
limit_waiting(void)
{
	struct sigaction interrupt = {.sa_handler = on_alarm};

	(void)sigaction(SIGALRM, &interrupt, NULL);
	(void)alarm(PRINT_WAIT_S);
}

static int
fail(int exit_code, const struct error *err)
{
	/* As log lines have it, where the journal takes them. */
	fprintf(
	    stderr, "%sserver: %s\n", log_is_journal() ? "<3>" : "", err->text);
	return exit_code;
}

static int
print(struct buffer *text)
{
	bool is_written = fwrite(text->data + text->start, 1, buffer_size(text),
			      stdout) == buffer_size(text) &&
	    fflush(stdout) == 0;

	buffer_deinit(text);
	return is_written ? EXIT_SUCCESS : EX_IOERR;
}

static int
run(const struct config *config, struct reexec *reexec)
{
	struct supervisor *supervisor = mem_new(sizeof(*supervisor));
	enum log_level level;
	struct error err;
	int exit_code;

	(void)alarm(0);
	/* Nothing that is started from here gains any by what it runs. */
	(void)prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L);
	CHECK(log_level_find(config_text(config, CONFIG_LOG_LEVEL), &level));
	log_open("server", level);
	if (supervisor_open(supervisor, config, reexec, &exit_code, &err) !=
	    STATUS_OK) {
		fail(exit_code, &err);
		(void)reexec_return(reexec, err.text);
	} else {
		exit_code = supervisor_run(supervisor);
	}
	supervisor_close(supervisor);
	mem_free(supervisor);
	return exit_code;
}

static enum status
name_file(void *context, const char *path, struct error *err)
{
	struct buffer *text = context;

	buffer_printf(text, "%s%s", buffer_size(text) == 0 ? "" : ", ", path);
	return STATUS_OK;
}

static int
act(const struct config *config, const struct arguments *arguments,
    struct reexec *reexec)
{
	struct buffer text = {0};
	struct error err;

	switch (arguments->action) {
	case ARGUMENTS_HELP:
		arguments_help(&text);
		return print(&text);
	case ARGUMENTS_VERSION:
		buffer_printf(&text, "kvstore %s (commit %s)\n",
		    KVSTORE_VERSION, revision_commit());
		return print(&text);
	case ARGUMENTS_PRINT_CONFIG:
		buffer_printf(&text,
		    "# The settings of a server started with these options. To "
		    "see who may connect\n"
		    "# to a running server, use kvctl status.\n");
		config_print(config, &text);
		return print(&text);
	case ARGUMENTS_CHECK_CONFIG:
		if (named_files_check(config, &err) != STATUS_OK ||
		    (reexec_is_on_trial(reexec) &&
			reachability_check(config, &err) != STATUS_OK))
			return fail(EX_CONFIG, &err);
		if (buffer_size(&reexec->changes) > 0)
			return print(&reexec->changes);
		if (arguments->config_path == NULL)
			buffer_printf(&text, "flags and environment");
		else if (drop_ins_list(arguments->config_path, name_file, &text,
			     &err) != STATUS_OK)
			return fail(EX_CONFIG, &err);
		buffer_printf(&text, ": the configuration is valid\n");
		return print(&text);
	case ARGUMENTS_RUN:
		break;
	}
	return run(config, reexec);
}

int
main(int argc, char **argv)
{
	struct arguments arguments;
	struct reexec reexec;
	struct config config;
	struct error err;
	int exit_code;

	streams_open();
	limit_waiting();
	/* Loading logs the settings that an upgrade changes. */
	log_open("server", LOG_INFO);
	reexec_open(&reexec, argc, argv);
	config_init(&config);
	exit_code = reexec_load(&reexec, &config, &arguments, &err);
	if (exit_code == EXIT_SUCCESS &&
	    release_change_check_source(&reexec, &err) != STATUS_OK)
		exit_code = EX_CONFIG;
	if (exit_code != EXIT_SUCCESS) {
		fail(exit_code, &err);
		(void)reexec_return(&reexec, err.text);
	} else {
		exit_code = act(&config, &arguments, &reexec);
	}
	config_deinit(&config);
	reexec_run(&reexec);
	reexec_close(&reexec);
	return exit_code;
}
