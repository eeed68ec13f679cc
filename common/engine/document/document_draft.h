/*
 * document_draft - collects the assignments of a JSON.MSET to one document, so
 * that the text is copied once for all of them.
 *
 * The text stays as it is, and changes are recorded by the addresses of values.
 * A path continues in the assigned values, so it sees all earlier assignments.
 *
 * Ownership  A draft borrows the document, and copies names and values.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_DRAFT_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_DRAFT_H

#include "common/engine/document/document_index.h"
#include "common/engine/document/document_print.h"

/* A zeroed draft is empty. All calls must pass it the same document. */
struct document_draft {
	size_t count; /* of assignments */
	struct document_index index;
	struct hash_table changes; /* by the address of a value */
	struct hash_table members; /* the added ones, by object and name */
	struct arena memory;
};

/*
 * Replaces a value, or adds a member, as JSON.SET does. Returns false, and
 * assigns nothing, if the caller has to use document_edit.h: the path has more
 * than single names and indexes, or the assignment would fail.
 */
bool document_draft_assign(struct document_draft *draft, struct slice document,
    const struct document_path *path, struct slice value,
    struct document_budget *budget);

/* Returns true if the draft should be printed now, to bound its memory. */
bool document_draft_is_full(const struct document_draft *draft);

/* Prints the changed document, without a style. The printer may become full. */
void
document_draft_print(const struct document_draft *draft, struct slice document,
    struct document_budget *budget, struct document_printer *printer);

/* The draft is then empty. */
void document_draft_deinit(struct document_draft *draft);

#endif
