#include "storaged/bootstrap/closed_store.h"

#include <inttypes.h>

#include "common/engine/command/sequence_jump.h"
#include "common/engine/journal/journal.h"
#include "common/log/log.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/engine/apply/apply.h"
#include "storaged/engine.h"
#include "storaged/manifest/manifest.h"

/* A name that no store looks for. */
#define OLD_JOURNAL "journal.left"

/* A flush may be followed by a tick, which needs another. */
#define FLUSHES_MAX 10

void
closed_store_init(
    struct closed_store *store, const struct engine_options *options)
{
	*store = (struct closed_store){0};
	shard_config_init(&store->config, options);
	store->journal = (struct journal_options){
	    .fs = store->config.options.fs,
	    .directory = store->config.journal_directory,
	    .store_id = store->config.options.store_id,
	    .shard = options->shard,
	    .segment_bytes = JOURNAL_SEGMENT_BYTES_MIN,
	};
	path_join(store->old_journal, store->config.directory, OLD_JOURNAL);
}

void
closed_store_deinit(struct closed_store *store)
{
	catalog_deinit(&store->catalog);
}

enum status
closed_store_read(struct closed_store *store, struct error *err)
{
	const struct shard_config *config = &store->config;
	const struct engine_options *options = &config->options;
	char missing[PATH_BYTES_MAX];

	catalog_deinit(&store->catalog);
	store->catalog = (struct catalog){0};
	store->segment_count = 0;
	if (manifest_read(options->fs, config->directory, options->store_id,
		&store->catalog, &store->manifest_number, err) != STATUS_OK)
		return err->code;
	if (!path_exists(config->journal_directory))
		return STATUS_OK;
	/* Missing data is reported when the store is opened. */
	return journal_check(&store->journal, store->catalog.recovery.sequence,
	    &store->segment_count, missing, err);
}

static enum status
flush_all(struct engine *engine, struct error *err)
{
	struct engine_status status;

	for (unsigned i = 0; i < FLUSHES_MAX; i++) {
		if (engine_flush(engine, err) != STATUS_OK)
			return err->code;
		engine_status(engine, &status);
		if (status.recovery_sequence == status.sequence)
			return STATUS_OK;
	}
	return error_set(err, STATUS_BUSY, "the store did not finish flushing");
}

enum status
closed_store_take_over(
    struct closed_store *store, struct engine *engine, struct error *err)
{
	enum status status = flush_all(engine, err);
	struct error later;

	if (engine_close(engine, &later) != STATUS_OK && status == STATUS_OK)
		status = error_copy(err, &later);
	return status == STATUS_OK ? closed_store_read(store, err) : status;
}

enum status
closed_store_flush_journal(struct closed_store *store, struct error *err)
{
	struct engine_options alone = store->config.options;
	struct engine *engine;

	alone.replicated = false;
	return engine_open(&alone, &engine, err) == STATUS_OK
	    ? closed_store_take_over(store, engine, err)
	    : err->code;
}

enum status
closed_store_save(struct closed_store *store, struct error *err)
{
	const struct engine_options *options = &store->config.options;

	return manifest_create(options->fs, store->config.directory,
	    options->store_id, ++store->manifest_number, &store->catalog, err);
}

enum status
closed_store_jump(struct closed_store *store, struct error *err)
{
	struct recovery_point *point = &store->catalog.recovery;
	uint64_t before = point->sequence;

	/* Only the sequence 0 goes without an applied state. */
	if (before == 0) {
		struct apply *empty = apply_create();

		apply_encode(empty, &point->writers);
		apply_close(empty);
	}
	point->sequence = sequence_after_rewind(before, point->clock_ms,
	    clock_wall_ms(store->config.options.clock));
	if (closed_store_save(store, err) != STATUS_OK)
		return err->code;
	log_event(LOG_INFO, "sequence_jumped", "from=%" PRIu64 " to=%" PRIu64,
	    before, point->sequence);
	return STATUS_OK;
}

enum status
closed_store_retire_journal(const struct closed_store *store, struct error *err)
{
	const struct shard_config *config = &store->config;
	struct file_system *fs = config->options.fs;

	if (!path_exists(config->journal_directory))
		return STATUS_OK;
	if (file_tree_remove(store->old_journal, err) != STATUS_OK ||
	    path_rename(fs, config->journal_directory, store->old_journal,
		err) != STATUS_OK)
		return err->code;
	return directory_sync(fs, config->directory, err);
}
