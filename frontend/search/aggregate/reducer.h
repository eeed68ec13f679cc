/*
 * reducer - one REDUCE of a GROUPBY.
 *
 * Its result does not depend on the order in which the rows arrive, apart from
 * the last bit of a sum. Only FIRST_VALUE does not skip missing values.
 */
#ifndef FRONTEND_SEARCH_AGGREGATE_REDUCER_H
#define FRONTEND_SEARCH_AGGREGATE_REDUCER_H

#include "common/codec/name_table.h"
#include "frontend/search/aggregate/row.h"

enum reducer_kind {
	REDUCE_COUNT,
	REDUCE_COUNT_DISTINCT,
	REDUCE_SUM,
	REDUCE_MIN,
	REDUCE_MAX,
	REDUCE_AVG,
	REDUCE_TOLIST,
	REDUCE_FIRST_VALUE,
};

struct reducer {
	enum reducer_kind kind;
	struct slice name;
	unsigned input;
	struct sort_key by; /* of FIRST_VALUE */
	bool has_by;
	struct name_table distinct; /* each group has a space */
	struct buffer bytes;
};

/* The state of a reducer in one group. It begins as zeroes. */
struct reduction {
	uint64_t count;
	union {
		struct {
			double number;
			double correction; /* what the sum has rounded off */
		};
		struct distinct_value *values;
		struct {
			uint8_t *first; /* the value, and then its sort key */
			size_t first_size;
		};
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
