#include "supervisor/plan/roles.h"

#include "common/store/store_layout.h"

const struct listener_kind listener_kinds[LISTENER_COUNT] = {
    [LISTENER_HTTP] = {"http", CONFIG_HTTP_ADDR},
    [LISTENER_TCP] = {"tcp", CONFIG_TCP_ADDR},
    [LISTENER_METRICS] = {"exporter", CONFIG_METRICS_ADDR},
    [LISTENER_CLUSTER] = {"cluster", CONFIG_TCP_CLUSTER_ADDR},
    [LISTENER_SOCKET] = {"socket", CONFIG_TCP_SOCKET},
    [LISTENER_SENTINEL] = {"sentinel", CONFIG_TCP_SENTINEL_ADDR},
};

/* clang-format off */
const struct role roles[WORKER_ROLE_COUNT] = {
    [WORKER_STORAGED] = {"storaged", "storaged", .start_order = 0,
	.stop_step = 2, .metrics = METRIC_PLACE_STORAGED, .is_numbered = true,
	.stores_writes = true, .has_runtime_files = true},
    /*
     * The replicator reports the node's load from the frontends' metrics. Its
     * connections carry their published messages.
     */
    [WORKER_REPLICATOR] = {"replicator", "replicator", .start_order = 1,
	.stop_step = 1, .metrics = METRIC_PLACE_REPLICATOR, .is_numbered = true,
	.reads_metrics_of = ROLE_BIT(WORKER_HTTP) | ROLE_BIT(WORKER_TCP),
	.hands_over = true, .stores_writes = true, .has_runtime_files = true},
    [WORKER_ARCHIVER] = {"archiver", "archiver", .start_order = 2,
	.stop_step = 3, .metrics = METRIC_PLACE_NONE},
    [WORKER_SAVER] = {"saver", "saver", .start_order = 3,
	.stop_step = 1, .metrics = METRIC_PLACE_NONE},
    [WORKER_SHARDER] = {"sharder", "sharder", .start_order = 4,
	.stop_step = 1, .metrics = METRIC_PLACE_SHARDER},
    [WORKER_SCRIPT] = {"script", "script", .start_order = 5,
	.stop_step = 1, .metrics = METRIC_PLACE_NONE, .is_numbered = true,
	.memory = SHARE_SCRIPT, .serves_clients = true},
    [WORKER_HTTP] = {"http", "frontend", .start_order = 6,
	.stop_step = 0, .metrics = METRIC_PLACE_FRONTEND, .is_numbered = true,
	.memory = SHARE_FRONTEND, .serves_clients = true, .is_frontend = true,
	.has_listener = true, .listener = LISTENER_HTTP, .hands_over = true},
    [WORKER_TCP] = {"tcp", "frontend", .start_order = 7,
	.stop_step = 0, .metrics = METRIC_PLACE_FRONTEND, .is_numbered = true,
	.memory = SHARE_FRONTEND, .serves_clients = true, .is_frontend = true,
	.has_listener = true, .listener = LISTENER_TCP, .hands_over = true,
	.reads_metrics_of = ROLE_BIT(WORKER_TCP) /* for INFO */},
    [WORKER_INDEXER] = {"indexer", "indexer", .start_order = 8,
	.stop_step = 3, .metrics = METRIC_PLACE_NONE,
	.memory = SHARE_INDEXER, .serves_clients = true, .is_optional = true,
	.has_runtime_files = true, .directory = STORE_INDEX},
    [WORKER_EXPORTER] = {"exporter", "exporter", .start_order = 9,
	.stop_step = 3, .metrics = METRIC_PLACE_NONE, .reads_metrics_of = ~0u,
	.memory = SHARE_FRONTEND, .serves_clients = true,
	.has_listener = true, .listener = LISTENER_METRICS},
};
/* clang-format on */

#define ARCHIVER ROLE_BIT(WORKER_ARCHIVER)
#define EXPORTER ROLE_BIT(WORKER_EXPORTER)
#define HTTP ROLE_BIT(WORKER_HTTP)
#define INDEXER ROLE_BIT(WORKER_INDEXER)
#define REPLICATOR ROLE_BIT(WORKER_REPLICATOR)
#define SAVER ROLE_BIT(WORKER_SAVER)
#define SCRIPT ROLE_BIT(WORKER_SCRIPT)
#define SHARDER ROLE_BIT(WORKER_SHARDER)
#define STORAGED ROLE_BIT(WORKER_STORAGED)
#define TCP ROLE_BIT(WORKER_TCP)
#define FRONTENDS (HTTP | TCP)
#define PORTS (FRONTENDS | EXPORTER)
#define ALL (ROLE_BIT(WORKER_ROLE_COUNT) - 1)
#define NONE 0

const struct recipients recipients[DERIVED_KEY_END] = {
#define CONFIG_KEY(                                                   \
    name, type, path, flag, text, least, most, words, to, live, help) \
	[CONFIG_##name] = {to, live},
#define DERIVED(name, to, live) [DERIVED_##name] = {to, live},
#include "common/worker/schema.def"
#include "common/worker/derived.def"
};
