/*
 * restore_act - verifies or restores one source of a plan, and reports on it.
 */
#ifndef KVCTL_BACKUP_RESTORE_RESTORE_ACT_H
#define KVCTL_BACKUP_RESTORE_RESTORE_ACT_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/restore/restore_plan.h"
#include "kvctl/backup/restore/restore_target.h"

struct restore_act {
	const struct kvctl *kvctl;
	const struct survey *survey;
	const struct restore_plan *plan;
	bool is_default; /* neither a moment nor a backup was named */
	bool is_unpacked; /* the survey is of a tar file's temporary copy */
	uint64_t bytes_per_s;
};

/* After a failure of the archive, says how to restore a backup alone. */
void restore_act_advise(const struct restore_act *act);

/* Takes the restore's own steps, so that both refuse the same moments. */
enum exit_code restore_act_verify(
    const struct restore_act *act, const struct restore_source *source);

/* Fills an open target. If the survey is unpacked there, it is not swept. */
enum status restore_act_fill(const struct restore_act *act,
    const struct restore_source *source, const char *target,
    struct error *err) MUST_CHECK;

/*
 * Finishes an open target that was filled, and checks the store. `failure` is
 * NULL, or why it was not filled; the target is then abandoned.
 */
enum exit_code restore_act_finish(const struct kvctl *kvctl,
    struct restore_target *target, const struct error *failure);

/* Returns the text that is the same for all stores of a deployment's plan. */
const char *restore_act_moment(
    const struct restore_plan *plan, char memory[TIME_TEXT_BYTES]);

#endif
