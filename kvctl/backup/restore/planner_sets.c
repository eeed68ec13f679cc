/* The plan for a backup of kvctl shard backup. */
#include <string.h>

#include "kvctl/backup/restore/planner.h"
#include "storaged/backup/backup_order.h"

static enum status
plan_set(
    struct planner *planner, const struct survey_set *set, struct error *err)
{
	unsigned only = planner->request->shard;

	planner->plan->is_deployment = true;
	planner->plan->set = set;
	planner->plan->has_moment = false;
	if (planner->request->has_moment && !planner->request->is_default)
		return error_set(err, STATUS_INVALID,
		    "%s is a backup of kvctl shard backup, which has no "
		    "archive; omit --until",
		    set->name);
	for (size_t i = 0; i < set->shard_count; i++) {
		const struct set_shard *shard = &set->shards[i];

		if (shard->backup != NULL)
			planner_add_source(planner,
			    &(struct restore_source){.shard = shard->number,
				.branch = shard->backup->branch,
				.backup = shard->backup});
		else if (only == 0 || only == shard->number)
			return error_set(err, STATUS_NOT_FOUND,
			    "%.100s/%s is incomplete: the backup of shard %u "
			    "is missing; see kvctl shard backups for an "
			    "earlier one",
			    set->url, set->name, shard->number);
	}
	return error_copy(err, &set->problem);
}

static bool
covers_set(const struct planner *planner, const struct survey_set *set)
{
	char shard[PATH_BYTES_MAX];

	path_join(shard, set->url, SHARD_DIRECTORY_PREFIX "1");
	return planner_covers(planner, shard);
}

/* Returns the named set, or else the newest of the last folder; or NULL. */
static const struct survey_set *
find_last(const struct planner *planner)
{
	const char *name = planner->request->name;

	for (size_t i = planner->survey->set_count; i-- > 0;) {
		const struct survey_set *set = &planner->survey->sets[i];

		if (covers_set(planner, set) &&
		    (name == NULL || strcmp(name, set->name) == 0))
			return set;
	}
	return NULL;
}

/* Returns true if a shard's archive continues after the set, or may do so. */
static bool
may_have_later_archive(
    const struct planner *planner, const struct survey_set *set)
{
	const struct branch_list *all = &planner->survey->branches;

	for (size_t i = 0; i < all->count; i++) {
		const struct branch *branch = all->branches[i];

		if (history_shard(branch) != 0 &&
		    survey_url_is_in(branch->place->url, set->url) &&
		    (branch->archived_ms >=
			    backup_order_name_time(set->name) * 1000 ||
			place_has_unreadable_archive(branch->place)))
			return true;
	}
	return false;
}

const struct survey_set *
planner_find_set(const struct planner *planner)
{
	const struct restore_request *request = planner->request;
	const struct survey_set *set = find_last(planner);

	if (set == NULL || request->name != NULL)
		return set;
	if (request->histories != NULL)
		return NULL;
	return !request->has_moment ||
		(request->is_default && !may_have_later_archive(planner, set))
	    ? set
	    : NULL;
}

/* Returns the branch of the set's first shard, if its instance is known. */
static const struct branch *
find_maker(const struct survey_set *set)
{
	const struct survey_backup *backup =
	    set->shard_count > 0 ? set->shards[0].backup : NULL;

	return backup != NULL && backup->branch->instance_id != 0
	    ? backup->branch
	    : NULL;
}

bool
restore_plan_is_rival_set(
    const struct survey *survey, const struct survey_set *set)
{
	const struct branch_list *all = &survey->branches;
	const struct branch *own = find_maker(set);
	bool has_other = false;

	while (own != NULL && !survey_is_last_set(survey, set)) {
		const struct branch *later = find_maker(++set);

		if (later == NULL)
			continue;
		if (later->instance_id == own->instance_id ||
		    (history_has_rejoined_alone(later, own) &&
			history_begin_ms(all, later) >=
			    history_end_ms(all, own)))
			return false;
		has_other = true;
	}
	return has_other;
}

/* A set must not hide the other backups beneath the URL. */
static const char *
find_doubt(const struct planner *planner, const struct survey_set *set)
{
	const struct survey *survey = planner->survey;

	for (size_t i = 0; i < survey->place_count; i++)
		if (!survey_url_is_in(survey->places[i]->url, set->url) &&
		    planner_covers(planner, survey->places[i]->url))
			return "in several folders";
	for (size_t i = 0; i < survey->set_count; i++)
		if (strcmp(survey->sets[i].url, set->url) == 0 &&
		    restore_plan_is_rival_set(survey, &survey->sets[i]))
			return "of several histories";
	return NULL;
}

enum status
planner_plan_set(
    struct planner *planner, const struct survey_set *set, struct error *err)
{
	const char *doubt =
	    planner->request->name == NULL ? find_doubt(planner, set) : NULL;

	if (doubt == NULL)
		return plan_set(planner, set, err);
	planner->plan->needs_choice = true;
	return error_set(err, STATUS_CONFLICT,
	    "%.120s has backups %s; choose with one of these commands",
	    planner->request->url, doubt);
}
