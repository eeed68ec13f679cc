/*
 * snapshot - an index and its store at one moment, as a query reads them.
 *
 * The index may change whenever the query pauses: the snapshot keeps its
 * segments, and the documents that were live in them.
 *
 * Failure  In the query's budget. A document that differs from what its segment
 *          recorded is a bug, and gives STATUS_CONFLICT.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_SNAPSHOT_H
#define WORKERS_INDEXER_SEARCH_MATCH_SNAPSHOT_H

#include "workers/indexer/search/query/query.h"
#include "workers/indexer/search/segment/segment_columns.h"
#include "workers/indexer/search/source/source.h"
#include "workers/indexer/search/source/field_values.h"

/* For one step of any query. The first two are zeroes between steps. */
struct match_scratch {
	float counts[SEGMENT_DOCUMENTS_MAX];
	uint64_t listed[SEGMENT_DOCUMENTS_MAX / 64];
	float typed_counts[SEGMENT_DOCUMENTS_MAX];
	float scores[SEGMENT_DOCUMENTS_MAX];
	uint16_t lengths[SEGMENT_DOCUMENTS_MAX];
	uint16_t docs[SEGMENT_DOCUMENTS_MAX + 1];
};

struct snapshot_part {
	struct segment *segment;
	struct doc_set *live;
};

/* A document in a snapshot. */
struct doc_ref {
	uint32_t part;
	uint32_t doc;
};

/* The owner sets the first three members, and zeroes the rest. */
struct snapshot {
	struct query_budget *budget;
	struct source *source;
	struct match_scratch *scratch;
	struct snapshot_part *parts;
	uint32_t part_count;
	uint64_t document_count;
	uint64_t word_count;
	bool needs_lengths; /* scores depend on the counts of words */
	/* What this step has in the scratch, for a pause: */
	uint32_t counted_count; /* the documents of `docs` that have a count */
	uint32_t scored_end; /* scores and lengths are those of earlier ones */
	/* Private: */
	struct column keys;
	struct column sequences;
	struct doc_ref open;
	bool is_open;
	struct buffer value;
};

void snapshot_take(
    struct snapshot *snapshot, struct segment *const *segments, size_t count);
void snapshot_release(struct snapshot *snapshot);

/*
 * Before a pause: moves the used part of the scratch to new memory of
 * snapshot_saved_bytes(), which snapshot_restore() takes.
 */
void *snapshot_save(struct snapshot *snapshot);
void snapshot_restore(struct snapshot *snapshot, void *saved);
size_t snapshot_saved_bytes(const struct snapshot *snapshot);

bool snapshot_is_damaged(const struct snapshot *snapshot);

static inline struct segment *
snapshot_segment(const struct snapshot *snapshot, struct doc_ref ref)
{
	return snapshot->parts[ref.part].segment;
}

/* The key is borrowed until another document is read. */
struct slice snapshot_key(struct snapshot *snapshot, struct doc_ref ref);
uint64_t snapshot_sequence(struct snapshot *snapshot, struct doc_ref ref);

/* Opens the document in the source. May first pause, as budget_yield(). */
bool snapshot_open(struct snapshot *snapshot, struct doc_ref ref);

/* As field_load(). The value is borrowed until the next call. */
enum loaded snapshot_load(struct snapshot *snapshot, struct doc_ref ref,
    const struct index_field *field, bool as_array, struct slice *out);

/* Returns false if the document has no vector within the radius. */
bool snapshot_measure(struct snapshot *snapshot, struct doc_ref ref,
    const struct query_vector *vector, double *distance);

#endif
