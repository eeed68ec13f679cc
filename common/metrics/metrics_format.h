/*
 * metrics_format - the layout of a metrics segment, for its writers and
 * readers: a header, then one 64-bit number after another. A counter or
 * gauge takes one for each combination of its labels' values; a histogram
 * one for the sum and one for each bucket. It is the same in every build:
 * metrics.def says what is in it.
 */
#ifndef COMMON_METRICS_METRICS_FORMAT_H
#define COMMON_METRICS_METRICS_FORMAT_H

#include <stdatomic.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/metrics/metric_info.h"
#include "common/metrics/metrics_rows.h"

#define METRICS_MAGIC 0x736369727465766bu /* "kvetrics" */
#define METRICS_VERSION UINT64_C(0xb71c13da528c1ca9)

struct metrics_header {
	uint64_t magic;
	uint64_t version;
	char name[METRICS_NAME_BYTES_MAX + 1];
	uint32_t place;
	_Atomic uint32_t up;
	_Atomic uint32_t pid;
	_Atomic uint32_t failures;
	_Atomic uint64_t restarts;
	_Atomic uint64_t started_ms;
};

#define METRIC_CELLS_COUNTER 1
#define METRIC_CELLS_GAUGE 1
#define METRIC_CELLS_GAUGE_SECONDS 1
#define METRIC_CELLS_SECONDS (METRIC_BUCKET_COUNT + 1)
#define METRIC_CELLS_SIZES (METRIC_BUCKET_COUNT + 1)
#define METRIC_CELLS_ROWS \
	(METRICS_ROWS * (int)(sizeof(struct metrics_row) / sizeof(uint64_t)))

/* How many values of each label have a place there. */
#define METRIC_FIXED_VALUES_NONE 1
#define METRIC_FIXED_VALUES_OPERATION 9
#define METRIC_FIXED_VALUES_PROTOCOL 3
#define METRIC_FIXED_VALUES_REASON 8
#define METRIC_FIXED_VALUES_ROLE 4
#define METRIC_FIXED_VALUES_LEVEL 8
#define METRIC_FIXED_VALUES_PEER 16

/* METRIC_FIXED_<ID> is the index of a metric's first number. */
enum metric_fixed_cell {
#define METRIC(id, name, kind, place, label1, label2, help)      \
	METRIC_FIXED_##id,                                       \
	    METRIC_FIXED_LAST_##id = METRIC_FIXED_##id +         \
	    METRIC_CELLS_##kind * METRIC_FIXED_VALUES_##label1 * \
		METRIC_FIXED_VALUES_##label2 -                   \
	    1,
#define SERIES(...)
#include "common/metrics/metrics.def"
	METRIC_FIXED_COUNT
};
_Static_assert(METRIC_FIXED_COUNT == 1977, "the layout is fixed");

/* A name as numbers, so that no reader meets what is no text. */
#define METRIC_PEER_WORDS ((METRIC_PEER_BYTES_MAX + 1) / sizeof(uint64_t))

struct metrics_peer {
	_Atomic uint64_t words[METRIC_PEER_WORDS]; /* padded with zeroes */
};

struct metrics_layout {
	struct metrics_header header;
	struct metrics_peer peers[METRIC_PEER_COUNT];
	_Atomic uint64_t cells[METRIC_FIXED_COUNT];
};

struct metrics_segment;

/* The numbers of one series; NULL: the worker has none. */
_Atomic uint64_t *metrics_segment_cells(const struct metrics_segment *segment,
    enum metric metric, unsigned first, unsigned second);

/* Maps a segment after checking that it is one. */
enum status metrics_layout_map(int fd, int protection,
    struct metrics_layout **out, struct error *err) MUST_CHECK;

#endif
