#include "storaged/bootstrap/rewound.h"

#include "common/engine/journal/journal.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/bootstrap/closed_store.h"

#define DIRECTORY_MODE 0750

static enum status
begin_journal(const struct closed_store *store, struct error *err)
{
	const struct shard_config *config = &store->config;
	struct file_system *fs = config->options.fs;
	struct journal_recovery report;
	struct journal *journal;

	if (directory_create(fs, config->journal_directory, DIRECTORY_MODE,
		err) != STATUS_OK ||
	    directory_sync(fs, config->directory, err) != STATUS_OK ||
	    journal_open(&store->journal, store->catalog.recovery.sequence,
		NULL, NULL, &report, &journal, err) != STATUS_OK)
		return err->code;
	journal_close(journal);
	return STATUS_OK;
}

/* An interrupted jump has left the old journal, and no new one. */
static bool
is_interrupted(struct closed_store *store)
{
	struct error found_again;

	return path_exists(store->old_journal) &&
	    closed_store_read(store, &found_again) == STATUS_OK &&
	    store->segment_count == 0;
}

static enum status
jump(struct closed_store *store, struct error *err)
{
	if (!is_interrupted(store) &&
	    (closed_store_flush_journal(store, err) != STATUS_OK ||
		closed_store_retire_journal(store, err) != STATUS_OK))
		return err->code;
	if (closed_store_jump(store, err) != STATUS_OK ||
	    begin_journal(store, err) != STATUS_OK)
		return err->code;
	return file_tree_remove(store->old_journal, err);
}

enum status
rewound_prepare(const struct engine_options *options, struct error *err)
{
	const char *directory = options->data_directory;
	struct closed_store store;
	enum status status;

	if (!store_has(directory, STORE_REWOUND_NAME))
		return STATUS_OK;
	closed_store_init(&store, options);
	status = options->replicated ? STATUS_OK : jump(&store, err);
	if (status == STATUS_OK)
		status = store_mark_remove(store.config.options.fs, directory,
		    STORE_REWOUND_NAME, err);
	closed_store_deinit(&store);
	return status;
}
