#include "kvctl/trace/top_counts.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/steps.h"

void
top_counts_add(struct top_counts *counts, struct slice name,
    const struct top_sample *sample)
{
	struct top_count *item = name_table_find(&counts->table, 0, name);
	unsigned step = step_of(sample->elapsed_us, TOP_STEP_BITS);

	if (item == NULL && counts->table.count == TOP_NAMES_MAX)
		return;
	if (item == NULL)
		item = name_table_add(&counts->table, 0, name,
		    sizeof(*item) +
			(counts->has_steps ? TOP_STEPS * sizeof(item->steps[0])
					   : 0));
	item->requests += sample->requests;
	item->errors += sample->is_error ? sample->requests : 0;
	item->bytes += sample->requests * sample->bytes;
	item->waited_us += sample->requests * sample->elapsed_us;
	item->longest_us = u64_max(item->longest_us, sample->elapsed_us);
	if (counts->has_steps)
		item->steps[step < TOP_STEPS ? step : TOP_STEPS - 1] +=
		    (uint32_t)sample->requests;
}

static uint64_t
traffic_of(const struct top_count *count)
{
	return count->bytes + TOP_REQUEST_BYTES * count->requests;
}

static int
compare_weights(const void *first, const void *second, void *context)
{
	const struct top_count *a = *(void *const *)first;
	const struct top_count *b = *(void *const *)second;
	const bool *is_by_traffic = context;
	uint64_t weight_a = *is_by_traffic ? traffic_of(a) : a->waited_us;
	uint64_t weight_b = *is_by_traffic ? traffic_of(b) : b->waited_us;

	if (weight_a != weight_b)
		return weight_a > weight_b ? -1 : 1;
	return slice_compare(a->named.name, b->named.name);
}

void
top_counts_sort(struct top_counts *counts, bool is_by_traffic)
{
	if (counts->table.count > 0)
		qsort_r(counts->table.all, counts->table.count, sizeof(void *),
		    compare_weights, &is_by_traffic);
}

uint64_t
top_count_quantile(const struct top_count *count, unsigned thousandths)
{
	uint64_t wanted = (count->requests * thousandths + 999) / 1000;
	uint64_t seen = 0;

	for (unsigned i = 0; i < TOP_STEPS; i++) {
		seen += count->steps[i];
		if (seen >= wanted && seen > 0)
			return u64_min(
			    step_end(i, TOP_STEP_BITS), count->longest_us);
	}
	return count->longest_us;
}
