/*
 * metrics_series - every single thing that is counted, and where.
 *
 * A series is a metric with one combination of its labels' values. Those that
 * metrics.def calls METRIC have their numbers in the worker's metrics segment.
 * The others are in its series file, WORKER.metrics in the runtime directory,
 * in which each has its id: a process passes over series that it does not
 * know, so that old and new builds share the file.
 *
 * The file, in 64-bit words of this machine: magic, version, the process that
 * counts, the number of words that follow; then for each series its id, how
 * many numbers it has, and these. It only grows, when a worker starts, and one
 * of another version is replaced.
 *
 * Failure    What is no such file holds no series, for readers.
 * Threads    A reader may run beside the worker that counts.
 */
#ifndef COMMON_METRICS_METRICS_SERIES_H
#define COMMON_METRICS_METRICS_SERIES_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/metrics/metrics_format.h"
#include "common/os/path.h"

/* METRIC_SERIES_<ID> is the index of a metric's first series. */
enum metric_series_index {
#define METRIC(id, name, kind, place, label1, label2, help) \
	METRIC_SERIES_##id,                                 \
	    METRIC_SERIES_LAST_##id = METRIC_SERIES_##id +  \
	    (int)METRIC_LABEL_VALUES_##label1 *             \
		(int)METRIC_LABEL_VALUES_##label2 -         \
	    1,
#include "common/metrics/metrics.def"
	METRIC_SERIES_COUNT
};

struct metrics_worker;

struct metric_series {
	enum metric metric;
	unsigned first; /* the labels' values */
	unsigned second;
};

/* Where the numbers of each series are; NULL: nowhere. */
struct metrics_map {
	_Atomic uint64_t *_Atomic cells[METRIC_SERIES_COUNT];
};

unsigned
metric_series_index(enum metric metric, unsigned first, unsigned second);
struct metric_series metric_series_at(unsigned index);

/* How many numbers a series has. */
unsigned metric_cell_count(enum metric metric);

void metrics_file_path(char out[PATH_BYTES_MAX], const char *runtime_directory,
    const char *worker);

/* Finds what has its place in a segment. */
void
metrics_map_segment(struct metrics_map *map, struct metrics_layout *layout);

/*
 * Finds the series of a worker of this place that `map` lacks in its series
 * file, which is made, or grows, until it has them all. It stays mapped.
 */
enum status metrics_map_file(struct metrics_map *map, const char *path,
    enum metric_place place, struct error *err) MUST_CHECK;

/*
 * The same for a reader, who gets a copy of the file in `bytes`, to which the
 * map then points. A gauge that another process than the worker's present one
 * has set, of a build that knows it, is nowhere.
 */
void metrics_map_copy(struct metrics_map *map, const char *path,
    const struct metrics_worker *worker, struct buffer *bytes);

/*
 * Returns a counter or gauge from the series file of a worker, summed over its
 * first label; 0 if the file does not have it.
 */
uint64_t metrics_file_value(
    const char *runtime_directory, const char *worker, enum metric metric);

#endif
