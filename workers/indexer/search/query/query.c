#include "workers/indexer/search/query/query.h"

bool
query_take_option(struct query *query, struct arguments *args)
{
	static const char *const scorers[] = {"BM25STD", "BM25", "TFIDF",
	    "TFIDF.DOCNORM", "DISMAX", "DOCSCORE", NULL};
	/* Counts are always exact. */
	static const char *const ignored[] = {
	    "WITHCOUNT", "WITHOUTCOUNT", NULL};

	if (arguments_accept(args, "PARAMS")) {
		query->parameters = arguments_take_list(args, "PARAMS");
		if (query->parameters.count % 2 != 0)
			arguments_fail(args,
			    "Bad arguments for PARAMS: names and values come "
			    "in "
			    "pairs");
	} else if (arguments_accept(args, "DIALECT")) {
		query->dialect =
		    (unsigned)arguments_take_count(args, "DIALECT", 1, 4);
	} else if (arguments_accept(args, "TIMEOUT")) {
		uint64_t ms =
		    arguments_take_count(args, "TIMEOUT", 0, INT64_MAX);

		query->timeout_ms = ms > 0 ? ms : query->request_timeout_ms;
	} else if (arguments_accept(args, "LANGUAGE")) {
		query->language =
		    arguments_take_choice(args, "LANGUAGE", language_names);
	} else if (arguments_accept(args, "SCORER")) {
		query->scorer = arguments_take_choice(args, "SCORER", scorers);
	} else if (arguments_accept(args, "SLOP")) {
		query->nearness.has_slop = !arguments_accept(args, "-1");
		if (query->nearness.has_slop)
			query->nearness.slop = (uint32_t)arguments_take_count(
			    args, "SLOP", 0, INT32_MAX);
	} else if (arguments_accept(args, "INORDER")) {
		query->nearness.is_ordered = true;
	} else if (arguments_accept(args, "VERBATIM")) {
		query->is_verbatim = true;
	} else if (arguments_accept(args, "NOSTOPWORDS")) {
		query->keeps_stop_words = true;
	} else {
		return arguments_accept_any(args, ignored) >= 0;
	}
	return true;
}

struct query_page
query_take_page(struct arguments *args)
{
	uint64_t offset =
	    arguments_take_count(args, "LIMIT", 0, QUERY_RESULTS_MAX);
	uint64_t count =
	    arguments_take_count(args, "LIMIT", 0, QUERY_RESULTS_MAX);

	return (struct query_page){offset, count > 0 ? offset + count : 0};
}

struct query_node *
query_node_create(
    struct query *query, enum node_kind kind, struct query_node *children)
{
	struct query_node *node = budget_new(query->budget, sizeof(*node));

	node->kind = kind;
	node->weight = 1;
	node->children = children;
	if (kind == NODE_NUMBERS || kind == NODE_CIRCLE)
		node->cost = COST_OF_RANGES;
	if (kind == NODE_VECTOR_RANGE)
		node->cost = COST_OF_STORE;
	for (; children != NULL; children = children->next) {
		if (children->cost > node->cost)
			node->cost = children->cost;
		children->is_plain_group = kind == NODE_AND &&
		    children->kind == NODE_AND &&
		    !children->nearness.has_slop &&
		    !children->nearness.is_ordered;
	}
	return node;
}

int
query_compare_keys(const void *a, const void *b)
{
	return slice_compare(
	    *(const struct slice *)a, *(const struct slice *)b);
}

const struct query_vector *
query_find_distance(const struct query *query, struct slice name)
{
	const struct query_vector *vector = query->distances;

	while (vector != NULL && !slice_equal(vector->name, name) &&
	    budget_yield(query->budget, 1))
		vector = vector->next;
	return vector;
}
