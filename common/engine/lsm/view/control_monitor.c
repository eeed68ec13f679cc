#include "common/engine/lsm/view/control_monitor.h"

#include "common/base/mem.h"
#include "common/engine/lsm/view/view_path.h"
#include "common/os/bus_guard.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"

#define PATH_CHECK_MS 1000

struct control_monitor {
	char path[PATH_BYTES_MAX];
	unsigned shard;
	struct control *control; /* NULL until there is one */
	uint64_t next_check_ms;
	struct control_status status;
};

struct control_monitor *
control_monitor_create(const char *runtime_directory, unsigned shard)
{
	struct control_monitor *monitor = mem_new(sizeof(*monitor));

	bus_guard_install();
	store_path(monitor->path, runtime_directory, shard, VIEW_CONTROL_NAME);
	monitor->shard = shard;
	return monitor;
}

void
control_monitor_close(struct control_monitor *monitor)
{
	if (monitor == NULL)
		return;
	control_close(monitor->control);
	mem_free(monitor);
}

static void
open_current(struct control_monitor *monitor)
{
	struct control *found;
	struct error ignored;

	if (monitor->control != NULL &&
	    control_is_at(monitor->control, monitor->path))
		return;
	if (control_open(monitor->path, monitor->shard, &found, &ignored) !=
	    STATUS_OK)
		return;
	control_close(monitor->control);
	monitor->control = found;
}

static enum status
load_guarded(void *context, struct error *err)
{
	struct control_monitor *monitor = context;

	control_load_status(monitor->control, &monitor->status);
	return STATUS_OK;
}

struct control_status
control_monitor_read(struct control_monitor *monitor, uint64_t now_ms)
{
	struct error ignored;

	if (monitor->control == NULL || now_ms >= monitor->next_check_ms) {
		monitor->next_check_ms = now_ms + PATH_CHECK_MS;
		open_current(monitor);
	}
	if (monitor->control != NULL &&
	    bus_guard_run(load_guarded, monitor, &ignored) == STATUS_OK)
		return monitor->status;
	control_close(monitor->control);
	monitor->control = NULL;
	return (struct control_status){.write_state = CONTROL_WRITES_DOWN};
}
