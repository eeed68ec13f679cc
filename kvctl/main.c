/*
 * kvctl - the tool for people and scripts.
 *
 * Job         One verb per run: data over the binary protocol, questions about
 *             the node and its workers through the supervisor's socket,
 *             work on its tables through storaged's.
 * Peers       A `frontend` of role tcp (--endpoint); the supervisor of a node
 *             on this host, and its `storaged` (--data-dir).
 * Privileges  Those of who runs it; those sockets let in the node's own
 *             user alone.
 * Files       DATA_DIR/runtime says where the socket is.
 * Signals     The usual.
 * Exit codes  kvctl.h; `kvctl --help` prints them.
 */
#include "common/log/streams.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/backup/follow/follow_persist.h"
#include "kvctl/cli/kvctl.h"

int
main(int argc, char **argv)
{
	privacy_hide_logins(argc, argv);
	privacy_set_umask(true);
	streams_open();
	if (follow_persist_is_wanted(argc, argv))
		return follow_persist_run(kvctl_run, argc, argv);
	return kvctl_run(argc, argv);
}
