/*
 * value_view - reads a value of any type and size, for every protocol.
 *
 * A small value is stored inline, in the entry of its key. A large one has
 * metadata there, and its contents in buckets, tree nodes or chunks
 * (common/engine/types/README.md). A view hides the difference. It takes the
 * store's time when it opens, and hides the fields of a hash that have expired
 * by then.
 *
 * Failure    That of the store. After STATUS_COLD the disk has been asked for
 *            what is missing, and the same call can be retried.
 * Ownership  A view borrows the store, and the key and value of its entry.
 *            Elements are borrowed until the next call on the store. So is an
 *            entry: copy its value first to use a tree or several buckets,
 *            or to keep a view across the lookup of another key.
 */
#ifndef COMMON_ENGINE_READER_VALUE_VIEW_H
#define COMMON_ENGINE_READER_VALUE_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/engine/types/list_hints.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/tree.h"
#include "common/engine/reader/buckets.h"
#include "common/engine/reader/node_cache.h"
#include "common/engine/reader/tcp_store.h"

/* ELEMENTS_TOO_LARGE: too many elements in all, or with colliding hashes. */
#define LARGE_REFUSED_TEXT "the collection has no room for these elements"

struct key_reader;

struct value_view {
	struct slice key;
	uint64_t sequence; /* of the key's last write; 0: not committed */
	uint64_t deadline_ms;
	enum value_type type; /* as clients see it */
	bool is_large;
	bool has_deadlines; /* a hash in which some field has one */
	struct slice value; /* as stored; empty if the key is absent */
	uint64_t count; /* of elements: see value_view_count(). Else 1 */
	uint64_t bytes; /* of all stored elements, or of the inline value */
	/* Unless it is large. Read a hash by pages, to skip expired fields. */
	struct packed packed;
	/* Private: */
	uint64_t shown_ms;
	struct buckets buckets;
};

/* Opening */

/* The view of an absent key. */
static inline struct value_view
value_view_empty(enum value_type type)
{
	return (struct value_view){.type = type, .packed.type = type};
}

/*
 * Returns false if the value is corrupt, or of a later release. The view then
 * has no elements, and gathering it leaves the stored bytes.
 */
bool value_view_open(const struct tcp_store *store,
    const struct tcp_entry *entry, struct value_view *out);

/*
 * Opens a collection in order to copy it. The view includes expired fields,
 * which a corrected clock may revive, and its `type` is the encoding of its
 * elements. An empty value has no elements.
 */
bool value_view_open_copy(const struct tcp_store *store,
    const struct tcp_entry *entry, struct value_view *out);

/* Opens elements in a row, of any size; false if they are malformed. */
bool value_view_of_elements(
    enum value_type type, struct slice elements, struct value_view *out);

/* Lets the view read several buckets without a copy of its whole entry. */
static inline void
value_view_keep_cuts(struct value_view *view, struct arena *memory)
{
	struct slice *cuts = &view->buckets.large.cuts;

	if (view->is_large && UNLIKELY(cuts->size > 0))
		*cuts = arena_dup(memory, *cuts);
}

/* Makes lookups block on the disk, for a caller that cannot retry. */
void value_view_block(struct value_view *view);

/* Opens the elements that a write has returned; none if they are malformed. */
struct packed value_result_elements(struct slice result);

/* Returns true if a write has returned only the metadata of a large value. */
bool value_result_is_large(struct slice result);

/* Counting and searching */

/* Subtracts the expired fields from `count`. Call it once, after opening. */
enum status
value_view_count(struct value_view *view, struct error *err) MUST_CHECK;

/* Returns the size of the gathered value, expired fields included. */
size_t value_view_size(const struct value_view *view);

/* Finds a member of a hash, a set or a sorted set. */
enum status value_view_find(const struct value_view *view, struct slice member,
    struct element *out, bool *found, struct error *err) MUST_CHECK;

struct value_pick {
	bool is_found; /* false if there is no member, or many are lost */
	struct element element;
	uint64_t lookups; /* its cost, which removed and expired fields raise */
};

/* Picks a random member. */
enum status value_view_pick(const struct value_view *view, struct rng *rng,
    struct value_pick *out, struct error *err) MUST_CHECK;

/* Returns true if a pick usually costs about SLOW_PICK_LOOKUPS lookups. */
#define SLOW_PICK_LOOKUPS 16u
static inline bool
value_view_picks_slowly(const struct value_view *view)
{
	return view->is_large && view->buckets.large.sparse_buckets > 0;
}

/* Iterating by pages: hashes, sets and sorted sets */

/* A cursor is a hash of members. It begins at 0, and ends here. */
#define VALUE_CURSOR_END ((uint64_t)UINT32_MAX + 1)

/* One bucket, a run of sparse ones, or all of an inline value. */
struct value_page {
	const struct value_view *view;
	struct packed rest; /* its count includes expired fields */
	uint64_t next; /* as in struct bucket_page */
	uint32_t lookups; /* likewise */
	uint32_t
	    from; /* if the caller sets it, members before it are skipped */
};

/* Returns the cursor at which a large value has, or would have, the member. */
uint32_t value_view_cursor(const struct value_view *view, struct slice member);

/* Opens a page. Only a hash needs the request's limits and memory. */
enum status value_view_page(const struct value_view *view,
    const struct page_request *request, struct value_page *out,
    struct error *err) MUST_CHECK;

/* Returns the only page of a value that is not large. */
static inline struct value_page
value_view_only_page(const struct value_view *view)
{
	return (struct value_page){view, view->packed, VALUE_CURSOR_END, 1, 0};
}

/* Returns false at the end of the page. */
bool value_page_next(struct value_page *page, struct element *out);

/* After STATUS_COLD: requests the pages that follow from the disk too. */
void value_view_prefetch(const struct value_view *view, uint32_t cursor);

/* Reading by rank: lists, sorted sets and streams */

/* Must not be copied once it is open. */
struct value_tree {
	struct value_view view;
	struct tree tree;
	struct tree_nodes nodes;
	struct tree_cache cache;
	struct cached_tree cached;
	struct arena memory; /* of value_tree_load() */
};

/* Sets `tree` from `view`, and returns it. */
const struct tree *value_tree_open(struct value_tree *value);

/*
 * Lets an open tree use the store's decoded nodes, if `search_count` searches
 * make that worthwhile. They must be done before the reader is refreshed.
 */
void value_tree_use_cache(struct value_tree *value, unsigned search_count);

/*
 * Looks up a key and opens its tree, which blocks on the disk. The tree is
 * empty if the key is absent or has an unordered type, and after a failure.
 * Call value_tree_close() in every case, and before the reader is refreshed.
 */
enum status value_tree_load(struct key_reader *keys, unsigned database,
    struct slice key, struct value_tree *out, struct error *err) MUST_CHECK;

void value_tree_close(struct value_tree *value);

/* Gathering */

/* Returns true for a value whose bytes are in one entry beside its key. */
static inline bool
value_view_is_detached(const struct value_view *view)
{
	return view->is_large && view->buckets.large.is_detached;
}

/*
 * Makes the view of a detached value that of an inline one, whose bytes are
 * borrowed until the next lookup. Leaves any other view as it is.
 */
enum status
value_view_borrow(struct value_view *view, struct error *err) MUST_CHECK;

/* Copies bytes that lie within a chunked string into `out`. */
enum status value_view_read(const struct value_view *view, size_t offset,
    size_t size, uint8_t *out, struct error *err) MUST_CHECK;

/*
 * Makes the view that of an inline value without expired fields. If that
 * changes its bytes, they replace the contents of `memory`. LIMITED if a large
 * collection has more than `bytes_max`.
 */
enum status value_view_gather(struct value_view *view, size_t bytes_max,
    bool keeps_deadlines, struct buffer *memory, struct error *err) MUST_CHECK;

/*
 * Gathers an entry's value in place. An entry without a value, from a scan of
 * keys only, stays as it is. A detached value is borrowed until the next
 * lookup.
 */
enum status value_complete(const struct tcp_store *store,
    struct tcp_entry *entry, size_t bytes_max, bool keeps_deadlines,
    struct buffer *memory, struct error *err) MUST_CHECK;

/* The same, but it leaves any other value than a string as it is. */
enum status
value_complete_string(const struct tcp_store *store, struct tcp_entry *entry,
    struct buffer *memory, struct error *err) MUST_CHECK;

/* Returns value_view_size() of an entry. */
size_t value_size(const struct tcp_store *store, const struct tcp_entry *entry);

/* Field deadlines */

/* Zeroes if the field has no deadline. */
struct field_expiry {
	uint64_t deadline_ms; /* since 1970 */
	uint64_t ttl_ms; /* at least 1 */
};

enum status
value_view_find_expiry(const struct value_view *view, struct slice name,
    struct field_expiry *out, bool *found, struct error *err) MUST_CHECK;

/*
 * Returns the time until the next field expires; 0: never. A large hash that
 * still stores an expired field has no known next deadline, and returns 1.
 */
uint64_t value_view_fresh_ms(const struct value_view *view);

/*
 * Returns true for a hash that still stores an expired field. Its content has
 * then changed, although its sequence has not.
 */
bool value_view_has_expired(const struct value_view *view);

/*
 * Calls `visit` for the first field that expires after `after_ms`, if there is
 * one. The element's value is the deadline, as a score.
 */
enum status
value_view_visit_expiring(const struct value_view *view, uint64_t after_ms,
    tree_visitor *visit, void *context, struct error *err) MUST_CHECK;

/* Planning writes */

/* How a large value is spread over entries. Zeroes for an inline one. */
struct value_shape {
	uint32_t bucket_count; /* an estimate, if some are sparse */
	uint32_t levels; /* of its tree, below the root */
	uint64_t node_count; /* allocated so far */
};

struct value_shape value_view_shape(const struct value_view *view);

/* Returns the state of a large list, as hints without ranks. */
struct list_hints value_view_list_state(const struct value_view *view);

/* *found is false if a flush has deleted the elements of a large value. */
enum status value_view_find_contents(
    const struct value_view *view, bool *found, struct error *err) MUST_CHECK;

#endif
