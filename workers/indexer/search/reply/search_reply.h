/*
 * search_reply - builds the replies of queries, in the shapes of Redis 8.
 *
 * Counts are known only after their items, so headers are inserted afterwards.
 *
 * Failure  In the budget, also for a reply over SEARCH_REPLY_BYTES_MAX.
 */
#ifndef WORKERS_INDEXER_SEARCH_REPLY_SEARCH_REPLY_H
#define WORKERS_INDEXER_SEARCH_REPLY_SEARCH_REPLY_H

#include "workers/indexer/search/match/snapshot.h"

/* The owner sets the budget and the protocol, and zeroes the rest. */
struct search_reply {
	struct query_budget *budget;
	unsigned protocol;
	struct buffer bytes;
	size_t charged_bytes;
	/* Of the current map: */
	size_t map_offset;
	size_t pair_count;
};

/* A field as RETURN and LOAD name it: by the schema, or as it is stored. */
const struct index_field *
reply_resolve_field(const struct query *query, struct slice identifier);

/* Charges what was written, and `more` bytes. Returns false after a failure. */
bool reply_reserve(struct search_reply *reply, size_t more);

/* Inserts a header, and frees it. */
void reply_insert(struct buffer *bytes, size_t offset, struct buffer *header);

void reply_begin_map(struct search_reply *reply);
void reply_add_pair(
    struct search_reply *reply, struct slice name, struct slice value);
void reply_end_map(struct search_reply *reply);

/* Returns true for a name that the map has already. */
typedef bool reply_name_test(const void *context, struct slice name);

/* Adds the other fields of a hash, or a JSON document under the name `$`. */
void reply_add_document(struct search_reply *reply, const struct query *query,
    struct snapshot *snapshot, struct doc_ref ref, reply_name_test *has_name,
    const void *context);

/* Appends the pair with which each result ends in RESP3. */
void reply_end_result(struct buffer *bytes);

/*
 * Encloses the results that `bytes` holds. RESP2 counts their parts as items.
 */
void reply_enclose(
    struct buffer *bytes, unsigned protocol, size_t item_count, uint64_t total);

#endif
