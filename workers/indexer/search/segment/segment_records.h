/*
 * segment_records - finds a segment's documents by key, and marks them live.
 *
 * A segment has one record for each key: that of the newest document.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_RECORDS_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_RECORDS_H

#include "common/engine/command/key_space.h"
#include "workers/indexer/search/segment/segment.h"
#include "workers/indexer/search/source/source.h"

struct segment_record {
	uint32_t doc;
	uint32_t word_count;
	bool is_failed; /* the document cannot be indexed */
	bool is_excluded; /* by the index's FILTER */
	struct document_version version;
};

void segment_add_record(struct segment *segment, struct slice key,
    const struct segment_record *record);

/* Returns false if the key has no live document here. */
bool segment_find_live(struct segment *segment, struct slice key,
    struct segment_record *out, struct error *err);

/* Hints that segment_find_live() follows. */
void segment_prefetch_record(struct segment *segment, struct slice key);

typedef void segment_record_visitor(
    void *context, struct slice key, const struct segment_record *record);

/* Visits the records of a range, live or not, in any order. */
void
segment_scan_records(struct segment *segment, const struct key_range *range,
    segment_record_visitor *visit, void *context, struct error *err);

void segment_set_live(
    struct segment *segment, const struct segment_record *record, bool is_live);

#endif
