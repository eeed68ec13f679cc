/*
 * digest_store - a store for millions of entries that keeps a digest of all
 * writes, and measures how much heap the evaluation of a batch takes.
 */
#ifndef TESTS_SUPPORT_APPLY_DIGEST_STORE_H
#define TESTS_SUPPORT_APPLY_DIGEST_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/engine/apply/apply.h"

struct digest_record;

struct digest_store {
	struct apply_store store; /* for apply_batch() */
	struct digest_record **chains;
	uint64_t digest;
	size_t get_count;
	bool watches_heap;
	size_t heap_before;
	/* The most that was seen above heap_before; 0 under a sanitizer. */
	size_t heap_peak;
};

void digest_store_init(struct digest_store *store);
void digest_store_deinit(struct digest_store *store);

/* Adds bytes to the digest, such as a reply. */
void digest_store_add(struct digest_store *store, struct slice bytes);

/* Measures heap_peak during the next batch. */
void digest_store_watch_heap(struct digest_store *store);

#endif
