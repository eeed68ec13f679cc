/* kvctl shard backup. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/codec/hex.h"
#include "common/os/file_system.h"
#include "kvctl/backup/backup_create.h"
#include "kvctl/backup/backup_options.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/time_text.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/db/unfinished_import.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/backup/shards/checkpoint_mirror.h"
#include "kvctl/backup/shards/common_moment.h"
#include "kvctl/backup/shards/set_prune.h"

struct set_creation {
	const struct kvctl *kvctl;
	struct backup_sets sets;
	struct common_moment moment;
	uint64_t bytes_per_s;
	uint64_t named_ms; /* after the name of every earlier set */
	char deployment[2 * DEPLOYMENT_ID_BYTES + 1];
};

/* A clone with its original's schedule would displace that one's backups. */
static enum status
check_deployment(const struct set_creation *run, struct error *err)
{
	const struct backup_list *list = &run->sets.list;
	enum status status = STATUS_CORRUPT;

	for (size_t i = list->count; i > 0 && status == STATUS_CORRUPT; i--) {
		json_t *record;

		status = backup_sets_read(
		    &run->sets, list->backups[i - 1].name, &record, err);
		if (status == STATUS_OK &&
		    !field_is(record, "deployment", run->deployment))
			status = error_set(err, STATUS_INVALID,
			    "%.120s has the backups of another deployment; "
			    "give each its own directory or prefix",
			    run->sets.root);
		json_decref(record);
	}
	/* Neither damage nor a replaced key may prevent new backups. */
	return status == STATUS_CORRUPT || status == STATUS_VERSION ? STATUS_OK
								    : status;
}

static enum status
copy_shard(
    struct set_creation *run, size_t at, json_t *shards, struct error *err)
{
	unsigned number = run->moment.deployment.shards[at].number;
	struct shard_checkpoint *checkpoint = &run->moment.shards[at];
	struct checkpoint_mirror mirror = {
	    .store = &checkpoint->store, .pace.bytes_per_s = run->bytes_per_s};
	struct backup_source source = {.made_ms = run->named_ms,
	    .supply = &mirror.supply,
	    .provenance = checkpoint->provenance /* borrowed */};
	struct kvctl create = *run->kvctl;
	char target[PATH_BYTES_MAX];
	const char *words[] = {target};
	enum status status = checkpoint_mirror_open(
	    &mirror, buffer_slice(&checkpoint->files), err);

	backup_sets_shard_path(run->sets.root, number, target);
	create.words = words;
	memcpy(source.checkpoint, mirror.path, sizeof(source.checkpoint));
	if (status == STATUS_OK)
		status = backup_create_from(&create, &source, 0, err);
	checkpoint_mirror_close(&mirror);
	if (status != STATUS_OK)
		return error_wrap(err, "shard %u", number);
	json_array_append_new(shards,
	    json_pack("{s:i, s:s}", "shard", (int)number, "backup",
		source.stored + strlen(run->sets.root) + 1));
	return STATUS_OK;
}

static void
print_created(const struct set_creation *run, const char *name, json_t *record)
{
	char path[PATH_BYTES_MAX];

	path_join(path, run->sets.root, name);
	if (!run->kvctl->is_json) {
		printf("%s: %zu shards as of %s; writes waited for up to "
		       "%" PRIu64 " ms\n",
		    path, run->moment.deployment.count,
		    field_text(record, "time"), run->moment.pause_ms);
		return;
	}
	json_object_set_new(record, "name", json_string(name));
	output_set_number(record, "pause_ms", run->moment.pause_ms);
	output_json(json_incref(record));
}

static enum status
store_set(struct set_creation *run, struct error *err)
{
	const struct deployment *deployment = &run->moment.deployment;
	const struct backup *last = backup_list_newest(&run->sets.list, NULL);
	char name[BACKUP_NAME_BYTES];
	char time[TIME_TEXT_BYTES];
	enum status status;
	json_t *record;

	run->named_ms = u64_max(
	    run->moment.time_ms, last != NULL ? (last->made_s + 1) * 1000 : 0);
	backup_name(run->named_ms, name);
	time_text_format(run->moment.time_ms, time);
	hex_format(run->deployment,
	    deployment->shards[0].info.table->deployment_id,
	    DEPLOYMENT_ID_BYTES);
	record =
	    json_pack("{s:i, s:s, s:s, s:[]}", "version", BACKUP_SET_VERSION,
		"deployment", run->deployment, "time", time, "shards");
	status = check_deployment(run, err);
	for (size_t i = 0; status == STATUS_OK && i < deployment->count; i++)
		unfinished_import_warn_of_shard(
		    node_client_failover(deployment->shards[i].node),
		    deployment->shards[i].number);
	for (size_t i = 0; status == STATUS_OK && i < deployment->count; i++)
		status =
		    copy_shard(run, i, json_object_get(record, "shards"), err);
	if (status == STATUS_OK)
		status = backup_sets_add(&run->sets, name, record, err);
	if (status == STATUS_OK)
		print_created(run, name, record);
	json_decref(record);
	return status;
}

static enum exit_code
create_set(struct set_creation *run)
{
	enum exit_code code;
	struct error err;

	if (backup_sets_open(run->kvctl->words[0], run->kvctl->timeout_ms,
		&run->sets, &err) != STATUS_OK ||
	    (run->sets.client == NULL &&
		directory_create(file_system_real(), run->sets.root, 0750,
		    &err) != STATUS_OK))
		return kvctl_refuse(&err);
	kvctl_catch_signals();
	code = common_moment_open(run->kvctl, &run->moment);
	/* This run may have waited for another, which has added its set. */
	if (code == EXIT_DONE &&
	    (backup_sets_refresh(&run->sets, &err) != STATUS_OK ||
		store_set(run, &err) != STATUS_OK))
		code = kvctl_refuse(&err);
	if (code != EXIT_DONE)
		return kvctl_say(code, "the deployment was not backed up");
	common_moment_record(run->kvctl, &run->moment);
	return EXIT_DONE;
}

enum exit_code
kvctl_shard_backup(const struct kvctl *kvctl)
{
	struct set_creation run = {.kvctl = kvctl};
	struct backup_retention retention = {0};
	uint64_t part_bytes = 0;
	enum exit_code code;
	struct error err;

	if (backup_options_retention(kvctl->arguments, &retention, &err) !=
		STATUS_OK ||
	    backup_options_part_size(kvctl->arguments, &part_bytes, &err) !=
		STATUS_OK ||
	    arguments_number(kvctl->arguments, OPTION_RATE, &run.bytes_per_s,
		&err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	code = create_set(&run);
	/* The reservations keep another backup from starting meanwhile. */
	if (code == EXIT_DONE &&
	    (retention.count > 0 || retention.period_s > 0) &&
	    set_prune_run(kvctl, &run.sets, &retention) != EXIT_DONE)
		code = kvctl_say(EXIT_REFUSED,
		    "the backup was made, but some older ones remain");
	common_moment_close(&run.moment);
	backup_sets_close(&run.sets);
	return code;
}
