/* restore_plan - chooses one moment, and each shard's backup for it. */
#ifndef FRONTEND_KVCTL_SHARD_BACKUP_RESTORE_PLAN_H
#define FRONTEND_KVCTL_SHARD_BACKUP_RESTORE_PLAN_H

#include "frontend/kvctl/cli/time_text.h"
#include "frontend/kvctl/shard_backup/archive_choice.h"

struct planned_shard {
	unsigned number;
	struct archive_choice backup; /* `end_ms` only with --until */
};

struct restore_plan {
	struct planned_shard *shards; /* by ascending number */
	unsigned count;
	/* The time for --until, or else the name of the set. */
	char moment[TIME_TEXT_BYTES];
};

/*
 * Reads the verb's first word, --until and --without. The caller deinits *out
 * in either case.
 */
enum status restore_plan_make(const struct kvctl *kvctl,
    struct restore_plan *out, struct error *err) MUST_CHECK;

void restore_plan_deinit(struct restore_plan *plan);

#endif
