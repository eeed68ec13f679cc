#include "kvctl/backup/restore/prune_spare.h"

#include <string.h>

#include "common/base/mem.h"
#include "kvctl/backup/restore/planner.h"

/* The part of one history that is in the place, and of one store. */
struct lineage {
	struct survey *survey;
	const struct place *place;
	const struct branch *tip;
	struct branch_list branches;
	const struct survey_backup *horizon; /* the oldest retained; or NULL */
};

static bool
has_branch(const struct lineage *lineage, const struct branch *branch)
{
	return branch->place == lineage->place &&
	    history_is_same_store(branch, lineage->tip) &&
	    branch_list_has(&lineage->branches, branch);
}

static void
apply_retention(struct lineage *lineage,
    const struct backup_retention *retention, struct prune_verdict *verdicts)
{
	const struct place *place = lineage->place;
	struct backup_list list = {.backups = mem_new_array(place->backup_count,
				       sizeof(struct backup))};
	struct prune_verdict *current = NULL;
	bool loses_some = false;
	size_t next = 0;

	for (size_t i = 0; i < place->backup_count; i++)
		if (has_branch(lineage, place->backups[i].branch))
			list.backups[list.count++] = place->backups[i].entry;
	for (size_t i = 0; i < place->backup_count; i++) {
		const struct survey_backup *backup = &place->backups[i];
		bool is_retained;

		if (!has_branch(lineage, backup->branch))
			continue;
		is_retained = backup_retention_keeps(retention, &list,
		    &list.backups[next++], lineage->survey->now_ms / 1000);
		verdicts[i].is_kept |= is_retained;
		loses_some |= !is_retained;
		if (is_retained && !backup->entry.is_stale &&
		    lineage->horizon == NULL)
			lineage->horizon = backup;
		if (!backup->entry.is_stale || lineage->horizon == NULL)
			current = &verdicts[i];
	}
	if (current != NULL && loses_some)
		current->is_replacement = true;
	backup_list_deinit(&list);
}

/*
 * Sets *out to the branch's last complete backup up to that time, or else to
 * its first later one; or to NULL.
 */
static enum status
find_complete(const struct survey *survey, const struct branch *branch,
    uint64_t time_ms, const struct survey_backup **out, struct error *err)
{
	const struct place *place = branch->place;

	*out = NULL;
	for (size_t i = 0; i < place->backup_count; i++) {
		const struct survey_backup *backup = &place->backups[i];
		struct error loss;

		if (backup->branch != branch ||
		    (*out != NULL && backup->entry.order * 1000 > time_ms))
			continue;
		if (survey_check(survey, backup, &loss, err) != STATUS_OK)
			return err->code;
		if (loss.code == STATUS_OK)
			*out = backup;
	}
	return STATUS_OK;
}

/* Sets *out to the backup from which the branch's kept moments start. */
static enum status
find_needed(struct survey *survey, const struct branch *branch,
    const struct survey_backup *horizon, const struct survey_backup **out,
    struct error *err)
{
	const struct planner planner = {.survey = survey};

	*out = NULL;
	if (!branch_has_archive(branch) || horizon == NULL ||
	    branch->end_ms <= horizon->entry.order * 1000)
		return STATUS_OK;
	if (find_complete(survey, branch, horizon->entry.order * 1000, out,
		err) != STATUS_OK)
		return err->code;
	return *out != NULL
	    ? STATUS_OK
	    : planner_find_base(&planner, branch, UINT64_MAX, out, err);
}

static void
spare(const struct survey_backup *backup, const struct branch *branch,
    struct prune_verdict *verdicts, struct buffer *notes)
{
	char id[BRANCH_ID_BYTES];

	if (backup == NULL || verdicts[backup - backup->place->backups].is_kept)
		return;
	verdicts[backup - backup->place->backups].is_kept = true;
	branch_id(branch, id);
	buffer_printf(notes,
	    "keeping %s for history %s, because the newer backups are "
	    "incomplete or from another copy of the store\n",
	    backup->entry.name, id);
}

/* Returns true if the tip's store has another history in its place. */
static bool
has_rival(const struct branch_list *tips, const struct branch *tip)
{
	for (size_t i = 0; i < tips->count; i++)
		if (tips->branches[i]->place == tip->place &&
		    history_is_same_store(tips->branches[i], tip) &&
		    !history_is_shared(tips->branches[i], tip))
			return true;
	return false;
}

static enum status
spare_needed(const struct lineage *lineage, const struct branch_list *tips,
    struct prune_verdict *verdicts, struct buffer *notes, struct error *err)
{
	const struct survey_backup *needed;

	for (size_t i = 0; i < lineage->branches.count; i++) {
		const struct branch *branch = lineage->branches.branches[i];

		if (!has_branch(lineage, branch))
			continue;
		if (find_needed(lineage->survey, branch, lineage->horizon,
			&needed, err) != STATUS_OK)
			return err->code;
		spare(needed, branch, verdicts, notes);
	}
	if (!has_rival(tips, lineage->tip))
		return STATUS_OK;
	/* A rival's newest backup must not vouch for this history. */
	if (find_complete(lineage->survey, lineage->tip, UINT64_MAX, &needed,
		err) != STATUS_OK)
		return err->code;
	spare(needed, lineage->tip, verdicts, notes);
	return STATUS_OK;
}

/* Returns true if another history has begun since the tip ended. */
static bool
has_later_rival(const struct branch_list *tips, const struct branch *tip)
{
	for (size_t i = 0; i < tips->count; i++)
		if (tips->branches[i]->begin_ms >= tip->end_ms &&
		    !history_is_shared(tips->branches[i], tip) &&
		    !history_continues(tips, tips->branches[i], tip))
			return true;
	return false;
}

/* Each drill or recovery adds a history, and only the user removes one. */
static void
note_rival(const struct branch *tip, struct buffer *notes)
{
	char last_seen[BACKUP_NAME_BYTES];
	char id[BRANCH_ID_BYTES];

	backup_name(tip->end_ms, last_seen);
	branch_id(tip, id);
	buffer_printf(notes,
	    "history %s, last seen %s, has a rival, so its newest backups "
	    "never expire; if you no longer need it, run kvctl backup prune %s "
	    "--drop %s\n",
	    id, last_seen, tip->place->url, id);
}

enum status
prune_spare_decide(struct survey *survey, const struct place *place,
    const struct backup_retention *retention, struct prune_verdict *verdicts,
    struct buffer *notes, struct error *err)
{
	enum status status = STATUS_OK;
	struct branch_list own = {0};
	struct branch_list tips = {0};
	struct lineage *lineages;

	for (size_t i = 0; i < survey->branches.count; i++)
		if (survey->branches.branches[i]->place == place)
			branch_list_add(&own, survey->branches.branches[i]);
	/* Retention is for each store. */
	history_find_store_tips(&own, &tips);
	lineages = mem_new_array(tips.count, sizeof(*lineages));
	for (size_t i = 0; i < tips.count; i++) {
		lineages[i] = (struct lineage){
		    .survey = survey, .place = place, .tip = tips.branches[i]};
		history_collect(&own, tips.branches[i], &lineages[i].branches);
		apply_retention(&lineages[i], retention, verdicts);
	}
	for (size_t i = 0; i < tips.count; i++) {
		if (status == STATUS_OK)
			status = spare_needed(
			    &lineages[i], &tips, verdicts, notes, err);
		if (has_rival(&tips, tips.branches[i]) ||
		    has_later_rival(&tips, tips.branches[i]))
			note_rival(tips.branches[i], notes);
		branch_list_deinit(&lineages[i].branches);
	}
	mem_free(lineages);
	branch_list_deinit(&tips);
	branch_list_deinit(&own);
	return status;
}

/* Appends the branches of all histories except that of `dropped`. */
static void
collect_others(const struct branch_list *all, const struct branch_list *tips,
    const struct branch *dropped, struct branch_list *out)
{
	for (size_t i = 0; i < tips->count; i++) {
		struct branch *tip = tips->branches[i];
		struct branch_list history = {0};

		if (!history_is_shared(tip, dropped))
			history_collect(all, tip, &history);
		for (size_t k = 0; k < history.count; k++)
			branch_list_add(out, history.branches[k]);
		branch_list_deinit(&history);
	}
}

static enum status
select_dropped(const struct survey *survey, struct branch *dropped,
    const struct branch_list *others, struct branch_list *out,
    struct error *err)
{
	const struct survey_backup *complete = NULL;
	struct branch_list history = {0};

	for (size_t i = 0; complete == NULL && i < others->count; i++)
		if (find_complete(survey, others->branches[i], UINT64_MAX,
			&complete, err) != STATUS_OK)
			return err->code;
	if (complete == NULL)
		return error_set(err, STATUS_INVALID,
		    "--drop: no other history has a complete backup in %.150s; "
		    "make one first",
		    dropped->place->url);
	history_collect(&survey->branches, dropped, &history);
	for (size_t i = 0; i < history.count; i++)
		if (!branch_list_has(others, history.branches[i]))
			branch_list_add(out, history.branches[i]);
	branch_list_deinit(&history);
	return STATUS_OK;
}

enum status
prune_spare_find_dropped(const struct survey *survey, const char *id,
    struct branch_list *out, struct error *err)
{
	struct branch_list others = {0};
	struct branch_list tips = {0};
	struct branch *dropped = NULL;
	enum status status;

	history_find_tips(&survey->branches, &tips);
	for (size_t i = 0; i < tips.count; i++) {
		char own[BRANCH_ID_BYTES];

		branch_id(tips.branches[i], own);
		if (strcmp(own, id) == 0)
			dropped = tips.branches[i];
	}
	if (dropped != NULL) {
		collect_others(&survey->branches, &tips, dropped, &others);
		status = select_dropped(survey, dropped, &others, out, err);
	} else {
		status = error_set(err, STATUS_NOT_FOUND,
		    "--drop: there is no history %.40s; see kvctl backup list",
		    id);
	}
	branch_list_deinit(&others);
	branch_list_deinit(&tips);
	return status;
}
