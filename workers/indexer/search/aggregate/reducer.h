/*
 * reducer - one REDUCE of a GROUPBY.
 *
 * Its result does not depend on the order in which the rows arrive, apart from
 * a sample, and the last bits of a sum or a deviation. Missing values are
 * skipped, except by FIRST_VALUE.
 */
#ifndef WORKERS_INDEXER_SEARCH_AGGREGATE_REDUCER_H
#define WORKERS_INDEXER_SEARCH_AGGREGATE_REDUCER_H

#include "common/base/rng.h"
#include "common/codec/name_table.h"
#include "workers/indexer/search/aggregate/row.h"

#define REDUCER_SAMPLE_MAX 1000U

enum reducer_kind {
	REDUCE_COUNT,
	REDUCE_COUNT_DISTINCT,
	REDUCE_SUM,
	REDUCE_MIN,
	REDUCE_MAX,
	REDUCE_AVG,
	REDUCE_TOLIST,
	REDUCE_FIRST_VALUE,
	REDUCE_COUNT_DISTINCTISH, /* exact, too */
	REDUCE_STDDEV,
	REDUCE_QUANTILE,
	REDUCE_RANDOM_SAMPLE,
};

struct reducer {
	enum reducer_kind kind;
	struct slice name;
	unsigned input;
	struct sort_key by; /* of FIRST_VALUE */
	bool has_by;
	double quantile;
	uint64_t sample_size;
	struct rng rng;
	struct name_table distinct; /* each group has a space */
	struct buffer bytes;
};

/* A value that row_value_append() has encoded. */
struct kept_value {
	uint8_t *bytes;
	size_t size;
};

/* The state of a reducer in one group. It begins as zeroes. */
struct reduction {
	uint64_t count;
	union {
		struct {
			double number;
			double correction; /* what the sum has rounded off */
		};
		struct {
			double mean;
			double squares; /* of the distances from the mean */
		};
		double *numbers; /* of QUANTILE */
		struct kept_value *sample;
		struct distinct_value *values;
		struct kept_value first; /* followed by its sort key */
	};
};

/* Parses what follows REDUCE. */
struct reducer reducer_parse(struct row *row, struct arguments *args);
void reducer_deinit(struct reducer *reducer);

void reduction_add(struct reducer *reducer, struct reduction *reduction,
    unsigned group, struct row *row);
struct row_value reduction_result(struct reducer *reducer,
    const struct reduction *reduction, struct row *row);
void
reduction_deinit(const struct reducer *reducer, struct reduction *reduction);

#endif
