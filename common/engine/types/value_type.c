#include "common/engine/types/value_type.h"

#include "common/base/word.h"

/* The types that clients see. */
static const char *const names[VALUE_TYPE_MAX + 1] = {[VALUE_STRING] = "string",
#define TYPE(type, number, module, name) [number] = (name),
    COLLECTION_TYPES(TYPE)
#include "common/engine/types/opaque_types.def"
#undef TYPE
};

bool
value_type_is_visible(enum value_type type)
{
	return type <= VALUE_TYPE_MAX && names[type] != NULL;
}

const char *
value_type_name(enum value_type type)
{
	type = value_type_visible(value_type_stored(type));
	return value_type_is_visible(type) ? names[type] : "unknown";
}

bool
value_type_find(struct slice name, enum value_type *out)
{
	for (enum value_type type = 0; type <= VALUE_TYPE_MAX; type++) {
		if (value_type_is_visible(type) &&
		    slice_is_word(name, value_type_name(type))) {
			*out = type;
			return true;
		}
	}
	return false;
}
