#include "kvctl/backup/bucket/provenance_query.h"

#include <stdio.h>

#include "common/base/arithmetic.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/time_note.h"
#include "common/engine/shard/shard_report.h"
#include "common/store/store_instance.h"
#include "common/store/store_mark.h"
#include "common/client/client.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/control.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/shard/local_shard.h"

/* The archive is not uploaded meanwhile. */
#define UPLOADER_TIMEOUT_MS 2000

/* Only INFO of the Redis protocol counts the keys of all databases. */
static bool
count_keys(const struct kvctl *kvctl, uint64_t *out)
{
	char path[PATH_BYTES_MAX];
	const struct client_options options = {
	    .endpoint = path, .connect_timeout_ms = UPLOADER_TIMEOUT_MS};
	struct redis_databases databases = {0};
	struct connection *connection;
	struct redis_client *client;
	struct error ignored;
	enum status status;

	if (!control_find_operator_socket(kvctl, path))
		return false;
	if (client_connect(&options, &connection, &ignored) != STATUS_OK)
		return false;
	client = redis_client_of(connection, UPLOADER_TIMEOUT_MS, true);
	status = redis_server_databases(client, &databases, &ignored);
	redis_client_close(client);
	*out = databases.key_count;
	return status == STATUS_OK;
}

static void
describe_node(const struct shard_report *report, const char *data_directory,
    struct provenance *out)
{
	if (report->self < report->info.node_count)
		snprintf(out->node, sizeof(out->node), "%s",
		    report->info.nodes[report->self].name);
	out->instance_id = report->instance_id;
	/* The note has whole seconds, and so have the archive's times. */
	if (store_has(data_directory, ARCHIVE_INTERVAL_NAME))
		out->interval_ms = 1000 *
		    u64_max(1,
			time_note_read(data_directory, ARCHIVE_INTERVAL_NAME));
}

void
provenance_query_node(const struct kvctl *kvctl, const char *data_directory,
    struct provenance *out)
{
	struct shard_report report;
	uint64_t key_count;

	*out = (struct provenance){0};
	if (!count_keys(kvctl, &key_count) ||
	    !local_shard_read_report(kvctl, UPLOADER_TIMEOUT_MS, &report))
		return;
	out->is_recorded = true;
	describe_node(&report, data_directory, out);
	out->key_count = key_count;
	out->table = slot_table_retain(report.info.table);
	out->table_from_ms = out->table_until_ms = clock_wall_ms(&clock_system);
	shard_report_deinit(&report);
}

void
provenance_query_checkpoint(const struct kvctl *kvctl,
    const char *data_directory, const char *checkpoint, struct provenance *out)
{
	struct shard_report report;
	struct error ignored;

	provenance_inspect(checkpoint, out);
	if (!out->is_recorded)
		return;
	(void)local_shard_read_report(kvctl, LOCAL_SHARD_TIMEOUT_MS, &report);
	describe_node(&report, data_directory, out);
	if (store_instance_read(data_directory, &out->directory_id, &ignored) !=
	    STATUS_OK)
		out->directory_id = 0;
	shard_report_deinit(&report);
}
