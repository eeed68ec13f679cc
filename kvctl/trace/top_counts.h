/*
 * top_counts - request totals by name: per command, client or key.
 *
 * Ownership  Names are copied.
 * Limits     TOP_NAMES_MAX; further names are counted together, unnamed.
 */
#ifndef KVCTL_TRACE_TOP_COUNTS_H
#define KVCTL_TRACE_TOP_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/codec/name_table.h"

#define TOP_NAMES_MAX 65536u

/* Up to 2^32 microseconds. */
#define TOP_STEP_BITS 3u
#define TOP_STEPS 240u

#define TOP_REQUEST_BYTES 1024u

struct top_count {
	struct named named;
	uint64_t requests;
	uint64_t errors;
	uint64_t bytes;
	uint64_t waited_us; /* all of them together */
	uint64_t longest_us;
	uint32_t steps[]; /* how many took how long, if they are kept */
};

/* Some requests alike. */
struct top_sample {
	uint64_t requests;
	uint64_t elapsed_us;
	uint64_t bytes; /* of each */
	bool is_error;
};

/* Zeroed: none. name_table_deinit() empties it. */
struct top_counts {
	struct name_table table; /* of struct top_count; none is removed */
	bool has_steps;
};

void top_counts_add(struct top_counts *counts, struct slice name,
    const struct top_sample *sample);

/*
 * Sorts them: those first that had the most traffic, where each request counts
 * as TOP_REQUEST_BYTES more, or that clients have waited for most.
 */
void top_counts_sort(struct top_counts *counts, bool is_by_traffic);

/* Returns the latency quantile, given in thousandths. Requires steps. */
uint64_t
top_count_quantile(const struct top_count *count, unsigned thousandths);

#endif
