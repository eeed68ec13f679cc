#include "storaged/recovery.h"

#include <inttypes.h>

#include "common/log/log.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/commit/commit.h"
#include "storaged/manifest/manifest.h"
#include "storaged/manifest/shard_files.h"
#include "storaged/options/shard_config.h"
#include "storaged/tree/tree.h"

/*
 * A folder that is there already may have been made by an incarnation that
 * ended before it had synced the name. So the names are synced each time:
 * those in the data directory here, and those in the shard's by tree_open().
 */
static enum status
make_directories(const struct shard_config *config, struct error *err)
{
	const struct engine_options *options = &config->options;
	struct file_system *fs = options->fs;

	if (directory_create(fs, config->directory, 0750, err) != STATUS_OK ||
	    directory_sync(fs, options->data_directory, err) != STATUS_OK ||
	    directory_create(fs, config->runtime_directory, 0750, err) !=
		STATUS_OK)
		return err->code;
	return directory_create(fs, config->journal_directory, 0750, err);
}

enum status
recovery_check(const struct shard_config *config, struct shard_files *files,
    struct error *err)
{
	const struct engine_options *options = &config->options;
	struct shard_files_options check = {
	    .fs = options->fs,
	    .data_directory = options->data_directory,
	    .shard_directory = config->directory,
	    .store_id = options->store_id,
	    .shard = options->shard,
	    .replicated = options->replicated,
	};

	return shard_files_check(&check, files, err) == STATUS_OK
	    ? make_directories(config, err)
	    : err->code;
}

/* Replays the journal's records after `after_sequence` through `commit`. */
static enum status
open_journal(const struct shard_config *config, uint64_t after_sequence,
    struct commit *commit, struct journal **out, struct error *err)
{
	const struct clock *clock = config->options.clock;
	uint64_t begun_ms = clock_monotonic_ms(clock);
	struct journal_recovery report;
	struct journal *opened;

	if (journal_open(&config->journal, after_sequence, commit_replay,
		commit, &report, &opened, err) != STATUS_OK)
		return error_wrap(err, "recover journal");
	*out = opened;
	if (report.torn)
		log_event(LOG_INFO, "journal_torn_tail",
		    "file=%s offset=%" PRIu64, report.torn_path,
		    report.torn_offset);
	log_event(LOG_INFO, "recovered",
	    "shard=%u sequence=%" PRIu64 " records=%" PRIu64
	    " segments=%" PRIu64 " ms=%" PRIu64,
	    config->options.shard, journal_last_sequence(opened),
	    report.record_count, report.segment_count,
	    clock_monotonic_ms(clock) - begun_ms);
	return STATUS_OK;
}

/* From now on a missing file is missed. */
static enum status
note_use(const struct shard_config *config, struct error *err)
{
	return store_mark_remove(config->options.fs,
	    config->options.data_directory, STORE_UNUSED_NAME, err);
}

/*
 * The order lets recovery distinguish each partial creation from a store that
 * has lost files: first the manifest of an empty store, then the journal, and
 * only then any write to a manifest.
 */
enum status
recovery_begin_store(const struct shard_config *config,
    const struct shard_files *files, struct journal **journal,
    struct error *err)
{
	const struct engine_options *options = &config->options;
	const struct catalog empty = {0};

	if (files->is_new &&
	    manifest_create(options->fs, config->directory, options->store_id,
		1, &empty, err) != STATUS_OK)
		return error_wrap(err, "new store");
	/* The new journal has no records to apply. */
	if (files->begins_journal &&
	    open_journal(config, files->sequence, NULL, journal, err) !=
		STATUS_OK)
		return err->code;
	return note_use(config, err);
}

static enum status
await_log(const struct shard_config *config, const struct tree *tree,
    const struct recovery_point *point, struct error *err)
{
	struct number_list segments;
	enum status status = store_files_read(
	    config->journal_directory, STORE_SEGMENT, &segments, err);

	if (segments.count > 0)
		status = error_set(err, STATUS_INVALID,
		    "%s/%016" PRIx64
		    ".log: the store has a standalone journal, whose writes "
		    "are not in the replicated log",
		    config->journal_directory, segments.numbers[0]);
	number_list_deinit(&segments);
	if (status != STATUS_OK)
		return status;
	if (point->applied_index == 0 && point->applied_batches == 0 &&
	    point->sequence > 0)
		return error_set(err, STATUS_INVALID,
		    "the store holds %" PRIu64
		    " writes that are not in a replicated log",
		    point->sequence);
	log_event(LOG_INFO, "awaits_log",
	    "shard=%u sequence=%" PRIu64 " index=%" PRIu64 " shown=%" PRIu64,
	    config->options.shard, point->sequence, point->applied_index,
	    control_published_sequence(tree_control(tree)));
	return STATUS_OK;
}

enum status
recovery_replay(const struct shard_config *config, const struct tree *tree,
    struct commit *commit, struct journal **journal, struct error *err)
{
	const struct recovery_point *point = commit_point(commit);

	if (config->options.replicated)
		return await_log(config, tree, point, err);
	return *journal == NULL
	    ? open_journal(config, point->sequence, commit, journal, err)
	    : STATUS_OK;
}
