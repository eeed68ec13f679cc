/* Which member of a history a plan reads, and from which backup on. */
#include <string.h>

#include "common/base/arithmetic.h"
#include "kvctl/backup/bucket/timeline_upload.h"
#include "kvctl/backup/restore/planner.h"

/* The default of backup.archive_interval, which 0.6.0 does not record. */
#define INTERVAL_MS_DEFAULT 10000
/* For the rounding of times to seconds, and for the upload itself. */
#define UPLOAD_SLACK_MS 5000

bool
planner_has_stopped(const struct branch *branch)
{
	/* A later backup shows that the node has restarted unarchived. */
	return branch->is_stopped &&
	    branch->end_ms <= branch->archived_ms + 1000;
}

uint64_t
planner_due_ms(const struct branch *branch)
{
	uint64_t interval_ms =
	    branch->interval_ms > 0 ? branch->interval_ms : INTERVAL_MS_DEFAULT;
	uint64_t idle_ms = 0;

	if (branch->is_stopped || branch->place->is_download)
		return 0;
	if (branch->local == NULL && branch->head.table == NULL)
		idle_ms = u64_min(
		    TIMELINE_UPLOAD_IDLE_INTERVALS * u64_max(interval_ms, 1000),
		    TIMELINE_UPLOAD_IDLE_S_MAX * UINT64_C(1000));
	return branch->archived_ms + idle_ms + 2 * interval_ms +
	    UPLOAD_SLACK_MS;
}

bool
planner_is_before(const struct planner *planner,
    const struct survey_backup *backup, uint64_t until_ms)
{
	/* An unreadable backup has no clock, but its name is a time. */
	uint64_t clock_ms = backup->problem.code == STATUS_OK
	    ? backup->position.clock_ms
	    : backup->entry.made_s * 1000;

	/* The oldest may date from when the clock was ahead. */
	return clock_ms < until_ms ||
	    (backup == backup->place->backups &&
		clock_ms > planner->survey->now_ms);
}

/*
 * A copy's timeline may seem to continue its source's backups, because both
 * reuse sequences. That is trusted only at a fork, or if the user has chosen.
 */
static bool
may_be_base(const struct planner *planner, const struct branch *branch,
    const struct survey_backup *backup)
{
	const struct branch *maker = backup->branch;

	if (memcmp(backup->entry.store_id, branch->store_id, STORE_ID_BYTES) !=
	    0)
		return false;
	if (maker == branch || !branch_has_archive(maker) ||
	    branch_list_has(&planner->chosen, branch))
		return true;
	return !history_continues(&planner->survey->branches, branch, maker) &&
	    !history_continues(&planner->survey->branches, maker, branch);
}

/* Searches the backups that precede `end`. The result may be unreadable. */
static enum status
find_base_before(const struct planner *planner, const struct branch *branch,
    uint64_t until_ms, const struct survey_backup *end,
    const struct survey_backup **out, struct error *err)
{
	*out = NULL;
	while (*out == NULL && end > branch->place->backups) {
		const struct survey_backup *backup = --end;
		bool is_continued = backup->branch == branch;

		if (!planner_is_before(planner, backup, until_ms) ||
		    !may_be_base(planner, branch, backup))
			continue;
		/* The survey may have taken a copy's backup for its own. */
		if (backup->problem.code == STATUS_OK &&
		    planner->survey->probes->continues(
			branch, backup, &is_continued, err) != STATUS_OK)
			return err->code;
		if (is_continued)
			*out = backup;
	}
	return STATUS_OK;
}

enum status
planner_find_base(const struct planner *planner, const struct branch *branch,
    uint64_t until_ms, const struct survey_backup **out, struct error *err)
{
	const struct place *place = branch->place;

	return find_base_before(planner, branch, until_ms,
	    place->backups + place->backup_count, out, err);
}

/*
 * Moves from an incomplete backup to the last complete one before it, provided
 * that the archive has the writes between the two. Leaves in *loss what the
 * resulting backup lacks.
 */
static enum status
pass_incomplete(const struct planner *planner, struct restore_source *source,
    struct error *loss, struct error *err)
{
	const struct survey_backup *earlier = source->backup;
	struct bucket_reach reach;
	struct error lack;

	if (survey_check(planner->survey, source->backup, loss, err) !=
	    STATUS_OK)
		return err->code;
	for (lack = *loss; earlier != NULL && lack.code != STATUS_OK;)
		if (find_base_before(planner, source->branch, planner->until_ms,
			earlier, &earlier, err) != STATUS_OK ||
		    (earlier != NULL &&
			survey_check(planner->survey, earlier, &lack, err) !=
			    STATUS_OK))
			return err->code;
	if (earlier == NULL || earlier == source->backup)
		return STATUS_OK;
	if (planner->survey->probes->reach(
		source->branch, earlier, &reach, err) != STATUS_OK)
		return err->code;
	if (reach.end_ms < source->backup->entry.made_s * 1000)
		return STATUS_OK;
	buffer_printf(&planner->plan->notes,
	    "starting from backup %s, because %s cannot be restored: %s\n",
	    earlier->entry.name, source->backup->entry.name, loss->text);
	source->skipped = source->backup;
	source->backup = earlier;
	loss->code = STATUS_OK;
	return STATUS_OK;
}

/* Leaves out->backup NULL if the member has no backup for the moment. */
static enum status
try_member(const struct planner *planner, bool needs_reach,
    struct restore_source *out, struct error *loss, struct error *err)
{
	struct bucket_reach reach = {.end_ms = out->branch->archived_ms};

	if (!branch_has_archive(out->branch))
		return STATUS_OK;
	if (planner_find_base(planner, out->branch, planner->until_ms,
		&out->backup, err) != STATUS_OK)
		return err->code;
	if (out->backup == NULL)
		return STATUS_OK;
	if (pass_incomplete(planner, out, loss, err) != STATUS_OK ||
	    (needs_reach && out->backup->problem.code == STATUS_OK &&
		planner->survey->probes->reach(
		    out->branch, out->backup, &reach, err) != STATUS_OK))
		return err->code;
	out->end_ms = reach.end_ms;
	out->gap = reach.problem;
	return STATUS_OK;
}

static enum status
refuse_unarchived(const struct branch *branch, struct error *err)
{
	if (branch->newest->problem.code != STATUS_OK)
		return error_copy(err, &branch->newest->problem);
	if (branch->place->archive_problem.code != STATUS_OK)
		return error_copy(err, &branch->place->archive_problem);
	return error_set(err, STATUS_NOT_FOUND,
	    "backup %s is older than the start of the archive, or is from "
	    "another node",
	    branch->newest->entry.name);
}

/* Returns the last branch with a backup that precedes this one, or NULL. */
static const struct branch *
find_previous(const struct planner *planner, struct branch *branch)
{
	const struct branch *previous = NULL;
	struct branch_list history = {0};

	history_collect(&planner->all, branch, &history);
	for (size_t i = 1; i < history.count; i++) {
		const struct branch *other = history.branches[i];

		if (other->newest != NULL &&
		    (history_continues(&planner->all, branch, other) ||
			!history_is_shared(branch, other)) &&
		    (previous == NULL || other->end_ms > previous->end_ms))
			previous = other;
	}
	branch_list_deinit(&history);
	return previous;
}

static enum status
refuse_baseless(
    const struct planner *planner, struct branch *branch, struct error *err)
{
	const struct survey_backup *oldest = branch->place->backups;
	const struct branch *previous;

	if (!branch_has_archive(branch))
		return refuse_unarchived(branch, err);
	previous = find_previous(planner, branch);
	if (previous != NULL && !branch_has_archive(previous))
		return refuse_unarchived(previous, err);
	if (previous != NULL) {
		char id[BRANCH_ID_BYTES];

		branch_id(previous, id);
		return error_set(err, STATUS_NOT_FOUND,
		    "a new journal was started at %s, as happens after a "
		    "restore, and no backup was made between then and the "
		    "requested time; to restore the one before it, add "
		    "--history %s",
		    branch->timeline, id);
	}
	return error_set(err, STATUS_NOT_FOUND,
	    "%.150s has no backup from before that time: the oldest is %s",
	    branch->place->url, oldest->entry.name);
}

/* The ends are whole seconds. */
static bool
reaches_further(const struct planner *planner, const struct restore_source *a,
    const struct restore_source *b)
{
	const struct survey_probes *probes = planner->survey->probes;

	if (a->end_ms != b->end_ms)
		return a->end_ms > b->end_ms;
	return probes->last_write_ms(a->branch) >
	    probes->last_write_ms(b->branch);
}

enum status
planner_choose_source(struct planner *planner,
    const struct branch_list *members, bool needs_reach,
    struct restore_source *out, struct error *err)
{
	struct branch *furthest = members->branches[0];
	size_t archive_count = 0;
	bool is_complete = false;

	*out = (struct restore_source){0};
	for (size_t i = 0; i < members->count; i++) {
		archive_count += branch_has_archive(members->branches[i]);
		if (members->branches[i]->archived_ms > furthest->archived_ms)
			furthest = members->branches[i];
	}
	for (size_t i = 0; i < members->count; i++) {
		struct restore_source next = {.branch = members->branches[i]};
		struct error loss = {0};

		if (try_member(planner, needs_reach || archive_count > 1, &next,
			&loss, err) != STATUS_OK)
			return err->code;
		if (next.backup == NULL ||
		    (is_complete && loss.code != STATUS_OK))
			continue;
		if (out->backup == NULL ||
		    reaches_further(planner, &next, out) ||
		    (!is_complete && loss.code == STATUS_OK)) {
			*out = next;
			is_complete = loss.code == STATUS_OK;
		}
	}
	if (out->backup == NULL)
		return refuse_baseless(planner, furthest, err);
	return error_copy(err, &out->backup->problem);
}

/* Sets *out to the last complete base, or else to the last base. */
static enum status
find_complete_base(const struct planner *planner, const struct branch *branch,
    uint64_t until_ms, const struct survey_backup **out, struct error *err)
{
	enum status status =
	    planner_find_base(planner, branch, until_ms, out, err);
	const struct survey_backup *earlier = *out;
	struct error ignored;

	while (status == STATUS_OK && earlier != NULL &&
	    !survey_is_complete(planner->survey, earlier, &ignored))
		status = find_base_before(
		    planner, branch, until_ms, earlier, &earlier, err);
	if (earlier != NULL)
		*out = earlier;
	return status;
}

enum status
planner_inspect(struct planner *planner, struct branch *branch,
    uint64_t until_ms, const struct provenance **out, struct error *err)
{
	const struct survey_backup *base = branch->newest;
	struct bucket_reach reach = {.end_ms = UINT64_MAX};
	struct error failure;

	*out = &branch->inspected;
	if (planner->request->avoids_downloads)
		return STATUS_OK;
	if (branch_has_archive(branch) &&
	    (find_complete_base(planner, branch, until_ms, &base, err) !=
		    STATUS_OK ||
		(base != NULL && base->problem.code == STATUS_OK &&
		    planner->survey->probes->reach(branch, base, &reach, err) !=
			STATUS_OK)))
		return err->code;
	until_ms = u64_min(until_ms, reach.end_ms);
	if (branch->last_write_ms > 0)
		until_ms = u64_min(until_ms, branch->last_write_ms + 1);
	if (base != NULL)
		until_ms = u64_max(until_ms, base->position.clock_ms + 1);
	if (branch->inspected_ms == until_ms)
		return STATUS_OK;
	provenance_deinit(&branch->inspected);
	branch->inspected_ms = until_ms;
	if (base == NULL || base->problem.code != STATUS_OK ||
	    planner->survey->probes->inspect(branch, base, until_ms,
		&branch->inspected, &failure) == STATUS_OK)
		return STATUS_OK;
	if (failure.code == STATUS_SHUTDOWN)
		return error_copy(err, &failure);
	buffer_printf(&planner->plan->notes,
	    "cannot read the slots and keys of %s: %s\n", branch->place->url,
	    failure.text);
	return STATUS_OK;
}
