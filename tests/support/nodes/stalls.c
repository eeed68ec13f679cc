/*
 * stalls - imitates a busy machine without using the CPU: a thread sometimes
 * sleeps after a system call, as if it had been preempted there. This exposes
 * tests that depend on which process runs first.
 *
 * It is preloaded into a test and all of its processes (LD_PRELOAD), and
 * affects the programs that STALL names, separated by commas. A thread sleeps
 * for a limited share of its lifetime, so a busy thread stalls at few of its
 * calls, and an idle one at many.
 */
#include <dlfcn.h>
#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)
#define STALL_NS INT64_C(50000000)
#define CREDIT_MAX_NS (12 * STALL_NS)
/* A thread earns 1 ns of sleep in this many ns. */
#define CREDIT_DIVISOR 5

static bool is_stalled_program;

static _Thread_local struct {
	uint64_t random;
	int64_t credit_ns;
	int64_t credited_at_ns;
} thread __attribute__((tls_model("initial-exec")));

static void __attribute__((constructor)) prepare(void)
{
	const char *names = getenv("STALL");

	is_stalled_program = names != NULL &&
	    strstr(names, program_invocation_short_name) != NULL;
}

/* Mixes in the time, so that a forked child does not repeat its parent. */
static int64_t
draw(int64_t now_ns, int64_t limit)
{
	thread.random =
	    (thread.random + (uint64_t)now_ns) * UINT64_C(6364136223846793005);
	return (int64_t)(thread.random >> 24) % limit;
}

static void
maybe_stall(void)
{
	int saved_errno = errno;
	struct timespec time;
	int64_t now_ns;

	(void)clock_gettime(CLOCK_MONOTONIC, &time);
	now_ns = time.tv_sec * NS_PER_S + time.tv_nsec;
	thread.credit_ns += (now_ns - thread.credited_at_ns) / CREDIT_DIVISOR;
	thread.credited_at_ns = now_ns;
	if (thread.credit_ns > CREDIT_MAX_NS)
		thread.credit_ns = CREDIT_MAX_NS;
	/* At most every second call, and fewer as the credit runs out. */
	if (draw(now_ns, 2 * CREDIT_MAX_NS) + STALL_NS < thread.credit_ns) {
		thread.credit_ns -= STALL_NS;
		(void)nanosleep(&(struct timespec){.tv_nsec = STALL_NS}, NULL);
	}
	errno = saved_errno;
}

#define STALL_AFTER(type, name, parameters, arguments)                      \
	type name parameters                                                \
	{                                                                   \
		static __typeof__(name) *real;                              \
		type result;                                                \
                                                                            \
		if (real == NULL)                                           \
			real = (__typeof__(name) *)dlsym(RTLD_NEXT, #name); \
		result = real arguments;                                    \
		if (is_stalled_program)                                     \
			maybe_stall();                                      \
		return result;                                              \
	}

STALL_AFTER(
    ssize_t, write, (int fd, const void *data, size_t size), (fd, data, size))
STALL_AFTER(ssize_t, send, (int fd, const void *data, size_t size, int flags),
    (fd, data, size, flags))
STALL_AFTER(ssize_t, sendmsg, (int fd, const struct msghdr *message, int flags),
    (fd, message, flags))
STALL_AFTER(int, epoll_wait,
    (int fd, struct epoll_event *events, int count, int timeout_ms),
    (fd, events, count, timeout_ms))
STALL_AFTER(int, fdatasync, (int fd), (fd))
STALL_AFTER(int, fsync, (int fd), (fd))
STALL_AFTER(int, rename, (const char *from, const char *to), (from, to))
STALL_AFTER(int, unlink, (const char *path), (path))
STALL_AFTER(int, poll, (struct pollfd * fds, nfds_t count, int timeout_ms),
    (fds, count, timeout_ms))
