/*
 * top_report - renders the model of `kvctl top`, as text that fits a terminal
 * or as JSON.
 */
#ifndef KVCTL_TRACE_TOP_REPORT_H
#define KVCTL_TRACE_TOP_REPORT_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "common/base/buffer.h"

struct top_model;

struct top_page {
	size_t columns; /* 0: lines may have any length */
	size_t rows; /* 0: there is room for ten of each */
	const char *head; /* the first line; NULL: none */
	bool is_terminal; /* highlight headings, and clear each line's rest */
};

void top_report_text(
    struct top_model *model, const struct top_page *page, struct buffer *out);

/* Owned by the caller. Counts are those of the interval. */
json_t *top_report_json(struct top_model *model);

#endif
