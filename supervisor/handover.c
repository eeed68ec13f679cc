#include "supervisor/handover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/feed/feed_format.h"
#include "common/store/store_layout.h"
#include "common/worker/control_message.h"
#include "supervisor/node.h"
#include "supervisor/reexec.h"
#include "supervisor/runtime_directory.h"

#define NAME_BYTES_MAX 64
#define LEFT_FEED "feed"

/* The replicator's connections carry the frontends' published messages. */
static bool
has_connections(const struct child *process)
{
	enum worker_role role = process->plan->role;

	return process->state == CHILD_READY && !process->awaits_handover &&
	    (role == WORKER_HTTP || role == WORKER_TCP ||
		role == WORKER_REPLICATOR);
}

bool
handover_is_expected(const struct child *child)
{
	return child->incoming.is_open ||
	    (child->former != NULL && has_connections(child->former));
}

/* Returns false if the process has nothing to pass, or no channel. */
static bool
open_channel(struct child *process, struct handover_end *receiver)
{
	struct error err;

	if (!has_connections(process))
		return false;
	if (handover_channel_open(&process->outgoing, receiver, &err) ==
	    STATUS_OK)
		return true;
	log_event(LOG_WARN, "handover_failed", "worker=%s reason=\"%s\"",
	    process->plan->name, err.text);
	return false;
}

void
handover_from_former(struct child *child)
{
	if (child->awaits_handover)
		(void)open_channel(child->former, &child->incoming);
}

void
handover_to_next_start(struct child *child)
{
	(void)open_channel(child, &child->incoming);
}

static void
name_end(const struct child *child, char socket[NAME_BYTES_MAX],
    char file[NAME_BYTES_MAX])
{
	snprintf(socket, NAME_BYTES_MAX, "handover.%s", child->plan->name);
	snprintf(file, NAME_BYTES_MAX, "state.%s", child->plan->name);
}

void
handover_to_next_program(struct supervisor *supervisor, struct child *process)
{
	struct handover_end receiver;
	char socket[NAME_BYTES_MAX];
	char file[NAME_BYTES_MAX];

	if (!handover_spans_exec(supervisor) ||
	    !open_channel(process, &receiver))
		return;
	name_end(process, socket, file);
	reexec_leave(supervisor->reexec, socket, receiver.socket);
	reexec_leave(supervisor->reexec, file, receiver.file);
	handover_end_close(&receiver);
}

void
handover_begin_adoption(struct child *child)
{
	const struct control_fds fds = control_fds_of_end(&child->incoming);
	struct error ignored;

	if (!child->awaits_handover || child->state != CHILD_READY)
		return;
	child->awaits_handover = false;
	/* Without this message the process would never serve. */
	if (control_message_send_fds(child->control_fd, CONTROL_ADOPT,
		SLICE_EMPTY, &fds, &ignored) != STATUS_OK)
		child_kill(child);
	handover_end_close(&child->incoming);
}

bool
handover_spans_exec(const struct supervisor *supervisor)
{
	const struct reexec *reexec = supervisor->reexec;

	/* After a failed start, the previous program's channels are unread. */
	return reexec->next >= 0 && !reexec_is_pending(reexec) &&
	    !reexec->is_rollback;
}

static void
find_feed(const struct supervisor *supervisor, char directory[PATH_BYTES_MAX],
    char path[PATH_BYTES_MAX])
{
	path_join(directory, runtime_directory_path(supervisor->runtime),
	    STORE_ONLY_SHARD_NAME);
	path_join(path, directory, FEED_FILE_NAME);
}

void
handover_leave_feed(struct supervisor *supervisor)
{
	char directory[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];
	struct stat info;
	int fd;

	if (!handover_spans_exec(supervisor))
		return;
	find_feed(supervisor, directory, path);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return;
	/* The ring has memory only while it has readers. */
	if (fstat(fd, &info) == 0 && S_ISREG(info.st_mode) &&
	    info.st_blocks * 512 >= info.st_size)
		reexec_leave(supervisor->reexec, LEFT_FEED, fd);
	close(fd);
}

static bool
copy_file(int from, const char *path)
{
	int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
	off_t offset = 0;
	ssize_t copied;

	if (to < 0)
		return false;
	do
		copied = sendfile(to, from, &offset, 1u << 30);
	while (copied > 0);
	close(to);
	return copied == 0;
}

/* An unlinked file cannot get a name again, so it is copied. */
static void
restore_feed(const struct supervisor *supervisor)
{
	int fd = reexec_take(supervisor->reexec, LEFT_FEED);
	char directory[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	if (fd < 0)
		return;
	find_feed(supervisor, directory, path);
	if (mkdir(directory, 0750) != 0 || !copy_file(fd, path)) {
		log_event(LOG_WARN, "feed_not_restored", "reason=\"%s\"",
		    strerror(errno));
		(void)unlink(path);
	}
	close(fd);
}

void
handover_take_left(struct supervisor *supervisor)
{
	for (size_t i = 0; i < supervisor->child_count; i++) {
		struct child *child = &supervisor->children[i];
		struct handover_end *end = &child->incoming;
		char socket[NAME_BYTES_MAX];
		char file[NAME_BYTES_MAX];

		name_end(child, socket, file);
		end->socket = reexec_take(supervisor->reexec, socket);
		end->file = reexec_take(supervisor->reexec, file);
		end->is_open = end->socket >= 0 && end->file >= 0;
	}
	restore_feed(supervisor);
}
