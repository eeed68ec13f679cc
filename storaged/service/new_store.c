#include "storaged/service/new_store.h"

#include <stdio.h>

#include "common/command/apply_upgrade.h"
#include "common/command/batch.h"
#include "common/command/features.h"
#include "common/os/random.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/bootstrap/bootstrap.h"
#include "storaged/engine.h"

enum status
new_store_init(
    struct new_store *store, struct engine_options *options, struct error *err)
{
	const char *directory = options->data_directory;

	snprintf(store->directory, sizeof(store->directory), "%s", directory);
	/* An earlier release leaves the marker when it writes the store. */
	if (options->replicated ||
	    (store_has(directory, STORE_UNWRITTEN_NAME) &&
		!store_has(directory, STORE_UNUSED_NAME) &&
		bootstrap_has_data(options)))
		return store_mark_remove(
		    file_system_real(), directory, STORE_UNWRITTEN_NAME, err);
	if (store_has(directory, STORE_UNUSED_NAME) &&
	    store_mark_set(file_system_real(), directory, STORE_UNWRITTEN_NAME,
		err) != STATUS_OK)
		return err->code;
	store->awaits_write = store_has(directory, STORE_UNWRITTEN_NAME);
	if (store->awaits_write)
		options->first_features = FEATURE_APPLY_V2;
	return STATUS_OK;
}

static bool
has_write(const struct engine_request *requests, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct batch_origin origin;
		struct error ignored;

		if (batch_decode_origin(
			slice_of(requests[i].batch, requests[i].batch_size),
			&origin, &ignored) == STATUS_OK &&
		    origin.number > 0)
			return true;
	}
	return false;
}

enum status
new_store_upgrade(struct new_store *store, struct engine *engine,
    const struct engine_request *requests, size_t count, struct error *err)
{
	struct engine_request steps[APPLY_UPGRADE_STEP_COUNT] = {0};
	struct buffer batches[APPLY_UPGRADE_STEP_COUNT] = {0};
	struct error ignored;
	enum status status;
	uint64_t writer;

	if (!has_write(requests, count))
		return STATUS_OK;
	random_fill(&writer, sizeof(writer));
	for (unsigned i = 0; i < APPLY_UPGRADE_STEP_COUNT; i++) {
		apply_upgrade_encode(i, writer, &batches[i]);
		steps[i].batch = batches[i].data + batches[i].start;
		steps[i].batch_size = buffer_size(&batches[i]);
	}
	status = engine_write(engine, steps, APPLY_UPGRADE_STEP_COUNT, err);
	if (status == STATUS_OK &&
	    steps[APPLY_UPGRADE_WRITE].status == STATUS_OK) {
		store->awaits_write = false;
		/* The next start removes a marker that stays. */
		(void)!store_mark_remove(file_system_real(), store->directory,
		    STORE_UNWRITTEN_NAME, &ignored);
	}
	for (unsigned i = 0; i < APPLY_UPGRADE_STEP_COUNT; i++) {
		buffer_deinit(&batches[i]);
		buffer_deinit(&steps[i].reply);
	}
	return status;
}
