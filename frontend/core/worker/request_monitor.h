/*
 * request_monitor - publishes whether this frontend's requests stall or fail
 * (common/health/README.md).
 *
 * Threads  The loop's thread.
 */
#ifndef FRONTEND_CORE_WORKER_REQUEST_MONITOR_H
#define FRONTEND_CORE_WORKER_REQUEST_MONITOR_H

#include <stdbool.h>

#include "common/health/health_window.h"

struct front;

/* Begins zeroed. */
struct request_monitor {
	/* The script client sets these two: */
	bool has_scripts; /* that are queued or running */
	uint64_t script_reply_count; /* of the script workers */
	bool was_refusing; /* the node took no writes at the last sample */
	uint64_t view_count; /* samples at which the view was open */
	struct health_wait view;
	struct health_wait barrier;
	struct health_wait disk;
	struct health_wait store;
	struct health_wait scripts;
	struct health_window reads;
	struct health_window writes;
};

/* Call once a second. `has_view` is whether the reader could be refreshed. */
void request_monitor_sample(struct front *front, bool has_view);

#endif
