#include "workers/launcher/store_age.h"

#include <sys/stat.h>

#include "common/engine/command/batch.h"
#include "common/engine/journal/journal.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "workers/launcher/redis_files.h"
#include "storaged/manifest/manifest.h"

static enum status
take_first_stamp(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	uint64_t *stamp_ms = context;
	struct batch batch;

	if (batch_decode(payload, &batch, err) != STATUS_OK)
		return err->code;
	*stamp_ms = batch.stamp_ms;
	return error_set(err, STATUS_SHUTDOWN, "one record is enough");
}

/* Returns 0 if the store has no writes, or is damaged. */
static uint64_t
find_early_write_ms(const char *store)
{
	char directory[PATH_BYTES_MAX];
	uint8_t id[STORE_ID_BYTES];
	const struct journal_options journal = {.fs = file_system_real(),
	    .directory = directory,
	    .store_id = id,
	    .shard = STORE_ONLY_SHARD};
	struct journal_recovery recovery;
	struct catalog catalog = {0};
	uint64_t stamp_ms = 0;
	struct error ignored;

	store_path(directory, store, STORE_ONLY_SHARD, STORE_JOURNAL);
	if (store_identity_read(store, id, &ignored) == STATUS_OK &&
	    manifest_read_store(store, id, &catalog, &ignored) == STATUS_OK) {
		stamp_ms = catalog.recovery.clock_ms;
		if (stamp_ms == 0)
			(void)!journal_read(&journal, catalog.recovery.sequence,
			    take_first_stamp, &stamp_ms, &recovery, &ignored);
	}
	catalog_deinit(&catalog);
	return stamp_ms;
}

int64_t
store_age_find_start_ns(const char *store)
{
	uint64_t write_ms = find_early_write_ms(store);
	char path[PATH_BYTES_MAX];
	struct stat identity;
	int64_t start_ns;

	path_join(path, store, STORE_IDENTITY_NAME);
	if (stat(path, &identity) != 0)
		return 0;
	start_ns = redis_files_time_ns(identity.st_mtim);
	return write_ms != 0 && (int64_t)write_ms < start_ns / NS_PER_MS
	    ? (int64_t)write_ms * NS_PER_MS
	    : start_ns;
}
