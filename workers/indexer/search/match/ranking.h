/*
 * ranking - the first hits of a query, by score, by a field or by a distance.
 *
 * Documents that lack the value come last in both directions. Ties go to the
 * earlier write, or to the later one in a descending order. So every node has
 * the same order.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_RANKING_H
#define WORKERS_INDEXER_SEARCH_MATCH_RANKING_H

#include "workers/indexer/search/match/snapshot.h"
#include "workers/indexer/search/match/top_list.h"

struct hit {
	uint64_t rank; /* the lowest is first */
	uint64_t sequence;
	uint8_t *text; /* owned by the ranking; NULL unless it sorts texts */
	uint32_t text_size;
	float score;
	struct doc_ref ref;
};

/* Zeroed: by score. */
struct hit_order {
	const struct index_field *field;
	const struct query_vector *distance;
	bool is_descending;
};

/* Must not move after ranking_init(). */
struct ranking {
	struct snapshot *snapshot;
	struct hit_order order;
	struct top_list hits;
	struct column column;
	struct buffer text;
};

void ranking_init(struct ranking *ranking, struct snapshot *snapshot,
    struct hit_order order, size_t count_max);

/* Accepts a zeroed ranking. */
void ranking_deinit(struct ranking *ranking);

void ranking_offer(struct ranking *ranking, struct doc_ref ref, float score);

/* Distances and long texts are not in the index. */
static inline bool
ranking_may_read_store(const struct ranking *ranking)
{
	return ranking->order.distance != NULL ||
	    ranking->column.kind == SEGMENT_TEXT_COLUMN;
}

/*
 * Offers documents of one segment, for an order by score or by a number.
 * `scores` is by the documents' numbers, or NULL.
 */
void ranking_offer_all(struct ranking *ranking, uint32_t part,
    const struct doc_set *docs, const float *scores);

static inline uint64_t
hit_rank_of_score(float score)
{
	return ~number_to_order(score);
}

#endif
