#include "tests/support/nodes/worker_process.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/version.h"
#include "common/codec/checksum.h"
#include "common/worker/control_message.h"
#include "common/worker/settings.h"
#include "tests/support/disk/last_call.h"
#include "tests/support/suite.h"

/* In the child: only descriptors 0 to 3 go on, and the listener. */
static void
become(const struct worker_process *process, const char *program, int control)
{
	int listener = process->listener;
	char folder[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	const char *build = getenv("KVSTORE_BUILD");
	/* Out of the way of those two places, where either may be now. */
	int high_control = fcntl(control, F_DUPFD_CLOEXEC, 100);
	int high_listener =
	    listener == 0 ? 0 : fcntl(listener, F_DUPFD_CLOEXEC, 100);

	path_join(folder, build == NULL ? "build/release" : build,
	    process->last_call == NULL ? "bin" : LAST_CALL_PROGRAMS);
	path_join(path, folder, program);
	if (listener != 0 &&
	    dup2(high_listener, WORKER_LISTENER_FD) != WORKER_LISTENER_FD)
		_exit(127);
	if (process->last_call != NULL &&
	    setenv(LAST_CALL_VARIABLE, process->last_call, 1) != 0)
		_exit(127);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
	    dup2(high_control, CONTROL_FD) == CONTROL_FD)
		execl(path, program, (char *)NULL);
	_exit(127);
}

void
worker_process_start(struct worker_process *process, const char *program,
    struct buffer *settings)
{
	struct error err;
	int ends[2];

	settings_add(settings, DERIVED_SERVER_VERSION, KVSTORE_VERSION);
	settings_add(settings, DERIVED_NAME, "%s", program);
	settings_add(settings, CONFIG_LOG_LEVEL, "error");
	settings_add(settings, DERIVED_HEARTBEAT_MS, "5000");
	settings_add(settings, DERIVED_STOP_MS, "5000");
	CHECK(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0);
	process->pid = fork();
	CHECK(process->pid >= 0);
	if (process->pid == 0)
		become(process, program, ends[1]);
	close(ends[1]);
	process->control = ends[0];
	ASSERT_OK(control_message_send(process->control, CONTROL_SETTINGS,
		      buffer_slice(settings), &err),
	    &err);
}

/* What it says besides is passed over. */
static void
await(struct worker_process *process, enum control_type type,
    struct buffer *content)
{
	struct control_message message;
	struct buffer bytes = {0};
	struct error err;

	do {
		ASSERT_OK(control_message_receive(
			      process->control, &bytes, &message, &err),
		    &err);
	} while (message.type != type);
	buffer_clear(content, SIZE_MAX);
	buffer_append_slice(content, message.payload);
	buffer_deinit(&bytes);
}

static int
end(struct worker_process *process)
{
	int result;

	CHECK(waitpid(process->pid, &result, 0) == process->pid);
	close(process->control);
	*process = (struct worker_process){.last_call = process->last_call};
	return result;
}

void
worker_process_await_ready(struct worker_process *process)
{
	struct buffer nothing = {0};

	await(process, CONTROL_READY, &nothing);
	buffer_deinit(&nothing);
}

bool
worker_process_has_died(struct worker_process *process)
{
	siginfo_t info = {0};

	if (process->pid == 0 ||
	    waitid(P_PID, (id_t)process->pid, &info,
		WEXITED | WNOHANG | WNOWAIT) != 0 ||
	    info.si_pid == 0)
		return false;
	CU_ASSERT_EQUAL_FATAL(end(process), SIGKILL);
	return true;
}

void
worker_process_status(struct worker_process *process, struct buffer *json)
{
	struct error err;

	ASSERT_OK(control_message_send(
		      process->control, CONTROL_STATUS, SLICE_EMPTY, &err),
	    &err);
	await(process, CONTROL_STATUS_REPLY, json);
}

void
worker_process_kill(struct worker_process *process)
{
	if (process->pid == 0)
		return;
	CHECK(kill(process->pid, SIGKILL) == 0);
	/* Any other status means that it had exited by itself. */
	CU_ASSERT_EQUAL(end(process), SIGKILL);
}

void
worker_process_stop(struct worker_process *process)
{
	struct error err;

	if (process->pid == 0)
		return;
	ASSERT_OK(control_message_send(
		      process->control, CONTROL_STOP, SLICE_EMPTY, &err),
	    &err);
	CU_ASSERT_EQUAL(end(process), 0);
}

void
worker_settings_storaged(struct buffer *settings,
    const struct store_folders *folders, const char *sink, bool is_replicated)
{
	settings_add(settings, CONFIG_DATA_DIR, "%s", folders->data);
	settings_add(settings, CONFIG_RUNTIME_DIR, "%s", folders->runtime);
	/* No two replicas have the same. */
	settings_add(settings, DERIVED_STORE_ID, "07%014llx0000000000000000",
	    is_replicated
		? (unsigned long long)hash64(slice_of_string(folders->data)) >>
		    8
		: 0);
	settings_add(settings, DERIVED_SINK, "%s", sink);
	settings_add(settings, CONFIG_MAX_MEM_SIZE, "131072");
	settings_add(settings, CONFIG_CACHE_SIZE, "1000000");
	settings_add(settings, CONFIG_JOURNAL_SYNC, "always");
	settings_add(settings, CONFIG_JOURNAL_SYNC_INTERVAL, "1000");
	settings_add(settings, CONFIG_JOURNAL_SEGMENT_SIZE, "65536");
	settings_add(settings, CONFIG_COMPRESSION, "lz4");
	settings_add(settings, CONFIG_SCRUB_RATE, "0");
	settings_add(settings, CONFIG_SCRUB_INTERVAL, "0");
	settings_add(settings, CONFIG_WATCH_HISTORY, "1048576");
	settings_add(settings, DERIVED_SIZE_LIMITS, "%s", "");
	settings_add(settings, CONFIG_DATABASES, "255");
	settings_add(settings, CONFIG_DISK_HARD_LIMIT, "1");
	settings_add(settings, CONFIG_DISK_RESERVE, "1");
	if (is_replicated)
		settings_add(settings, DERIVED_REPLICATED, "1");
}
