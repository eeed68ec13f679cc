/*
 * list_ref - identifies one element of a list while other clients write.
 *
 * An index is not enough, because pushes and pops shift it. The content is not
 * enough, because elements may be equal. A reference has both, and the state of
 * the list. It is resolved by the first of these rules that applies:
 *
 *   1. A large list counts its pushes and pops. Unless it has changed in the
 *      middle, the counters give the new index.
 *   2. An element that had no equal within LIST_REF_RADIUS is searched for
 *      within that distance, and must be the only match.
 *   3. If an inline list has only grown at one end, its old elements are found
 *      by their checksum.
 *
 * No rule selects an element with another content. An equal element that has
 * taken the place of a removed one cannot be distinguished from it.
 *
 * Failure    That of tree.h. After STATUS_COLD, repeat the call.
 * Limits     A search covers LIST_REF_RADIUS elements, or about 8 MiB, in each
 *            direction.
 */
#ifndef FRONTEND_CORE_STORE_LIST_REF_H
#define FRONTEND_CORE_STORE_LIST_REF_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/reader/value_view.h"

/* An inline list has at most this many elements, so it is searched whole. */
#define LIST_REF_RADIUS 2048u

struct list_ref {
	uint64_t rank;
	uint64_t digest; /* of the element */
	bool is_unique; /* within LIST_REF_RADIUS */
	/* The state of the list: */
	uint64_t sequence;
	uint64_t count;
	uint64_t checksum; /* of an inline list */
	uint64_t version; /* of a large list; 0: it is inline */
	uint64_t origin; /* the net number of elements pushed on the left */
	uint64_t middle; /* the sequence of its last change in the middle */
};

enum list_match {
	LIST_MATCH_FOUND,
	LIST_MATCH_GONE, /* the element was removed or replaced */
	LIST_MATCH_UNCERTAIN, /* no rule identifies it */
};

struct list_location {
	enum list_match match;
	uint64_t rank; /* if FOUND */
};

/*
 * Fills in the references to the elements at `ranks`, which ascend or descend.
 * The list's tree must be open.
 */
enum status list_refs_make(const struct value_tree *list, const uint64_t *ranks,
    size_t count, struct list_ref *out, struct error *err) MUST_CHECK;

void list_ref_encode(const struct list_ref *ref, struct buffer *out);

/* Returns false if the bytes are malformed. */
bool list_ref_decode(struct slice bytes, struct list_ref *out);

/*
 * Finds the element in the current list. With `is_removal`, any element of a
 * run of equal ones may be returned, because removing it gives the same list.
 */
enum status
list_ref_locate(const struct value_tree *list, const struct list_ref *ref,
    bool is_removal, struct list_location *out, struct error *err) MUST_CHECK;

/*
 * Sets *count to 1 or -1 if an LREM with that count removes the located element
 * and no other. Sets it to 0 if a bounded search cannot establish that.
 */
enum status list_ref_find_lrem_count(const struct value_tree *list,
    const struct list_ref *ref, uint64_t rank, int64_t *count,
    struct error *err) MUST_CHECK;

#endif
