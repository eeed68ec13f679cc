/* indexer - derives the indexes from the store, and answers queries. */
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "frontend/workers/indexer/index_report.h"

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	index_report_publish(
	    settings_string(worker_settings(worker), "runtime_dir"), NULL, 0);
	/* This enters the sandbox: listen before it, start threads after it. */
	worker_ready(worker);
	return STATUS_OK;
}

static void
on_close(void *context)
{
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start, .on_close = on_close};

	return worker_main(&job, NULL);
}
