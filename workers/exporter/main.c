/*
 * exporter - shows how a node is: to Prometheus, to whoever watches over the
 * node, and to people.
 *
 * Job         Serves /metrics, /livez, /readyz and a status page over HTTP.
 * Peers       The supervisor over descriptor 3; nobody else: it reads what
 *             the other workers leave in shared memory.
 * Privileges  Writes nothing; the listening socket is inherited
 *             (common/worker/sandbox.h).
 * Files       RUNTIME/WORKER.metrics, RUNTIME/shard-N and DATA/shard-N/tables,
 *             to read. RUNTIME/passwords.lock, to lock, if clients log in.
 * Signals     SIGTERM asks for a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP.
 */
#include <stddef.h>

#include "frontend/core/front_port.h"
#include "workers/exporter/page_protocol.h"

int
main(void)
{
	static const struct front_role *const roles[] = {&exporter_role, NULL};

	return front_main(roles);
}
