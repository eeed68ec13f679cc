/*
 * process_rank - a process's privileges towards other processes, and its
 * restrictions, stored where it cannot undo them.
 *
 * Both are encoded in its limit on file locks (RLIMIT_LOCKS), which no kernel
 * since 2.4.25 enforces. A hard limit can be lowered but never raised, and is
 * visible to processes of the same user. A process that has lowered its rank
 * therefore keeps it, whatever code it runs. The default is the highest rank.
 */
#ifndef COMMON_OS_PROCESS_RANK_H
#define COMMON_OS_PROCESS_RANK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum process_rank {
	PROCESS_READER = 1, /* it may not even write */
	PROCESS_FRONTEND = 2, /* strangers speak to it */
	PROCESS_WORKER = 4,
	PROCESS_FREE = 5, /* an operator's or a server's */
};

/*
 * Goes down to `rank`, which is not the highest, and notes the version of
 * Landlock that it is under.
 */
void process_rank_take(enum process_rank rank, unsigned landlock_version);

/* Decodes the soft and the hard limit of a process. */
enum process_rank
process_rank_of(uint64_t soft, uint64_t hard, unsigned *landlock_version);

/* Returns the pid of a UNIX socket's peer; 0 if it is not visible here. */
pid_t process_rank_peer(int fd);

/*
 * Returns true if that process has a lower rank than this one, or has exited. A
 * process of another user, which can only be root, does not.
 */
bool process_rank_is_lower(pid_t pid);

bool process_rank_is_reader(pid_t pid);

#endif
