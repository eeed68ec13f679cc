#include "common/client/dial.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/client/moment.h"

#define ADDRESSES_MAX 32
#define HEAD_START_MS 250
#define POLL_MS_MAX 60000

struct race {
	struct pollfd pending[ADDRESSES_MAX];
	size_t pending_count;
	uint64_t next_ns; /* when the next address starts */
	int error; /* of the last address that failed */
};

static void
start_address(struct race *race, const struct addrinfo *address)
{
	int fd = socket(
	    address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd >= 0 &&
	    (connect(fd, address->ai_addr, address->ai_addrlen) == 0 ||
		errno == EINPROGRESS)) {
		race->pending[race->pending_count++] =
		    (struct pollfd){.fd = fd, .events = POLLOUT};
		race->next_ns = moment_ns_after(HEAD_START_MS);
		return;
	}
	race->error = errno;
	if (fd >= 0)
		close(fd);
}

/* Returns a socket that has connected by `end_ns`, or -1. */
static int
await_winner(struct race *race, uint64_t end_ns)
{
	/* Rounded up, or the last millisecond would be spun away. */
	uint64_t left_ms = (u64_excess(end_ns, moment_ns()) + 999999) / 1000000;

	if (poll(race->pending, race->pending_count,
		(int)u64_min(left_ms, POLL_MS_MAX)) <= 0)
		return -1;
	for (size_t i = 0; i < race->pending_count; i++) {
		int fd = race->pending[i].fd;
		int error = 0;
		socklen_t size = sizeof(error);

		if (race->pending[i].revents == 0)
			continue;
		race->pending[i] = race->pending[--race->pending_count];
		if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
			error = errno;
		if (error == 0)
			return fd;
		close(fd);
		race->error = error;
		race->next_ns = 0;
		break;
	}
	return -1;
}

int
dial(const struct addrinfo *addresses, unsigned first, uint64_t deadline_ns)
{
	const struct addrinfo *order[ADDRESSES_MAX];
	struct race race = {.error = EHOSTUNREACH};
	size_t count = 0;
	size_t started = 0;
	int fd = -1;
	int one = 1;

	for (; addresses != NULL && count < ADDRESSES_MAX;
	     addresses = addresses->ai_next)
		order[count++] = addresses;
	while (fd < 0 && (started < count || race.pending_count > 0)) {
		/* Every address gets a try, however short the time is. */
		uint64_t now_ns = moment_ns();
		bool is_late = now_ns >= deadline_ns;

		if (started < count && (is_late || now_ns >= race.next_ns))
			start_address(
			    &race, order[(first + started++) % count]);
		if (race.pending_count == 0)
			continue;
		fd = await_winner(&race,
		    started < count ? u64_min(race.next_ns, deadline_ns)
				    : deadline_ns);
		if (is_late && started == count)
			break;
	}
	for (size_t i = 0; i < race.pending_count; i++)
		close(race.pending[i].fd);
	/* Requests are whole when they are sent; waiting gains nothing. */
	if (fd >= 0)
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	errno = race.pending_count > 0 ? ETIMEDOUT : race.error;
	return fd;
}
