/*
 * planner - the steps of restore_plan_make(), for its files only.
 * planner_candidates.c finds the branches, planner_rivals.c chooses among
 * histories, planner_sources.c chooses a member and a backup, planner_shards.c
 * plans for the archives of all shards, and planner_sets.c for their sets.
 * Together they exceed the limit of a file.
 */
#ifndef KVCTL_BACKUP_RESTORE_PLANNER_H
#define KVCTL_BACKUP_RESTORE_PLANNER_H

#include "kvctl/backup/restore/history.h"
#include "kvctl/backup/restore/restore_plan.h"

struct planner {
	struct survey *survey;
	const struct restore_request *request;
	struct restore_plan *plan;
	uint64_t
	    until_ms; /* UINT64_MAX without a moment, and at first for "now" */
	struct branch_list all; /* the candidates at that moment */
	struct branch_list tips; /* of `all` */
	struct branch_list chosen; /* by the request */
};

/* planner_candidates.c */

/* Returns true if the request covers the place at `url`. */
bool planner_covers(const struct planner *planner, const char *url);

/* Replaces `all`, `tips` and `chosen`, for `until_ms`: rules 1 and 2. */
enum status
planner_find_candidates(struct planner *planner, struct error *err) MUST_CHECK;

/* The last step of that: fills `all` and `tips` from these branches. */
void planner_consider(struct planner *planner, const struct branch_list *begun);

/* planner_rivals.c */

/* Appends the tips of stores that are no shards, and of each lowest shard. */
void
planner_find_firsts(const struct planner *planner, struct branch_list *out);

/* Reduces tips of one shard to those of one history: rule 3. */
enum status planner_resolve(struct planner *planner, struct branch_list *tips,
    struct error *err) MUST_CHECK;

/* planner_sources.c */

/* Returns true if the backup has no write from that time on. */
bool planner_is_before(const struct planner *planner,
    const struct survey_backup *backup, uint64_t until_ms);

/* Sets *out to the newest backup before a moment that the branch continues. */
enum status planner_find_base(const struct planner *planner,
    const struct branch *branch, uint64_t until_ms,
    const struct survey_backup **out, struct error *err) MUST_CHECK;

/*
 * Chooses among the tips of one history for `until_ms`: rule 7. Unless
 * `needs_reach`, a sole member's gaps are left for the restore to find.
 */
enum status planner_choose_source(struct planner *planner,
    const struct branch_list *members, bool needs_reach,
    struct restore_source *out, struct error *err) MUST_CHECK;

/*
 * Sets *out to what the branch's store has at the moment, which may cost a
 * download. It is not recorded if that fails, or is not allowed.
 */
enum status planner_inspect(struct planner *planner, struct branch *branch,
    uint64_t until_ms, const struct provenance **out,
    struct error *err) MUST_CHECK;

/* Returns true if the node has taken no write since its archive's end. */
bool planner_has_stopped(const struct branch *branch);

/* Returns the time after which the archive's next upload is overdue. */
uint64_t planner_due_ms(const struct branch *branch);

/* planner_shards.c */

/* Plans all shards of the deployment whose first has these tips. */
enum status planner_plan_shards(struct planner *planner,
    const struct branch_list *members, struct error *err) MUST_CHECK;

/* planner_sets.c */

/* Returns the set that the request means, or NULL. */
const struct survey_set *planner_find_set(const struct planner *planner);

enum status planner_plan_set(struct planner *planner,
    const struct survey_set *set, struct error *err) MUST_CHECK;

/* restore_plan.c */

void planner_add_source(
    struct planner *planner, const struct restore_source *source);

#endif
