#include "common/os/progress.h"

#include <stdatomic.h>
#include <stddef.h>

/* The listener reads a clock. */
#define REPORTS_PER_CALL 64

static void (*listener)(void *context);
static void *listener_context;
static unsigned report_count;
static atomic_bool counts_io;

void
progress_listen(void (*on_progress)(void *context), void *context)
{
	listener = on_progress;
	listener_context = context;
}

void
progress_report(void)
{
	if (listener != NULL && ++report_count % REPORTS_PER_CALL == 0)
		listener(listener_context);
}

void
progress_report_now(void)
{
	if (listener != NULL)
		listener(listener_context);
}

void
progress_count_io(bool counts)
{
	counts_io = counts;
}

void
progress_report_io(void)
{
	if (counts_io)
		progress_report_now();
}
