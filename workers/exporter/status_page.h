/*
 * status_page - the page / for people: its files in web/, which are built into
 * the program. They load nothing from elsewhere; the numbers come from
 * status_report.
 */
#ifndef WORKERS_EXPORTER_STATUS_PAGE_H
#define WORKERS_EXPORTER_STATUS_PAGE_H

#include "common/base/buffer.h"
#include "workers/exporter/node_state.h"

/* Appends the document; who runs no scripts reads in it what /readyz says. */
void status_page_append(struct buffer *out, const struct node_state *node);

#endif
