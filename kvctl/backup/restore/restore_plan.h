/*
 * restore_plan - chooses what a restore reads. README.md has the rule.
 *
 * A plan depends only on the survey and the request, and prints nothing.
 *
 * Ownership  A plan borrows from the survey. Deinit it after a failure too.
 */
#ifndef KVCTL_BACKUP_RESTORE_RESTORE_PLAN_H
#define KVCTL_BACKUP_RESTORE_RESTORE_PLAN_H

#include "common/base/buffer.h"
#include "common/engine/shard/shard_report.h"
#include "kvctl/backup/restore/survey.h"

struct restore_request {
	const char *url; /* the survey's, or a folder beneath it */
	const char *name; /* of a backup or a set; or NULL */
	const char *timeline; /* its name; or NULL */
	const char *histories; /* ids, separated by commas; or NULL */
	struct shard_set without;
	unsigned shard; /* the only one that is restored; or 0 */
	bool has_moment;
	uint64_t until_ms;
	bool is_now; /* as far as the archives go; `until_ms` is ignored */
	/*
	 * With `is_now`: the user has given no moment. The plan then needs no
	 * archive, but must have every write that the target holds.
	 */
	bool is_default;
	bool prefers_shards; /* over the stores directly at `url` */
	bool accepts_fork; /* takes the newest backup of a store */
	bool avoids_downloads; /* does not use the probe `inspect` */
};

struct restore_source {
	unsigned shard; /* 0 unless the plan is of a deployment */
	struct branch *branch;
	const struct survey_backup *backup;
	const struct survey_backup
	    *skipped; /* newer, but incomplete; or NULL */
	uint64_t end_ms; /* how far the backup can be rolled forward */
	struct error gap; /* OK, or what ends it before the archive's end */
};

struct restore_plan {
	struct restore_source *sources; /* by ascending shard */
	size_t count;
	bool is_deployment;
	const struct survey_set *set; /* or NULL */
	bool has_moment; /* it rolls the backups forward, or has tried to */
	uint64_t
	    until_ms; /* that of all sources; UINT64_MAX: the archive's end */
	/*
	 * If an archive has not reached the moment: the last moment that works.
	 * A plan of a deployment then fails.
	 */
	uint64_t last_ms;
	uint64_t due_ms; /* when that archive's next upload is overdue */
	bool knows_slots; /* of a deployment: each has been checked */
	bool needs_choice; /* it has failed, and restore_offers.h can help */
	struct branch_list rivals; /* one tip of each */
	struct buffer notes; /* lines for the user */
};

enum status
restore_plan_make(struct survey *survey, const struct restore_request *request,
    struct restore_plan *out, struct error *err) MUST_CHECK;

/*
 * Appends one tip of each history and deployment in the survey, without a
 * download. A plan would choose among these.
 */
void restore_plan_find_all(struct survey *survey, struct branch_list *out);

/*
 * Returns true if the set is the newest of a history, and the folder's last set
 * is of another one, as after a drill.
 */
bool restore_plan_is_rival_set(
    const struct survey *survey, const struct survey_set *set);

/*
 * Returns true if the plan takes a single store's backup alone, although its
 * node kept an archive, which is not in the survey.
 */
bool restore_plan_omits_archive(
    const struct restore_plan *plan, const struct restore_source *source);

void restore_plan_deinit(struct restore_plan *plan);

#endif
