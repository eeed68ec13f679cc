#include "kvctl/backup/restore/survey.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/engine/shard/shard_fence.h"
#include "kvctl/shard/slot_text.h"
#include "storaged/backup/backup_order.h"

struct place *
survey_add_place(struct survey *survey, const char *url, size_t backup_count)
{
	struct place *place = mem_new(sizeof(*place));

	snprintf(place->url, sizeof(place->url), "%s", url);
	place->backups =
	    mem_new_array(backup_count + 1, sizeof(*place->backups));
	place->backup_count = backup_count;
	for (size_t i = 0; i < backup_count; i++)
		place->backups[i].place = place;
	survey->places = array_grow(
	    survey->places, survey->place_count, sizeof(struct place *));
	survey->places[survey->place_count++] = place;
	return place;
}

static struct branch *
add_branch(struct survey *survey, struct place *place,
    const uint8_t store_id[STORE_ID_BYTES], uint64_t begin_ms)
{
	struct branch *branch = mem_new(sizeof(*branch));

	branch->place = place;
	memcpy(branch->store_id, store_id, STORE_ID_BYTES);
	branch->begin_ms = branch->end_ms = begin_ms;
	branch_list_add(&survey->branches, branch);
	return branch;
}

struct branch *
survey_add_timeline(struct survey *survey, struct place *place,
    const uint8_t store_id[STORE_ID_BYTES], const char *timeline)
{
	struct branch *branch = add_branch(
	    survey, place, store_id, backup_order_name_time(timeline) * 1000);

	memcpy(branch->timeline, timeline, BACKUP_NAME_BYTES);
	return branch;
}

static void
adopt_epochs(struct branch *branch, const struct slot_table *table)
{
	for (const struct slot_range *range = slot_table_seek(table, 0);
	     range != NULL; range = slot_table_seek(table, range->last + 1)) {
		if (branch->epoch_min == 0 || range->epoch < branch->epoch_min)
			branch->epoch_min = range->epoch;
		branch->epoch_max = u64_max(branch->epoch_max, range->epoch);
	}
}

void
branch_adopt(struct branch *branch, const struct provenance *provenance)
{
	const struct slot_table *table = provenance->table;

	branch->end_ms = u64_max(branch->end_ms, branch->archived_ms);
	if (branch->node[0] == '\0')
		memcpy(branch->node, provenance->node, sizeof(branch->node));
	if (branch->instance_id == 0)
		branch->instance_id = provenance->instance_id;
	if (branch->directory_id == 0)
		branch->directory_id = provenance->directory_id;
	if (!branch->head.is_recorded || branch->interval_ms == 0)
		branch->interval_ms = provenance->interval_ms;
	if (table == NULL || table->shard == 0)
		return;
	/* A clone's first backups have its original's table. */
	if (branch->head.table == NULL || provenance == &branch->head) {
		memcpy(branch->deployment_id, table->deployment_id,
		    DEPLOYMENT_ID_BYTES);
		branch->shard = table->shard;
	}
	/* Releases up to 0.6.0 record the instance only in the table. */
	if (branch->instance_id == 0 && shard_fence_of(table) == FENCE_NONE)
		branch->instance_id = table->instance_id;
	branch->has_joined |= table->is_whole ||
	    table->instance_id == branch->instance_id ||
	    shard_fence_of(table) != FENCE_NONE;
	if (table->instance_id == branch->instance_id)
		adopt_epochs(branch, table);
}

static bool
is_newest_of_store(const struct survey_backup *backup)
{
	const struct place *place = backup->place;

	for (const struct survey_backup *later = backup + 1;
	     later < place->backups + place->backup_count; later++)
		if (memcmp(later->entry.store_id, backup->entry.store_id,
			STORE_ID_BYTES) == 0)
			return false;
	return true;
}

/*
 * A copy of the store that has no archive leaves backups within the time of a
 * timeline. Comparing records costs requests, so it is done only for a backup
 * of another instance, and for the one that a restore takes by default.
 */
static enum status
check_own(const struct survey *survey, const struct survey_backup *backup,
    const struct branch *branch, bool *is_own, struct error *err)
{
	uint64_t instance_id = backup->provenance.instance_id;
	uint64_t made_ms = backup->entry.made_s * 1000;

	*is_own = made_ms >= branch->begin_ms;
	if (*is_own &&
	    ((instance_id != 0 && branch->instance_id != 0 &&
		 instance_id != branch->instance_id) ||
		(made_ms < branch->archived_ms && is_newest_of_store(backup))))
		return survey->probes->continues(branch, backup, is_own, err);
	return STATUS_OK;
}

/* An unreadable backup is no evidence of another history. */
static struct branch *
find_nearest(const struct survey *survey, const struct survey_backup *backup)
{
	static const uint8_t unknown_store[STORE_ID_BYTES];
	const uint8_t *store_id = backup->entry.store_id;
	struct branch *nearest = NULL;

	for (size_t i = 0; i < survey->branches.count; i++) {
		struct branch *branch = survey->branches.branches[i];

		if (branch->place == backup->place &&
		    (memcmp(store_id, branch->store_id, STORE_ID_BYTES) == 0 ||
			memcmp(store_id, unknown_store, STORE_ID_BYTES) == 0) &&
		    (nearest == NULL ||
			(branch->begin_ms > nearest->begin_ms &&
			    branch->begin_ms <= backup->entry.made_s * 1000)))
			nearest = branch;
	}
	return nearest;
}

/*
 * A backup that names no instance is a branch of its own. So is one that is
 * behind its instance's previous backup: it is from a snapshot of the volume.
 */
static struct branch *
find_unarchived(struct survey *survey, struct survey_backup *backup)
{
	uint64_t *instance_id = &backup->provenance.instance_id;

	for (size_t i = 0; *instance_id != 0 && i < survey->branches.count;
	     i++) {
		struct branch *branch = survey->branches.branches[i];

		if (branch->place != backup->place ||
		    branch_has_archive(branch) ||
		    branch->instance_id != *instance_id ||
		    memcmp(branch->store_id, backup->entry.store_id,
			STORE_ID_BYTES) != 0)
			continue;
		if (backup->position.sequence >=
		    branch->newest->position.sequence)
			return branch;
		*instance_id = 0;
	}
	return add_branch(survey, backup->place, backup->entry.store_id,
	    backup->entry.order * 1000);
}

static void
add_backup(const struct survey *survey, struct branch *branch,
    struct survey_backup *backup)
{
	uint64_t made_ms = backup->entry.made_s * 1000;

	backup->branch = branch;
	if (branch->newest != NULL && branch->newest > backup)
		return;
	branch->newest = backup;
	if (!branch_has_archive(branch))
		branch->end_ms = backup->entry.order * 1000;
	else if (made_ms <= survey->now_ms)
		branch->end_ms = u64_max(branch->end_ms, made_ms);
}

enum status
survey_attach(struct survey *survey, struct survey_backup *backup,
    struct branch *likely, struct error *err)
{
	bool is_own = false;

	if (likely != NULL &&
	    check_own(survey, backup, likely, &is_own, err) != STATUS_OK)
		return err->code;
	/* A copy of a volume has the instance's id, but other writes. */
	if (!is_own && likely != NULL &&
	    backup->entry.made_s * 1000 >= likely->begin_ms &&
	    backup->provenance.instance_id == likely->instance_id)
		backup->provenance.instance_id = 0;
	add_backup(
	    survey, is_own ? likely : find_unarchived(survey, backup), backup);
	branch_adopt(backup->branch, &backup->provenance);
	return STATUS_OK;
}

static void
attach_unreadable(struct survey *survey, struct place *place)
{
	for (size_t i = 0; i < place->backup_count; i++) {
		struct survey_backup *backup = &place->backups[i];
		struct branch *nearest;

		if (backup->problem.code == STATUS_OK)
			continue;
		nearest = find_nearest(survey, backup);
		add_backup(survey,
		    nearest != NULL ? nearest : find_unarchived(survey, backup),
		    backup);
	}
}

/* Returns the timeline that the same node began next, or NULL. */
static const struct branch *
find_next_timeline(const struct survey *survey, const struct branch *earlier)
{
	const struct branch *next = NULL;

	for (size_t i = 0; i < survey->branches.count; i++) {
		const struct branch *later = survey->branches.branches[i];

		if (later->place == earlier->place &&
		    branch_has_archive(later) &&
		    later->instance_id == earlier->instance_id &&
		    memcmp(later->store_id, earlier->store_id,
			STORE_ID_BYTES) == 0 &&
		    later->begin_ms > earlier->begin_ms &&
		    later->begin_ms >= earlier->end_ms &&
		    (next == NULL || later->begin_ms < next->begin_ms))
			next = later;
	}
	return next;
}

enum status
survey_finish_place(
    struct survey *survey, struct place *place, struct error *err)
{
	attach_unreadable(survey, place);
	for (size_t i = 0; i < survey->branches.count; i++) {
		struct branch *branch = survey->branches.branches[i];
		const struct branch *next;
		bool is_taken_over = true;

		if (branch->place != place || !branch_has_archive(branch) ||
		    branch->instance_id == 0)
			continue;
		next = find_next_timeline(survey, branch);
		if (next != NULL &&
		    survey->probes->takes_over(
			next, branch, &is_taken_over, err) != STATUS_OK)
			return err->code;
		branch->is_rolled_back = !is_taken_over;
	}
	return STATUS_OK;
}

void
survey_deinit(struct survey *survey)
{
	for (size_t i = 0; i < survey->place_count; i++) {
		struct place *place = survey->places[i];

		for (size_t k = 0; k < place->backup_count; k++)
			provenance_deinit(&place->backups[k].provenance);
		mem_free(place->backups);
		mem_free(place);
	}
	for (size_t i = 0; i < survey->branches.count; i++) {
		provenance_deinit(&survey->branches.branches[i]->head);
		provenance_deinit(&survey->branches.branches[i]->inspected);
		mem_free(survey->branches.branches[i]);
	}
	for (size_t i = 0; i < survey->set_count; i++) {
		json_decref(survey->sets[i].record);
		mem_free(survey->sets[i].shards);
	}
	mem_free(survey->places);
	mem_free(survey->sets);
	branch_list_deinit(&survey->branches);
	*survey = (struct survey){0};
}

void
branch_id(const struct branch *branch, char out[BRANCH_ID_BYTES])
{
	uint64_t store = hash64(slice_of(branch->store_id, STORE_ID_BYTES));
	/* A prune removes the first backups, so their time cannot serve. */
	uint64_t seed =
	    branch_has_archive(branch) ? store : store ^ branch->instance_id;
	const char *name = branch_is_anonymous(branch)
	    ? branch->newest->entry.name
	    : branch->timeline;

	snprintf(out, BRANCH_ID_BYTES, "%08x",
	    (unsigned)checksum32(slice_of_string(name), seed));
}

void
branch_list_add(struct branch_list *list, struct branch *branch)
{
	list->branches =
	    array_grow(list->branches, list->count, sizeof(struct branch *));
	list->branches[list->count++] = branch;
}

bool
branch_list_has(const struct branch_list *list, const struct branch *one)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->branches[i] == one)
			return true;
	return false;
}

void
branch_list_deinit(struct branch_list *list)
{
	mem_free(list->branches);
	*list = (struct branch_list){0};
}

enum status
survey_check(const struct survey *survey, const struct survey_backup *backup,
    struct error *loss, struct error *err)
{
	return error_copy(loss, &backup->problem) == STATUS_OK
	    ? survey->probes->check(backup, loss, err)
	    : STATUS_OK;
}

bool
survey_is_complete(const struct survey *survey,
    const struct survey_backup *backup, struct error *loss)
{
	struct error ignored;

	return survey_check(survey, backup, loss, &ignored) != STATUS_OK ||
	    loss->code == STATUS_OK;
}

bool
survey_has_own_place(const struct survey *survey)
{
	return survey->place_count > 0 &&
	    strcmp(survey->places[0]->url, survey->url) == 0;
}

bool
survey_is_last_set(const struct survey *survey, const struct survey_set *set)
{
	return set + 1 == survey->sets + survey->set_count ||
	    strcmp(set->url, set[1].url) != 0;
}

bool
survey_url_is_in(const char *url, const char *folder)
{
	size_t size = strlen(folder);

	return strncmp(url, folder, size) == 0 &&
	    (url[size] == '\0' || url[size] == '/' || folder[size - 1] == '/');
}

unsigned
survey_url_shard(const char *url, size_t *root_size)
{
	struct slice rest = slice_of_string(url);
	unsigned shard = 0;

	while (rest.size > 0) {
		size_t start = strlen(url) - rest.size;
		struct slice part;
		unsigned number;

		(void)text_cut(&rest, '/', &part);
		if (!text_take(&part, SHARD_DIRECTORY_PREFIX) ||
		    !slot_text_parse_shard(part, &number))
			continue;
		shard = number;
		if (root_size != NULL)
			*root_size = u64_excess(start, 1);
	}
	return shard;
}
