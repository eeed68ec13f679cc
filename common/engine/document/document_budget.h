/*
 * document_budget - bounds the work on documents, in steps.
 *
 * A function that takes a budget stops early when the budget is exhausted. Its
 * result is then incomplete, so the caller must check the budget at the end.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_BUDGET_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_BUDGET_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DOCUMENT_STEP_BYTES ((size_t)32)

/* Parsing or formatting a double costs as much as passing over these bytes. */
#define DOCUMENT_DOUBLE_BYTES (8 * DOCUMENT_STEP_BYTES)

struct document_budget {
	int64_t steps;
	/* A signal handler exhausts the budget by this flag. May be NULL. */
	const volatile sig_atomic_t *is_stopped;
	/* Set if a pattern of `=~` has ended the work, as in "is not valid". */
	const char *regex_problem;
};

static inline bool
document_is_exhausted(const struct document_budget *budget)
{
	return budget->steps < 0 ||
	    (budget->is_stopped != NULL && *budget->is_stopped != 0);
}

/* Pays for passing over one value. Returns false if the budget is exhausted. */
static inline bool
document_spend(struct document_budget *budget, size_t bytes)
{
	budget->steps -= (int64_t)(1 + bytes / DOCUMENT_STEP_BYTES);
	return !document_is_exhausted(budget);
}

#endif
