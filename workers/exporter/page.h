/*
 * page - what the exporter has to show, and under which path.
 */
#ifndef WORKERS_EXPORTER_PAGE_H
#define WORKERS_EXPORTER_PAGE_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "workers/exporter/node_state.h"

struct page {
	enum {
		PAGE_STATUS,
		PAGE_FILE,
		PAGE_REPORT,
		PAGE_METRICS,
		PAGE_ALIVE,
		PAGE_READY,
	} content;
	const char *path;
	const char *content_type;
	struct slice (*file)(void); /* returns the bytes of a PAGE_FILE */
};

/* For people who asked for another path. */
#define PAGE_PATHS "/, /metrics, /livez and /readyz"

/* The page that a request's target names, whatever its query; or NULL. */
const struct page *page_find(struct slice target);

/* Appends its content for that target; returns the status of HTTP. */
unsigned page_append(const struct page *page, const struct node_state *node,
    struct slice target, struct buffer *out);

#endif
