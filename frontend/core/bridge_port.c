#include "frontend/core/bridge_port.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "frontend/core/session/session_requests.h"

#define SOCKET_ENDING ".bridge"

/*
 * The links that are accepted after clients have taken all their descriptors.
 * The operator's socket keeps more, so links cannot lock the operator out.
 */
#define LINKS_KEPT 4

struct bridge_port {
	struct front *front;
	int fd;
	struct listener *listener;
};

static int
connect_worker(const struct front *front, const char *role, unsigned number,
    const char *ending)
{
	char name[FRONT_WORKER_BYTES_MAX];

	snprintf(name, sizeof(name), "%s-%u", role, number);
	return front_connect(front, name, ending);
}

int
bridge_port_connect(const struct front *front, unsigned number)
{
	return connect_worker(front, "tcp", number, SOCKET_ENDING);
}

struct bridge_port *
bridge_port_open(struct front *front, const struct listener_options *options)
{
	struct listener_options own = *options;
	struct bridge_port *port;
	struct error err;
	int fd;

	if (front->role->bridge_protocol == NULL)
		return NULL;
	if (front_listen(front, SOCKET_ENDING, &fd, &err) != STATUS_OK) {
		log_event(LOG_WARN, "bridge_socket_failed", "reason=\"%s\"",
		    err.text);
		return NULL;
	}
	own.on_accept = session_accept_bridge;
	own.is_exempt = true;
	own.connections_kept = LINKS_KEPT;
	own.leave_ms = NULL;
	port = mem_new(sizeof(*port));
	port->front = front;
	port->fd = fd;
	port->listener = listener_open(front->net, fd, &own);
	return port;
}

void
bridge_port_start(struct bridge_port *port)
{
	if (port != NULL)
		listener_start(port->listener);
}

/* A worker keeps its operator's socket until it exits, and leaves the file. */
static bool
has_http_worker(const struct front *front)
{
	for (unsigned number = 0;; number++) {
		int fd = connect_worker(front, "http", number, ".sock");

		if (fd >= 0) {
			close(fd);
			return true;
		}
		/* A worker that has stopped accepting gets a full backlog. */
		if (errno != ECONNREFUSED)
			return errno == EAGAIN;
	}
}

bool
bridge_port_is_needed(const struct bridge_port *port)
{
	const struct front_stop *stop;

	if (port == NULL)
		return false;
	stop = &port->front->stop;
	return stop->is_upgrade &&
	    loop_now_ms(port->front->loop) < stop->begun_ms + stop->total_ms &&
	    has_http_worker(port->front);
}

void
bridge_port_close(struct bridge_port *port)
{
	if (port == NULL)
		return;
	listener_close(port->listener);
	close(port->fd);
	mem_free(port);
}
