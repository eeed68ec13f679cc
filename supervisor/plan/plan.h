/*
 * plan - which workers a node has, and what each is given. Pure: it follows
 * from the configuration and the facts alone.
 */
#ifndef SUPERVISOR_PLAN_PLAN_H
#define SUPERVISOR_PLAN_PLAN_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buffer.h"
#include "common/metrics/metrics_segment.h"
#include "common/worker/file_report.h"
#include "config/memory_plan.h"
#include "config/schema.h"
#include "supervisor/plan/roles.h"

struct config;

/*
 * storaged, the replicator or the saver, archiver, sharder, 16 script, 64 http,
 * 64 tcp, indexer, exporter.
 */
#define PLAN_WORKERS_MAX 150
/*
 * Lock, metrics, seven listeners and four files, and for the exporter each
 * one's metrics.
 */
/* Includes the two descriptors of a handover channel, and COPIES_FD. */
#define PLAN_FDS_MAX (16 + PLAN_WORKERS_MAX)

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

/* A file that a worker reads. */
struct plan_file {
	enum config_key key; /* by which the worker knows it */
	enum config_key setting; /* that names it; differs only by a default */
};

struct worker_plan {
	char name[METRICS_NAME_BYTES_MAX + 1]; /* "http-0" */
	enum worker_role role;
	struct plan_fd fds[PLAN_FDS_MAX]; /* the i-th is its descriptor 4 + i */
	size_t fd_count;
	struct plan_file files[FILE_REPORT_FILES_MAX];
	size_t file_count;
	struct buffer settings; /* the text of its SETTINGS message */
	struct buffer fixed_settings; /* the lines that are not live */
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
	 * When a file last changed that workers get a copy of, by the setting
	 * that names it; 0: they read it themselves.
	 */
	uint64_t copied_ns[CONFIG_KEY_COUNT];
};

struct plan {
	struct worker_plan workers[PLAN_WORKERS_MAX]; /* in order of start */
	size_t worker_count;
};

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

/* Returns true for the worker that applies auth.password_file. */
bool plan_applies_password(const struct worker_plan *plan);

/* Returns false if a running worker can change from one plan to the other. */
bool plan_needs_restart(
    const struct worker_plan *before, const struct worker_plan *after);

#endif
