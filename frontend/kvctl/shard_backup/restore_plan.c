#include "frontend/kvctl/shard_backup/restore_plan.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/os/clock.h"
#include "common/shard/shard_report.h"
#include "frontend/kvctl/cli/field.h"
#include "frontend/kvctl/shard/slot_text.h"

/*
 * How far --until now goes back from the newest archive to the oldest one. An
 * idle node uploads once a minute.
 */
#define ARCHIVE_SPREAD_MS_MAX (UINT64_C(5) * 60 * 1000)

static struct planned_shard *
add_shard(struct restore_plan *plan, unsigned number)
{
	plan->shards =
	    array_grow(plan->shards, plan->count, sizeof(*plan->shards));
	plan->shards[plan->count] = (struct planned_shard){.number = number};
	return &plan->shards[plan->count++];
}

/* `name` is empty for the newest set. */
static enum status
plan_set(const struct backup_sets *sets, const char *name,
    struct restore_plan *plan, struct error *err)
{
	const struct backup *set = NULL;
	const json_t *shards;
	enum status status;
	json_t *record;

	for (size_t i = 0; i < sets->list.count; i++)
		if (name[0] == '\0' ||
		    strcmp(name, sets->list.backups[i].name) == 0)
			set = &sets->list.backups[i];
	if (set == NULL)
		return error_set(err, STATUS_NOT_FOUND,
		    "%.100s has no %sbackup of kvctl shard backup; see kvctl "
		    "shard backups, or use --until for the shards' archives",
		    sets->root, name[0] != '\0' ? "such " : "");
	snprintf(plan->moment, sizeof(plan->moment), "%s", set->name);
	status = backup_sets_read(sets, set->name, &record, err);
	shards = json_object_get(record, "shards");
	for (size_t i = 0; status == STATUS_OK && i < json_array_size(shards);
	     i++) {
		const json_t *row = json_array_get(shards, i);
		struct planned_shard *shard =
		    add_shard(plan, (unsigned)field_number(row, "shard"));

		path_join(shard->backup.source, sets->root,
		    field_text(row, "backup"));
	}
	json_decref(record);
	return status;
}

static enum status
list_shards(const struct kvctl *kvctl, const struct backup_sets *sets,
    struct restore_plan *plan, struct error *err)
{
	struct shard_set without = {0};
	struct name_list names;
	unsigned last = 0;
	unsigned number;

	if (!slot_text_parse_shards(
		kvctl->arguments->options[OPTION_WITHOUT], &without))
		return error_set(err, STATUS_INVALID,
		    "--without takes numbers of shards, such as 3 or 3,4");
	if (backup_sets_list(sets, "", &names, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < names.count; i++) {
		struct slice name = slice_of_string(names.names[i]);

		if (text_take(&name, SHARD_DIRECTORY_PREFIX) &&
		    slot_text_parse_shard(name, &number) && number > last)
			last = number;
	}
	name_list_deinit(&names);
	/* A shard that has never uploaded has no directory. */
	for (number = 1; number <= last; number++)
		if (!shard_set_has(&without, number))
			add_shard(plan, number);
	return plan->count > 0 && plan->shards[0].number == 1
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "--until needs the backups and the archive of shard 1 in "
		  "%.150s/shard-1, and so on",
		  sets->root);
}

static enum status
find_archives(const struct kvctl *kvctl, const struct backup_sets *sets,
    uint64_t until_ms, struct restore_plan *plan, struct error *err)
{
	for (unsigned i = 0; i < plan->count; i++) {
		struct planned_shard *shard = &plan->shards[i];

		if (archive_choice_find(kvctl, sets, shard->number, until_ms,
			&shard->backup, err) != STATUS_OK)
			return error_wrap(err, "shard %u", shard->number);
		if (shard->backup.end_ms == 0)
			return error_set(err, STATUS_NOT_FOUND,
			    "shard %u has no archive that continues a backup "
			    "from before that time%s",
			    shard->number,
			    shard->number > 1
				? "; if it did not exist then, use --without"
				: "");
	}
	return STATUS_OK;
}

/* Ignores the archives that ended before `oldest_ms`. */
static uint64_t
first_end(const struct restore_plan *plan, uint64_t oldest_ms)
{
	uint64_t end_ms = UINT64_MAX;

	for (unsigned i = 0; i < plan->count; i++)
		if (plan->shards[i].backup.end_ms >= oldest_ms)
			end_ms = u64_min(end_ms, plan->shards[i].backup.end_ms);
	return end_ms;
}

/*
 * Lowers *until_ms to the last moment that all archives have. An earlier moment
 * can need another member's archive, which may end earlier still.
 */
static enum status
find_latest_moment(const struct kvctl *kvctl, const struct backup_sets *sets,
    uint64_t *until_ms, struct restore_plan *plan, struct error *err)
{
	uint64_t oldest_ms = 0;

	for (unsigned i = 0; i < plan->count; i++)
		oldest_ms = u64_max(oldest_ms, plan->shards[i].backup.end_ms);
	oldest_ms = u64_excess(oldest_ms, ARCHIVE_SPREAD_MS_MAX);
	do {
		*until_ms = u64_min(*until_ms, first_end(plan, oldest_ms));
		if (find_archives(kvctl, sets, *until_ms, plan, err) !=
		    STATUS_OK)
			return err->code;
	} while (first_end(plan, oldest_ms) < *until_ms);
	return STATUS_OK;
}

static enum status
check_reach(
    const struct restore_plan *plan, uint64_t until_ms, struct error *err)
{
	const struct planned_shard *first = plan->shards;
	char end[TIME_TEXT_BYTES];

	for (unsigned i = 1; i < plan->count; i++)
		if (plan->shards[i].backup.end_ms < first->backup.end_ms)
			first = &plan->shards[i];
	if (first->backup.end_ms >= until_ms)
		return STATUS_OK;
	time_text_format(first->backup.end_ms, end);
	return error_set(err, STATUS_NOT_FOUND,
	    "the archive of shard %u ends before %s; the last moment of all "
	    "shards is --until %s%s",
	    first->number, plan->moment, end,
	    first->number > 1 ? ". If that shard was removed, use --without"
			      : "");
}

static enum status
plan_archives(const struct kvctl *kvctl, const struct backup_sets *sets,
    struct restore_plan *plan, struct error *err)
{
	uint64_t now_ms = clock_wall_ms(&clock_system);
	uint64_t until_ms;

	if (time_text_parse(kvctl->arguments->options[OPTION_UNTIL], now_ms,
		&until_ms, err) != STATUS_OK ||
	    list_shards(kvctl, sets, plan, err) != STATUS_OK ||
	    find_archives(kvctl, sets, until_ms, plan, err) != STATUS_OK)
		return err->code;
	if (until_ms >= now_ms) {
		until_ms = now_ms;
		if (find_latest_moment(kvctl, sets, &until_ms, plan, err) !=
		    STATUS_OK)
			return err->code;
	}
	time_text_format(until_ms, plan->moment);
	return check_reach(plan, until_ms, err);
}

enum status
restore_plan_make(
    const struct kvctl *kvctl, struct restore_plan *out, struct error *err)
{
	char name[BACKUP_NAME_BYTES] = "";
	struct backup_sets sets;
	enum status status =
	    backup_sets_open(kvctl->words[0], kvctl->timeout_ms, &sets, err);
	char *slash = strrchr(sets.root, '/');

	*out = (struct restore_plan){0};
	if (status == STATUS_OK &&
	    arguments_has(kvctl->arguments, OPTION_UNTIL)) {
		status = plan_archives(kvctl, &sets, out, err);
		backup_sets_close(&sets);
		return status;
	}
	/* A directory that is named by the date may look like a set's name. */
	if (status == STATUS_OK && sets.list.count == 0 && slash != NULL &&
	    backup_is_name(slash + 1)) {
		char root[PATH_BYTES_MAX];

		memcpy(name, slash + 1, sizeof(name));
		*slash = '\0';
		memcpy(root, sets.root, sizeof(root));
		backup_sets_close(&sets);
		status = backup_sets_open(root, kvctl->timeout_ms, &sets, err);
	}
	if (status == STATUS_OK)
		status = plan_set(&sets, name, out, err);
	backup_sets_close(&sets);
	return status;
}

void
restore_plan_deinit(struct restore_plan *plan)
{
	mem_free(plan->shards);
}
