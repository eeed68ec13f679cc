/*
 * features - the parts of the format that not every release can apply.
 *
 * The scheme is that of the feature flags of ZFS or ext4. A batch announces the
 * features that its commands need. The applied state records every feature that
 * the store has used, and a release that lacks one refuses the store. A cluster
 * admits the first use of a feature only if every member supports it.
 *
 * A set is a bit mask. Data of releases up to 0.3.0 has only a version number:
 * versions 1 to 5 stand for the sets of the first 0 to 4 features. Any other
 * set is written out, with version 6. Bytes: FORMAT.md, "Features".
 */
#ifndef COMMON_ENGINE_COMMAND_FEATURES_H
#define COMMON_ENGINE_COMMAND_FEATURES_H

#include <stdint.h>

#include "common/base/status.h"

enum feature_bit {
#define FEATURE(name, writes) FEATURE_BIT_##name,
#include "common/engine/command/features.def"
#undef FEATURE
	FEATURE_COUNT
};

enum feature {
#define FEATURE(name, writes) FEATURE_##name = 1 << FEATURE_BIT_##name,
#include "common/engine/command/features.def"
#undef FEATURE
};

#define FEATURES_KNOWN ((1u << FEATURE_COUNT) - 1)

/* The features that a version number can express. */
#define NUMBERED_FEATURE_COUNT 4u
#define FEATURES_NUMBERED ((1u << NUMBERED_FEATURE_COUNT) - 1)

/* The version of a batch or an applied state that lists its features. */
#define FEATURE_SET_VERSION 6u

/* `version` is 1 to 5. */
static inline uint32_t
features_of_version(unsigned version)
{
	return (1u << (version - 1)) - 1;
}

/* Returns the only version in which this set may be encoded. */
static inline unsigned
features_version(uint32_t features)
{
	return features <= FEATURES_NUMBERED && (features & (features + 1)) == 0
	    ? 1 + (unsigned)__builtin_ctz(~features)
	    : FEATURE_SET_VERSION;
}

/*
 * Returns the features of a collection format (common/engine/types/elements.h).
 */
static inline uint32_t
features_of_rules(unsigned rules)
{
	return features_of_version(2 + rules);
}

/*
 * Returns the features of an ELEMENTS command. The two low bits of its delta
 * are the collection format, and the others are the features from bit 4 on.
 */
static inline uint32_t
features_of_delta(unsigned delta)
{
	return features_of_rules(delta & 3) |
	    delta >> 2 << NUMBERED_FEATURE_COUNT;
}

/* Returns the collection format of a store; 0 if it has had no collections. */
static inline unsigned
features_rules(uint32_t features)
{
	return (features & FEATURE_TREES) != 0 ? 3
	    : (features & FEATURE_BUCKETS) != 0
	    ? 2
	    : (features & FEATURE_HASHES) != 0;
}

/* Returns the feature of an opaque type; 0 if this release lacks the type. */
uint32_t features_of_type(unsigned number);

/*
 * Checks a set that was written out. VERSION: this release lacks a feature,
 * which the error names. INVALID: the set has a version number of its own, or
 * has a feature without the numbered ones that it depends on.
 */
enum status
features_check_listed(uint32_t features, struct error *err) MUST_CHECK;

/* Describes the writes that need the last feature of a known, non-empty set. */
const char *features_describe(uint32_t features);

#endif
