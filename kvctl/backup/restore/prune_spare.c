#include "kvctl/backup/restore/prune_spare.h"

#include <string.h>

#include "common/base/mem.h"
#include "kvctl/backup/restore/planner.h"

static void
apply_retention(const struct survey *survey, const struct place *place,
    const struct backup_retention *retention, bool *is_kept)
{
	struct backup_list list = {
	    mem_new_array(place->backup_count, sizeof(struct backup)),
	    place->backup_count};

	for (size_t i = 0; i < list.count; i++)
		list.backups[i] = place->backups[i].entry;
	for (size_t i = 0; i < list.count; i++)
		is_kept[i] = backup_retention_keeps(
		    retention, &list, &list.backups[i], survey->now_ms / 1000);
	backup_list_deinit(&list);
}

/* Returns the backup from which the retention keeps the store's moments. */
static const struct survey_backup *
find_horizon(const struct branch *branch, const bool *is_retained)
{
	const struct place *place = branch->place;

	for (size_t i = 0; i < place->backup_count; i++) {
		const struct backup *entry = &place->backups[i].entry;

		if (is_retained[i] && !entry->is_stale &&
		    memcmp(entry->store_id, branch->store_id, STORE_ID_BYTES) ==
			0)
			return &place->backups[i];
	}
	return NULL;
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
    bool *is_kept, struct buffer *notes)
{
	char id[BRANCH_ID_BYTES];

	if (backup == NULL || is_kept[backup - backup->place->backups])
		return;
	is_kept[backup - backup->place->backups] = true;
	branch_id(branch, id);
	buffer_printf(notes,
	    "keeping %s for history %s, because the newer backups are "
	    "incomplete or from another copy of the store\n",
	    backup->entry.name, id);
}

/*
 * Returns true if `silent` may be production, and `other` a drill that has
 * outlived it. Without an archive, an earlier prune hides which began first.
 */
static bool
may_be_original(const struct branch *silent, const struct branch *other)
{
	return silent->place == other->place &&
	    history_is_same_store(silent, other) &&
	    !history_is_shared(silent, other) &&
	    silent->end_ms <= other->end_ms &&
	    silent->end_ms + HISTORY_GRACE_MS > other->end_ms &&
	    (silent->begin_ms <= other->begin_ms ||
		(!branch_has_archive(silent) && !branch_has_archive(other)));
}

/* Without this backup, `other` would look like the successor of `silent`. */
static const struct survey_backup *
find_overlap(const struct branch *silent, const struct branch *other)
{
	const struct place *place = other->place;

	for (size_t i = place->backup_count;
	     !branch_has_archive(other) && i-- > 0;)
		if (place->backups[i].branch == other &&
		    place->backups[i].entry.order * 1000 < silent->end_ms)
			return &place->backups[i];
	return NULL;
}

/* A restore asks which rival is meant, so a prune must not decide that. */
static enum status
spare_rivals(const struct survey *survey, const struct place *place,
    bool *is_kept, struct buffer *notes, struct error *err)
{
	enum status status = STATUS_OK;
	struct branch_list tips = {0};

	history_find_tips(&survey->branches, &tips);
	for (size_t i = 0; i < tips.count; i++) {
		const struct branch *silent = tips.branches[i];

		for (size_t k = 0; status == STATUS_OK &&
		     silent->place == place && k < tips.count;
		     k++) {
			const struct branch *other = tips.branches[k];
			const struct survey_backup *complete;

			if (!may_be_original(silent, other))
				continue;
			status = find_complete(
			    survey, silent, UINT64_MAX, &complete, err);
			spare(complete, silent, is_kept, notes);
			if (!branch_has_archive(silent))
				spare(silent->newest, silent, is_kept, notes);
			spare(
			    find_overlap(silent, other), other, is_kept, notes);
		}
	}
	branch_list_deinit(&tips);
	return status;
}

enum status
prune_spare_decide(struct survey *survey, const struct place *place,
    const struct backup_retention *retention, bool *is_kept,
    struct buffer *notes, struct error *err)
{
	bool *is_retained = mem_new_array(place->backup_count, sizeof(bool));
	enum status status = STATUS_OK;

	apply_retention(survey, place, retention, is_retained);
	memcpy(is_kept, is_retained, place->backup_count * sizeof(bool));
	for (size_t i = 0; status == STATUS_OK && i < survey->branches.count;
	     i++) {
		const struct branch *branch = survey->branches.branches[i];
		const struct survey_backup *needed = NULL;

		if (branch->place == place)
			status = find_needed(survey, branch,
			    find_horizon(branch, is_retained), &needed, err);
		spare(needed, branch, is_kept, notes);
	}
	if (status == STATUS_OK)
		status = spare_rivals(survey, place, is_kept, notes, err);
	mem_free(is_retained);
	return status;
}
