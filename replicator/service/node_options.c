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

uint64_t
node_options_number_or(
    const struct settings *settings, const char *key, uint64_t otherwise)
{
	return settings_has(settings, key) ? settings_u64(settings, key)
					   : otherwise;
}

/* Returns NULL if the setting is absent. */
static const char *
optional_text(const struct settings *settings, const char *key)
{
	return settings_has(settings, key) ? settings_string(settings, key)
					   : NULL;
}

struct replicator_options
node_options_read(const struct settings *settings, uint64_t disk_bytes)
{
	unsigned timeout_ms =
	    (unsigned)settings_u64(settings, "write_timeout_ms");

	return (struct replicator_options){
	    .fs = file_system_real(),
	    .clock = &clock_system,
	    .directory = settings_string(settings, "data_dir"),
	    .name = settings_string(settings, "node_id"),
	    .has_members_file = settings_has(settings, "members_file"),
	    .listen = settings_string(settings, "replication_addr"),
	    .address = settings_string(settings, "replication_addr"),
	    .cluster_address = optional_text(settings, "cluster_addr"),
	    .sentinel_address = optional_text(settings, "sentinel_addr"),
	    .master_address = optional_text(settings, "master_addr"),
	    .status_address = optional_text(settings, "status_addr"),
	    .tcp_address = optional_text(settings, "tcp_addr"),
	    .http_address = optional_text(settings, "http_addr"),
	    .has_shards_enabled = settings_has(settings, "shards"),
	    .instance_id = node_options_number_or(settings, "instance_id", 0),
	    .reports_replica = settings_has(settings, "sentinel_replicas"),
	    .is_tls_optional =
		strcmp(settings_string(settings, "tls_required"), "no") == 0,
	    .settings =
		{
		    .election_timeout_ms =
			(uint32_t)settings_u64(settings, "election_timeout_ms"),
		    .heartbeat_ms =
			(uint32_t)settings_u64(settings, "leader_heartbeat_ms"),
		    .quorum_size =
			(uint32_t)settings_u64(settings, "quorum_size"),
		},
	    /* On a small disk the log must leave the store its room. */
	    .segment_bytes = directory_share(disk_bytes,
		settings_u64(settings, "journal_segment_bytes"), 64),
	    .spares_max = SPARES_MAX,
	    .kept_bytes_max = directory_share(disk_bytes,
		node_options_number_or(settings, "archive_backlog_bytes", 0),
		16),
	    .log_bytes_min = directory_share(disk_bytes,
		node_options_number_or(
		    settings, "log_bytes_min", LOG_BYTES_MIN),
		16),
	    .log_bytes_max = directory_share(disk_bytes,
		node_options_number_or(
		    settings, "log_bytes_max", LOG_BYTES_MAX),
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
