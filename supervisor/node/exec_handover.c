#include "supervisor/node/exec_handover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/engine/feed/feed_format.h"
#include "common/store/store_layout.h"
#include "common/worker/pop_file.h"
#include "supervisor/node/node.h"
#include "supervisor/node/reexec.h"
#include "supervisor/resources/runtime_directory.h"
#include "supervisor/workers/handover.h"

#define NAME_BYTES_MAX 64
#define LEFT_FEED "feed"
#define LEFT_FILE_COPIES "file_copies"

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

	if (!reexec_passes_connections(supervisor->reexec) ||
	    !handover_open_channel(process, &receiver))
		return;
	name_end(process, socket, file);
	reexec_leave(supervisor->reexec, socket, receiver.socket);
	reexec_leave(supervisor->reexec, file, receiver.file);
	handover_end_close(&receiver);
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

	if (!reexec_passes_connections(supervisor->reexec))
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
handover_leave_pops(struct supervisor *supervisor)
{
	char path[PATH_BYTES_MAX];
	int fd;

	if (!reexec_passes_connections(supervisor->reexec))
		return;
	path_join(
	    path, runtime_directory_path(supervisor->runtime), POP_FILE_NAME);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return;
	reexec_leave(supervisor->reexec, POP_FILE_NAME, fd);
	close(fd);
}

static void
restore_pops(const struct supervisor *supervisor)
{
	int fd = reexec_take(supervisor->reexec, POP_FILE_NAME);
	char path[PATH_BYTES_MAX];

	if (fd < 0)
		return;
	path_join(
	    path, runtime_directory_path(supervisor->runtime), POP_FILE_NAME);
	if (!copy_file(fd, path))
		(void)unlink(path);
	close(fd);
}

void
handover_leave_file_copies(struct supervisor *supervisor)
{
	struct reexec *reexec = supervisor->reexec;
	int fd;

	/* After a failed start, the previous program finds its own again. */
	if (reexec->next < 0 || reexec_is_pending(reexec))
		return;
	fd = file_copies_pack(&supervisor->file_copies);
	if (fd < 0)
		return;
	reexec_leave(reexec, LEFT_FILE_COPIES, fd);
	close(fd);
}

static void
restore_file_copies(struct supervisor *supervisor)
{
	int fd = reexec_take(supervisor->reexec, LEFT_FILE_COPIES);

	if (fd < 0)
		return;
	file_copies_unpack(&supervisor->file_copies, fd);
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
	restore_pops(supervisor);
	restore_file_copies(supervisor);
}
