/*
 * frontend - serves clients: one role per process.
 *
 * Job         The setting `role` says which: `tcp` serves the binary and the
 *             Redis protocol, `http` serves REST. Reads are answered here,
 *             from the memtables and tables of storaged; writes go to the
 *             write sink and come back with their results.
 * Peers       The supervisor over descriptor 3; the write sink (storaged) over
 *             nng; clients on the listening socket that the supervisor opened.
 * Privileges  Reads the data and the runtime directory, writes no file but
 *             that of its metrics, opens no internet socket
 *             (common/worker/sandbox.h).
 * Signals     SIGTERM asks for a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 stopped, 64 not started by a supervisor, 69 and 74
 *             failed, 75 did not finish in time, 78 wrong settings.
 */
#include <stddef.h>

#include "frontend/core/front_port.h"
#include "frontend/http/http_protocol.h"
#include "frontend/http/bridge/bridged_routes.h"
#include "frontend/http/bridge/search_routes.h"
#include "frontend/tcp_role.h"

int
main(void)
{
	static const struct front_role *const roles[] = {
	    &http_role, &tcp_role, NULL};

	http_bridged_routes = &bridged_routes;
	http_index_routes = &search_routes;
	return front_main(roles);
}
