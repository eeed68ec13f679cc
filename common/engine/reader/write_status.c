#include "common/engine/reader/write_status.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/ipc/lease_page.h"
#include "common/engine/lsm/view/control_monitor.h"

struct write_status {
	struct control_monitor *store;
	char *runtime_directory;
	bool is_replicated;
	struct lease_page *lease_page; /* NULL until there is one */
};

struct write_status *
write_status_create(const char *runtime_directory, bool is_replicated)
{
	struct write_status *status = mem_new(sizeof(*status));

	status->store = control_monitor_create(runtime_directory, 0);
	status->runtime_directory = mem_dup_string(runtime_directory);
	status->is_replicated = is_replicated;
	return status;
}

void
write_status_close(struct write_status *status)
{
	if (status == NULL)
		return;
	control_monitor_close(status->store);
	lease_page_close(status->lease_page);
	mem_free(status->runtime_directory);
	mem_free(status);
}

static bool
open_lease_page(struct write_status *status)
{
	struct error ignored;

	return status->lease_page != NULL ||
	    lease_page_open(status->runtime_directory, &status->lease_page,
		&ignored) == STATUS_OK;
}

static enum lease_refusal
find_cluster_refusal(struct write_status *status)
{
	return open_lease_page(status) ? lease_page_refusal(status->lease_page)
				       : LEASE_REFUSAL_NO_LEADER;
}

bool
write_status_is_short(struct write_status *status, uint64_t now_ms)
{
	if (status->is_replicated)
		return find_cluster_refusal(status) == LEASE_REFUSAL_NO_SPACE;
	return control_monitor_read(status->store, now_ms).space.state !=
	    SPACE_OK;
}

uint64_t
write_status_spare_bytes(struct write_status *status, uint64_t now_ms)
{
	struct space_room room =
	    control_monitor_read(status->store, now_ms).space;
	uint64_t bytes = room.drain_bytes;

	if (status->is_replicated && open_lease_page(status))
		bytes =
		    u64_min(bytes, lease_page_drain_bytes(status->lease_page));
	return u64_excess(bytes, room.drain_reserve_bytes);
}

bool
write_status_refuses(struct write_status *status, uint64_t now_ms)
{
	enum control_write_state state =
	    control_monitor_read(status->store, now_ms).write_state;

	if (state == CONTROL_WRITES_READ_ONLY || state == CONTROL_WRITES_DOWN)
		return true;
	/*
	 * One member that is low on disk space does not stop a cluster's
	 * writes.
	 */
	return status->is_replicated
	    ? find_cluster_refusal(status) != LEASE_REFUSAL_NONE
	    : state == CONTROL_WRITES_DELETES_ONLY;
}

bool
write_status_is_unavailable(struct write_status *status, uint64_t now_ms)
{
	return write_status_refuses(status, now_ms) &&
	    !write_status_is_short(status, now_ms);
}
