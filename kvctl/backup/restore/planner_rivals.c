/* Chooses among several histories, or refuses them. */
#include "kvctl/backup/restore/planner.h"

void
planner_find_firsts(const struct planner *planner, struct branch_list *out)
{
	const struct branch_list *tips = &planner->tips;
	/* Another shard that uploads to a shard's own URL is its rival. */
	bool is_own_url = survey_url_shard(planner->request->url, NULL) != 0;

	for (size_t i = 0; i < tips->count; i++) {
		struct branch *tip = tips->branches[i];
		bool is_first = true;

		for (size_t k = 0; is_first && k < tips->count; k++) {
			const struct branch *other = tips->branches[k];

			is_first = history_shard(other) >= history_shard(tip) ||
			    !history_is_same_deployment(other, tip) ||
			    (is_own_url && history_is_same_folder(other, tip));
		}
		if (is_first)
			branch_list_add(out, tip);
	}
}

/* Returns the fork with the newest backup; NULL if these are several stores. */
static struct branch *
find_newest_fork(const struct branch_list *rivals)
{
	struct branch *newest = rivals->branches[0];

	for (size_t i = 1; i < rivals->count; i++) {
		struct branch *fork = rivals->branches[i];

		if (!history_is_same_store(fork, newest) ||
		    fork->place != newest->place)
			return NULL;
		if (newest->newest == NULL ||
		    (fork->newest != NULL && fork->newest > newest->newest))
			newest = fork;
	}
	return newest;
}

static enum status
refuse_rivals(const struct planner *planner, struct error *err)
{
	const struct branch_list *rivals = &planner->plan->rivals;
	bool is_one_store = true;

	planner->plan->needs_choice = true;
	for (size_t i = 1; i < rivals->count; i++)
		is_one_store &= history_is_same_store(
		    rivals->branches[0], rivals->branches[i]);
	return error_set(err, STATUS_CONFLICT,
	    "%.120s has %s; choose with one of these commands",
	    planner->request->url,
	    is_one_store ? "several histories, because the store was restored, "
			   "copied or rolled back"
			 : "backups of several stores");
}

enum status
planner_resolve(
    struct planner *planner, struct branch_list *tips, struct error *err)
{
	struct branch_list *rivals = &planner->plan->rivals;
	struct branch *winner = NULL;
	size_t count = 0;

	history_find_rivals(tips, rivals);
	if (rivals->count > 1 && planner->request->accepts_fork)
		winner = find_newest_fork(rivals);
	if (rivals->count > 1 && winner == NULL)
		return refuse_rivals(planner, err);
	rivals->count = 0;
	for (size_t i = 0; i < tips->count; i++)
		if (winner == NULL ||
		    history_is_shared(tips->branches[i], winner))
			tips->branches[count++] = tips->branches[i];
	tips->count = count;
	return STATUS_OK;
}
