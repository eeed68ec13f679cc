/*
 * catalog_key - the keys of indexes and aliases in the system database.
 *
 * A key is INDEX_KEY_PREFIX, a byte for the database, a byte for the kind, and
 * the name. An index has its stored definition as the value, and an alias has
 * the name of its index.
 */
#ifndef COMMON_PROTOCOLS_SEARCH_CATALOG_KEY_H
#define COMMON_PROTOCOLS_SEARCH_CATALOG_KEY_H

#include "common/base/buffer.h"
#include "common/base/text.h"
#include "common/codec/integer.h"
#include "common/engine/command/system_keys.h"

enum catalog_kind {
	CATALOG_ALIAS = 'a',
	CATALOG_INDEX = INDEX_KEY_KIND,
};

struct catalog_key {
	uint8_t database;
	uint8_t kind;
	struct slice name;
};

static inline void
catalog_key_append(struct buffer *out, struct catalog_key key)
{
	buffer_append_slice(out, slice_of_string(INDEX_KEY_PREFIX));
	buffer_append_byte(out, key.database);
	buffer_append_byte(out, key.kind);
	buffer_append_slice(out, key.name);
}

/* Returns false for any other key of the system database. */
static inline bool
catalog_key_decode(struct slice bytes, struct catalog_key *out)
{
	out->name = bytes;
	return text_take(&out->name, INDEX_KEY_PREFIX) &&
	    u8_take(&out->name, &out->database) &&
	    u8_take(&out->name, &out->kind);
}

#endif
