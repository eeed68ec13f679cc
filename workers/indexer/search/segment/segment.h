/*
 * segment - up to 65,536 documents of an index, in memory or in a file.
 *
 * Both forms have the same entries (segment_format.h). Documents are only
 * added, and only in memory. Which of them are live is never stored.
 *
 * Failure    As in ../source/source.h. A file that cannot be read also sets
 *            `is_damaged`.
 * Ownership  Segments are reference-counted. A read's result is borrowed
 *            until the next call on any segment of the pool.
 * Threads    A pool and its segments belong to one thread; see segment_file.h.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_H

#include <sys/queue.h>

#include "common/base/buffer.h"
#include "workers/indexer/search/segment/doc_set.h"
#include "workers/indexer/search/segment/entry_map.h"
#include "workers/indexer/search/segment/segment_pool.h"

#define SEGMENT_LINEAGE_BYTES 16

TAILQ_HEAD(segment_queue, segment);

/* A file is valid only under its name, and for its store's history. */
struct segment_identity {
	uint64_t index_hash;
	uint64_t number;
	uint8_t lineage[SEGMENT_LINEAGE_BYTES];
};

struct segment {
	struct segment_pool *pool;
	struct segment_identity identity;
	uint32_t references;
	uint32_t document_count; /* live or not */
	size_t memory_bytes; /* that it takes, or took, in memory */
	uint64_t file_bytes; /* 0: it is in memory */
	size_t reader_bytes; /* the memory of its file while that is open */
	/* The start of its least and greatest keys: see segment_records.c. */
	struct buffer first_key;
	struct buffer last_key;
	/* A live document is in one of these sets. */
	struct doc_set *indexed;
	struct doc_set *failed;
	struct doc_set *excluded; /* by the index's FILTER */
	uint32_t indexed_count;
	uint32_t failed_count;
	uint32_t excluded_count;
	uint64_t word_count; /* of the indexed documents */
	uint64_t due_ms; /* no live document is due before */
	bool is_damaged;
	bool is_obsolete; /* its file is deleted with the last reference */
	/* For the owner: */
	bool is_open; /* it takes documents */
	bool is_unverified; /* of an earlier process, and not reconciled yet */
	bool is_dissolving; /* its documents are moving to a newer segment */
	unsigned idle_ticks;
	TAILQ_ENTRY(segment) queue_link;
	/* In memory. The records are apart, so that a scan of keys is short. */
	struct entry_map entries;
	struct entry_map records;
	struct entry_map scratch; /* not written to the file */
	/* Private: */
	struct table_reader *reader;
	size_t open_position; /* in the pool */
};

/* Creates an empty segment in memory. */
struct segment *segment_create(
    struct segment_pool *pool, const struct segment_identity *identity);
struct segment *segment_retain(struct segment *segment);
void segment_release(struct segment *segment);

void segment_path(const struct segment *segment, char out[PATH_BYTES_MAX]);

/* Sets the hash and the number. Returns false for any other file name. */
bool segment_parse_name(const char *name, struct segment_identity *out);

/* Updates `memory_bytes` after entries were added. */
void segment_count_memory(struct segment *segment);

/* Frees the entries in memory, and reads the file from now on. */
void segment_use_file(struct segment *segment, uint64_t file_bytes);

/* Reports that an entry is malformed. */
void
segment_fail(struct segment *segment, const char *reason, struct error *err);

/* Returns an entry's list, which is empty if there is no such entry. */
struct slice segment_get(
    struct segment *segment, const struct entry_name *name, struct error *err);

/* The same for an entry whose suffix is a number. */
struct slice
segment_get_numbered(struct segment *segment, enum segment_entry_kind kind,
    unsigned field, unsigned number, struct error *err);

/* Hints that this entry is read soon. */
void segment_prefetch(struct segment *segment, const struct entry_name *name);

/* Returns false if no entry with a greater suffix is wanted. */
typedef bool
segment_visitor(void *context, struct slice suffix, struct slice list);

/*
 * Visits the entries of one kind and field, from the suffix of `first` on. In
 * memory they come in any order, also after the visitor has returned false.
 * The visitor may read this segment, but no other.
 */
void segment_scan(struct segment *segment, const struct entry_name *first,
    segment_visitor *visit, void *context, struct error *err);

/*
 * The same for a file, without copying the lists. Each is verified only after
 * its visit, so the visitor must be safe with any bytes.
 */
void
segment_scan_in_place(struct segment *segment, const struct entry_name *first,
    segment_visitor *visit, void *context, struct error *err);

/* Entries whose suffix has a given start, and passes a test. */
struct segment_selection {
	struct entry_name prefix;
	bool (*accepts)(void *context, struct slice suffix);
	void (*visit)(void *context, struct slice list);
	void *context;
	/* While that is true, pause() is called, which may use any segment. */
	const bool *must_pause;
	void (*pause)(void *context);
};

/*
 * Visits their lists in any order. Other long lists are not read. If the
 * segment gets its file during a pause, the visits begin again.
 */
void segment_select(struct segment *segment,
    const struct segment_selection *selection, struct error *err);

/* Adds an item of zeroes to a list in memory, and returns the item. */
uint8_t *segment_append(
    struct segment *segment, const struct entry_name *name, size_t size);

static inline uint32_t
segment_live_count(const struct segment *segment)
{
	return segment->indexed_count + segment->failed_count +
	    segment->excluded_count;
}

static inline bool
segment_is_live(const struct segment *segment, uint32_t doc)
{
	return doc_set_has(segment->indexed, doc) ||
	    doc_set_has(segment->failed, doc) ||
	    doc_set_has(segment->excluded, doc);
}

#endif
