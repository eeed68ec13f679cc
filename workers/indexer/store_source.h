/*
 * store_source - the documents of the store, as workers/indexer/search reads
 * them.
 */
#ifndef WORKERS_INDEXER_STORE_SOURCE_H
#define WORKERS_INDEXER_STORE_SOURCE_H

#include "common/base/buffer.h"
#include "common/engine/reader/key_reader.h"
#include "common/engine/reader/tcp_store.h"
#include "common/engine/reader/value_view.h"
#include "workers/indexer/search/source/source.h"

/* Must not move after store_source_init(). */
struct store_source {
	struct source source;
	struct key_reader reader;
	struct tcp_store store;
	unsigned database;
	/* Private: */
	struct value_view hash;
	struct buffer memory;
};

/* A key, and the sequence of a write to it. */
struct stored_key {
	struct slice key;
	uint64_t sequence;
	bool is_indexed; /* for the reader of the list to set */
};

#define KEY_PAGE_COUNT_MAX 1024U

/* Keys in order. */
struct key_page {
	struct stored_key keys[KEY_PAGE_COUNT_MAX];
	size_t count;
	struct buffer resume; /* where the next page begins; empty at the end */
	struct arena memory;
};

void store_source_init(struct store_source *source, struct view_reader *view);
void store_source_deinit(struct store_source *source);

/* Lists the first documents of a range. Call key_page_deinit() in any case. */
void store_source_list(struct store_source *source,
    const struct key_range *range, struct key_page *out, struct error *err);
void key_page_deinit(struct key_page *page);

#endif
