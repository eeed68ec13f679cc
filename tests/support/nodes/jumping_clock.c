/*
 * jumping_clock - clocks that a test moves, in programs that know nothing of
 * it: loaded before the C library (LD_PRELOAD).
 *
 * The file that JUMPING_CLOCK names holds a struct offsets, and may be written
 * at any time. Processes that die share no lock with others, so none can keep
 * it. After it has advanced the monotonic clock, the test sends SIGURG, which
 * wakes the event loops.
 *
 * It also stretches the fixed timeouts of common/base/failure_timeout.h.
 * /dev/zero as the file gives a program only that.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "common/base/failure_timeout.h"

/* As timeouts.py stretches the write timeout, so that their order holds. */
#define STRETCH 48

/* A process creates its loops before it accepts connections. */
#define TIMER_FDS_MAX 1024

/* By how much the clocks are ahead, in this machine's byte order. */
struct offsets {
	_Atomic int64_t wall_s;
	_Atomic int64_t monotonic_s; /* CLOCK_BOOTTIME, as common/os/clock.c */
	/* The test's waits for each kind of timeout. Any ends the stretch. */
	_Atomic int64_t wait_counts[SILENCE_KINDS];
};

static int (*real_gettime)(clockid_t clock, struct timespec *time);
static const struct offsets *offsets;
static atomic_bool is_timer[TIMER_FDS_MAX];

static int
set_timer(int fd, int flags, const struct itimerspec *spec)
{
	return (int)syscall(SYS_timerfd_settime, fd, flags, spec, NULL);
}

/* A loop whose timer fires early sets it again, by the new offset. */
static void
fire_timers(int number)
{
	const struct itimerspec now = {.it_value.tv_nsec = 1};
	int saved_errno = errno;

	for (int fd = 0; fd < TIMER_FDS_MAX; fd++)
		if (is_timer[fd])
			(void)set_timer(fd, 0, &now);
	errno = saved_errno;
}

static void __attribute__((constructor)) prepare(void)
{
	const struct sigaction wake = {
	    .sa_handler = fire_timers, .sa_flags = SA_RESTART};
	const char *path = getenv("JUMPING_CLOCK");
	int fd = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
	void *page = fd < 0
	    ? MAP_FAILED
	    : mmap(NULL, sizeof(*offsets), PROT_READ, MAP_SHARED, fd, 0);

	if (page == MAP_FAILED || sigaction(SIGURG, &wake, NULL) != 0) {
		perror("JUMPING_CLOCK");
		abort();
	}
	close(fd);
	real_gettime = (int (*)(clockid_t, struct timespec *))dlsym(
	    RTLD_NEXT, "clock_gettime");
	offsets = page;
}

unsigned
failure_timeout_hook(enum silence kind)
{
	return offsets->wait_counts[kind] > 0 ? 1 : STRETCH;
}

int
clock_gettime(clockid_t clock, struct timespec *time)
{
	/* Other libraries may ask before this one is prepared. */
	int result = real_gettime == NULL
	    ? (int)syscall(SYS_clock_gettime, clock, time)
	    : real_gettime(clock, time);

	if (result != 0 || offsets == NULL)
		return result;
	if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
		time->tv_sec += offsets->wall_s;
	else if (clock == CLOCK_BOOTTIME)
		time->tv_sec += offsets->monotonic_s;
	return 0;
}

/* For common/loop, which sets absolute deadlines and ignores the old one. */
int
timerfd_settime(
    int fd, int flags, const struct itimerspec *spec, struct itimerspec *old)
{
	struct itimerspec shifted = *spec;
	int64_t ahead_s;
	int result;

	if (flags != TFD_TIMER_ABSTIME || old != NULL || fd >= TIMER_FDS_MAX)
		abort();
	is_timer[fd] = true;
	do {
		ahead_s = offsets->monotonic_s;
		shifted.it_value = spec->it_value;
		shifted.it_value.tv_sec -= ahead_s;
		if (shifted.it_value.tv_sec <= 0)
			shifted.it_value = (struct timespec){.tv_nsec = 1};
		result = set_timer(fd, flags, &shifted);
	} while (ahead_s != offsets->monotonic_s);
	return result;
}
