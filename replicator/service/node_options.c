#include "replicator/service/node_options.h"

#include <string.h>

#include "common/base/memory_budget.h"
#include "common/os/path.h"
#include "common/worker/settings.h"

/* Of the newest entries, in memory: those that storaged and peers are at. */
#define HELD_BYTES_MAX ((size_t)64 << 20)
/* Of what was submitted and is not committed; a large batch beside others. */
#define PENDING_BYTES_MAX ((size_t)128 << 20)
#define WAITING_BYTES_MAX ((size_t)256 << 20)
#define SPARES_MAX 2

/* Of the log on disk, unless a setting says so: see replicator.h. */
#define LOG_BYTES_MIN ((uint64_t)64 << 20)
#define LOG_BYTES_MAX ((uint64_t)1 << 30)

struct replicator_options
node_options_read(const struct settings *settings, uint64_t disk_bytes)
{
	unsigned timeout_ms =
	    (unsigned)settings_u64(settings, CONFIG_WRITE_TIMEOUT);

	return (struct replicator_options){
	    .fs = file_system_real(),
	    .clock = &clock_system,
	    .directory = settings_string(settings, CONFIG_DATA_DIR),
	    .name = settings_string(settings, CONFIG_NODE_ID),
	    .has_members_file = settings_has(settings, CONFIG_MEMBERS_FILE),
	    .listen = settings_string(settings, CONFIG_REPLICATION_ADDR),
	    .address = settings_string(settings, CONFIG_REPLICATION_ADDR),
	    .cluster_address =
		settings_string_or(settings, DERIVED_CLUSTER_ADDR, NULL),
	    .sentinel_address =
		settings_string_or(settings, DERIVED_SENTINEL_ADDR, NULL),
	    .master_address =
		settings_string_or(settings, DERIVED_MASTER_ADDR, NULL),
	    .status_address =
		settings_string_or(settings, DERIVED_STATUS_ADDR, NULL),
	    .tcp_address = settings_string_or(settings, DERIVED_TCP_ADDR, NULL),
	    .http_address =
		settings_string_or(settings, DERIVED_HTTP_ADDR, NULL),
	    .has_shards_enabled =
		settings_is(settings, CONFIG_SHARDS_ENABLED, "yes"),
	    .instance_id = settings_u64_or(settings, DERIVED_INSTANCE_ID, 0),
	    .reports_replica =
		settings_is(settings, CONFIG_TCP_SENTINEL_REPLICAS, "yes"),
	    .leader_priority =
		(uint32_t)settings_u64_or(settings, CONFIG_LEADER_PRIORITY, 0),
	    .is_tls_optional = settings_is(settings, CONFIG_TLS_REQUIRED, "no"),
	    .settings =
		{
		    .election_timeout_ms = (uint32_t)settings_u64(
			settings, CONFIG_ELECTION_TIMEOUT),
		    .heartbeat_ms =
			(uint32_t)settings_u64(settings, CONFIG_HEARTBEAT),
		    .quorum_size =
			(uint32_t)settings_u64(settings, CONFIG_QUORUM_SIZE),
		},
	    /* On a small disk the log must leave the store its room. */
	    .segment_bytes = directory_share(disk_bytes,
		settings_u64(settings, CONFIG_JOURNAL_SEGMENT_SIZE), 64),
	    .spares_max = SPARES_MAX,
	    .kept_bytes_max = directory_share(disk_bytes,
		settings_u64_or(settings, CONFIG_ARCHIVE_BACKLOG, 0), 16),
	    .log_bytes_min = directory_share(disk_bytes,
		settings_u64_or(settings, DERIVED_LOG_BYTES_MIN, LOG_BYTES_MIN),
		16),
	    .log_bytes_max = directory_share(disk_bytes,
		settings_u64_or(settings, DERIVED_LOG_BYTES_MAX, LOG_BYTES_MAX),
		8),
	    .unapplied_bytes_max = disk_bytes / 32,
	    .submit_timeout_ms = timeout_ms,
	    .read_timeout_ms = timeout_ms,
	    .held_bytes_max = memory_budget(BUDGET_LOG_CACHE, HELD_BYTES_MAX),
	    .pending_bytes_max =
		memory_budget(BUDGET_UNCOMMITTED, PENDING_BYTES_MAX),
	    .waiting_bytes_max =
		memory_budget(BUDGET_UNCOMMITTED, WAITING_BYTES_MAX),
	};
}
