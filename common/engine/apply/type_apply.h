/*
 * type_apply - the table of operations of each collection type in the apply
 * layer.
 *
 * step.c looks up the key and checks its type, then calls the table of the
 * mutation's type. hash_value.c defines the tables of hashes and sets, which
 * share all code. list_value.c, sorted_set_value.c and stream_value.c define
 * those of the ordered types, whose common part is ordered_value.c.
 */
#ifndef COMMON_ENGINE_APPLY_TYPE_APPLY_H
#define COMMON_ENGINE_APPLY_TYPE_APPLY_H

#include "common/base/status.h"
#include "common/engine/types/tree_splice.h"
#include "common/engine/types/value_type.h"
#include "common/engine/apply/evaluate_private.h"

struct ordered;

struct type_apply {
	/*
	 * Applies the step's mutation. The key is absent or has this type,
	 * unless the mutation replaces it. *result is APPLIED on entry.
	 */
	enum status (*apply)(
	    struct step *step, enum group_result *result, struct error *err);
	/*
	 * Optional. Returns true if the mutation is skipped before the type of
	 * its key is checked, and then sets the reply.
	 */
	bool (*skip)(struct step *step);
	/* Ordered types: runs the operation on the opened value. */
	enum status (*change)(struct ordered *value, struct error *err);
	/* Ordered types: changes the tree, as tree_splice() does. */
	enum status (*splice)(struct tree *tree,
	    const struct tree_splice *splice, struct arena *memory,
	    struct error *err);
};

#define TYPE(type, number, module, name) \
	extern const struct type_apply module##_apply;
ELEMENT_ENCODINGS(TYPE)
#undef TYPE

/* `type` is a collection type, as in every validated mutation. */
static inline const struct type_apply *
type_apply(enum value_type type)
{
	static const struct type_apply *const tables[] = {
#define TYPE(type, number, module, name) [type] = &module##_apply,
	    ELEMENT_ENCODINGS(TYPE)
#undef TYPE
	};

	return tables[type];
}

#endif
