#include "frontend/core/session/failed_write.h"

#include "frontend/core/session/session.h"
#include "frontend/write_client/write_client.h"

/* A second attempt must not follow a later request of the same client. */
static bool
may_resubmit(const struct session *session, const struct pending_write *write)
{
	return !write->is_submitted && session->writes.count == 1 &&
	    write->reads == 0 && session->protocol->resubmit != NULL;
}

bool
failed_write_handle(struct session *session, const struct write_result *result)
{
	struct pending_write *write =
	    &session->writes.items[session->writes.first];

	if (result->outcome == WRITE_EVALUATED &&
	    result->worst == GROUP_TOO_LARGE && may_resubmit(session, write) &&
	    session->protocol->resubmit(session, write)) {
		write->is_submitted = true;
		return true;
	}
	return false;
}
