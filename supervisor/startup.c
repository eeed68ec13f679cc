/*
 * supervisor: the resources that it opens before it runs workers, and releases
 * at exit.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/ipc/password_state.h"
#include "common/ipc/start_gate.h"
#include "common/ipc/supervisor_client.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/os/processors.h"
#include "common/os/usable_memory.h"
#include "common/store/password_record.h"
#include "config/config.h"
#include "supervisor/control/control_socket.h"
#include "supervisor/control/requests.h"
#include "supervisor/node/exec_handover.h"
#include "supervisor/node/reexec.h"
#include "supervisor/node/release_change.h"
#include "supervisor/plan/configuration.h"
#include "supervisor/plan/named_files.h"
#include "supervisor/resources/data_directory.h"
#include "supervisor/resources/runtime_directory.h"
#include "supervisor/resources/settings_record.h"
#include "supervisor/resources/socket_file.h"
#include "supervisor/supervisor.h"

#define RUNTIME_LOG_INTERVAL_MS 10000

static int
exit_code_of(enum status status)
{
	switch (status) {
	case STATUS_INVALID:
	case STATUS_VERSION:
		return EX_CONFIG;
	case STATUS_BUSY:
	case STATUS_UNAVAILABLE:
		return EX_UNAVAILABLE;
	case STATUS_CONFLICT:
		return EX_NOPERM;
	case STATUS_CORRUPT:
		return EX_DATAERR;
	case STATUS_NOT_FOUND:
		return EX_NOHOST;
	case STATUS_IO:
	case STATUS_NO_SPACE:
	case STATUS_UNSYNCED:
		return EX_IOERR;
	default:
		return EX_SOFTWARE;
	}
}

/*
 * Without a record, a password is not a change: the node has been upgraded, or
 * is new and may join a cluster whose password has changed since.
 */
static void
note_no_password(const struct supervisor *supervisor)
{
	bool is_restored = data_directory_is_restored(supervisor->data);
	struct error err;

	if ((is_restored || !config_has_password(supervisor->config)) &&
	    password_record_note_none(data_directory_path(supervisor->data),
		is_restored, &err) != STATUS_OK)
		log_event(LOG_WARN, "password_not_recorded", "reason=\"%s\"",
		    err.text);
}

/* The other frontends may be ready before the one that applies the password. */
static enum status
hold_logins(const struct supervisor *supervisor, struct error *err)
{
	const struct password_state state = {.holds_logins = true};
	struct file *file;

	if (!config_has_password(supervisor->config))
		return STATUS_OK;
	if (password_state_open(runtime_directory_path(supervisor->runtime),
		&state, &file, err) != STATUS_OK)
		return err->code;
	file_close(file);
	return STATUS_OK;
}

static enum status
open_directories(struct supervisor *supervisor, struct error *err)
{
	struct runtime_directory_options options = {
	    .path = config_text(supervisor->config, CONFIG_RUNTIME_DIR),
	    .systemd_path = getenv("RUNTIME_DIRECTORY"),
	    .shared_memory = "/dev/shm",
	};

	if (data_directory_open(
		config_text(supervisor->config, CONFIG_DATA_DIR),
		reexec_take(supervisor->reexec, "lock"), &supervisor->data,
		err) != STATUS_OK)
		return err->code;
	if (!cluster_is_wanted(supervisor->config) &&
	    data_directory_check_alone(supervisor->data, err) != STATUS_OK)
		return err->code;
	note_no_password(supervisor);
	options.data_path = data_directory_path(supervisor->data);
	options.store_id = data_directory_store_id(supervisor->data);
	if (data_directory_note_restore(supervisor->data, err) != STATUS_OK ||
	    runtime_directory_open(&options, &supervisor->runtime, err) !=
		STATUS_OK ||
	    data_directory_note_runtime(supervisor->data,
		runtime_directory_path(supervisor->runtime),
		err) != STATUS_OK ||
	    hold_logins(supervisor, err) != STATUS_OK ||
	    release_change_begin_trial(supervisor, err) != STATUS_OK)
		return err->code;
	settings_record_save(options.data_path, supervisor->config);
	if (reexec_needs_gate(supervisor->reexec) &&
	    strcmp(config_text(supervisor->config, CONFIG_SHARDS_ENABLED),
		"yes") == 0 &&
	    start_gate_create(
		runtime_directory_path(supervisor->runtime), err) != STATUS_OK)
		return err->code;
	if (!runtime_directory_is_tmpfs(supervisor->runtime))
		log_event(LOG_WARN, "runtime_on_disk",
		    "path=%s text=\"not on a tmpfs, so memtables cause disk "
		    "writes; mount a tmpfs on /dev/shm or set runtime_dir\"",
		    runtime_directory_path(supervisor->runtime));
	return STATUS_OK;
}

/*
 * Formats the text to type before an address to set it. A user who gave no flag
 * may be unable to add one, as with `make run`, but an environment variable can
 * precede any command.
 */
static void
write_typed(const struct config *config, enum config_key key,
    char out[SCHEMA_NAME_BYTES_MAX])
{
	char name[SCHEMA_NAME_BYTES_MAX];

	schema_environment_name(key, name);
	if (config->values[key].origin == CONFIG_FROM_FLAG)
		snprintf(
		    out, SCHEMA_NAME_BYTES_MAX, "-%s ", schema_key(key)->flag);
	else
		snprintf(out, SCHEMA_NAME_BYTES_MAX,
		    "%.*s=", SCHEMA_NAME_BYTES_MAX - 2, name);
}

static enum status
open_port(const struct config *config, enum config_key key, int fds[LISTEN_FDS],
    struct error *err)
{
	struct address address = config_address(config, key);
	char flag[SCHEMA_NAME_BYTES_MAX];
	char typed[SCHEMA_NAME_BYTES_MAX];

	snprintf(flag, sizeof(flag), "-%s", schema_key(key)->flag);
	write_typed(config, key, typed);
	return address.is_off ? STATUS_OK
			      : listen_open(&address, flag, typed, fds, err);
}

static enum status
open_socket(const struct supervisor *supervisor, int *fd, struct error *err)
{
	const struct config *config = supervisor->config;
	const char *path = config_text(config, CONFIG_TCP_SOCKET);
	const char *mode = config_text(config, CONFIG_TCP_SOCKET_MODE);

	if (strcmp(path, "off") == 0)
		return STATUS_OK;
	if (runtime_directory_holds(supervisor->runtime, path))
		return error_set(err, STATUS_INVALID,
		    "tcp.socket: %s is in the runtime directory, which is "
		    "emptied at each start; choose another directory",
		    path);
	return socket_file_listen(
	    path, (mode_t)strtoul(mode, NULL, 8), fd, err);
}

static enum status
open_listeners(struct supervisor *supervisor, struct error *err)
{
	for (enum listener i = 0; i < LISTENER_COUNT; i++) {
		int *fds = supervisor->listeners[i];
		enum status status;

		if (reexec_take_listeners(supervisor->reexec, i, fds))
			continue;
		status = i == LISTENER_SOCKET
		    ? open_socket(supervisor, &fds[0], err)
		    : open_port(supervisor->config, listener_kinds[i].address,
			  fds, err);
		if (status != STATUS_OK)
			return status;
	}
	return STATUS_OK;
}

static void
find_resources(struct supervisor *supervisor)
{
	const struct node_resources resources = memory_plan_resources(
	    supervisor->config, usable_memory_bytes(), processors_usable());
	uint64_t minimum =
	    memory_plan_make(supervisor->config, &resources).minimum_bytes;

	supervisor->resources = resources;
	if (resources.memory_bytes < minimum)
		log_event(LOG_WARN, "memory_small",
		    "limit_bytes=%" PRIu64 " minimum_bytes=%" PRIu64
		    " text=\"these settings may need more memory than the node "
		    "has; under heavy load the kernel may kill a worker\"",
		    resources.memory_bytes, minimum);
}

static enum status
open_children(struct supervisor *supervisor, struct error *err)
{
	const struct config *config = supervisor->config;
	struct restart_policy policy = {
	    .delay_ms = config_number(config, CONFIG_RESTART_DELAY),
	    .delay_ms_max = config_number(config, CONFIG_RESTART_DELAY_MAX),
	};

	find_resources(supervisor);
	supervisor->standing =
	    store_is_member(data_directory_path(supervisor->data))
	    ? PLAN_MEMBER
	    : PLAN_FORMING;
	supervisor->plan = supervisor_make_plan(supervisor);
	for (size_t i = 0; i < supervisor->plan->worker_count; i++) {
		const struct worker_plan *plan = &supervisor->plan->workers[i];
		const struct role *role = &roles[plan->role];

		if (metrics_segment_create(plan->name, role->metrics,
			&supervisor->metrics_fds[i], err) != STATUS_OK)
			return err->code;
		supervisor->process_count = ++supervisor->child_count;
		/* A missing program is reported when it is started. */
		(void)programs_find(&supervisor->programs, role->program);
		if (child_init(&supervisor->children[i], plan, &policy,
			supervisor->metrics_fds[i], err) != STATUS_OK)
			return err->code;
	}
	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];

		child->duty =
		    reexec_find_duty(supervisor->reexec, child->plan->role);
		if (roles[child->plan->role].has_listener)
			child_init_former(child,
			    &supervisor->children[supervisor->process_count++]);
	}
	return STATUS_OK;
}

static bool
has_terminal(void)
{
	int fd = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

/* From here on signals come by the descriptor alone. */
static enum status
open_signals(struct supervisor *supervisor, struct error *err)
{
	struct sigaction hangup;
	sigset_t set;

	(void)signal(SIGPIPE, SIG_IGN);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	/* A blocked one would come though nohup has it ignored. */
	CHECK(sigaction(SIGHUP, NULL, &hangup) == 0);
	if (hangup.sa_handler != SIG_IGN)
		sigaddset(&set, SIGHUP);
	supervisor->has_terminal = has_terminal();
	CHECK(sigprocmask(SIG_BLOCK, &set, NULL) == 0);
	supervisor->signal_fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	if (supervisor->signal_fd < 0)
		return error_set_errno(
		    err, errno, "create a signal descriptor");
	return STATUS_OK;
}

enum status
supervisor_open(struct supervisor *supervisor, const struct config *config,
    struct reexec *reexec, int *exit_code, struct error *err)
{
	char path[PATH_BYTES_MAX];

	*supervisor = (struct supervisor){.config = config,
	    .reexec = reexec,
	    .unapplied = reexec->unapplied,
	    .signal_fd = -1,
	    .attempt = {.client = -1},
	    .runtime_log = {.interval_ms = RUNTIME_LOG_INTERVAL_MS},
	    .notify = {.state = "", .status = "starting"},
	    .started_ms = node_now()};
	for (size_t i = 0; i < LISTENER_COUNT * LISTEN_FDS; i++)
		supervisor->listeners[i / LISTEN_FDS][i % LISTEN_FDS] = -1;
	for (size_t i = 0; i < PLAN_WORKERS_MAX; i++)
		supervisor->metrics_fds[i] = -1;
	*exit_code = EX_OSERR;
	if (log_relay_open(&supervisor->log, reexec->arguments, node_now(),
		err) != STATUS_OK)
		return err->code;
	reexec_guard(supervisor);
	umask(0027);
	supervisor_raise_limits(config);
	cluster_node_id(config, supervisor->node_id);
	/*
	 * The data directory first: once its lock is ours, no worker of an
	 * earlier server lives that could still hold a port.
	 */
	if (open_directories(supervisor, err) != STATUS_OK ||
	    open_listeners(supervisor, err) != STATUS_OK) {
		*exit_code =
		    supervisor->data == NULL && err->code == STATUS_UNAVAILABLE
		    ? EX_CANTCREAT
		    : exit_code_of(err->code);
		return err->code;
	}
	if (reexec_open_programs(reexec, &supervisor->programs, err) !=
		STATUS_OK ||
	    open_children(supervisor, err) != STATUS_OK ||
	    open_signals(supervisor, err) != STATUS_OK)
		return err->code;
	handover_take_left(supervisor);
	supervisor->password_mark = named_files_password_mark(config);
	path_join(path, runtime_directory_path(supervisor->runtime),
	    SUPERVISOR_SOCKET_NAME);
	return control_socket_open(
	    path, requests_answer, supervisor, &supervisor->control, err);
}

/* An early failure may leave child processes that were never reaped. */
static void
reap_all(struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->process_count; i++) {
		struct child *child = &supervisor->children[i];
		int status;

		if (!child_is_running(child))
			continue;
		child_stop(child, false, node_now(), node_now());
		child_kill(child);
		if (waitpid(child->pid, &status, 0) == child->pid)
			(void)child_on_exit(child, status, node_now());
	}
}

void
supervisor_close(struct supervisor *supervisor)
{
	reap_all(supervisor);
	reexec_leave_answer(supervisor);
	release_change_confirm_target(supervisor);
	handover_leave_feed(supervisor);
	handover_leave_pops(supervisor);
	handover_leave_file_copies(supervisor);
	file_copies_deinit(&supervisor->file_copies);
	if (supervisor->runtime != NULL &&
	    start_gate_is_closed(runtime_directory_path(supervisor->runtime)))
		reexec_leave_closed_gate(supervisor->reexec);
	for (size_t i = 0; i < supervisor->process_count; i++)
		child_deinit(&supervisor->children[i]);
	for (size_t i = 0; i < PLAN_WORKERS_MAX; i++) {
		if (supervisor->metrics_fds[i] >= 0)
			close(supervisor->metrics_fds[i]);
	}
	/* After an exec, the next program keeps using the socket. */
	if (supervisor->reexec->next < 0)
		socket_file_remove(supervisor->listeners[LISTENER_SOCKET][0]);
	for (size_t i = 0; i < LISTENER_COUNT; i++)
		listen_close(supervisor->listeners[i]);
	if (supervisor->signal_fd >= 0)
		close(supervisor->signal_fd);
	control_socket_close(supervisor->control);
	plan_close(supervisor->plan);
	attempt_deinit(&supervisor->attempt);
	configuration_close(supervisor->reloaded);
	runtime_directory_close(supervisor->runtime);
	data_directory_close(supervisor->data);
	programs_close(&supervisor->programs);
	log_relay_close(&supervisor->log, supervisor->reexec->next >= 0);
}
