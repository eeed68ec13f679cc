/*
 * entry_tag - the number in which memtables and tables store an entry's
 * sequence and, in the lowest byte, its kind.
 *
 * Values other than strings have their own kinds. Earlier releases do not know
 * these, so their readers report corruption instead of returning a string.
 */
#ifndef COMMON_ENGINE_LSM_RECORD_ENTRY_TAG_H
#define COMMON_ENGINE_LSM_RECORD_ENTRY_TAG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/engine/lsm/record/entry.h"

#define ENTRY_TAG_SEQUENCE_SHIFT 8
#define ENTRY_TAG_DEADLINE 0x04u /* the entry has a deadline */

/* The type has bits 3 to 5, and 7. Tables use bit 6 for TABLE_TAG_CHECKSUM. */
#define ENTRY_TAG_TYPE_SHIFT 3
#define ENTRY_TAG_RESERVED 0x40u

/* In place of enum entry_kind: a value, and its type in the bits above. */
#define ENTRY_TAG_TYPED 3u
#define ENTRY_TAG_KIND 0x03u

static inline uint64_t
entry_tag(const struct entry *entry)
{
	uint64_t flags = (uint64_t)entry->kind;

	if (UNLIKELY(entry->type != VALUE_STRING))
		flags = ENTRY_TAG_TYPED |
		    ((entry->type & 7u) | (entry->type & 8u) << 1)
			<< ENTRY_TAG_TYPE_SHIFT;
	if (entry->deadline_ms != 0)
		flags |= ENTRY_TAG_DEADLINE;
	return entry->sequence << ENTRY_TAG_SEQUENCE_SHIFT | flags;
}

/* Decodes the sequence, kind and type; false if the tag is malformed. */
static inline bool
entry_tag_take(uint64_t tag, struct entry *out)
{
	unsigned flags = (uint8_t)tag & ~ENTRY_TAG_DEADLINE;

	out->sequence = tag >> ENTRY_TAG_SEQUENCE_SHIFT;
	out->kind = (enum entry_kind)flags;
	out->type = VALUE_STRING;
	out->unverified_in = NULL;
	if (LIKELY(flags == ENTRY_PUT || flags == ENTRY_TOMBSTONE))
		return out->sequence > 0;
	out->kind = ENTRY_PUT;
	out->type = (enum value_type)((flags >> ENTRY_TAG_TYPE_SHIFT & 7) |
	    (flags >> (ENTRY_TAG_TYPE_SHIFT + 1) & 8));
	return out->sequence > 0 &&
	    (flags & (ENTRY_TAG_KIND | ENTRY_TAG_RESERVED)) ==
	    ENTRY_TAG_TYPED &&
	    value_type_has_header(out->type) && out->type <= VALUE_TYPE_MAX;
}

#endif
