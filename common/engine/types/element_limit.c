#include "common/engine/types/element_limit.h"

#include "common/engine/types/hash_fields.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/tree_record.h"
#include "common/engine/types/type_encoding.h"

/* Room for the header, the lengths, and arguments such as LINSERT's pivot. */
#define MUTATION_MARGIN_BYTES 4096u

bool
element_limit_admits(enum value_type encoding, const struct element *element)
{
	struct hash_field field;

	/* HEXPIRE can add a deadline to a field of the greatest size. */
	return hash_field_decode(encoding, element, &field) &&
	    field.name.size + field.value.size <= ELEMENT_BYTES_MAX;
}

/* Checks the sizes of a mutation and of its elements, but not their number. */
static bool
has_legal_sizes(struct slice mutation)
{
	struct element element;
	struct packed named;

	if (mutation.size <= ELEMENT_BYTES_MAX)
		return true;
	if (mutation.size > ELEMENT_BYTES_MAX + MUTATION_MARGIN_BYTES)
		return false;
	named = elements_named(mutation);
	while (packed_next(&named, &element))
		if (!element_limit_admits(named.type, &element))
			return false;
	return true;
}

bool
elements_fit(struct slice mutation)
{
	struct element element;
	struct packed named;

	if (LIKELY(mutation.size <= ELEMENTS_BYTES_MAX))
		return true;
	if (value_type_is_ordered(elements_list_type(mutation)))
		return ordered_fits(mutation) && has_legal_sizes(mutation);
	named = elements_named(mutation);
	return has_legal_sizes(mutation) && packed_next(&named, &element) &&
	    named.elements.size == 0;
}

static unsigned
features_of(struct slice mutation)
{
	enum value_type type = elements_list_type(mutation);

	return elements_mutation_op(mutation) == ELEMENTS_REPLACE &&
		type_layout(type)->has_records &&
		tree_record_count(type, elements_named(mutation).elements) > 0
	    ? ELEMENTS_GROUPS
	    : mutation_op_of(mutation)->features;
}

unsigned
elements_rules(struct slice mutation)
{
	if (UNLIKELY(mutation.size > ELEMENT_BYTES_MAX))
		return ORDERED_RULES | features_of(mutation) |
		    ELEMENTS_APPLY_V4;
	return elements_list_type(mutation) <= VALUE_SET &&
		elements_mutation_op(mutation) <= ELEMENTS_COLLECT &&
		mutation.size <= OLDER_ELEMENT_BYTES_MAX
	    ? ELEMENTS_RULES
	    : ORDERED_RULES | features_of(mutation);
}
