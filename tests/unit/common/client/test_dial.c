#include "common/client/dial.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/client/moment.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 60000

enum behavior {
	ANSWERS,
	REFUSES,
	DROPS
};

/* An address on loopback. */
struct place {
	struct sockaddr_in address;
	struct addrinfo info;
	int fd;
	int filler_fd; /* fills the backlog, so that further SYNs are dropped */
};

static void
open_place(struct place *place, enum behavior behavior, struct place *next)
{
	struct sockaddr *address = (struct sockaddr *)&place->address;
	socklen_t size = sizeof(place->address);

	*place = (struct place){.address = {.sin_family = AF_INET,
				    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)},
	    .info = {.ai_family = AF_INET,
		.ai_addr = address,
		.ai_addrlen = size,
		.ai_next = next != NULL ? &next->info : NULL},
	    .fd = socket(AF_INET, SOCK_STREAM, 0),
	    .filler_fd = socket(AF_INET, SOCK_STREAM, 0)};
	CHECK(bind(place->fd, address, size) == 0);
	CHECK(getsockname(place->fd, address, &size) == 0);
	if (behavior != REFUSES)
		CHECK(listen(place->fd, behavior == DROPS ? 0 : 8) == 0);
	if (behavior == DROPS) {
		struct pollfd queued = {.fd = place->fd, .events = POLLIN};

		CHECK(connect(place->filler_fd, address, size) == 0);
		CHECK(poll(&queued, 1, PATIENCE_MS) == 1);
	}
}

static void
close_place(const struct place *place)
{
	close(place->fd);
	close(place->filler_fd);
}

static bool
reaches(const struct place *list, unsigned first, const struct place *expected)
{
	uint64_t deadline_ns = moment_ns_after(PATIENCE_MS);
	int fd = dial(&list->info, first, deadline_ns);
	struct sockaddr_in peer = {0};
	socklen_t size = sizeof(peer);

	if (fd < 0)
		return false;
	CHECK(getpeername(fd, (struct sockaddr *)&peer, &size) == 0);
	close(fd);
	return peer.sin_port == expected->address.sin_port &&
	    moment_ns() < deadline_ns;
}

static void
a_dead_address_leaves_time_for_the_next(void)
{
	struct place places[3];

	open_place(&places[2], ANSWERS, NULL);
	open_place(&places[1], REFUSES, &places[2]);
	open_place(&places[0], DROPS, &places[1]);
	CU_ASSERT(reaches(places, 0, &places[2]));
	for (size_t i = 0; i < 3; i++)
		close_place(&places[i]);
}

static void
the_caller_chooses_the_first_address(void)
{
	struct place places[2];

	open_place(&places[1], ANSWERS, NULL);
	open_place(&places[0], ANSWERS, &places[1]);
	for (unsigned first = 0; first < 3; first++)
		CU_ASSERT(reaches(places, first, &places[first % 2]));
	close_place(&places[0]);
	close_place(&places[1]);
}

static void
a_failure_has_its_cause(void)
{
	struct place place;

	open_place(&place, REFUSES, NULL);
	CU_ASSERT(dial(&place.info, 0, moment_ns_after(PATIENCE_MS)) < 0 &&
	    errno == ECONNREFUSED);
	close_place(&place);
	open_place(&place, DROPS, NULL);
	CU_ASSERT(dial(&place.info, 0, moment_ns_after(10)) < 0 &&
	    errno == ETIMEDOUT);
	close_place(&place);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_dead_address_leaves_time_for_the_next),
	    SUITE_CASE(the_caller_chooses_the_first_address),
	    SUITE_CASE(a_failure_has_its_cause),
	};

	return suite_run("dial", cases, SUITE_COUNT(cases), argc, argv);
}
