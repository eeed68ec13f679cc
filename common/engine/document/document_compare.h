/*
 * document_compare - the order of scalars, and the equality of any values.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_COMPARE_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_COMPARE_H

#include "common/engine/document/document_budget.h"
#include "common/engine/document/document_value.h"

/* Each order is a bit, so that a mask describes an operator such as <=. */
enum document_order {
	DOCUMENT_UNORDERED = 0,
	DOCUMENT_LESS = 1 << 0,
	DOCUMENT_EQUAL = 1 << 1,
	DOCUMENT_GREATER = 1 << 2,
};

/* Only scalars of one kind have an order. In it, 1 and 1.0 are equal. */
enum document_order document_order(struct slice a, struct slice b);

/* Ignores the order of members. As in Redis, 1 differs from 1.0. */
bool
document_equal(struct slice a, struct slice b, struct document_budget *budget);

#endif
