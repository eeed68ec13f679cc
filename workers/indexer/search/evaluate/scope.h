/*
 * scope - where an expression gets its properties, its memory and its time.
 *
 * Failure  *err keeps the first failure, which voids every result.
 */
#ifndef WORKERS_INDEXER_SEARCH_EVALUATE_SCOPE_H
#define WORKERS_INDEXER_SEARCH_EVALUATE_SCOPE_H

#include "workers/indexer/search/evaluate/row_value.h"

/* The owner embeds it, sets the first three members, and frees the arena. */
struct scope {
	struct row_value (*get)(struct scope *scope, unsigned slot);
	/*
	 * Accounts for steps of some nanoseconds, and for bytes of the arena.
	 * Returns false after a failure.
	 */
	bool (*spend)(struct scope *scope, size_t steps, size_t bytes);
	struct error *err;
	struct arena memory;
};

/* Records STATUS_INVALID, unless there is an error already. */
void scope_fail(struct scope *scope, const char *format, ...) PRINTF_LIKE(2, 3);

/* Copies a text into the arena. The copy is empty after a failure. */
struct slice scope_keep(struct scope *scope, struct slice text);

/* Appends to a text that is being built, unless that is too much. */
void scope_append(struct scope *scope, struct buffer *text, struct slice more);

/* Moves a text whose bytes were accounted for into the arena. */
struct slice scope_finish(struct scope *scope, struct buffer *text);

/* Returns the value as a text; that of a number is in the arena. */
struct slice scope_text(struct scope *scope, const struct row_value *value);

/* Fails unless the value is a number, or spells one. */
double scope_number(struct scope *scope, const struct row_value *value);

#endif
