#include "kvctl/cli/descendants.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/backoff.h"
#include "common/base/mem.h"
#include "common/os/sleep.h"
#include "common/os/small_file.h"
#include "kvctl/cli/kvctl.h"

/* Between two rounds of SIGKILL. */
#define PAUSE_MS_MIN 2
#define PAUSE_MS_MAX 1000

struct process {
	pid_t pid;
	pid_t parent;
};

/* Returns the parent of the process /proc/NAME, or 0 if it has exited. */
static pid_t
read_parent(const char *name)
{
	char directory[64];
	char stat[256];
	const char *name_end;

	snprintf(directory, sizeof(directory), "/proc/%.32s", name);
	small_file_text(directory, "stat", stat, sizeof(stat));
	/* "PID (NAME) STATE PARENT", where NAME may contain any byte. */
	name_end = strrchr(stat, ')');
	if (name_end == NULL || strlen(name_end) < sizeof(") S "))
		return 0;
	return (pid_t)strtol(name_end + strlen(") S "), NULL, 10);
}

/* The /proc of another PID namespace would name unrelated processes. */
static bool
is_own_proc(void)
{
	char self[32] = "";

	return readlink("/proc/self", self, sizeof(self) - 1) > 0 &&
	    strtol(self, NULL, 10) == getpid();
}

static size_t
list_processes(struct process **out)
{
	DIR *proc = is_own_proc() ? opendir("/proc") : NULL;
	const struct dirent *entry;
	size_t capacity = 0;
	size_t count = 0;

	*out = NULL;
	if (proc == NULL)
		return 0;
	while ((entry = readdir(proc)) != NULL) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid <= 0)
			continue;
		if (count == capacity) {
			capacity = 2 * capacity + 256;
			*out = mem_resize(*out, capacity * sizeof(**out));
		}
		(*out)[count++] =
		    (struct process){pid, read_parent(entry->d_name)};
	}
	closedir(proc);
	return count;
}

pid_t
descendants_signal(int number)
{
	struct process *all;
	size_t count = list_processes(&all);
	size_t found = 0;
	pid_t refused = 0;

	/* A breadth-first search, whose queue is the front of the array. */
	for (size_t visited = 0; visited <= found; visited++) {
		pid_t parent = visited == 0 ? getpid() : all[visited - 1].pid;

		for (size_t i = found; i < count; i++) {
			struct process child = all[i];

			if (child.parent != parent)
				continue;
			all[i] = all[found];
			all[found++] = child;
			if (kill(child.pid, number) != 0 && errno == EPERM)
				refused = child.pid;
		}
	}
	mem_free(all);
	return refused;
}

bool
descendants_kill(void)
{
	bool has_killed_all = true;
	uint64_t pause_ms = 0;
	pid_t reaped;

	/* A process may have forked after the list was read. */
	do {
		pid_t refused = descendants_signal(SIGKILL);

		pause_ms = backoff_next(pause_ms, PAUSE_MS_MIN, PAUSE_MS_MAX);
		sleep_ms(pause_ms);
		while ((reaped = waitpid(-1, NULL, WNOHANG)) > 0)
			continue;
		if (refused != 0 && reaped == 0 && has_killed_all) {
			has_killed_all = false;
			kvctl_warn("cannot stop process %d, which belongs to "
				   "another user; waiting for it to exit",
			    (int)refused);
		}
	} while (reaped == 0);
	return has_killed_all;
}
