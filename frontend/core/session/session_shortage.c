#include "frontend/core/session/session_shortage.h"

#include "frontend/core/session/write_quota.h"

bool
session_reroute(struct session *session, struct request *request)
{
	const struct session_protocol *protocol = session->protocol;

	if (protocol->reroute == NULL || !protocol->reroute(session, request))
		return false;
	batch_builder_rewind(request->batch, &request->begun);
	session->front->tally.lookups.totals = request->lookups;
	return true;
}

bool
session_suits_disk(
    struct session *session, struct request *request, struct error *err)
{
	enum disk_verdict verdict =
	    write_quota_check_disk(session->front->write_quota,
		batch_builder_since(request->batch, &request->begun));

	err->code = STATUS_OK;
	/* Only the store knows whether the disk is still short. */
	if (verdict != DISK_IS_MISLED)
		return verdict == DISK_ADMITS ||
		    !session_reroute(session, request);
	error_set(err, STATUS_NO_SPACE,
	    "disk space is low, and the removals of this write find nothing to "
	    "make room for what it adds; delete keys or free space on the "
	    "disk");
	return false;
}
