/*
 * roles - the kinds of workers and of listening sockets, as tables.
 *
 * The values of `enum worker_role` have no meaning. A rule that applies to some
 * of the roles is a column of roles[].
 */
#ifndef SUPERVISOR_PLAN_ROLES_H
#define SUPERVISOR_PLAN_ROLES_H

#include <stdbool.h>

#include "common/metrics/metric_info.h"
#include "config/schema.h"

/* The server opens the listeners in this order, and `status` lists them so. */
enum listener {
	LISTENER_HTTP,
	LISTENER_TCP,
	LISTENER_METRICS,
	/* The tcp workers serve these three beside their own port. */
	LISTENER_CLUSTER,
	LISTENER_SOCKET,
	LISTENER_SENTINEL,
	LISTENER_COUNT,
};

struct listener_kind {
	const char *name; /* released: in `status`, and in the re-exec state */
	enum config_key address;
};

enum worker_role {
	WORKER_ARCHIVER,
	WORKER_EXPORTER,
	WORKER_HTTP,
	WORKER_INDEXER,
	WORKER_REPLICATOR,
	WORKER_SAVER,
	WORKER_SCRIPT,
	WORKER_SHARDER,
	WORKER_STORAGED,
	WORKER_TCP,
	WORKER_ROLE_COUNT,
};
#define ROLE_BIT(role) (1u << (role))

/* In a shutdown, a step begins when the previous step's workers have exited. */
#define STOP_STEPS 4

/* The fields of struct memory_plan. */
enum memory_share {
	SHARE_WORKING,
	SHARE_FRONTEND,
	SHARE_SCRIPT,
	SHARE_INDEXER,
};

struct role {
	const char *name;
	const char *program; /* the executable, beside the server's */
	/* Unique. `worker list` has this order too. */
	unsigned start_order;
	unsigned stop_step;
	enum memory_share memory;
	enum metric_place metrics; /* the layout of its metrics segment */
	unsigned reads_metrics_of; /* ROLE_BIT() of each role */
	bool is_numbered; /* its workers are named like "http-0" */
	/* It accepts on `listener`, and overlaps its successor in a restart. */
	bool has_listener;
	enum listener listener;
	bool is_frontend;
	bool hands_over; /* it passes its connections to its successor */
	bool serves_clients; /* restart_policy.h */
	/* It outlasts the frontends, and always gets the full stop timeout. */
	bool stores_writes;
	bool has_runtime_files; /* it restarts if their directory is removed */
	/* Created in the data and runtime directories before each start. */
	const char *directory;
	/* The node starts, reloads and stops without waiting long for it. */
	bool is_optional;
};

/* The columns of schema.def and derived.def, as ROLE_BIT() of each role. */
struct recipients {
	unsigned roles;
	unsigned live;
};

extern const struct recipients recipients[DERIVED_KEY_END];
extern const struct listener_kind listener_kinds[LISTENER_COUNT];
extern const struct role roles[WORKER_ROLE_COUNT];

#endif
