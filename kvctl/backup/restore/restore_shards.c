#include "kvctl/backup/restore/restore_shards.h"

#include <stdio.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "kvctl/cli/output.h"
#include "kvctl/cli/privacy.h"
#include "kvctl/db/db_verbs.h"
#include "kvctl/backup/backup_sets.h"

/* Beside a shard's directory, until all shards are restored. */
#define PROGRESS_SUFFIX ".source"

static void
name_paths(const char *directory, const struct restore_source *source,
    char target[PATH_BYTES_MAX], char progress[PATH_BYTES_MAX])
{
	backup_sets_shard_path(directory, source->shard, target);
	snprintf(progress, PATH_BYTES_MAX, "%.*s" PROGRESS_SUFFIX,
	    (int)(PATH_BYTES_MAX - sizeof(PROGRESS_SUFFIX)), target);
}

static enum exit_code
restore_shard(const struct restore_act *act,
    const struct restore_source *source, const char *path)
{
	struct restore_target target = {.path = path};
	struct error err;

	if (restore_target_open(&target, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	return restore_act_finish(act->kvctl, &target,
	    restore_act_fill(act, source, path, &err) != STATUS_OK ? &err
								   : NULL);
}

/* Only checks a shard that an interrupted run restored to the same moment. */
static enum exit_code
restore_once(const struct restore_act *act, const struct restore_source *source,
    const char *directory)
{
	struct file_system *fs = file_system_real();
	char progress[PATH_BYTES_MAX];
	char target[PATH_BYTES_MAX];
	char moment[TIME_TEXT_BYTES];
	char id[BRANCH_ID_BYTES];
	struct buffer wanted = {0};
	struct buffer found = {0};
	enum exit_code code;
	struct error err;

	name_paths(directory, source, target, progress);
	branch_id(source->branch, id);
	buffer_printf(
	    &wanted, "%s %s\n", restore_act_moment(act->plan, moment), id);
	if (!store_has(target, STORE_IDENTITY_NAME) ||
	    store_has(target, STORE_RESTORING_NAME))
		code = file_replace(fs, progress, buffer_slice(&wanted),
			   &err) == STATUS_OK
		    ? restore_shard(act, source, target)
		    : kvctl_refuse(&err);
	else if (file_read_whole(fs, progress, buffer_size(&wanted), &found,
		     &err) == STATUS_OK &&
	    slice_equal(buffer_slice(&found), buffer_slice(&wanted)))
		code =
		    db_verbs_check(act->kvctl, target, DB_CHECK_BOUNDED_REPLAY);
	else
		code = kvctl_say(EXIT_REFUSED,
		    "%s already has a store; move it aside", target);
	buffer_deinit(&wanted);
	buffer_deinit(&found);
	return code;
}

enum exit_code
restore_shards_restore(const struct restore_act *act, const char *directory)
{
	const struct restore_plan *plan = act->plan;
	char progress[PATH_BYTES_MAX];
	char target[PATH_BYTES_MAX];
	char moment[TIME_TEXT_BYTES];
	enum status status;
	struct error err;

	/* The shards in it are private, and may belong to different users. */
	privacy_set_umask(false);
	status = directory_create(file_system_real(), directory, 0755, &err);
	privacy_set_umask(true);
	if (status != STATUS_OK)
		return kvctl_refuse(&err);
	if (store_has(directory, STORE_IDENTITY_NAME))
		return kvctl_say(EXIT_REFUSED,
		    "%s is a data directory; use a new directory", directory);
	for (size_t i = 0; i < plan->count; i++) {
		enum exit_code code =
		    restore_once(act, &plan->sources[i], directory);

		if (code != EXIT_DONE)
			return kvctl_say(code,
			    "shard %u was not restored to %s; a restore of the "
			    "same moment continues with it",
			    plan->sources[i].shard,
			    restore_act_moment(plan, moment));
	}
	for (size_t i = 0; i < plan->count; i++) {
		name_paths(directory, &plan->sources[i], target, progress);
		(void)unlink(progress);
	}
	return EXIT_DONE;
}

enum exit_code
restore_shards_verify(const struct restore_act *act)
{
	enum exit_code worst = EXIT_DONE;

	for (size_t i = 0; i < act->plan->count; i++) {
		const struct restore_source *source = &act->plan->sources[i];
		enum exit_code code = restore_act_verify(act, source);

		if (code != EXIT_DONE)
			worst = kvctl_say(code > worst ? code : worst,
			    "shard %u cannot be restored", source->shard);
	}
	return worst;
}

void
restore_shards_report(
    const struct restore_act *act, unsigned only, bool has_restored)
{
	char memory[TIME_TEXT_BYTES];
	const char *moment = restore_act_moment(act->plan, memory);

	if (act->kvctl->is_json) {
		output_json(json_pack("{s:s, s:i}", "moment", moment, "shards",
		    only != 0 ? 1 : (int)act->plan->count));
		return;
	}
	if (only != 0)
		printf("shard %u", only);
	else
		printf("%zu shards", act->plan->count);
	printf(" %s to %s\n", has_restored ? "restored" : "can be restored",
	    moment);
	if (has_restored)
		printf("start all shards, and run kvctl shard rejoin --all, or "
		       "kvctl shard clone\n");
}
