/*
 * document_filter - decides by an index's FILTER whether it takes a document.
 *
 * The verdict depends on the key and the document alone. So the limits are
 * fixed, and count steps and bytes instead of time and a node's memory.
 */
#ifndef WORKERS_INDEXER_SEARCH_EVALUATE_DOCUMENT_FILTER_H
#define WORKERS_INDEXER_SEARCH_EVALUATE_DOCUMENT_FILTER_H

#include "workers/indexer/search/source/field_values.h"

#define FILTER_STEPS_MAX ((size_t)1 << 27)
#define FILTER_BYTES_MAX ((size_t)32 << 20)

/*
 * Evaluates the filter on the source's open document. Returns a problem, as in
 * field_values.h. Without one, it sets *passes.
 */
const char *document_filter_test(const struct index_filter *filter,
    struct source *source, struct slice key, bool *passes, struct error *err);

#endif
