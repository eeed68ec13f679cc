/*
 * plan - which workers a node has, and what each is given. Pure: it follows
 * from the configuration and the facts alone.
 */
#ifndef SUPERVISOR_PLAN_H
#define SUPERVISOR_PLAN_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/metrics/metrics_segment.h"
#include "config/memory_plan.h"
#include "config/schema.h"

struct config;

enum worker_role {
	WORKER_STORAGED,
	WORKER_REPLICATOR,
	WORKER_ARCHIVER,
	WORKER_SAVER,
	WORKER_SHARDER,
	WORKER_INDEXER,
	WORKER_SCRIPT,
	WORKER_HTTP,
	WORKER_TCP,
	WORKER_EXPORTER,
};
#define WORKER_ROLE_COUNT 10

/*
 * Where the node listens: for each role from WORKER_HTTP on, by its number, and
 * at the cluster port, the Sentinel port and the UNIX socket, which the workers
 * of WORKER_TCP serve beside their own port.
 */
#define LISTENER_CLUSTER WORKER_ROLE_COUNT
#define LISTENER_SOCKET (WORKER_ROLE_COUNT + 1)
#define LISTENER_SENTINEL (WORKER_ROLE_COUNT + 2)
#define LISTENER_COUNT (WORKER_ROLE_COUNT + 3)

/*
 * storaged, the replicator or the saver, archiver, sharder, 16 script, 64 http,
 * 64 tcp, indexer, exporter.
 */
#define PLAN_WORKERS_MAX 150
/*
 * Lock, metrics, seven listeners and four files, and for the exporter each
 * one's metrics.
 */
/* Includes the two descriptors of a handover channel. */
#define PLAN_FDS_MAX (15 + PLAN_WORKERS_MAX)

enum plan_fd_kind {
	PLAN_FD_LOCK,
	PLAN_FD_LISTENER, /* the one with the number `which` */
	PLAN_FD_LISTENER_2, /* the same, at the host's other address */
	PLAN_FD_METRICS, /* of the worker `which` */
	PLAN_FD_FILE, /* a copy of what the setting `which` names */
};

struct plan_fd {
	enum plan_fd_kind kind;
	unsigned which;
};

struct worker_plan {
	char name[METRICS_NAME_BYTES_MAX + 1]; /* "http-0" */
	enum worker_role role;
	const char *program; /* name of the executable beside the server's */
	struct plan_fd fds[PLAN_FDS_MAX]; /* the i-th is its descriptor 4 + i */
	size_t fd_count;
	struct buffer settings; /* the text of its SETTINGS message */
};

/*
 * How a node stands whose settings make it one of several. One that was written
 * to alone goes on alone, with its storaged as the sink; its replicator has
 * nothing to replicate, and tells the others that there are data here.
 */
enum plan_standing {
	PLAN_MEMBER, /* its data directory has the charter of a cluster */
	PLAN_FORMING, /* in no cluster yet */
	PLAN_ALONE,
};

/* What is known only when the server runs. Borrowed. */
struct plan_facts {
	const char *data_path;
	const char *runtime_path;
	const char *store_id;
	uint64_t instance_id; /* of the data directory; 0: it has none */
	const char *node_id;
	const char *host_name; /* of the machine */
	uint64_t heartbeat_ms;
	struct node_resources resources;
	enum plan_standing standing; /* if the settings are a cluster's */
	uint16_t ports[LISTENER_COUNT]; /* the kernel may have chosen them */
	bool has_listener_2[LISTENER_COUNT];
	/*
	 * When a file was written that workers get a copy of, by the setting
	 * that names it; 0: they read it themselves.
	 */
	uint64_t copied_ns[CONFIG_KEY_COUNT];
};

struct plan {
	struct worker_plan workers[PLAN_WORKERS_MAX]; /* in order of start */
	size_t worker_count;
};

/* The word of a role ("http"), or of another listener. */
const char *worker_role_name(enum worker_role role);

/* The setting that says where such a listener is. */
enum config_key worker_role_address(enum worker_role role);

/* Owned by the caller. */
struct plan *
plan_create(const struct config *config, const struct plan_facts *facts);

/*
 * Gives the workers of `plan` what they have in `next`, a plan of the same
 * workers, which is taken.
 */
void plan_replace(struct plan *plan, struct plan *next);

/* NULL is allowed. */
void plan_close(struct plan *plan);

/*
 * The step of an orderly end in which a worker is stopped: a later step
 * begins when the workers of the one before have ended.
 */
unsigned plan_stop_step(enum worker_role role);
#define PLAN_STOP_STEPS 4

#endif
