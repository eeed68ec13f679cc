#include "supervisor/workers/stop_notice.h"

#include "common/base/arithmetic.h"
#include "common/worker/control_message.h"
#include "supervisor/workers/child.h"

/* How long a report counts. A worker that runs sends many in that time. */
#define REPORT_MS 1000

void
stop_notice_send(
    struct child *children, size_t count, bool has_successors, uint64_t now_ms)
{
	for (size_t i = 0; i < count; i++) {
		struct child *child = &children[i];
		struct error ignored;

		/* The notice counts as a delay until the first report. */
		if (child->takes_stop_notice && child->control_fd >= 0 &&
		    control_message_send(child->control_fd, CONTROL_STOP_SOON,
			slice_of("\1", has_successors), &ignored) == STATUS_OK)
			child->delayed_stop_ms = now_ms;
	}
}

uint64_t
stop_notice_delay_end_ms(
    const struct child *children, size_t count, uint64_t now_ms)
{
	uint64_t latest_ms = 0;

	for (size_t i = 0; i < count; i++)
		latest_ms = u64_max(latest_ms, children[i].delayed_stop_ms);
	return latest_ms != 0 && now_ms < latest_ms + REPORT_MS
	    ? latest_ms + REPORT_MS
	    : 0;
}
