#include "kvctl/backup/restore/restore_plan.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/backup/restore/planner.h"

void
planner_add_source(struct planner *planner, const struct restore_source *source)
{
	struct restore_plan *plan = planner->plan;

	plan->sources = array_grow(plan->sources, plan->count, sizeof(*source));
	plan->sources[plan->count++] = *source;
}

/* Rule 5 for one store. Its node has taken no write after a clean stop. */
static void
check_reached(struct planner *planner, const struct restore_source *source)
{
	const struct backup *base = &source->backup->entry;

	if (planner->request->is_now || source->end_ms >= planner->until_ms ||
	    source->gap.code != STATUS_OK ||
	    planner_has_stopped(source->branch) ||
	    (!base->is_stale && base->made_s * 1000 >= planner->until_ms))
		return;
	planner->plan->last_ms =
	    u64_max(source->end_ms, source->backup->position.clock_ms + 1);
	planner->plan->due_ms = planner_due_ms(source->branch);
}

static enum status
find_named(const struct planner *planner, const struct survey_backup **out,
    struct error *err)
{
	const struct survey *survey = planner->survey;

	*out = NULL;
	for (size_t i = 0; i < survey->place_count; i++) {
		const struct place *place = survey->places[i];

		for (size_t k = 0; k < place->backup_count; k++) {
			if (strcmp(place->backups[k].entry.name,
				planner->request->name) != 0 ||
			    !planner_covers(planner, place->url))
				continue;
			if (*out != NULL)
				return error_set(err, STATUS_INVALID,
				    "several stores have a backup %s; put its "
				    "place or its store_id from kvctl backup "
				    "list -o json before the name",
				    planner->request->name);
			*out = &place->backups[k];
		}
	}
	return *out != NULL
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "%.150s/%s is not a backup and contains no "
		  "backup",
		  planner->request->url, planner->request->name);
}

/* A backup that is older than the archive has a branch without one. */
static enum status
find_continuation(const struct planner *planner, struct restore_source *source,
    struct error *err)
{
	const struct branch_list *branches = planner->chosen.count > 0
	    ? &planner->chosen
	    : &planner->survey->branches;
	const struct survey_backup *backup = source->backup;
	bool is_found =
	    planner->chosen.count == 0 && branch_has_archive(backup->branch);

	for (size_t i = 0; !is_found && i < branches->count; i++) {
		source->branch = branches->branches[i];
		if (source->branch->place == backup->place &&
		    branch_has_archive(source->branch) &&
		    history_is_same_store(source->branch, backup->branch) &&
		    planner->survey->probes->continues(
			source->branch, backup, &is_found, err) != STATUS_OK)
			return err->code;
	}
	if (is_found)
		return STATUS_OK;
	return backup->place->archive_problem.code != STATUS_OK
	    ? error_copy(err, &backup->place->archive_problem)
	    : error_set(err, STATUS_NOT_FOUND,
		  "backup %s is older than the start of the archive, or is "
		  "from another node",
		  backup->entry.name);
}

static enum status
check_not_replaced(const struct planner *planner, const struct branch *branch,
    struct error *err)
{
	for (size_t i = 0; i < planner->all.count; i++) {
		const struct branch *later = planner->all.branches[i];

		if (branch_has_archive(later) &&
		    later->place == branch->place &&
		    history_continues(&planner->all, later, branch))
			return error_set(err, STATUS_NOT_FOUND,
			    "a new journal was started at %s, as happens after "
			    "a restore, and this backup is older; name a later "
			    "backup, or add --archive %s",
			    later->timeline,
			    branch->local != NULL ? branch->local->path
						  : branch->timeline);
	}
	return STATUS_OK;
}

static enum status
plan_named(struct planner *planner, struct error *err)
{
	struct restore_source source = {0};
	uint64_t clock_ms;

	if (find_named(planner, &source.backup, err) != STATUS_OK)
		return err->code;
	source.branch = source.backup->branch;
	clock_ms = source.backup->position.clock_ms;
	if (planner->request->has_moment) {
		if (error_copy(err, &source.backup->problem) != STATUS_OK ||
		    planner_find_candidates(planner, err) != STATUS_OK ||
		    find_continuation(planner, &source, err) != STATUS_OK)
			return err->code;
		/* A backup may date from when the clock was ahead. */
		if (clock_ms >= planner->until_ms &&
		    clock_ms <= planner->survey->now_ms)
			return error_set(err, STATUS_NOT_FOUND,
			    "%.150s has no backup from before that time: the "
			    "oldest is %s",
			    planner->request->url, source.backup->entry.name);
		if (check_not_replaced(planner, source.branch, err) !=
		    STATUS_OK)
			return err->code;
		source.end_ms = source.branch->archived_ms;
		check_reached(planner, &source);
	}
	planner_add_source(planner, &source);
	return STATUS_OK;
}

/* Returns true for a backup of the members, or of their ancestors. */
static bool
is_in_history(const struct planner *planner, const struct branch_list *members,
    const struct survey_backup *backup)
{
	for (size_t i = 0; i < members->count; i++)
		if (backup->branch == members->branches[i] ||
		    (backup->entry.order * 1000 <=
			    members->branches[i]->end_ms &&
			planner_covers(planner, backup->place->url) &&
			(history_continues(&planner->survey->branches,
			     members->branches[i], backup->branch) ||
			    (members->branches[i]->newest == NULL &&
				history_is_same_store(
				    members->branches[i], backup->branch) &&
				backup->entry.order * 1000 <=
				    members->branches[i]->begin_ms))))
			return true;
	return false;
}

/*
 * Returns the backup with the most writes, or NULL. A stale one may be behind
 * an older backup of another member. Sets *has_current unless all are stale.
 */
static const struct survey_backup *
find_newest(const struct planner *planner, const struct branch_list *members,
    bool *has_current)
{
	const struct survey *survey = planner->survey;
	const struct survey_backup *current = NULL;
	const struct survey_backup *stale = NULL;

	for (size_t i = 0; i < survey->place_count; i++) {
		for (size_t k = 0; k < survey->places[i]->backup_count; k++) {
			const struct survey_backup *next =
			    &survey->places[i]->backups[k];

			if (!is_in_history(planner, members, next))
				continue;
			if (!next->entry.is_stale &&
			    (current == NULL ||
				next->entry.order >= current->entry.order))
				current = next;
			if (next->entry.is_stale &&
			    (stale == NULL ||
				next->position.clock_ms >=
				    stale->position.clock_ms))
				stale = next;
		}
	}
	*has_current = current != NULL;
	if (current == NULL || stale == NULL)
		return current != NULL ? current : stale;
	return stale->entry.order >= current->entry.order &&
		stale->position.clock_ms > current->position.clock_ms
	    ? stale
	    : current;
}

static enum status
plan_newest(struct planner *planner, const struct branch_list *members,
    struct error *err)
{
	bool has_current;
	const struct survey_backup *newest =
	    find_newest(planner, members, &has_current);

	planner->plan->has_moment = false;
	if (newest == NULL)
		return error_set(err, STATUS_NOT_FOUND,
		    "that history has no backup of its own");
	if (!has_current && planner->request->is_default)
		return error_set(err, STATUS_NOT_FOUND,
		    "all backups were made without a leader, and may lack "
		    "acknowledged writes; to accept that, use %.120s/%s",
		    newest->place->url, newest->entry.name);
	planner_add_source(planner,
	    &(struct restore_source){
		.branch = newest->branch, .backup = newest});
	return STATUS_OK;
}

/* An archive that cannot be read may have newer writes too. */
static bool
may_have_archive(const struct branch_list *branches)
{
	for (size_t i = 0; i < branches->count; i++) {
		const struct branch *branch = branches->branches[i];

		if (branch_has_archive(branch) ||
		    place_has_unreadable_archive(branch->place))
			return true;
	}
	return false;
}

/* The newest writes may be in the part of an archive that cannot be read. */
static enum status
check_archives_are_readable(
    const struct branch_list *branches, struct error *err)
{
	for (size_t i = 0; i < branches->count; i++) {
		const struct place *place = branches->branches[i]->place;

		if (place_has_unreadable_archive(place))
			return error_copy(err, &place->archive_problem);
	}
	return STATUS_OK;
}

/* Returns true if a backup that `source` cannot use follows all archives. */
static bool
has_later_backup(const struct planner *planner,
    const struct branch_list *members, const struct restore_source *source)
{
	bool has_current;
	const struct survey_backup *newest =
	    find_newest(planner, members, &has_current);
	uint64_t archived_ms = 0;

	for (size_t i = 0; i < members->count; i++)
		archived_ms =
		    u64_max(archived_ms, members->branches[i]->archived_ms);
	return newest != NULL && newest->branch != source->branch &&
	    archived_ms > 0 && newest->entry.made_s * 1000 > archived_ms &&
	    newest->position.clock_ms >= archived_ms;
}

/*
 * For "now", refuses a source if a member that cannot be rolled forward holds
 * later writes. The restore itself refuses a gap of the source.
 */
static enum status
check_furthest(struct planner *planner, const struct branch_list *members,
    const struct restore_source *source, struct error *err)
{
	const struct survey_probes *probes = planner->survey->probes;
	bool lacks_writes = false;
	char end[TIME_TEXT_BYTES];

	for (size_t i = 0; i < members->count; i++)
		lacks_writes |=
		    members->branches[i]->archived_ms > source->end_ms &&
		    probes->last_write_ms(members->branches[i]) >
			probes->last_write_ms(source->branch);
	if (!lacks_writes || source->gap.code != STATUS_OK)
		return STATUS_OK;
	planner->plan->last_ms =
	    u64_max(source->end_ms, source->backup->position.clock_ms + 1);
	time_text_format(planner->plan->last_ms, end);
	return error_set(err, STATUS_NOT_FOUND,
	    "the archive with the newest writes has a gap, or no complete "
	    "backup; the last possible moment is --until %s",
	    end);
}

/* One shard's own URL needs only that shard. */
static bool
needs_all_shards(const struct planner *planner, const struct branch *first)
{
	const char *url = planner->request->url;

	for (size_t i = 0; i < planner->tips.count; i++) {
		const struct branch *tip = planner->tips.branches[i];

		if (history_is_same_deployment(tip, first) &&
		    (survey_url_shard(tip->place->url + strlen(url), NULL) !=
			    0 ||
			(history_shard(tip) != history_shard(first) &&
			    survey_url_shard(url, NULL) == 0)))
			return true;
	}
	return false;
}

static enum status
plan_history(struct planner *planner, const struct branch_list *members,
    struct error *err)
{
	const struct restore_request *request = planner->request;
	bool is_deployment = needs_all_shards(planner, members->branches[0]);
	const struct branch_list *needed =
	    is_deployment ? &planner->tips : members;
	struct restore_source source;
	enum status status;

	if (!request->has_moment ||
	    (request->is_default && !may_have_archive(needed))) {
		if (!is_deployment)
			return plan_newest(planner, members, err);
		planner->plan->is_deployment = planner->plan->needs_choice =
		    true;
		return error_set(err, STATUS_NOT_FOUND,
		    "%.100s has neither a backup of kvctl shard backup, nor "
		    "archives; restore each shard from its own folder",
		    request->url);
	}
	if (request->is_now &&
	    check_archives_are_readable(needed, err) != STATUS_OK)
		return err->code;
	if (is_deployment)
		return planner_plan_shards(planner, members, err);
	status = planner_choose_source(planner, members, false, &source, err);
	if ((status == STATUS_OK || status == STATUS_NOT_FOUND) &&
	    request->is_now && has_later_backup(planner, members, &source))
		return plan_newest(planner, members, err);
	if (status != STATUS_OK ||
	    (request->is_now &&
		check_furthest(planner, members, &source, err) != STATUS_OK))
		return err->code;
	check_reached(planner, &source);
	planner_add_source(planner, &source);
	return STATUS_OK;
}

static enum status
refuse_empty(const struct planner *planner, struct error *err)
{
	const struct survey *survey = planner->survey;
	const struct survey_backup *oldest = NULL;

	for (size_t i = 0; i < survey->place_count; i++)
		if (planner_covers(planner, survey->places[i]->url) &&
		    (oldest == NULL ||
			survey->places[i]->backups->entry.order <
			    oldest->entry.order))
			oldest = survey->places[i]->backups;
	if (oldest == NULL)
		return error_set(err, STATUS_NOT_FOUND,
		    "%.180s is not a backup and contains no backup",
		    planner->request->url);
	if (oldest->problem.code != STATUS_OK)
		return error_copy(err, &oldest->problem);
	if (oldest->position.clock_ms < planner->until_ms &&
	    oldest->place->archive_problem.code != STATUS_OK)
		return error_copy(err, &oldest->place->archive_problem);
	return error_set(err, STATUS_NOT_FOUND,
	    "%.150s has no backup %sfrom before that time: the oldest is %s",
	    planner->request->url,
	    planner->chosen.count > 0 ? "of that history " : "",
	    oldest->entry.name);
}

static enum status
plan_moment(struct planner *planner, struct error *err)
{
	struct branch_list members = {0};
	enum status status = planner_find_candidates(planner, err);

	planner_find_firsts(planner, &members);
	if (status == STATUS_OK && members.count == 0)
		status = refuse_empty(planner, err);
	if (status == STATUS_OK)
		status = planner_resolve(planner, &members, err);
	if (status == STATUS_OK)
		status = plan_history(planner, &members, err);
	branch_list_deinit(&members);
	return status;
}

static void
deinit_planner(struct planner *planner)
{
	branch_list_deinit(&planner->all);
	branch_list_deinit(&planner->tips);
	branch_list_deinit(&planner->chosen);
}

/* Repeats the plan as long as "now" moves back to the end of an archive. */
static enum status
plan_latest(struct planner *planner, struct error *err)
{
	struct restore_plan *plan = planner->plan;
	enum status status = plan_moment(planner, err);

	while (status == STATUS_OK && plan->count == 0) {
		planner->until_ms = plan->until_ms;
		buffer_clear(&plan->notes, SIZE_MAX);
		status = plan_moment(planner, err);
	}
	return status;
}

static enum status
make_once(struct survey *survey, const struct restore_request *request,
    struct restore_plan *out, struct error *err)
{
	struct planner planner = {.survey = survey,
	    .request = request,
	    .plan = out,
	    .until_ms = request->has_moment && !request->is_now
		? request->until_ms
		: UINT64_MAX};
	const struct survey_set *set = planner_find_set(&planner);
	enum status status;

	*out = (struct restore_plan){
	    .has_moment = request->has_moment, .until_ms = planner.until_ms};
	if (set != NULL)
		status = planner_plan_set(&planner, set, err);
	else if (request->name != NULL)
		status = plan_named(&planner, err);
	else
		status = plan_latest(&planner, err);
	deinit_planner(&planner);
	return status;
}

/*
 * At the last moment of one shard, another may have a gap or no backup. So the
 * moment that a refusal prints is planned first, and moves back until it works.
 */
static enum status
confirm_last_moment(struct survey *survey, struct restore_request request,
    struct restore_plan *plan, struct error *err)
{
	if (request.is_now)
		request.until_ms = UINT64_MAX;
	request.is_now = request.is_default = false;
	while (plan->last_ms > 0 && plan->last_ms < request.until_ms) {
		struct restore_plan trial;
		char end[TIME_TEXT_BYTES];
		struct error failure;

		request.until_ms = plan->last_ms;
		if (make_once(survey, &request, &trial, &failure) !=
			STATUS_OK &&
		    !trial.needs_choice) {
			plan->last_ms = trial.last_ms;
			*err = failure;
		}
		time_text_format(request.until_ms, end);
		if (plan->last_ms == 0)
			(void)error_wrap(err, "an archive ends at %s", end);
		restore_plan_deinit(&trial);
	}
	return err->code;
}

enum status
restore_plan_make(struct survey *survey, const struct restore_request *request,
    struct restore_plan *out, struct error *err)
{
	enum status status = make_once(survey, request, out, err);

	/* While an upload is due, that moment still moves. */
	return status == STATUS_OK || out->due_ms > survey->now_ms
	    ? status
	    : confirm_last_moment(survey, *request, out, err);
}

void
restore_plan_find_all(struct survey *survey, struct branch_list *out)
{
	const struct restore_request request = {.url = survey->url};
	struct branch_list firsts = {0};
	struct restore_plan plan = {0};
	struct planner planner = {.survey = survey,
	    .request = &request,
	    .plan = &plan,
	    .until_ms = UINT64_MAX};

	planner_consider(&planner, &survey->branches);
	planner_find_firsts(&planner, &firsts);
	history_find_rivals(&firsts, out);
	branch_list_deinit(&firsts);
	deinit_planner(&planner);
	restore_plan_deinit(&plan);
}

bool
restore_plan_omits_archive(
    const struct restore_plan *plan, const struct restore_source *source)
{
	return !plan->has_moment && !plan->is_deployment &&
	    !branch_has_archive(source->branch) &&
	    source->backup->provenance.interval_ms > 0;
}

void
restore_plan_deinit(struct restore_plan *plan)
{
	mem_free(plan->sources);
	branch_list_deinit(&plan->rivals);
	buffer_deinit(&plan->notes);
	*plan = (struct restore_plan){0};
}
