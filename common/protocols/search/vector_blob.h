/*
 * vector_blob - encodes a JSON array as the bytes that FT.SEARCH takes for a
 * vector. Numbers are rounded to the nearest that the type has.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_VECTOR_BLOB_H
#define COMMON_PROTOCOLS_SEARCH_VECTOR_BLOB_H

#include <jansson.h>

#include "common/protocols/search/definition.h"

/* Returns false if an element is not a number in the range of the type. */
bool vector_blob_append(
    struct buffer *out, const json_t *numbers, enum vector_type type);

#endif
