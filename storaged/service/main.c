/*
 * storaged - owns the data of one shard: journal, memtables, tables.
 *
 * Job         Takes batches of writes over its nng socket, makes them durable,
 *             applies and publishes them; flushes and compacts.
 * Peers       The supervisor over descriptor 3; frontends (or the replicator)
 *             as clients of its socket. Readers need no word from it. On a
 *             single node it is a client of a script worker.
 * Privileges  Writes the data and runtime directories; opens no internet
 *             socket (common/worker/sandbox.h).
 * Files       DATA/shard-N (storaged/FORMAT.md), RUNTIME/shard-N, the socket.
 * Signals     SIGTERM asks for a restart; SIGINT and SIGHUP are ignored.
 * Exit codes  sysexits: 0 after STOP, 65 for damaged data, 74 for a failed
 *             disk, 70 otherwise.
 *
 *     message            handler
 *     WRITE              add_write, answered by write_group
 *     STATUS             add_status
 *     APPLY              add_write, answered by write_group
 *     STATE              log_feed_state
 *     ADOPT              adopt
 *     DAMAGE             suspect_table
 *     FORMAT             on_request
 *     FLUSH, COMPACT     flush
 *     CHECKPOINT         checkpoint_request.h
 */
#include <stdio.h>
#include <string.h>

#include "common/base/check.h"
#include "common/base/sync_point.h"
#include "common/log/log.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "storaged/service/service.h"

static void
read_store_id(const char *hex, uint8_t id[16])
{
	CHECK(strlen(hex) == 32);
	for (size_t i = 0; i < 16; i++)
		CHECK(sscanf(hex + 2 * i, "%2hhx", &id[i]) == 1);
}

static enum engine_sync
read_sync(const char *word)
{
	if (strcmp(word, "interval") == 0)
		return ENGINE_SYNC_INTERVAL;
	if (strcmp(word, "never") == 0)
		return ENGINE_SYNC_NEVER;
	CHECK(strcmp(word, "always") == 0);
	return ENGINE_SYNC_ALWAYS;
}

/* Young levels stay uncompressed: they are rewritten soon and read often. */
static void
set_compression(struct engine_options *options, const char *word)
{
	unsigned first = sync_point_skips("uncompressed_levels") ? 0 : 2;
	enum compression compression;

	CHECK(compression_find(word, &compression));
	for (unsigned i = first; i < ENGINE_LEVEL_COUNT; i++)
		options->compression[i] = compression;
}

/* An engine option of zero asks for the default; a setting means zero. */
static uint64_t
setting(const struct settings *settings, enum config_key key)
{
	uint64_t value = settings_u64(settings, key);

	return value == 0 ? 1 : value;
}

static enum status
on_start(void *context, struct worker *worker, struct error *err)
{
	struct service **service = context;
	const struct settings *settings = worker_settings(worker);
	struct engine_options options = {
	    .data_directory = settings_string(settings, CONFIG_DATA_DIR),
	    .runtime_directory = settings_string(settings, CONFIG_RUNTIME_DIR),
	    .memtable_bytes =
		(size_t)settings_u64(settings, CONFIG_MAX_MEM_SIZE),
	    .cache_bytes = (size_t)setting(settings, CONFIG_CACHE_SIZE),
	    .journal_segment_bytes =
		settings_u64(settings, CONFIG_JOURNAL_SEGMENT_SIZE),
	    .sync = read_sync(settings_string(settings, CONFIG_JOURNAL_SYNC)),
	    .sync_interval_ms =
		settings_u64(settings, CONFIG_JOURNAL_SYNC_INTERVAL),
	    .scrub_bytes_per_s = settings_u64(settings, CONFIG_SCRUB_RATE),
	    .scrub_interval_ms = settings_u64(settings, CONFIG_SCRUB_INTERVAL),
	    .feed_bytes = (size_t)settings_u64(settings, CONFIG_WATCH_HISTORY),
	    .disk_soft_bytes = settings_u64(settings, CONFIG_DISK_SOFT_LIMIT),
	    .disk_hard_bytes = settings_u64(settings, CONFIG_DISK_HARD_LIMIT),
	    .disk_reserve_bytes = settings_u64(settings, CONFIG_DISK_RESERVE),
	    .journal_kept_bytes_max =
		settings_u64_or(settings, CONFIG_ARCHIVE_BACKLOG, 0),
	    .size_limits = settings_string(settings, DERIVED_SIZE_LIMITS),
	    .database_count =
		(unsigned)settings_u64(settings, CONFIG_DATABASES),
	    .tracks_crashes = true,
	    .replicated = settings_has(settings, DERIVED_REPLICATED),
	    .is_read_only = settings_has(settings, DERIVED_WRITE_REFUSAL),
	};

	read_store_id(
	    settings_string(settings, DERIVED_STORE_ID), options.store_id);
	set_compression(
	    &options, settings_string(settings, CONFIG_COMPRESSION));
	if (service_create(worker, &options,
		settings_string(settings, DERIVED_SINK), service,
		err) != STATUS_OK) {
		if (err->code == STATUS_CORRUPT)
			log_event(LOG_ERROR, "data_damaged",
			    "text=\"run 'kvctl db repair %s' to see what can "
			    "be recovered; it changes nothing without "
			    "--apply\"",
			    options.data_directory);
		return err->code;
	}
	worker_ready(worker);
	return STATUS_OK;
}

static void
on_stop(void *context, struct worker *worker)
{
	struct service **service = context;

	service_stop(*service);
}

static void
on_close(void *context)
{
	struct service **service = context;

	service_close(*service);
}

int
main(void)
{
	static const struct worker_job job = {
	    .on_start = on_start,
	    .on_stop = on_stop,
	    .on_close = on_close,
	    .prefaults = true,
	};
	struct service *service = NULL;

	return worker_main(&job, &service);
}
