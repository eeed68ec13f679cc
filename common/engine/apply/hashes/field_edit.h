/*
 * field_edit - what each operation does to one field of a hash with deadlines,
 * and what the command replies.
 *
 * Private to common/engine/apply. An expired field counts as absent. It is
 * replaced by a write of its name, and deleted only by a RECLAIM.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_FIELD_EDIT_H
#define COMMON_ENGINE_APPLY_HASHES_FIELD_EDIT_H

#include "common/engine/types/field_change.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/apply/evaluate_private.h"

/* A field that the mutation names, and the result for it. */
struct field_request {
	struct hash_field named;
	uint32_t number; /* in the mutation */
	uint32_t bucket;
	enum field_result result;
	struct slice value; /* to be returned; in the step's memory */
};

/* A field of the hash. */
struct field_state {
	struct hash_field field;
	bool is_stored; /* it may have expired */
	bool is_changed;
};

struct field_edit {
	struct step *step;
	struct field_change change; /* only `op`, for the older operations */
	uint64_t now_ms;
};

/* Returns APPLIED, or why the group fails. */
enum group_result field_edit_apply(const struct field_edit *edit,
    struct field_request *request, struct field_state *state);

/* Sets the step's reply, from requests in the order of the mutation. */
void field_edit_reply(const struct field_edit *edit,
    const struct field_request *requests, uint32_t count);

#endif
