/*
 * page_protocol - the role `exporter` of a frontend: serves pages on sessions.
 *
 * Every response is built at once from the results of a probe, so a request
 * never waits. GET and HEAD are supported. Any other method, or a malformed
 * request, gets a problem document (RFC 9457).
 *
 * Limits  PAGE_CONNECTIONS_MAX at once, or fewer by the settings. A request is
 *         limited as in http_assembler.h, and must arrive within
 *         request_timeout_ms of its first byte.
 */
#ifndef WORKERS_EXPORTER_PAGE_PROTOCOL_H
#define WORKERS_EXPORTER_PAGE_PROTOCOL_H

#include "frontend/core/worker/front.h"

/* There are few scrapers, and a page is buffered for each slow one. */
#define PAGE_CONNECTIONS_MAX 256

extern const struct front_role exporter_role;

#endif
