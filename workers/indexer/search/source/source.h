/*
 * source - how search reads documents, at one snapshot of one database.
 *
 * Failure    Here and in the modules above, *err begins as STATUS_OK and keeps
 *            the first failure. A function that fails returns false or nothing.
 * Ownership  Bytes are borrowed until the next call on the source.
 */
#ifndef WORKERS_INDEXER_SEARCH_SOURCE_SOURCE_H
#define WORKERS_INDEXER_SEARCH_SOURCE_SOURCE_H

#include "common/base/slice.h"
#include "common/base/status.h"

/* Identifies the content of a document. */
struct document_version {
	uint64_t sequence;
	/* The content holds from `since_ms` until before `due_ms` (0: ever). */
	uint64_t since_ms;
	uint64_t due_ms;
};

typedef bool
source_field_visitor(void *context, struct slice name, struct slice value);

struct source {
	/* Returns false if the key is absent, or has another type. */
	bool (*open)(
	    struct source *source, struct slice key, struct error *err);
	/*
	 * These two read the open hash. The visitor returns false to stop.
	 * Other sources may read the store during between_pages().
	 */
	bool (*find_field)(struct source *source, struct slice name,
	    struct slice *value, struct error *err);
	void (*visit_fields)(struct source *source, source_field_visitor *visit,
	    void (*between_pages)(void *context), void *context,
	    struct error *err);
	bool is_json; /* the type that open() accepts: else hashes */
	/* Of the open document: */
	struct document_version version;
	struct slice json;
};

static inline bool
document_version_holds(
    const struct document_version *version, uint64_t sequence, uint64_t now_ms)
{
	return version->sequence == sequence && version->since_ms <= now_ms &&
	    (version->due_ms == 0 || now_ms < version->due_ms);
}

#endif
