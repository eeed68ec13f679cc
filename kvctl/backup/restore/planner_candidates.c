/* Which branches a plan considers. */
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "kvctl/backup/restore/planner.h"

/* Moves may explain this much difference between the shards' lowest epochs. */
#define MOVED_EPOCHS_MAX 100u

/* Returns true if the URL is in a "shard-N" directly beneath the request's. */
static bool
is_in_shard_folder(const struct planner *planner, const char *url)
{
	const char *root = planner->request->url;
	size_t root_size = 0;

	return survey_url_is_in(url, root) &&
	    survey_url_shard(url, &root_size) != 0 && root_size == strlen(root);
}

/*
 * The backup verbs prefer the stores at the URL, and the shard verbs "shard-N",
 * so that other backups beneath the URL do not stop them.
 */
bool
planner_covers(const struct planner *planner, const char *url)
{
	const struct restore_request *request = planner->request;
	const struct survey *survey = planner->survey;
	bool has_shards = false;
	bool has_stores = false;

	for (size_t i = 0; i < survey->place_count; i++) {
		has_stores |= strcmp(survey->places[i]->url, request->url) == 0;
		has_shards |=
		    is_in_shard_folder(planner, survey->places[i]->url);
	}
	if (request->prefers_shards && has_shards)
		return is_in_shard_folder(planner, url);
	return has_stores ? strcmp(url, request->url) == 0
			  : survey_url_is_in(url, request->url);
}

/*
 * A timeline starts with a copy of the node's journal, so it can serve a moment
 * before its name. But after a rollback of the disk, a backup may have no write
 * after the moment, and yet lack earlier ones. The previous timeline has those.
 */
static enum status
check_begun(const struct planner *planner, const struct branch_list *covered,
    const struct branch *branch, bool *out, struct error *err)
{
	const struct survey_backup *base;

	/* A time in the future is from a clock that was wrong. */
	*out = branch->begin_ms < planner->until_ms ||
	    branch->begin_ms > planner->survey->now_ms;
	if (*out || !branch_has_archive(branch))
		return STATUS_OK;
	if (planner_find_base(planner, branch, planner->until_ms, &base, err) !=
	    STATUS_OK)
		return err->code;
	*out = base != NULL;
	for (size_t i = 0; *out && i < covered->count; i++) {
		const struct branch *other = covered->branches[i];

		*out = other->begin_ms >= branch->begin_ms ||
		    other->archived_ms / 1000 <=
			base->position.clock_ms / 1000 ||
		    !(history_is_same_store(other, branch) ||
			history_is_same_folder(other, branch));
	}
	return STATUS_OK;
}

/* The only store at a shard's own URL is restored whatever it is. */
static bool
needs_shard(const struct planner *planner, const struct branch_list *covered,
    const struct branch *branch)
{
	const char *url = branch->place->url + strlen(planner->request->url);

	for (size_t i = 0; i < covered->count; i++)
		if (!history_is_same_store(covered->branches[i], branch))
			return true;
	return survey_url_shard(url, NULL) != 0;
}

/* Releases up to 0.6.0 record no shard, and neither does a local archive. */
static enum status
identify(struct planner *planner, const struct branch_list *covered,
    struct branch *branch, struct error *err)
{
	const struct provenance *found;

	if (branch->shard != 0 || branch->head.is_recorded ||
	    !branch_has_archive(branch) || history_shard(branch) == 0 ||
	    !needs_shard(planner, covered, branch))
		return STATUS_OK;
	if (planner_inspect(planner, branch, UINT64_MAX, &found, err) !=
	    STATUS_OK)
		return err->code;
	if (found->is_recorded)
		branch_adopt(branch, found);
	return STATUS_OK;
}

static bool
is_known_unjoined(const struct branch *branch)
{
	return !branch->has_joined &&
	    (branch->shard != 0 || branch->head.is_recorded ||
		branch->inspected.is_recorded ||
		(!branch_has_archive(branch) && branch->instance_id != 0));
}

/*
 * A node that has lost its disk starts empty, and uploads to the same place. A
 * restored copy of a shard takes no writes before it has rejoined.
 */
static const struct branch *
find_joined_beside(const struct branch_list *all, const struct branch *branch)
{
	const struct branch *found = NULL;

	for (size_t i = 0; i < all->count; i++) {
		const struct branch *other = all->branches[i];

		if (other->has_joined &&
		    history_is_same_folder(other, branch) &&
		    (found == NULL || history_is_shared(other, branch)))
			found = other;
	}
	return found;
}

/* Backups without a record of their shard belong to the archive's history. */
static bool
is_covered_by_archive(
    const struct branch_list *all, const struct branch *branch)
{
	for (size_t i = 0; i < all->count; i++)
		if (branch_has_archive(all->branches[i]) &&
		    history_is_same_folder(all->branches[i], branch) &&
		    !history_is_same_store(all->branches[i], branch))
			return true;
	return false;
}

static bool
is_ignored(struct planner *planner, const struct branch_list *all,
    const struct branch *branch)
{
	const struct branch *joined = find_joined_beside(all, branch);
	char id[BRANCH_ID_BYTES];

	if (branch_list_has(&planner->chosen, branch))
		return false;
	if (!is_known_unjoined(branch))
		return planner->request->has_moment && branch->shard == 0 &&
		    !branch_has_archive(branch) && history_shard(branch) != 0 &&
		    is_covered_by_archive(all, branch);
	/* A member's archive may have ended before its cluster joined. */
	if (joined == NULL || history_is_shared(joined, branch))
		return joined != NULL;
	branch_id(branch, id);
	if (branch->end_ms > joined->begin_ms)
		buffer_printf(&planner->plan->notes,
		    "ignoring history %s in %s, whose store has not joined a "
		    "deployment\n",
		    id, branch->place->url);
	return true;
}

static struct branch *
find_named(const struct branch_list *covered, struct slice name, bool is_id)
{
	struct branch *found = NULL;

	for (size_t i = 0; i < covered->count; i++) {
		struct branch *branch = covered->branches[i];
		char id[BRANCH_ID_BYTES];

		branch_id(branch, id);
		if (slice_equal(
			name, slice_of_string(is_id ? id : branch->timeline)) &&
		    (found == NULL || branch->end_ms >= found->end_ms))
			found = branch;
	}
	return found;
}

static enum status
find_chosen(struct planner *planner, const struct branch_list *covered,
    struct error *err)
{
	const char *histories = planner->request->histories;
	const char *timeline = planner->request->timeline;
	struct slice rest = slice_of_string(histories != NULL ? histories : "");
	struct branch *found;
	struct slice id;

	while (rest.size > 0) {
		(void)text_cut(&rest, ',', &id);
		found = find_named(covered, text_trim(id), true);
		if (found == NULL)
			return error_set(err, STATUS_NOT_FOUND,
			    "--history: %.120s has no history %.*s; see kvctl "
			    "backup list",
			    planner->request->url, TEXT_SHOWN(id, 40));
		branch_list_add(&planner->chosen, found);
	}
	if (timeline == NULL)
		return STATUS_OK;
	found = find_named(covered, slice_of_string(timeline), false);
	if (found == NULL)
		return error_set(err, STATUS_NOT_FOUND,
		    "--archive: %.120s has no timeline %.60s of its backups",
		    planner->request->url, timeline);
	branch_list_add(&planner->chosen, found);
	return STATUS_OK;
}

static uint64_t
epoch_distance(const struct branch *a, const struct branch *b)
{
	return u64_excess(a->epoch_min, b->epoch_min) +
	    u64_excess(b->epoch_min, a->epoch_min);
}

/*
 * Returns true if a branch of another shard belongs to a rival of the chosen
 * one. `rejoin --all` gives all its shards one epoch, the time in seconds.
 */
static bool
is_of_rival(const struct branch_list *begun, const struct branch *branch,
    const struct branch *chosen)
{
	if (branch->epoch_min == 0 || chosen->epoch_min == 0 ||
	    !branch_list_has(begun, chosen))
		return false;
	for (size_t i = 0; i < begun->count; i++) {
		const struct branch *rival = begun->branches[i];

		if (rival->shard == chosen->shard && rival->epoch_min != 0 &&
		    history_is_same_deployment(rival, chosen) &&
		    epoch_distance(branch, rival) + MOVED_EPOCHS_MAX <
			epoch_distance(branch, chosen))
			return true;
	}
	return false;
}

static bool
has_choice(const struct planner *planner, unsigned shard)
{
	for (size_t i = 0; i < planner->chosen.count; i++)
		if (history_shard(planner->chosen.branches[i]) == shard)
			return true;
	return false;
}

/* Before a chosen branch began, its history is that of its ancestors. */
static bool
agrees_with_choices(const struct planner *planner,
    const struct branch_list *begun, const struct branch *branch)
{
	for (size_t i = 0; i < planner->chosen.count; i++) {
		const struct branch *chosen = planner->chosen.branches[i];

		if (history_shard(branch) != history_shard(chosen) &&
		    history_is_same_deployment(branch, chosen)) {
			if (!has_choice(planner, history_shard(branch)) &&
			    is_of_rival(begun, branch, chosen))
				return false;
			continue;
		}
		if (branch_list_has(begun, chosen)
			? !history_is_shared(branch, chosen)
			: !history_is_related(
			      &planner->survey->branches, branch, chosen))
			return false;
	}
	return true;
}

static enum status
find_begun(struct planner *planner, struct branch_list *out, struct error *err)
{
	const struct branch_list *branches = &planner->survey->branches;
	struct branch_list covered = {0};
	enum status status = STATUS_OK;

	for (size_t i = 0; i < branches->count; i++)
		if (planner_covers(planner, branches->branches[i]->place->url))
			branch_list_add(&covered, branches->branches[i]);
	for (size_t i = 0; status == STATUS_OK && i < covered.count; i++) {
		struct branch *branch = covered.branches[i];
		bool is_begun = false;

		status = check_begun(planner, &covered, branch, &is_begun, err);
		if (status == STATUS_OK && is_begun) {
			branch_list_add(out, branch);
			status = identify(planner, &covered, branch, err);
		}
	}
	if (status == STATUS_OK)
		status = find_chosen(planner, &covered, err);
	branch_list_deinit(&covered);
	return status;
}

void
planner_consider(struct planner *planner, const struct branch_list *begun)
{
	for (size_t i = 0; i < begun->count; i++)
		if (agrees_with_choices(planner, begun, begun->branches[i]) &&
		    !is_ignored(planner, begun, begun->branches[i]))
			branch_list_add(&planner->all, begun->branches[i]);
	history_find_tips(&planner->all, &planner->tips);
}

enum status
planner_find_candidates(struct planner *planner, struct error *err)
{
	struct branch_list begun = {0};
	enum status status;

	planner->all.count = planner->tips.count = planner->chosen.count = 0;
	status = find_begun(planner, &begun, err);
	if (status == STATUS_OK)
		planner_consider(planner, &begun);
	branch_list_deinit(&begun);
	return status;
}
