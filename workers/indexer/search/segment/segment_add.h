/*
 * segment_add - indexes one document into a segment in memory.
 *
 * A document with a problem (field_values.h) is recorded as failed. Its partial
 * entries stay in the segment, and no query sees them. A document that FILTER
 * excludes has a record too: it may pass once one of its fields expires, and a
 * restart need not read it again.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_ADD_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_ADD_H

#include "workers/indexer/search/segment/segment_records.h"
#include "workers/indexer/search/text/analyzer.h"

/* These bound the memory that one document can take. */
#define DOCUMENT_VALUES_MAX 250000U /* words, tags, numbers and points */
#define DOCUMENT_TERM_BYTES_MAX (8U << 20) /* of all words and tags */
#define TERM_BYTES_MAX 65000U

/*
 * Adds the source's open document, and makes it live. The key must have no live
 * document. If the source fails, the new document is not live.
 */
void segment_add(struct segment *segment,
    const struct index_definition *definition, const struct analyzer *analyzer,
    struct source *source, struct slice key, struct error *err);

/* Returns true if another document could make a list too long for a file. */
bool segment_has_long_list(const struct segment *segment);

#endif
