/*
 * format_floor - the format features that every store has before this release
 * applies a client's write to it.
 *
 * The previous release can read all of the floor, so raising a store prevents
 * neither a rollback to that release nor a cluster with it. Frontends assume
 * the floor, and the write sink provides it: storaged/service/store_floor.h, or
 * replicator/apply/cluster_floor.h.
 *
 * A store is raised by ordinary batches, so a crash leaves it either raised or
 * unchanged, and all replicas change their rules at the same log entry.
 *
 * The same batches can add the newest write rules, which rule out the previous
 * release. They do for a new store, and for `kvctl upgrade-format`.
 */
#ifndef COMMON_ENGINE_COMMAND_FORMAT_FLOOR_H
#define COMMON_ENGINE_COMMAND_FORMAT_FLOOR_H

#include "common/base/buffer.h"
#include "common/engine/command/features.h"

struct command;

#define FEATURES_FLOOR                                                    \
	(FEATURES_NUMBERED | FEATURE_CHUNKED_STRINGS | FEATURE_APPLY_V2 | \
	    FEATURE_APPLY_V3 | FEATURE_APPLY_V4)

/* The changed rules above the floor. */
#define FEATURES_LATER_RULES FEATURE_APPLY_V5

/* Versions of the write rules, as in the field `apply_version` of a status. */
enum apply_version {
	APPLY_VERSION_1 = 1,
	APPLY_VERSION_2 = 2,
	APPLY_VERSION_3 = 3,
	APPLY_VERSION_FLOOR = 4,
	APPLY_VERSION_NEWEST = 5
};

/* All that VERSION_PREVIOUS (common/base/version.h) can read. */
#define FEATURES_PREVIOUS ((2u << FEATURE_BIT_SEARCH_V2) - 1)

static inline bool
format_floor_is_in(uint32_t features)
{
	return (features & FEATURES_FLOOR) == FEATURES_FLOOR;
}

/* Returns the newest write rules among `features`. */
enum apply_version format_floor_apply_version(uint32_t features);

/* The batches that raise a store, in the order in which they are sent. */
enum floor_step {
	FLOOR_REGISTRATION,
	FLOOR_WRITE,
	FLOOR_STEP_COUNT
};

/*
 * Replaces the contents of `out` with the batch of this step. `writer` is a
 * random number, and the same for both steps. `version` is at least the
 * floor's.
 */
void format_floor_encode(enum floor_step step, uint64_t writer,
    enum apply_version version, struct buffer *out);

/* Returns true for the commands of FLOOR_WRITE, which store no data. */
bool format_floor_has_command(const struct command *command);

#endif
