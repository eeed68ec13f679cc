/*
 * definition_compare - whether two definitions give the same results, however
 * their commands were worded. Options without an effect are not compared.
 *
 * Threads  Pure.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_DEFINITION_COMPARE_H
#define COMMON_PROTOCOLS_SEARCH_DEFINITION_COMPARE_H

#include "common/protocols/search/definition.h"

/* Returns true if `whole` equals `start`, except perhaps for further fields. */
bool definition_starts_with(
    const struct index_definition *whole, const struct index_definition *start);

#endif
