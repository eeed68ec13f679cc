#include "storaged/inspect/db_recover.h"

#include <string.h>

#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "storaged/bootstrap/closed_store.h"
#include "storaged/engine.h"
#include "storaged/inspect/data_folder.h"

/* The engine's runtime directory, in the data directory. */
#define RUNTIME_NAME "recovering"
#define DIRECTORY_MODE 0700

struct feed {
	struct engine *engine;
	uint64_t index; /* of the last entry */
};

static void
ignore_result(void *context, enum status status, struct slice content)
{
}

/* A flush makes room for an entry that has to wait. */
static enum status
apply_entry(
    void *context, uint64_t term, struct slice bundle, struct error *err)
{
	static const struct engine_results results = {
	    .on_result = ignore_result};
	struct feed *feed = context;
	const struct engine_entry entry = {++feed->index, term, bundle};
	struct error refusal;

	do {
		if (engine_tick(feed->engine, err) != STATUS_OK ||
		    engine_apply(feed->engine, &entry, &results, &refusal,
			err) != STATUS_OK)
			return err->code;
		if (refusal.code == STATUS_OK)
			return STATUS_OK;
		if (refusal.code != STATUS_BUSY)
			return error_copy(err, &refusal);
	} while (engine_flush(feed->engine, err) == STATUS_OK);
	return err->code;
}

static enum status
apply_log(struct closed_store *store, const struct offline_log *log,
    uint64_t last_index, struct error *err)
{
	struct engine_log_state state;
	struct feed feed;
	struct offline_log_request request = {
	    .on_entry = apply_entry, .context = &feed};
	struct error later;

	if (engine_open(&store->config.options, &feed.engine, err) != STATUS_OK)
		return err->code;
	engine_log_state(feed.engine, &state);
	request.applied_index = feed.index = state.applied_index;
	request.applied_term = state.applied_term;
	/* An interrupted recovery has left the store ahead of the log. */
	if (state.applied_index > last_index ||
	    log->read(log->context, &request, err) == STATUS_OK)
		return closed_store_take_over(store, feed.engine, err);
	(void)!engine_close(feed.engine, &later);
	return err->code;
}

enum status
db_recover_run(const struct data_folder *folder, uint64_t last_index,
    uint64_t term, uint64_t *out, struct error *err)
{
	char runtime[PATH_BYTES_MAX];
	struct engine_options options = {.data_directory = folder->path,
	    .runtime_directory = runtime,
	    .replicated = true};
	struct closed_store store;
	struct recovery_point *point = &store.catalog.recovery;
	struct error ignored;
	enum status status;

	path_join(runtime, folder->path, RUNTIME_NAME);
	memcpy(options.store_id, folder->store_id, sizeof(options.store_id));
	if (file_tree_remove(runtime, err) != STATUS_OK ||
	    directory_create(
		file_system_real(), runtime, DIRECTORY_MODE, err) != STATUS_OK)
		return err->code;
	closed_store_init(&store, &options);
	status = apply_log(&store, folder->log, last_index, err);
	(void)!file_tree_remove(runtime, &ignored);
	if (status == STATUS_OK) {
		*out = ++point->applied_index;
		point->applied_term = term;
		point->applied_batches = 0;
		status = closed_store_jump(&store, err);
	}
	closed_store_deinit(&store);
	return status;
}
