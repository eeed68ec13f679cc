/* Replaces the functions of the C library by which a loop keeps time. */
#include "tests/support/loop/virtual_time.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "common/base/check.h"

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S UINT64_C(1000000000)

static uint64_t now_ns = 1000 * NS_PER_S;
static int timer_fd = -1;
static uint64_t deadline_ns; /* 0: the timer is not armed */

static void
expire_timer_if_due(void)
{
	static const struct itimerspec long_ago = {.it_value.tv_nsec = 1};
	struct pollfd expired = {.fd = timer_fd, .events = POLLIN};

	if (deadline_ns == 0 || deadline_ns > now_ns)
		return;
	deadline_ns = 0;
	CHECK(syscall(SYS_timerfd_settime, timer_fd, TFD_TIMER_ABSTIME,
		  &long_ago, NULL) == 0);
	CHECK(poll(&expired, 1, -1) == 1);
}

void
virtual_time_advance(uint64_t ms)
{
	now_ns += ms * NS_PER_MS;
}

int
clock_gettime(clockid_t clock, struct timespec *out)
{
	if (clock != CLOCK_BOOTTIME)
		return (int)syscall(SYS_clock_gettime, clock, out);
	out->tv_sec = (time_t)(now_ns / NS_PER_S);
	out->tv_nsec = (long)(now_ns % NS_PER_S);
	return 0;
}

int
timerfd_create(clockid_t clock, int flags)
{
	timer_fd = (int)syscall(SYS_timerfd_create, clock, flags);
	deadline_ns = 0;
	return timer_fd;
}

int
timerfd_settime(
    int fd, int flags, const struct itimerspec *value, struct itimerspec *old)
{
	CHECK(fd == timer_fd && flags == TFD_TIMER_ABSTIME && old == NULL);
	deadline_ns = (uint64_t)value->it_value.tv_sec * NS_PER_S +
	    (uint64_t)value->it_value.tv_nsec;
	return 0;
}

int
epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
	int ready;

	expire_timer_if_due();
	ready = epoll_pwait(fd, events, count, 0, NULL);
	if (ready != 0 || timeout_ms == 0)
		return ready;
	if (deadline_ns != 0)
		now_ns = deadline_ns;
	expire_timer_if_due();
	return epoll_pwait(fd, events, count, timeout_ms, NULL);
}
