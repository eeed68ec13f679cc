#include "tests/support/restore/past_survey.h"

#include <stdio.h>
#include <string.h>

#include "tests/support/suite.h"

#define INTERVAL_MS 1000

static struct past *past;

struct past_backup *
past_survey_backup(const struct survey_backup *backup)
{
	return &past->backups[backup->position.sequence];
}

const struct past_node *
past_survey_node(const struct branch *branch)
{
	const struct past_node *node = past->nodes;

	if (!branch_has_archive(branch))
		return past_survey_backup(branch->newest)->node;
	while (node->begin_ms != branch->begin_ms)
		node++;
	return node;
}

static enum status
probe_continues(const struct branch *branch, const struct survey_backup *backup,
    bool *out, struct error *err)
{
	*out = past_survey_backup(backup)->node == past_survey_node(branch);
	return STATUS_OK;
}

static enum status
probe_takes_over(const struct branch *later, const struct branch *earlier,
    bool *out, struct error *err)
{
	*out = past_survey_node(later)->line == past_survey_node(earlier)->line;
	return STATUS_OK;
}

static uint64_t
probe_last_write_ms(const struct branch *branch)
{
	return branch->last_write_ms;
}

static enum status
probe_reach(const struct branch *branch, const struct survey_backup *backup,
    struct bucket_reach *out, struct error *err)
{
	*out = (struct bucket_reach){
	    .end_ms = past_reach_ms(past_survey_backup(backup))};
	if (out->end_ms < branch->archived_ms)
		error_set(&out->problem, STATUS_CORRUPT, "a gap");
	return STATUS_OK;
}

static enum status
probe_check(
    const struct survey_backup *backup, struct error *loss, struct error *err)
{
	loss->code = STATUS_OK;
	if (past_survey_backup(backup)->is_incomplete)
		error_set(loss, STATUS_CORRUPT, "a table is missing");
	return STATUS_OK;
}

static void
name_node(const struct past_node *node, struct provenance *out)
{
	snprintf(out->node, sizeof(out->node), "host%u-%u", node->host,
	    node->member);
}

static struct provenance
describe(const struct past_node *node, uint64_t time_ms)
{
	struct provenance provenance = {.is_recorded = true,
	    .instance_id = node->instance,
	    .key_count = node->key_count,
	    .interval_ms = INTERVAL_MS,
	    .table = past_table(past, node, time_ms)};

	name_node(node, &provenance);
	return provenance;
}

/* A restored store shows its instance only in its table. */
static enum status
probe_inspect(const struct branch *branch, const struct survey_backup *backup,
    uint64_t until_ms, struct provenance *out, struct error *err)
{
	if (past_survey_backup(backup)->is_incomplete)
		return error_set(err, STATUS_CORRUPT, "a table is missing");
	*out = describe(past_survey_node(branch), until_ms);
	out->instance_id = 0;
	return STATUS_OK;
}

static const struct survey_probes probes = {
    .continues = probe_continues,
    .reach = probe_reach,
    .takes_over = probe_takes_over,
    .last_write_ms = probe_last_write_ms,
    .check = probe_check,
    .inspect = probe_inspect,
};

static bool
is_in_place(const struct past_node *node, unsigned shard, unsigned member)
{
	return node->shard == shard && node->member == member;
}

static void
fill_backup(struct survey_backup *backup, size_t index)
{
	const struct past_backup *made = &past->backups[index];

	backup_name(made->made_ms, backup->entry.name);
	backup->entry.made_s = backup->entry.order = made->made_ms / 1000;
	memcpy(backup->entry.store_id, &made->node->store, sizeof(uint64_t));
	memcpy(
	    backup->position.store_id, backup->entry.store_id, STORE_ID_BYTES);
	backup->position.sequence = index;
	backup->position.clock_ms = made->made_ms;
	if (!past->is_of_old_release)
		backup->provenance = describe(made->node, made->made_ms);
}

static void
record_head(struct branch *branch, const struct past_node *node)
{
	struct provenance *head = &branch->head;

	*head = describe(node, node->archived_ms);
	head->table_from_ms = node->begin_ms;
	head->table_until_ms = node->archived_ms;
	for (size_t i = 0; i < past->move_count; i++)
		for (int step = MOVE_BEGUN; step <= MOVE_PURGED; step++)
			if (past->moves[i].step_ms[step] < node->archived_ms &&
			    (past->moves[i].source == node->shard ||
				past->moves[i].target == node->shard))
				head->table_from_ms =
				    past->moves[i].step_ms[step] + 1;
}

/* As in a bucket, a store's timelines are found through its backups. */
static void
add_timeline(
    struct survey *survey, struct place *place, const struct past_node *node)
{
	char name[BACKUP_NAME_BYTES];
	struct branch *branch;
	size_t i = 0;

	while (i < place->backup_count &&
	    past_survey_backup(&place->backups[i])->node->store != node->store)
		i++;
	if (i == place->backup_count)
		return;
	backup_name(node->begin_ms, name);
	branch = survey_add_timeline(
	    survey, place, place->backups[i].entry.store_id, name);
	branch->archived_ms = node->archived_ms;
	branch->last_write_ms = node->written_ms;
	if (past->is_of_old_release)
		name_node(node, &branch->head);
	else
		record_head(branch, node);
	branch_adopt(branch, &branch->head);
}

static void
attach(struct survey *survey, struct survey_backup *backup)
{
	struct branch *likely = NULL;
	struct error err;

	for (size_t i = 0; i < survey->branches.count; i++)
		if (branch_has_archive(survey->branches.branches[i]) &&
		    past_survey_node(survey->branches.branches[i]) ==
			past_survey_backup(backup)->node)
			likely = survey->branches.branches[i];
	ASSERT_OK(survey_attach(survey, backup, likely, &err), &err);
}

static void
add_place(struct survey *survey, unsigned shard, unsigned member)
{
	size_t indexes[PAST_BACKUPS_MAX];
	char url[PATH_BYTES_MAX];
	char folder[32] = "";
	char node[32] = "";
	struct place *place;
	struct error err;
	size_t count = 0;

	for (size_t i = 0; i < past->backup_count; i++)
		if (is_in_place(past->backups[i].node, shard, member) &&
		    !past->backups[i].is_pruned)
			indexes[count++] = i;
	if (count == 0)
		return;
	if (shard != 0)
		snprintf(folder, sizeof(folder), "/shard-%u", shard);
	if (past->member_count > 1)
		snprintf(node, sizeof(node), "/node%u", member);
	snprintf(url, sizeof(url), PAST_URL "%s%s", folder, node);
	place = survey_add_place(survey, url, count);
	for (size_t i = 0; i < count; i++)
		fill_backup(&place->backups[i], indexes[i]);
	if (!past->has_archives)
		error_set(
		    &place->archive_problem, STATUS_NOT_FOUND, "no archive");
	for (size_t i = 0; i < past->node_count; i++)
		if (past->nodes[i].has_archive &&
		    is_in_place(&past->nodes[i], shard, member))
			add_timeline(survey, place, &past->nodes[i]);
	for (size_t i = 0; i < count; i++)
		attach(survey, &place->backups[i]);
	ASSERT_OK(survey_finish_place(survey, place, &err), &err);
}

void
past_survey_make(struct past *given, struct survey *out)
{
	past = given;
	*out = (struct survey){
	    .url = PAST_URL, .probes = &probes, .now_ms = past->now_ms};
	for (unsigned shard = 0; shard <= PAST_SHARDS_MAX; shard++)
		for (unsigned member = 0; member < past->member_count; member++)
			add_place(out, shard, member);
}
