#include "common/os/process_rank.h"

#include <errno.h>
#include <stddef.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"

/* The hard limit says the rank, the soft one the version. */
#define RANK_STEP 500u

void
process_rank_take(enum process_rank rank, unsigned landlock_version)
{
	struct rlimit limit;

	CHECK(rank < PROCESS_FREE);
	if (getrlimit(RLIMIT_LOCKS, &limit) != 0)
		return;
	limit.rlim_max = u64_min(limit.rlim_max, rank * RANK_STEP);
	limit.rlim_cur = u64_min(landlock_version, limit.rlim_max);
	(void)setrlimit(RLIMIT_LOCKS, &limit);
}

enum process_rank
process_rank_of(uint64_t soft, uint64_t hard, unsigned *landlock_version)
{
	*landlock_version = 0;
	if (hard > PROCESS_WORKER * RANK_STEP)
		return PROCESS_FREE;
	*landlock_version = (unsigned)soft;
	if (hard <= PROCESS_READER * RANK_STEP)
		return PROCESS_READER;
	return hard > PROCESS_FRONTEND * RANK_STEP ? PROCESS_WORKER
						   : PROCESS_FRONTEND;
}

pid_t
process_rank_peer(int fd)
{
	struct ucred peer = {0};
	socklen_t size = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0
	    ? peer.pid
	    : 0;
}

bool
process_rank_is_lower(pid_t pid)
{
	struct rlimit ours;
	struct rlimit theirs;

	/* A process outside our PID namespace has pid 0. */
	if (pid == 0 || getrlimit(RLIMIT_LOCKS, &ours) != 0)
		return false;
	if (prlimit(pid, RLIMIT_LOCKS, NULL, &theirs) != 0)
		return errno == ESRCH;
	return theirs.rlim_max < ours.rlim_max;
}

bool
process_rank_is_reader(pid_t pid)
{
	struct rlimit theirs;

	if (prlimit(pid, RLIMIT_LOCKS, NULL, &theirs) != 0)
		return errno == ESRCH;
	return theirs.rlim_max <= PROCESS_READER * RANK_STEP &&
	    process_rank_is_lower(pid);
}
