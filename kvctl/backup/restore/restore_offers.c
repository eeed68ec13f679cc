#include "kvctl/backup/restore/restore_offers.h"

#include <stdio.h>
#include <string.h>

#include "kvctl/backup/restore/history.h"
#include "kvctl/backup/restore/survey_sets.h"

/* Enough for a choice in every shard. */
#define HISTORIES_BYTES_MAX ((SHARD_NUMBER_MAX + 1) * BRANCH_ID_BYTES)

/* A request that is being completed. */
struct draft {
	const struct branch *branch;
	struct restore_request request;
	char url[PATH_BYTES_MAX];
	char histories[HISTORIES_BYTES_MAX];
	struct error loss; /* OK, or why no backup of the branch is complete */
	bool names_branch;
	bool may_split; /* into one offer for each rival in another shard */
};

/* Returns false if the list is full, or has that history already. */
static bool
add_history(struct draft *draft, const struct branch *branch)
{
	size_t size = strlen(draft->histories);
	char id[BRANCH_ID_BYTES];

	branch_id(branch, id);
	if (size + 1 + sizeof(id) > sizeof(draft->histories) ||
	    strstr(draft->histories, id) != NULL)
		return false;
	snprintf(draft->histories + size, sizeof(draft->histories) - size,
	    "%s%s", size > 0 ? "," : "", id);
	return true;
}

/* The shards of one copy begin at about the same time. */
static const struct branch *
find_nearest(const struct branch_list *rivals, const struct branch *branch)
{
	const struct branch *nearest = NULL;
	uint64_t nearest_ms = UINT64_MAX;

	for (size_t i = 0; i < rivals->count; i++) {
		uint64_t begin_ms = rivals->branches[i]->begin_ms;
		uint64_t distance_ms = begin_ms > branch->begin_ms
		    ? begin_ms - branch->begin_ms
		    : branch->begin_ms - begin_ms;

		if (distance_ms < nearest_ms) {
			nearest = rivals->branches[i];
			nearest_ms = distance_ms;
		}
	}
	return nearest;
}

/* Returns true if the plan is that of another history. */
static bool
misses_branch(const struct draft *draft, const struct restore_plan *plan)
{
	if (plan->rivals.count > 0)
		return history_shard(plan->rivals.branches[0]) ==
		    history_shard(draft->branch) ||
		    !history_is_same_deployment(
			plan->rivals.branches[0], draft->branch);
	for (size_t i = 0; i < plan->count; i++)
		if (history_is_shared(plan->sources[i].branch, draft->branch))
			return false;
	return true;
}

static void complete(const struct restore_offers *offers, struct draft *draft);

static void
split(const struct restore_offers *offers, const struct draft *draft,
    const struct branch_list *rivals)
{
	for (size_t i = 0; i < rivals->count; i++) {
		struct draft part = *draft;

		part.branch = rivals->branches[i];
		part.names_branch = add_history(&part, part.branch);
		part.may_split = false;
		complete(offers, &part);
	}
}

static void
name_backup(const struct restore_offers *offers, struct draft *draft,
    const struct survey_backup *backup)
{
	draft->request.name = backup->entry.name;
	draft->request.has_moment = draft->request.is_now = false;
	draft->histories[0] = '\0';
	if (!offers->keeps_url)
		memcpy(draft->url, backup->place->url, sizeof(draft->url));
}

/* Returns the history's last complete backup before the source's, or NULL. */
static const struct survey_backup *
find_earlier(const struct survey *survey, const struct restore_source *source)
{
	const struct survey_backup *backup = source->backup;
	struct error ignored;

	while (backup > source->backup->place->backups) {
		backup--;
		if ((backup->branch == source->branch ||
			history_continues(&survey->branches, source->branch,
			    backup->branch)) &&
		    survey_is_complete(survey, backup, &ignored))
			return backup;
	}
	return NULL;
}

/*
 * The plan of one store leaves a missing file or a gap for the restore to find.
 * Returns true if it has changed the draft to end before these.
 */
static bool
avoid_damaged_store(const struct restore_offers *offers, struct draft *draft,
    const struct restore_plan *plan)
{
	const struct restore_source *source = plan->sources;
	const struct survey *survey = offers->survey;
	const struct survey_backup *backup = source->backup;
	struct restore_request *request = &draft->request;
	struct bucket_reach reach;
	struct error lack;

	if (!survey_is_complete(survey, backup, &lack)) {
		backup = find_earlier(survey, source);
		if (backup != NULL)
			name_backup(offers, draft, backup);
		else
			draft->loss = lack;
		return backup != NULL;
	}
	if ((!plan->has_moment && backup->entry.is_stale) ||
	    restore_plan_omits_archive(plan, source)) {
		name_backup(offers, draft, backup);
		return true;
	}
	if (!plan->has_moment ||
	    survey->probes->reach(source->branch, backup, &reach, &lack) !=
		STATUS_OK ||
	    reach.problem.code == STATUS_OK || reach.end_ms >= plan->until_ms)
		return false;
	request->is_now = false;
	request->until_ms = reach.end_ms;
	if (reach.end_ms <= backup->position.clock_ms)
		name_backup(offers, draft, backup);
	return true;
}

/* Returns true if it has moved the moment before an incomplete backup. */
static bool
avoid_damaged_shard(const struct survey *survey, struct draft *draft,
    const struct restore_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct survey_backup *backup = plan->sources[i].backup;
		struct error lack;

		if (survey_is_complete(survey, backup, &lack))
			continue;
		if (!draft->request.has_moment ||
		    backup->position.clock_ms >= plan->until_ms) {
			draft->loss = lack;
			return false;
		}
		draft->request.until_ms = backup->position.clock_ms;
		draft->request.is_now = false;
		return true;
	}
	return false;
}

static bool
avoid_damage(const struct restore_offers *offers, struct draft *draft,
    const struct restore_plan *plan)
{
	return plan->is_deployment
	    ? avoid_damaged_shard(offers->survey, draft, plan)
	    : avoid_damaged_store(offers, draft, plan);
}

/* Returns true if it has changed the draft, which deserves another attempt. */
static bool
amend(struct draft *draft, const struct restore_plan *plan, enum status status)
{
	struct restore_request *request = &draft->request;

	if (plan->last_ms > 0 &&
	    (request->is_now || plan->last_ms < request->until_ms) &&
	    (status != STATUS_OK || !misses_branch(draft, plan))) {
		request->until_ms = plan->last_ms;
		request->is_now = false;
		return true;
	}
	if (!draft->names_branch && misses_branch(draft, plan)) {
		draft->names_branch = true;
		return add_history(draft, draft->branch);
	}
	return plan->rivals.count > 0 && !draft->may_split &&
	    add_history(draft, find_nearest(&plan->rivals, draft->branch));
}

static enum status
try_draft(const struct restore_offers *offers, struct draft *draft,
    struct restore_plan *plan, struct error *err)
{
	draft->request.url = draft->url;
	draft->request.histories =
	    draft->histories[0] != '\0' ? draft->histories : NULL;
	return restore_plan_make(offers->survey, &draft->request, plan, err);
}

static void
complete(const struct restore_offers *offers, struct draft *draft)
{
	struct restore_plan plan;
	struct error err = {0};
	enum status status = try_draft(offers, draft, &plan, &err);

	while (draft->request.name == NULL &&
	    (amend(draft, &plan, status) ||
		(status == STATUS_OK && avoid_damage(offers, draft, &plan)))) {
		struct error before = err;
		bool lacked_base = status == STATUS_NOT_FOUND;

		restore_plan_deinit(&plan);
		status = try_draft(offers, draft, &plan, &err);
		/* Without --history, the error names the previous history. */
		if (lacked_base && status == STATUS_NOT_FOUND &&
		    draft->names_branch)
			err = before;
	}
	if (status == STATUS_OK)
		status = error_copy(&err, &draft->loss);
	if (plan.rivals.count > 0 && draft->may_split)
		split(offers, draft, &plan.rivals);
	else
		offers->on_offer(offers->context,
		    &(struct restore_offer){.survey = offers->survey,
			.branch = draft->branch,
			.request = draft->request,
			.plan = &plan,
			.failure = status != STATUS_OK ? &err : NULL});
	restore_plan_deinit(&plan);
}

/* Shortens the URL until it includes `other`. */
static void
widen(char url[PATH_BYTES_MAX], const char *other, const char *limit)
{
	while (!survey_url_is_in(other, url) && strlen(url) > strlen(limit)) {
		char *slash = strrchr(url, '/');

		slash[slash == url] = '\0';
	}
}

/* Finds the deepest folder that has all members, or all shards. */
static void
narrow_url(const struct restore_offers *offers, struct draft *draft)
{
	const struct branch_list *all = &offers->survey->branches;
	const struct branch *branch = draft->branch;
	const char *limit = offers->request.url;
	size_t root_size = 0;

	snprintf(draft->url, sizeof(draft->url), "%s",
	    offers->keeps_url ? limit : branch->place->url);
	if (survey_url_shard(draft->url, &root_size) != 0 &&
	    root_size >= strlen(limit)) {
		draft->url[root_size] = '\0';
		draft->request.prefers_shards = true;
		return;
	}
	for (size_t i = 0; i < all->count; i++)
		if (survey_url_is_in(all->branches[i]->place->url, limit) &&
		    (!branch_has_archive(branch) ||
			branch_has_archive(all->branches[i])) &&
		    strcmp(branch->place->url, limit) != 0 &&
		    (history_is_shared(all->branches[i], branch) ||
			history_is_same_deployment(all->branches[i], branch)))
			widen(draft->url, all->branches[i]->place->url, limit);
}

static bool
is_in_set(const struct survey *survey, const struct branch *branch)
{
	for (size_t i = 0; i < survey->set_count; i++)
		if (!branch_has_archive(branch) &&
		    survey_url_is_in(branch->place->url, survey->sets[i].url) &&
		    strcmp(branch->place->url, survey->sets[i].url) != 0 &&
		    history_shard(branch) != 0)
			return true;
	return false;
}

/* Returns the newest complete set of the folder that `newest` is in. */
static const struct survey_set *
find_complete(const struct survey *survey, const struct survey_set *newest)
{
	for (size_t i = (size_t)(newest - survey->sets) + 1;
	     i-- > 0 && strcmp(survey->sets[i].url, newest->url) == 0;) {
		struct error loss, ignored;

		if (survey_sets_check(survey, &survey->sets[i], &loss,
			&ignored) == STATUS_OK &&
		    loss.code == STATUS_OK)
			return &survey->sets[i];
	}
	return newest;
}

static void
offer_set(const struct restore_offers *offers, const struct survey_set *set)
{
	struct restore_offer offer = {.survey = offers->survey,
	    .request = {.url = set->url,
		.name = set->name,
		.shard = offers->request.shard,
		.prefers_shards = true}};
	struct restore_plan plan;
	struct error err;

	if (restore_plan_make(offers->survey, &offer.request, &plan, &err) !=
	    STATUS_OK)
		offer.failure = &err;
	offer.plan = &plan;
	offers->on_offer(offers->context, &offer);
	restore_plan_deinit(&plan);
}

static void
offer_rivals(
    const struct restore_offers *offers, const struct branch_list *rivals)
{
	for (size_t i = 0; i < rivals->count; i++) {
		struct draft draft = {.branch = rivals->branches[i],
		    .request = offers->request,
		    .may_split = true};

		if (offers->request.histories != NULL)
			snprintf(draft.histories, sizeof(draft.histories), "%s",
			    offers->request.histories);
		draft.request.is_default = false;
		/* Its newest backup is as far as such a history goes. */
		if (draft.request.is_now && !branch_has_archive(draft.branch))
			draft.request.has_moment = draft.request.is_now = false;
		/* Otherwise each copy would offer every mixture of the two. */
		for (size_t k = 0; k < rivals->count; k++)
			draft.may_split &= k == i ||
			    !history_is_same_deployment(
				rivals->branches[k], draft.branch);
		narrow_url(offers, &draft);
		complete(offers, &draft);
	}
}

void
restore_offers_make(
    const struct restore_offers *offers, const struct branch_list *rivals)
{
	struct survey *survey = offers->survey;
	struct branch_list others = {0};
	struct branch_list all = {0};

	if (rivals != NULL) {
		offer_rivals(offers, rivals);
		return;
	}
	for (size_t i = 0; i < survey->set_count; i++)
		if (survey_is_last_set(survey, &survey->sets[i]))
			offer_set(
			    offers, find_complete(survey, &survey->sets[i]));
		else if (restore_plan_is_rival_set(survey, &survey->sets[i]))
			offer_set(offers, &survey->sets[i]);
	restore_plan_find_all(survey, &all);
	for (size_t i = 0; i < all.count; i++)
		if (!is_in_set(survey, all.branches[i]))
			branch_list_add(&others, all.branches[i]);
	offer_rivals(offers, &others);
	branch_list_deinit(&others);
	branch_list_deinit(&all);
}
