#include "common/engine/command/features.h"

#include "common/base/check.h"

_Static_assert(FEATURE_COUNT < 32, "a set has 32 bits");

uint32_t
features_of_type(unsigned number)
{
	switch (number) {
#define FEATURE(name, writes)
#define TYPE_FEATURE(name, number, writes) \
	case number:                       \
		return FEATURE_##name;
#include "common/engine/command/features.def"
#undef FEATURE
	default:
		return 0;
	}
}

enum status
features_check_listed(uint32_t features, struct error *err)
{
	uint32_t unknown = features & ~FEATURES_KNOWN;

	if (unknown != 0)
		return error_set(err, STATUS_VERSION,
		    "format feature %d is unknown to this release; run the "
		    "newer release that wrote the data",
		    __builtin_ctz(unknown));
	if (features <= FEATURES_NUMBERED || (features & FEATURE_SPACES) == 0 ||
	    features_version(features & FEATURES_NUMBERED) ==
		FEATURE_SET_VERSION)
		return error_set(
		    err, STATUS_INVALID, "malformed set of format features");
	return STATUS_OK;
}

const char *
features_describe(uint32_t features)
{
	static const char *const descriptions[] = {
#define FEATURE(name, writes) writes,
#include "common/engine/command/features.def"
#undef FEATURE
	};

	CHECK(features != 0 && features <= FEATURES_KNOWN);
	return descriptions[31 - __builtin_clz(features)];
}
