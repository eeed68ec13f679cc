/*
 * round_quota - keeps the scripts of a sequencer's round within the size limits
 * of their databases.
 *
 * A round begins when the whole log is applied, so the published sizes lack
 * only its own writes. It may add as much as a frontend may have in flight.
 * Scripts that do not fit run in their frontend, which admits or refuses them.
 */
#ifndef COMMON_SEQUENCER_ROUND_QUOTA_H
#define COMMON_SEQUENCER_ROUND_QUOTA_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/quota/usage_page.h"

struct command;

struct round_quota {
	struct usage_reader usage;
	uint64_t added_bytes[SIZE_LIMIT_COUNT]; /* by this round, at most */
};

void round_quota_init(struct round_quota *quota, const char *runtime_directory);
void round_quota_deinit(struct round_quota *quota);

void round_quota_begin(struct round_quota *quota);

/*
 * Counts a command of a client's database, which follows `last`
 * (growth_bound.h). Returns false if it does not fit.
 */
bool round_quota_admit(struct round_quota *quota, const struct command *last,
    const struct command *command);

#endif
