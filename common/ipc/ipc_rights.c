#include "common/ipc/ipc_rights.h"

#include "common/ipc/cluster_request.h"

bool
ipc_rights_is_common(const struct ipc_message *request)
{
	struct cluster_request cluster;
	struct error ignored;

	switch (request->type) {
	case IPC_HELLO:
	case IPC_WRITE:
	case IPC_READ:
	case IPC_STATUS:
	case IPC_SCRIPT:
	case IPC_SEARCH:
	case IPC_SAVE:
	case IPC_DAMAGE:
	case IPC_HOLD:
	case IPC_BACKUP:
		return true;
	case IPC_CLUSTER:
		return cluster_request_decode(
			   request->payload, &cluster, &ignored) == STATUS_OK &&
		    (cluster.verb == CLUSTER_STATUS ||
			cluster.verb == CLUSTER_TRANSFER);
	case IPC_FLUSH:
	case IPC_COMPACT:
	case IPC_CHECKPOINT:
	case IPC_APPLY:
	case IPC_STATE:
	case IPC_ADOPT:
	case IPC_FORMAT:
	case IPC_SEQUENCE:
		return false;
	}
	return false;
}
