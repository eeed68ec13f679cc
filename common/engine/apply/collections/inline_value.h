/*
 * inline_value - writes a collection that is stored in its key's entry.
 *
 * Private to common/engine/apply. The first write of a batch copies the value
 * into the write set, and later ones edit it there. A version that the store or
 * the change feed will get is never edited.
 *
 * Ownership  An edit invalidates step.entry.value. A command that has edited
 *            the elements must write the key, or fail.
 */
#ifndef COMMON_ENGINE_APPLY_COLLECTIONS_INLINE_VALUE_H
#define COMMON_ENGINE_APPLY_COLLECTIONS_INLINE_VALUE_H

#include "common/engine/types/row_edit.h"
#include "common/engine/apply/evaluate_private.h"

/* An inline value, as an edit of the elements of its previous version. */
struct inline_value {
	enum value_type encoding;
	uint32_t count;
	const struct row_edit *edit;
};

/* Returns the encoded size, which is 0 without elements. */
static inline size_t
inline_value_size(const struct inline_value *value)
{
	return value->count == 0
	    ? 0
	    : 1 + varint_size(value->count) + row_edit_size(value->edit);
}

/*
 * Returns the edited row. The edit is in place if the row has the elements of
 * the step's key, and otherwise in the step's memory.
 */
struct slice
inline_value_edit(const struct step *step, const struct row_edit *edit);

/*
 * Writes the step's key, which has elements. The store gets only the last
 * version of an ordered type, but each version of a hash or a set.
 */
void inline_value_write(const struct step *step,
    const struct inline_value *value, uint64_t deadline_ms);

#endif
