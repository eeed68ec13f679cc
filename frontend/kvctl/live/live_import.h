/*
 * live_import - a running Redis comes over while it is used: its copy, then
 * what changes, and in the end its clients.
 *
 * What has come waits in a spool (frontend/migration/spool.h), and the node has
 * a mark of what was written there. So it may be ended at any moment, and the
 * same command goes on.
 */
#ifndef FRONTEND_KVCTL_LIVE_LIVE_IMPORT_H
#define FRONTEND_KVCTL_LIVE_LIVE_IMPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"
#include "frontend/client/failover.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "frontend/kvctl/cli/progress.h"
#include "frontend/migration/cluster_layout.h"
#include "frontend/migration/import_mark.h"
#include "frontend/migration/redis_address.h"
#include "frontend/migration/redis_source.h"
#include "frontend/migration/spool_reader.h"
#include "frontend/migration/stream_applier.h"
#include "frontend/migration/write_gate.h"
#include "storaged/backup/pace.h"

#define LIVE_NO_STOP UINT64_MAX

struct batch_writer;
struct comparison;
struct live_group;
struct replica_link;

struct live_import {
	const struct kvctl *kvctl;
	struct live_group *group;
	struct redis_address address; /* borrows the group's login */
	struct redis_address master; /* at the start of the cutover */
	struct redis_source source;
	struct source_facts facts;
	struct import_scope scope;
	struct pace pace;
	unsigned compared; /* of 10,000 keys so many, when all is there */
	uint64_t errors_max; /* keys and commands that may be left out */
	uint64_t refused; /* commands that were */
	uint8_t first_database; /* of the node, into which it comes ... */
	uint8_t last_database; /* ... and the last one */
	char mark_key[REDIS_ADDRESS_ENDPOINT_BYTES_MAX + 100];

	struct failover nodes; /* for what is written by the binary protocol */
	struct batch_writer *writer;
	const struct import_mark *mark; /* the writer's */

	char folder[PATH_BYTES_MAX];
	struct spool *spool;
	struct replica_link *link; /* NULL with --finish */

	struct progress applied; /* of the copy */
	bool needs_snapshot; /* the node's copy must not be resumed */

	/* Behind the copy: */
	struct stream_applier *applier; /* NULL: there is none yet */
	struct spool_reader reader;
	struct buffer bytes;
	uint64_t received_ms; /* when the last of these came */
	uint64_t dropped; /* the spool has nothing before */

	struct comparison *comparison; /* that runs, or NULL */
	/* The comparison reads the node when the stream is at this offset. */
	uint64_t stop;
	enum status (*on_stop)(struct comparison *comparison, uint64_t position,
	    struct error *err);
	struct write_gate gate; /* of the source, for the switch */
	unsigned replica_count; /* of the source, when the switch began */
	bool has_export_key; /* the switch has written it to the source */
	bool is_deciding; /* that the switch is done */
	/* Of the monotonic clock: */
	uint64_t patience_ms; /* until when something may take */
	bool is_waiting; /* for the node, and it was said */
};

/* The imports that are cut over together: one, or one for each shard. */
struct live_group {
	struct redis_address address; /* of the URL */
	struct cluster_layout layout; /* without shards, if not a cluster */
	struct buffer nodes; /* the layout as a reply to CLUSTER NODES */
	char folder[PATH_BYTES_MAX]; /* of a cluster: has the shards' spools */
	struct live_import *imports;
	unsigned count;
	uint64_t shown_ms;
	bool has_finish_hint; /* was printed for this outage of a source */
};

#define FOR_EACH_IMPORT(live, group)                      \
	for (struct live_import *live = (group)->imports; \
	     live < (group)->imports + (group)->count; live++)

/* -- live_import.c -- */

/* Brings the copy over if that is not done, and begins to follow. */
enum status
live_import_begin(struct live_import *live, struct error *err) MUST_CHECK;

/*
 * Has the node hold the deadlines before the horizon, and no others: all keys
 * are gone over, while the stream goes on.
 */
enum status live_import_set_horizon(struct live_import *live,
    uint64_t horizon_ms, struct error *err) MUST_CHECK;

/*
 * Does what has come of the stream, or waits up to `timeout_ms` for more. When
 * the source had to begin anew, that is done first.
 */
enum status live_import_step(struct live_import *live, uint64_t timeout_ms,
    struct error *err) MUST_CHECK;

/* One step of each import. Waits briefly if none of them has input. */
enum status
live_import_step_all(struct live_group *group, struct error *err) MUST_CHECK;

/* Goes over all keys once (deadline_pass.h), beside the stream if one runs. */
enum status live_import_pass(struct live_import *live, uint64_t horizon_ms,
    struct error *err) MUST_CHECK;

/* Applies what the spool holds, without the source. */
enum status
live_import_drain(struct live_import *live, struct error *err) MUST_CHECK;

void live_import_leave_stream(struct live_import *live);

/* -- live_snapshot.c -- */

/* Returns true if the key holds the position of an import of the group. */
bool live_import_is_mark(const struct live_import *live, struct slice key);

/* Returns true if the source's libraries are imported: not of every shard. */
bool live_import_takes_libraries(const struct live_import *live);

/* Returns true if the node is to have the source's libraries, and no others. */
bool live_import_owns_libraries(const struct live_import *live);

/*
 * A full resync clears the target databases. So a new import needs them empty,
 * or --replace; otherwise this returns INVALID.
 */
enum status live_import_check_target(
    struct live_import *live, struct error *err) MUST_CHECK;

/*
 * Verifies the spool's snapshot, and replaces the node's keys with it. Returns
 * CONFLICT if another full resync has begun meanwhile.
 */
enum status live_import_load_snapshot(struct live_import *live,
    const struct copy_name *copy, struct error *err) MUST_CHECK;

/* Deletes the keys in the scope of the import that `context` points to. */
enum status
live_import_delete_range(void *context, struct error *err) MUST_CHECK;

/* -- live_switch.c -- */

/* Cuts the clients over from the sources to the node. */
enum exit_code live_import_switch(struct live_group *group);

/* Completes a cutover that some mark records as decided. */
enum exit_code live_import_finish(struct live_group *group);

/* --finish: ends an import whose sources are lost. */
enum exit_code live_import_finish_alone(struct live_group *group);

/* Whether the node may be waited for: not for long while clients wait. */
bool live_import_may_wait(const struct live_import *live);

/* -- live_report.c -- */

/* How much of what has come is not written yet, and since when. */
struct live_lag {
	uint64_t bytes;
	uint64_t ms;
};

struct live_lag live_import_measure(const struct live_import *live);

/* Shows now and then how far it has come. */
void live_import_show(struct live_import *live);

/* Prints how to end the import if its source does not come back. */
void live_import_hint_finish(void);

/* Writes a line about what has happened. */
void live_import_say(const char *format, ...) PRINTF_LIKE(1, 2);

#endif
