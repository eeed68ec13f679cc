/*
 * row - the properties of an aggregation, and the row that is being processed.
 *
 * Each property has a slot in every row. One that comes from the document is
 * loaded on first use, so a row that is dropped costs no read of the store.
 */
#ifndef WORKERS_INDEXER_SEARCH_AGGREGATE_ROW_H
#define WORKERS_INDEXER_SEARCH_AGGREGATE_ROW_H

#include "workers/indexer/search/evaluate/evaluator.h"
#include "workers/indexer/search/match/hits.h"
#include "workers/indexer/search/reply/search_reply.h"

#define PROPERTIES_MAX 2048U

enum property_origin {
	PROPERTY_COMPUTED,
	PROPERTY_UNBOUND, /* of the hit, before row_bind() */
	PROPERTY_NOTHING,
	PROPERTY_KEY,
	PROPERTY_SCORE,
	PROPERTY_DISTANCE,
	PROPERTY_FIELD,
};

struct property {
	struct slice name;
	bool is_visible; /* neither replaced, nor ended by a GROUPBY */
	enum property_origin origin;
	struct slice identifier;
	bool is_listed; /* by LOAD */
	bool is_of_group; /* a key or a reducer, which is null if missing */
	const struct query_vector *distance;
	const struct index_field *field;
	struct column column; /* its kind is 0 if the store must be read */
	struct row_value value; /* in the current row */
};

/* Orders rows where nothing else does, in the same way on every node. */
struct row_position {
	uint64_t rank;
	uint64_t sequence;
};

static inline int
row_position_compare(struct row_position a, struct row_position b)
{
	if (a.rank != b.rank)
		return a.rank < b.rank ? -1 : 1;
	return (a.sequence > b.sequence) - (a.sequence < b.sequence);
}

struct row {
	struct scope scope; /* its memory lasts until row_clear() */
	const struct query *query;
	struct hits *hits;
	struct property *properties;
	unsigned count;
	bool loads_all; /* LOAD * */
	bool is_grouped; /* after the steps that were parsed so far */
	/* The current row: */
	struct hit hit;
	struct row_position position;
	size_t kept_bytes;
	size_t lent_bytes; /* of the results of row_get() */
};

struct sort_key {
	unsigned slot;
	bool is_descending;
};

void row_init(struct row *row, const struct query *query, struct hits *hits);
void row_deinit(struct row *row);

/* While the command is parsed. A failure is in the budget. */

/* Adds a computed property, which hides any other of this name. */
unsigned row_define(struct row *row, struct slice name);

/* Adds a property of LOAD. */
void row_load(struct row *row, struct slice identifier, struct slice name);

/* Returns the slot of a property, which may be a field that is not loaded. */
unsigned row_refer(struct row *row, struct slice name);

const struct expression *
row_parse_expression(struct row *row, struct slice text);

/*
 * Finds the origins, once the query is parsed. Returns true if one is the
 * score.
 */
bool row_bind(struct row *row, bool adds_scores);

/* While the rows are processed. */

/* Begins the next row, and frees the texts of the last. */
void row_clear(struct row *row);

/* Charges for a copy, until row_refund_copies() or row_clear(). */
struct row_value row_get(struct row *row, unsigned slot);
void row_refund_copies(struct row *row);

/* Appends bytes that sort the row by these keys, and then by its position. */
void row_append_order(struct row *row, const struct sort_key *keys,
    size_t count, struct buffer *out);

/* Adds the visible properties to the reply's current map. */
void row_write(struct row *row, struct search_reply *reply);

#endif
