/*
 * document_names - finds the members of one object by name, in constant time.
 *
 * Ownership  The index borrows the object, and takes 6 bytes for each member.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_DOCUMENT_DOCUMENT_NAMES_H
#define COMMON_ENGINE_DOCUMENT_DOCUMENT_NAMES_H

#include "common/engine/document/document_value.h"

struct document_names {
	struct slice object;
	size_t count; /* of distinct names */
	bool has_repeats;
	uint32_t *cells; /* offsets of names in the object; 0 is free */
	size_t capacity;
	uint64_t seed;
};

void document_names_init(struct document_names *names, struct slice object);
void document_names_deinit(struct document_names *names);

/*
 * Finds the last value with a name, which has its quotes. Returns false if
 * there is none, or if the name was taken before.
 */
bool document_names_take(
    struct document_names *names, struct slice name, struct slice *value);

/* Returns the offset of a name in the object, or 0 if it is absent. */
uint32_t
document_names_offset(const struct document_names *names, struct slice name);

#endif
