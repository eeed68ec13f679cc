/*
 * document_regex - the operator `=~` of filters, by PCRE2's interpreter.
 *
 * Failure  A pattern that is invalid, unsupported or beyond a limit exhausts
 *          the budget, and sets its `regex_problem`.
 * Threads  Pure.
 * Limits   Compiling and matching are paid from the budget. A pattern has at
 *          most 4 KiB, and a match 8 MiB for backtracking.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_REGEX_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_REGEX_H

#include "common/base/slice.h"
#include "common/engine/document/document_budget.h"

/* Keeps the patterns that were compiled last. */
struct document_regex;

struct document_regex *document_regex_create(struct document_budget *budget);

/* Accepts NULL. */
void document_regex_close(struct document_regex *regex);

/*
 * Returns true if both values are strings, and the pattern matches a part of
 * the subject. The pattern is borrowed until the close.
 */
bool document_regex_matches(
    struct document_regex *regex, struct slice subject, struct slice pattern);

#endif
