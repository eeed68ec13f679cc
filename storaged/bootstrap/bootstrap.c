#include "storaged/bootstrap/bootstrap.h"

#include <inttypes.h>

#include "common/engine/command/batch.h"
#include "common/engine/journal/journal.h"
#include "common/log/log.h"
#include "common/os/file_tree.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/bootstrap/closed_store.h"

static enum status
on_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct batch batch;

	if (batch_decode(payload, &batch, err) != STATUS_OK)
		return err->code;
	return batch.kind == BATCH_WRITES
	    ? error_set(
		  err, STATUS_CONFLICT, "the store contains client writes")
	    : STATUS_OK;
}

/* An unreadable journal may hold data, too. */
static bool
has_data(const struct closed_store *store)
{
	struct journal_recovery report;
	struct error ignored;

	return catalog_table_count(&store->catalog) > 0 ||
	    journal_read(&store->journal, store->catalog.recovery.sequence,
		on_record, NULL, &report, &ignored) != STATUS_OK;
}

static enum status
remove_journal(const struct closed_store *store, struct error *err)
{
	return closed_store_retire_journal(store, err) == STATUS_OK
	    ? file_tree_remove(store->old_journal, err)
	    : err->code;
}

/* Registrations and ticks alone: the log is to begin with nothing before it. */
static enum status
begin_anew(struct closed_store *store, struct error *err)
{
	const struct catalog empty = {
	    .number_ceiling = store->catalog.number_ceiling};

	catalog_deinit(&store->catalog);
	store->catalog = empty;
	if (closed_store_save(store, err) != STATUS_OK)
		return err->code;
	return remove_journal(store, err);
}

/*
 * Copies of one checkpoint get the same place, wherever they are: they are one
 * store, and none has to copy another.
 */
static enum status
give_place(struct closed_store *store, struct error *err)
{
	struct recovery_point *point = &store->catalog.recovery;
	uint64_t index = point->applied_index;

	/* Part of the next entry was applied, in whole batches. */
	if (point->applied_batches > 0)
		index++;
	if (index < BOOTSTRAP_INDEX)
		index = BOOTSTRAP_INDEX;
	if (point->sequence == 0 ||
	    (index == point->applied_index &&
		point->applied_term == BOOTSTRAP_TERM))
		return STATUS_OK;
	point->applied_index = index;
	point->applied_term = BOOTSTRAP_TERM;
	point->applied_batches = 0;
	if (closed_store_save(store, err) != STATUS_OK)
		return err->code;
	log_event(LOG_INFO, "store_bootstrapped",
	    "shard=%u sequence=%" PRIu64 " index=%" PRIu64,
	    store->config.options.shard, point->sequence, index);
	return STATUS_OK;
}

/*
 * The jump takes an index, so the other copies of a checkpoint get it with a
 * snapshot. replicator/bootstrap/own_data.c expects that index.
 */
static enum status
jump_if_founder(struct closed_store *store, struct error *err)
{
	const struct engine_options *options = &store->config.options;

	if (!store_has(options->data_directory, STORE_BOOTSTRAP_NAME) ||
	    !store_has(options->data_directory, STORE_REWOUND_NAME) ||
	    catalog_table_count(&store->catalog) == 0)
		return STATUS_OK;
	store->catalog.recovery.applied_index++;
	if (closed_store_jump(store, err) != STATUS_OK)
		return err->code;
	return store_mark_remove(
	    options->fs, options->data_directory, STORE_REWOUND_NAME, err);
}

static enum status
prepare(struct closed_store *store, struct error *err)
{
	const struct engine_options *options = &store->config.options;

	if (closed_store_read(store, err) != STATUS_OK)
		return err->code == STATUS_NOT_FOUND ? STATUS_OK : err->code;
	if ((store->segment_count > 0 ||
		store->catalog.recovery.sequence > 0) &&
	    !has_data(store))
		return begin_anew(store, err);
	if (store->segment_count > 0) {
		if (!store_has(options->data_directory, STORE_BOOTSTRAP_NAME))
			return error_set(err, STATUS_INVALID,
			    "the store has data from a standalone node, and "
			    "stays standalone until 'kvctl cluster found'");
		if (closed_store_flush_journal(store, err) != STATUS_OK)
			return err->code;
	}
	if (give_place(store, err) != STATUS_OK ||
	    remove_journal(store, err) != STATUS_OK)
		return err->code;
	return jump_if_founder(store, err);
}

enum status
bootstrap_prepare(const struct engine_options *options, struct error *err)
{
	struct closed_store store;
	enum status status;

	if (store_is_member(options->data_directory))
		return STATUS_OK;
	closed_store_init(&store, options);
	status = prepare(&store, err);
	closed_store_deinit(&store);
	return status;
}
