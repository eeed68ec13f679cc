/*
 * sync_points - the hook of common/base/sync_point.h, which is preloaded into
 * the processes of a node (LD_PRELOAD).
 *
 * The file that SYNC_POINTS names holds the rules of sync_points.py. It is
 * mapped before a worker enters its sandbox, where the hook only has to sleep.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "common/base/sync_point.h"

#define RULES_MAX 64
#define POLL_NS 1000000

enum action {
	ACTION_NONE,
	ACTION_HOLD,
	ACTION_SKIP,
};

/* The test sets the action last, and never reuses a rule. */
struct rule {
	char name[32];
	int32_t pid; /* 0: any process */
	_Atomic uint32_t action;
	_Atomic uint32_t arrival_count;
	_Atomic uint32_t release_count;
};

static struct rule *rules;

static void __attribute__((constructor)) prepare(void)
{
	const char *path = getenv("SYNC_POINTS");
	int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);

	rules = fd < 0 ? MAP_FAILED
		       : mmap(NULL, RULES_MAX * sizeof(*rules),
			     PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (rules == MAP_FAILED) {
		perror("SYNC_POINTS");
		abort();
	}
	close(fd);
}

static void
hold(struct rule *rule)
{
	uint32_t arrival = ++rule->arrival_count;
	int saved_errno = errno;

	while (rule->action == ACTION_HOLD && rule->release_count < arrival)
		(void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
	errno = saved_errno;
}

bool
sync_point_hook(const char *name)
{
	for (struct rule *rule = rules; rule < rules + RULES_MAX; rule++) {
		uint32_t action = rule->action;

		if (action == ACTION_NONE || strcmp(rule->name, name) != 0 ||
		    (rule->pid != 0 && rule->pid != getpid()))
			continue;
		if (action == ACTION_SKIP)
			return true;
		hold(rule);
	}
	return false;
}
