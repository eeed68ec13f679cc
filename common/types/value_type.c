#include "common/types/value_type.h"

#include "common/base/word.h"

const char *
value_type_name(enum value_type type)
{
	static const char *const names[] = {
#define TYPE(type, number, module, name) [type] = (name),
	    ELEMENT_ENCODINGS(TYPE)
#undef TYPE
	};

	if (value_type_is_string(type))
		return "string";
	return value_type_is_collection(type) ? names[type] : "unknown";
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
