/*
 * chunked_value - applies commands to long strings that are stored in chunks
 * (common/engine/types/chunked_string.h), and detaches strings and opaque
 * values.
 *
 * Private to common/engine/apply.
 */
#ifndef COMMON_ENGINE_APPLY_STRINGS_CHUNKED_VALUE_H
#define COMMON_ENGINE_APPLY_STRINGS_CHUNKED_VALUE_H

#include "common/engine/apply/evaluate_private.h"
#include "common/engine/types/chunked_string.h"

/*
 * Applies an OVERWRITE or BITS to a string that is chunked, inline or absent. A
 * change leaves it chunked. *result is APPLIED on entry.
 */
enum status chunked_value_edit(
    struct step *step, enum group_result *result, struct error *err) MUST_CHECK;

/*
 * With APPLY_V5, an edit stores a longer string in chunks, and the renewal of a
 * deadline detaches it. A shorter value is always inline. Part of the format.
 */
#define SHORT_STRING_BYTES_MAX 5120u

/* Returns the size up to which an edit or a renewal rewrites a string. */
static inline size_t
chunked_value_inline_bytes_max(const struct evaluation *evaluation)
{
	return evaluation->is_apply_v5 ? SHORT_STRING_BYTES_MAX
				       : STRING_INLINE_BYTES_MAX;
}

/*
 * Returns true if an EXPIRE, PERSIST or COPY is to detach the value in
 * step->entry, instead of rewriting it inline.
 */
bool chunked_value_must_detach(const struct step *step);

/* Writes the inline value in step->entry to the command's key, detached. */
void chunked_value_detach(const struct step *step, uint64_t deadline_ms);

/*
 * Replaces the metadata of a string by all its bytes, which are in `memory`. If
 * that is step->memory, they may instead be borrowed until the next lookup.
 * Sets *result only to refuse a detached string that lacks its bytes.
 */
enum status chunked_value_gather(struct step *step, struct arena *memory,
    struct slice *value, enum group_result *result,
    struct error *err) MUST_CHECK;

#endif
