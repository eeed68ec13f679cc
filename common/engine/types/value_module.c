#include "common/engine/types/value_module.h"

#include "common/base/word.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/packed.h"

#define TYPE(type, number, module, name) \
	extern const struct value_module module##_module;
#include "common/engine/types/opaque_types.def"
#undef TYPE

static const struct value_module *const modules[VALUE_TYPE_MAX + 1] = {
    [VALUE_STRING] = NULL,
#define TYPE(type, number, module, name) [number] = &module##_module,
#include "common/engine/types/opaque_types.def"
#undef TYPE
};

const struct value_module *
value_module(enum value_type type)
{
	return type <= VALUE_TYPE_MAX ? modules[type] : NULL;
}

bool
value_module_find(struct slice json_member, enum value_type *out)
{
	for (*out = VALUE_OPAQUE_MIN; *out <= VALUE_TYPE_MAX; (*out)++)
		if (modules[*out] != NULL &&
		    slice_is_word(json_member, modules[*out]->json_member))
			return true;
	return false;
}

bool
value_is_known(enum value_type type, struct slice value)
{
	struct packed packed;

	if (!value_type_has_header(type))
		return true;
	if (value_module(type) != NULL)
		return opaque_is_inline(type, value);
	return packed_open(value, &packed) &&
	    value_type_stored(packed.type) == type;
}
