#include "replicator/transport/dialer.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "replicator/transport/lookup.h"

/* A connection that takes longer to be made is given up. */
#define DIAL_MS 1000

struct dialer {
	struct loop *loop;
	dialer_handler *on_done;
	void *context;
	struct lookup *lookup;
	int fd; /* -1: none is being connected */
	struct loop_watch *watch; /* of the fd */
	struct loop_timer *timeout;
	unsigned attempt_count;
};

/* Returns the socket that was being connected, or -1. */
static int
take_socket(struct dialer *dialer)
{
	int fd = dialer->fd;

	loop_timer_stop(dialer->timeout);
	loop_watch_close(dialer->watch);
	dialer->watch = NULL;
	dialer->fd = -1;
	return fd;
}

void
dialer_cancel(struct dialer *dialer)
{
	int fd = take_socket(dialer);

	if (fd >= 0)
		close(fd);
	lookup_cancel(dialer->lookup);
}

static void
fail(struct dialer *dialer, const char *failure)
{
	dialer_cancel(dialer);
	dialer->on_done(dialer->context, -1, failure);
}

static void
on_timeout(void *context)
{
	fail(context, strerror(ETIMEDOUT));
}

static void
on_writable(void *context, unsigned ready)
{
	struct dialer *dialer = context;
	int errnum = 0;
	socklen_t size = sizeof(errnum);

	CHECK(
	    getsockopt(dialer->fd, SOL_SOCKET, SO_ERROR, &errnum, &size) == 0);
	if (errnum != 0)
		fail(dialer, strerror(errnum));
	else
		dialer->on_done(dialer->context, take_socket(dialer), NULL);
}

/* A host may have several addresses: each attempt takes the next. */
static const struct addrinfo *
choose_address(struct dialer *dialer, const struct addrinfo *found)
{
	unsigned count = 1;

	for (const struct addrinfo *a = found->ai_next; a != NULL;
	     a = a->ai_next)
		count++;
	for (unsigned i = dialer->attempt_count++ % count; i > 0; i--)
		found = found->ai_next;
	return found;
}

static void
on_found(void *context, const struct addrinfo *found, const char *failure)
{
	struct dialer *dialer = context;
	const struct addrinfo *address;
	int yes = 1;

	if (found == NULL) {
		fail(dialer, failure);
		return;
	}
	address = choose_address(dialer, found);
	dialer->fd = socket(
	    address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (dialer->fd < 0 ||
	    setsockopt(
		dialer->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) != 0 ||
	    (connect(dialer->fd, address->ai_addr, address->ai_addrlen) != 0 &&
		errno != EINPROGRESS)) {
		fail(dialer, strerror(errno));
		return;
	}
	dialer->watch =
	    loop_watch_create(dialer->loop, dialer->fd, on_writable, dialer);
	loop_watch_set(dialer->watch, LOOP_WRITE);
	loop_timer_start(dialer->timeout, DIAL_MS);
}

struct dialer *
dialer_create(struct loop *loop, dialer_handler *on_done, void *context)
{
	struct dialer *dialer = mem_new(sizeof(*dialer));

	*dialer = (struct dialer){.loop = loop,
	    .on_done = on_done,
	    .context = context,
	    .lookup = lookup_create(loop, on_found, dialer),
	    .fd = -1,
	    .timeout = loop_timer_create(loop, on_timeout, dialer)};
	return dialer;
}

void
dialer_close(struct dialer *dialer)
{
	dialer_cancel(dialer);
	lookup_close(dialer->lookup);
	loop_timer_close(dialer->timeout);
	mem_free(dialer);
}

void
dialer_start(struct dialer *dialer, const struct endpoint *endpoint)
{
	lookup_start(dialer->lookup, endpoint);
}
