#include "workers/exporter/database_metrics.h"

#include <stdio.h>

#include "common/metrics/families.h"

/* In the order of the values in append_sample(). */
static const struct {
	enum family family;
	bool needs_measurement;
} families[] = {
    {FAMILY_DATABASE_BYTES, true},
    {FAMILY_DATABASE_KEYS, true},
    {FAMILY_DATABASE_LIMIT, false},
    {FAMILY_DATABASE_FULL, false},
    {FAMILY_DATABASE_SHRUNK, false},
    {FAMILY_DATABASE_HITS, false},
    {FAMILY_DATABASE_MISSES, false},
    {FAMILY_DATABASE_EVICTED, false},
};

static void
append_sample(
    struct buffer *out, size_t family, const struct database_figures *figures)
{
	const uint64_t values[] = {figures->bytes, figures->keys,
	    figures->limit.bytes, figures->is_full, figures->is_shrunk,
	    figures->hits, figures->misses, figures->evicted_keys};
	char database[sizeof("4294967295")];

	if (families[family].needs_measurement && !figures->is_measured)
		return;
	snprintf(database, sizeof(database), "%u", figures->database);
	family_sample(out, families[family].family, FAMILY_LABELS(database),
	    values[family]);
}

void
database_metrics_append(
    struct buffer *out, const struct database_figures *list, size_t count)
{
	for (size_t f = 0; f < sizeof(families) / sizeof(families[0]); f++) {
		family_begin(out, families[f].family);
		for (size_t i = 0; i < count; i++)
			append_sample(out, f, &list[i]);
	}
}
