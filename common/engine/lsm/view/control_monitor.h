/*
 * control_monitor - reads the current status of `storaged` from its control
 * block (control.h), without opening a view.
 *
 * Failure    While there is no readable block, the status is that of a store
 *            that is down.
 * Threads    A monitor belongs to one thread.
 */
#ifndef COMMON_ENGINE_LSM_VIEW_CONTROL_MONITOR_H
#define COMMON_ENGINE_LSM_VIEW_CONTROL_MONITOR_H

#include <stdint.h>

#include "common/engine/lsm/view/control.h"

struct control_monitor;

struct control_monitor *
control_monitor_create(const char *runtime_directory, unsigned shard);

/* NULL is allowed. */
void control_monitor_close(struct control_monitor *monitor);

/* `now_ms` is monotonic: a block that was replaced is noticed in a second. */
struct control_status
control_monitor_read(struct control_monitor *monitor, uint64_t now_ms);

#endif
