#include "replicator/snapshots/snapshots.h"

#include "common/executor/executor.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/loop/loop_executor.h"
#include "replicator/apply/store_requests.h"
#include "replicator/snapshots/adopted_file.h"

uint64_t
snapshots_adopted_index(const char *data_directory)
{
	struct adopted adopted;
	struct error err;
	uint64_t index;

	/* Whether that matters is found out when the log is opened. */
	if (adopted_load(file_system_real(), data_directory, &adopted, &err) !=
	    STATUS_OK)
		log_event(
		    LOG_WARN, "adopted_unknown", "reason=\"%s\"", err.text);
	index = adopted.index;
	adopted_deinit(&adopted);
	return index;
}

enum status
snapshots_start(struct snapshots *snapshots, struct loop *loop,
    const char *storaged, struct error *err)
{
	struct snapshot_parts *parts = &snapshots->parts;

	if (store_requests_create(loop, storaged, &parts->store, err) !=
	    STATUS_OK)
		return err->code;
	parts->executor =
	    executor_create((int[SNAPSHOT_LANES]){0}, SNAPSHOT_LANES);
	snapshots->watch = loop_executor_start(loop, parts->executor);
	snapshots->sender = sender_create(loop, parts);
	snapshots->fetcher = fetcher_create(loop, parts);
	return STATUS_OK;
}

void
snapshots_stop(struct snapshots *snapshots)
{
	store_requests_close(snapshots->parts.store);
	loop_watch_close(snapshots->watch);
	executor_close(snapshots->parts.executor);
	sender_close(snapshots->sender);
	fetcher_close(snapshots->fetcher);
}
