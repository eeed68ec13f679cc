/*
 * document_select - follows a path through stored text.
 *
 * Matches are passed to a visitor and not collected, because a short path can
 * match millions of values.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_SELECT_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_SELECT_H

#include "common/engine/document/document_budget.h"
#include "common/engine/document/document_path.h"
#include "common/engine/document/document_value.h"

struct document_match {
	struct slice value;
	const uint8_t *item; /* where its name begins, or else the value */
	unsigned depth; /* the number of containers that enclose it */
};

/* Returns false to stop. The budget has paid for one pass over the value. */
typedef bool
document_visitor(void *context, const struct document_match *match);

/* Visits the matches in the order of the path, which may repeat a value. */
void document_select(struct slice document, const struct document_path *path,
    struct document_budget *budget, document_visitor *visit, void *context);

/* Finds the first match. Returns false if there is none. */
bool
document_select_first(struct slice document, const struct document_path *path,
    struct document_budget *budget, struct slice *out);

#endif
