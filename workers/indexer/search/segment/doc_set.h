/*
 * doc_set - a set of the documents of one segment, with one bit for each.
 *
 * Ownership  Sets are reference-counted. A shared set must not be changed.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_DOC_SET_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_DOC_SET_H

#include <stdbool.h>
#include <stdint.h>

struct doc_set {
	uint32_t references;
	uint32_t word_count;
	uint64_t words[];
};

/* Returns an empty set with room for that many documents. */
struct doc_set *doc_set_create(uint32_t capacity);

/* Returns an empty set with the room of another. */
struct doc_set *doc_set_create_like(const struct doc_set *other);

struct doc_set *doc_set_copy(const struct doc_set *set);
struct doc_set *doc_set_retain(struct doc_set *set);

/* NULL is allowed. */
void doc_set_release(struct doc_set *set);

/* Adds or removes a document. Replaces a set that is shared, or too small. */
void doc_set_put(struct doc_set **set, uint32_t doc, bool is_member);

/* Accepts any number: an open segment outgrows the sets of its queries. */
static inline bool
doc_set_has(const struct doc_set *set, uint32_t doc)
{
	return doc / 64 < set->word_count &&
	    (set->words[doc / 64] >> (doc % 64) & 1) != 0;
}

/* Adds the document if it is in `within`, which has the same room. */
static inline void
doc_set_add_within(
    struct doc_set *set, uint32_t doc, const struct doc_set *within)
{
	if (doc / 64 < set->word_count)
		set->words[doc / 64] |=
		    within->words[doc / 64] & UINT64_C(1) << (doc % 64);
}

/* The other set must not have more room. */
void doc_set_unite(struct doc_set *set, const struct doc_set *other);

/* Leaves the other members of `within`, which has the same room. */
void doc_set_invert(struct doc_set *set, const struct doc_set *within);

uint32_t doc_set_count(const struct doc_set *set);

/* Moves *doc to the first member from there on. Returns false if none is. */
bool doc_set_find(const struct doc_set *set, uint32_t *doc);

/* Lists the members in order, and returns their number. */
uint32_t doc_set_list(const struct doc_set *set, uint16_t *out);

#endif
