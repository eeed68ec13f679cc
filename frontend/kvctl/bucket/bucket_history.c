#include "frontend/kvctl/bucket/bucket_history.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/path.h"
#include "frontend/kvctl/bucket/timeline_match.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/cli/time_text.h"

struct choice {
	const struct bucket_catalog *catalog;
	struct bucket_timelines list;
	uint64_t until_ms;
	size_t at; /* the backup */
	struct bucket_timeline *own; /* continues the backup; may be NULL */
};

/* Returns true if both timelines were written at one time before the moment. */
static bool
is_fork(const struct bucket_timeline *one, const struct bucket_timeline *other,
    uint64_t until_ms)
{
	const struct bucket_timeline *older = one < other ? one : other;
	uint64_t fork_s = bucket_timeline_begin_s(one < other ? other : one);

	return one != other && older->head.archived_s > fork_s &&
	    fork_s <= until_ms / 1000;
}

/* Moves *at to the newest backup that the timeline continues, if any. */
static enum status
find_backup(const struct choice *choice, struct bucket_timeline *timeline,
    size_t *at, bool *is_found, struct error *err)
{
	const struct bucket_catalog *catalog = choice->catalog;

	*is_found = false;
	for (size_t i = choice->at + 1; i-- > 0 && !*is_found;) {
		const struct archive_backup *backup =
		    &catalog->indexes[i].position;

		if (catalog->errors[i].code != STATUS_OK ||
		    memcmp(backup->store_id, timeline->place.store_id,
			STORE_ID_BYTES) != 0 ||
		    (i < choice->at && backup->clock_ms >= choice->until_ms))
			continue;
		if (timeline_match_continues(&choice->list, timeline, backup,
			is_found, err) != STATUS_OK)
			return err->code;
		*at = i;
	}
	return STATUS_OK;
}

static enum status
offer_timeline(const struct choice *choice, struct bucket_timeline *timeline,
    struct error *err)
{
	struct piece_content content = {0};
	char last[TIME_TEXT_BYTES] = "none";
	enum status status =
	    bucket_timeline_get(timeline, &timeline->head, &content, err);
	uint64_t last_ms;
	bool has_backup;
	size_t at = 0;

	buffer_deinit(&content.bytes);
	if ((status != STATUS_OK && status != STATUS_CORRUPT) ||
	    bucket_timeline_last_write(timeline, &last_ms, err) != STATUS_OK ||
	    find_backup(choice, timeline, &at, &has_backup, err) != STATUS_OK)
		return err->code;
	if (last_ms > 0)
		time_text_format(last_ms, last);
	(void)kvctl_say(EXIT_DONE,
	    "timeline %s of node %s: last write %s, backup %s",
	    timeline->place.name, content.node, last,
	    has_backup ? choice->catalog->list.backups[at].name : "none");
	return STATUS_OK;
}

static enum status
offer_forks(const struct choice *choice, struct error *err)
{
	for (size_t i = 0; i < choice->list.count; i++) {
		struct bucket_timeline *timeline = &choice->list.timelines[i];

		if ((timeline == choice->own ||
			is_fork(timeline, choice->own, choice->until_ms)) &&
		    offer_timeline(choice, timeline, err) != STATUS_OK)
			return err->code;
	}
	return error_set(err, STATUS_CONFLICT,
	    "another node with a copy of this store has uploaded to the same "
	    "prefix; choose one of these histories with %s",
	    choice->until_ms == UINT64_MAX ? "its backup's name at the end of "
					     "the URL, or with --until now "
					     "--archive TIMELINE"
					   : "--archive TIMELINE");
}

/* A copy without an archive leaves only backups, which no timeline has. */
static enum status
check_stray_backup(const struct choice *choice, struct error *err)
{
	const struct backup *backup =
	    &choice->catalog->list.backups[choice->at];

	for (size_t i = 0; i < choice->list.count; i++) {
		struct bucket_timeline *timeline = &choice->list.timelines[i];
		bool is_continued;

		if (bucket_timeline_begin_s(timeline) >= backup->made_s ||
		    timeline->head.archived_s <= backup->made_s)
			continue;
		if (timeline_match_continues(&choice->list, timeline,
			&choice->catalog->indexes[choice->at].position,
			&is_continued, err) != STATUS_OK ||
		    (!is_continued &&
			offer_timeline(choice, timeline, err) != STATUS_OK))
			return err->code;
		if (!is_continued)
			return error_set(err, STATUS_CONFLICT,
			    "backup %s is from another node than this "
			    "timeline; choose one, with a backup's name at the "
			    "end of the URL, or with --until TIME --archive "
			    "TIMELINE",
			    backup->name);
	}
	return STATUS_OK;
}

static enum status
check_unambiguous(const struct choice *choice, struct error *err)
{
	for (size_t i = 0; i < choice->list.count && choice->own != NULL; i++)
		if (is_fork(&choice->list.timelines[i], choice->own,
			choice->until_ms))
			return offer_forks(choice, err);
	return choice->own == NULL || choice->list.count == 1
	    ? check_stray_backup(choice, err)
	    : STATUS_OK;
}

/* Sets *restored_ms to the time after which no write is restored. */
static enum status
note_own_writes(
    const struct choice *choice, uint64_t *restored_ms, struct error *err)
{
	bool has_until = choice->until_ms != UINT64_MAX;
	char last[TIME_TEXT_BYTES];
	uint64_t last_ms = 0;

	*restored_ms = choice->catalog->indexes[choice->at].position.clock_ms;
	if (choice->own != NULL &&
	    bucket_timeline_last_write(choice->own, &last_ms, err) != STATUS_OK)
		return err->code;
	if (has_until)
		*restored_ms = u64_max(
		    *restored_ms, u64_min(last_ms, choice->until_ms - 1));
	time_text_format(last_ms, last);
	if (last_ms > *restored_ms)
		(void)kvctl_say(EXIT_DONE,
		    "note: the bucket has newer writes, up to %s, which this "
		    "restore leaves out%s",
		    last, has_until ? "" : "; --until now includes them");
	return STATUS_OK;
}

static enum status
note_omitted(const struct choice *choice, struct error *err)
{
	uint64_t restored_ms;

	if (note_own_writes(choice, &restored_ms, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < choice->list.count; i++) {
		struct bucket_timeline *other = &choice->list.timelines[i];
		bool is_forked = choice->own != NULL &&
		    is_fork(other, choice->own, UINT64_MAX);
		char last[TIME_TEXT_BYTES];
		uint64_t last_ms;

		if (other == choice->own)
			continue;
		if (bucket_timeline_last_write(other, &last_ms, err) !=
		    STATUS_OK)
			return err->code;
		time_text_format(last_ms, last);
		if (last_ms > restored_ms || (is_forked && last_ms > 0))
			(void)kvctl_say(EXIT_DONE,
			    "note: timeline %s%s has writes up to %s, which "
			    "this restore leaves out",
			    other->place.name,
			    is_forked ? ", of another node," : "", last);
	}
	return STATUS_OK;
}

static enum status
follow_named(struct choice *choice, const char *timeline, bool may_move,
    struct error *err)
{
	bool is_found = true;
	size_t at = choice->at;

	if (bucket_timelines_find_named(
		&choice->list, timeline, &choice->own, err) != STATUS_OK ||
	    (may_move &&
		find_backup(choice, choice->own, &at, &is_found, err) !=
		    STATUS_OK))
		return err->code;
	choice->at = at;
	return is_found
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "timeline %s continues no backup from before that time",
		  choice->own->place.name);
}

static bool
begins_later(
    const struct choice *choice, const struct bucket_timeline *timeline)
{
	return bucket_timeline_begin_s(timeline) > choice->until_ms / 1000;
}

/*
 * If a disk was rolled back after the moment, its next backup may have no write
 * after the moment, and yet lack earlier ones. The previous timeline has those.
 */
static enum status
pass_later_timeline(struct choice *choice, struct error *err)
{
	const struct bucket_catalog *catalog = choice->catalog;
	const struct archive_backup *later =
	    &catalog->indexes[choice->at].position;

	if (choice->own == NULL || !begins_later(choice, choice->own))
		return STATUS_OK;
	for (size_t i = choice->at; i-- > 0;) {
		const struct archive_backup *backup =
		    &catalog->indexes[i].position;
		struct bucket_timeline *timeline;

		if (catalog->errors[i].code != STATUS_OK ||
		    backup->clock_ms >= choice->until_ms ||
		    memcmp(backup->store_id, later->store_id, STORE_ID_BYTES) !=
			0)
			continue;
		if (timeline_match_find(
			&choice->list, backup, &timeline, err) != STATUS_OK)
			return err->code;
		if (timeline == NULL || begins_later(choice, timeline))
			continue;
		if (timeline->head.archived_s > later->clock_ms / 1000) {
			choice->at = i;
			choice->own = timeline;
		}
		break;
	}
	return STATUS_OK;
}

static enum status
choose(struct choice *choice, const char *timeline, bool is_named,
    struct error *err)
{
	enum status status = timeline != NULL
	    ? follow_named(choice, timeline, !is_named, err)
	    : timeline_match_find(&choice->list,
		  &choice->catalog->indexes[choice->at].position, &choice->own,
		  err);

	if (status == STATUS_OK && timeline == NULL && !is_named &&
	    (pass_later_timeline(choice, err) != STATUS_OK ||
		check_unambiguous(choice, err) != STATUS_OK))
		return err->code;
	return status == STATUS_OK ? note_omitted(choice, err) : status;
}

enum status
bucket_history_choose(const struct bucket_selection *selection,
    uint64_t until_ms, const char *timeline, size_t *at, struct error *err)
{
	struct choice choice = {
	    .catalog = &selection->catalog, .until_ms = until_ms, .at = *at};
	bool is_named = selection->name[0] != '\0';
	enum status status;

	if (timeline != NULL && path_exists(timeline))
		return STATUS_OK;
	status = bucket_timelines_read(selection->client,
	    selection->catalog.list.backups[*at].store_id, &choice.list, err);
	if (status == STATUS_OK)
		status = choose(&choice, timeline, is_named, err);
	bucket_timelines_deinit(&choice.list);
	*at = choice.at;
	/* A backup alone does not need the archive, which may be unreadable. */
	if (until_ms != UINT64_MAX ||
	    (status != STATUS_INVALID && status != STATUS_VERSION))
		return status;
	(void)kvctl_say(EXIT_DONE,
	    "note: the bucket may have newer writes, which this restore leaves "
	    "out: %s",
	    err->text);
	return STATUS_OK;
}

void
bucket_history_note_fork(const struct bucket_selection *selection, size_t at)
{
	struct choice choice = {
	    .catalog = &selection->catalog, .until_ms = UINT64_MAX, .at = at};
	const struct archive_backup *backup =
	    &selection->catalog.indexes[at].position;
	struct error err;

	if (bucket_timelines_read(selection->client, backup->store_id,
		&choice.list, &err) == STATUS_OK &&
	    timeline_match_find(&choice.list, backup, &choice.own, &err) ==
		STATUS_OK &&
	    check_unambiguous(&choice, &err) == STATUS_CONFLICT)
		(void)kvctl_say(
		    EXIT_DONE, "note: a restore needs a choice: %s", err.text);
	bucket_timelines_deinit(&choice.list);
}

enum status
bucket_history_spare(struct s3_client *client,
    const struct bucket_catalog *catalog, bool *is_removed, struct error *err)
{
	const struct backup *newest = backup_list_current(&catalog->list, NULL);
	struct choice choice = {.catalog = catalog,
	    .until_ms = UINT64_MAX,
	    .at = catalog->list.count - 1};
	enum status status =
	    bucket_timelines_read(client, newest->store_id, &choice.list, err);

	for (size_t i = 0; i < choice.list.count && status == STATUS_OK; i++) {
		struct bucket_timeline *timeline = &choice.list.timelines[i];
		bool is_found = false;
		size_t at = 0;

		if (timeline->head.archived_s > newest->made_s)
			status =
			    find_backup(&choice, timeline, &at, &is_found, err);
		if (status != STATUS_OK || !is_found || !is_removed[at])
			continue;
		is_removed[at] = false;
		(void)kvctl_say(EXIT_DONE,
		    "note: keeping %s for timeline %s, because the newer "
		    "backups are from another node",
		    catalog->list.backups[at].name, timeline->place.name);
	}
	bucket_timelines_deinit(&choice.list);
	return status;
}
