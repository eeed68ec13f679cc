#include "common/types/element_limit.h"

#include "common/types/hash_fields.h"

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

bool
element_limit_admits_mutation(struct slice mutation)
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
