/*
 * query - a condition on the documents of an index, and the options that
 * FT.SEARCH and FT.AGGREGATE share.
 *
 * Ownership  A query lives in the memory of its budget. It borrows the
 *            command's arguments, the definition and the analyzer.
 */
#ifndef WORKERS_INDEXER_SEARCH_QUERY_QUERY_H
#define WORKERS_INDEXER_SEARCH_QUERY_QUERY_H

#include "workers/indexer/search/query/query_budget.h"
#include "common/protocols/search/arguments.h"
#include "workers/indexer/search/segment/segment_numbers.h"
#include "workers/indexer/search/text/analyzer.h"

#define QUERY_DEPTH_MAX 64U
#define QUERY_RESULTS_MAX 1000000U
#define QUERY_TIMEOUT_DEFAULT_MS 5000U

enum term_kind {
	TERM_EXACT,
	TERM_STEMMED, /* and the words with the same stem */
	TERM_PATTERN,
	TERM_FUZZY,
};

struct query_term {
	enum term_kind kind;
	unsigned edits;
	struct slice text; /* folded, if the field is */
	struct slice stem;
	bool is_stem_a_word; /* the stem's own stem is the same */
	struct query_term *next;
};

/* TEXT fields, by their numbers. */
struct field_mask {
	uint64_t words[SEARCH_FIELDS_MAX / 64];
};

struct query_vector {
	const struct index_field *field;
	double *exact;
	double *prepared;
	double radius; /* infinite for KNN */
	uint32_t number; /* among the query's ranges */
	struct slice name; /* of the distance; empty: it is not returned */
	struct query_vector *next; /* that has a name */
};

enum node_kind {
	NODE_ALL,
	NODE_AND,
	NODE_OR,
	NODE_NOT,
	NODE_OPTIONAL,
	NODE_WORD,
	NODE_PHRASE,
	NODE_TAGS,
	NODE_KEYS,
	NODE_MISSING,
	NODE_NUMBERS,
	NODE_CIRCLE,
	NODE_VECTOR_RANGE,
};

/* An intersection evaluates its operands in this order. */
enum node_cost {
	COST_OF_TERMS,
	COST_OF_RANGES, /* small for few documents, and large for many */
	COST_OF_STORE,
};

/* Where the words of an intersection may lie. Zeroed: anywhere. */
struct nearness {
	bool is_ordered;
	bool has_slop;
	uint32_t slop; /* the other words between them */
};

struct query_node {
	enum node_kind kind;
	enum node_cost cost; /* the greatest in it or below */
	double weight;
	struct nearness nearness;
	/* As in `a (b c)`: its operands count as those of its parent. */
	bool is_plain_group;
	struct query_node *children;
	struct query_node *next; /* sibling */
	const struct index_field *field;
	const struct field_mask *mask; /* NULL: all TEXT fields */
	/* Set by ../match/scoring.c: */
	bool is_scored; /* it or a node below */
	uint32_t first_term;
	union {
		struct query_term *terms;
		struct order_range range;
		struct {
			const struct slice *sorted;
			size_t count;
		} keys;
		struct geo_area *circle;
		struct query_vector *vector;
	};
};

enum scorer {
	SCORER_BM25STD,
	SCORER_BM25,
	SCORER_TFIDF,
	SCORER_TFIDF_DOCNORM,
	SCORER_DISMAX,
	SCORER_DOCSCORE,
};

struct query {
	struct query_budget *budget;
	const struct index_definition *definition;
	const struct analyzer *analyzer;
	uint64_t request_timeout_ms; /* for TIMEOUT 0 */
	/* The options: */
	uint64_t timeout_ms;
	unsigned dialect;
	unsigned language;
	bool is_verbatim;
	bool keeps_stop_words; /* which no document has */
	enum scorer scorer;
	struct nearness nearness;
	struct arguments parameters;
	struct field_mask *in_fields;
	struct query_node *filters; /* those of options, as siblings */
	/* The parsed text: */
	struct query_node *root;
	struct query_vector *nearest; /* NULL without KNN */
	uint64_t nearest_count;
	struct query_vector *distances;
	uint32_t range_count;
};

/* Consumes one shared option. Returns false if the next argument is none. */
bool query_take_option(struct query *query, struct arguments *args);

/* The results from `offset` up to, but excluding, `end`. */
struct query_page {
	uint64_t offset;
	uint64_t end;
};

/* Consumes the two numbers after LIMIT. */
struct query_page query_take_page(struct arguments *args);

/* Returns true if a path yields an array of its matches, not the first one. */
static inline bool
query_loads_arrays(const struct query *query)
{
	return query->definition->is_json && query->dialect >= 3;
}

/* Creates a node over a list of siblings, which may be NULL. */
struct query_node *query_node_create(
    struct query *query, enum node_kind kind, struct query_node *children);

/* Compares two slices, for qsort() and bsearch(). */
int query_compare_keys(const void *a, const void *b);

/* Returns NULL if the query yields no distance of this name. */
const struct query_vector *
query_find_distance(const struct query *query, struct slice name);

static inline bool
field_mask_has(const struct field_mask *mask, unsigned field)
{
	return mask == NULL ||
	    (mask->words[field / 64] >> (field % 64) & 1) != 0;
}

static inline void
field_mask_add(struct field_mask *mask, unsigned field)
{
	mask->words[field / 64] |= UINT64_C(1) << (field % 64);
}

#endif
