/*
 * health_page - when a worker last made progress, and what has happened to its
 * requests, in memory that others can read while the worker hangs.
 *
 * The page is the file NAME.health.1 in the runtime directory. A release that
 * changes the layout must use another name. Any content is safe to use.
 *
 * Failure  Without the file nothing is known about the worker, and the
 *          functions that write do nothing.
 * Threads  Any. A reader may see the fields of two consecutive seconds. While a
 *          frontend is replaced, both of its processes write for a moment.
 */
#ifndef COMMON_HEALTH_HEALTH_PAGE_H
#define COMMON_HEALTH_HEALTH_PAGE_H

#include <stdbool.h>
#include <stdint.h>

enum health_class {
	HEALTH_READS,
	HEALTH_WRITES,
	HEALTH_SCRIPTS, /* only their waits: their results count as writes */
	HEALTH_CLASSES
};

/* The counts are those of the last HEALTH_WINDOW_S seconds. */
#define HEALTH_WINDOW_S 8

struct health_figures {
	uint64_t waited_ms; /* without any progress */
	uint64_t failing_ms; /* since the failures began */
	uint64_t request_count;
	uint64_t failure_count; /* inside the node */
	uint64_t no_space_count; /* of those, for lack of disk space */
};

struct health_record {
	uint64_t pid; /* 0: the worker is stopping */
	uint64_t progress_ms; /* monotonic */
	struct health_figures classes[HEALTH_CLASSES];
};

struct health_page;

/*
 * Clears the figures of the previous process. Call before the sandbox is
 * entered. Returns NULL, which the other functions accept, after a failure.
 */
struct health_page *
health_page_open(const char *runtime_directory, const char *worker);
void health_page_close(struct health_page *page);

/* May be called from a signal handler. */
void health_page_note_progress(struct health_page *page, uint64_t now_ms);

void health_page_set_figures(struct health_page *page, enum health_class class,
    const struct health_figures *figures);

/* Marks this process as stopping, which may take long without progress. */
void health_page_note_stop(struct health_page *page);

/* Returns false if the worker has no page, or is stopping. */
bool health_page_read(const char *runtime_directory, const char *worker,
    struct health_record *out);

#endif
