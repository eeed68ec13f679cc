/*
 * live_import - migrates a running Redis while it is in use: first a full copy,
 * then its changes, and finally its clients.
 *
 * Received data is buffered in a spool (kvctl/migrate/spool/spool.h), and
 * the node stores a mark of what has been written to it. The import can
 * therefore be stopped at any time, and the same command resumes it.
 */
#ifndef KVCTL_MIGRATE_LIVE_LIVE_IMPORT_H
#define KVCTL_MIGRATE_LIVE_LIVE_IMPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/os/path.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/progress.h"
#include "kvctl/migrate/loader/import_documents.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/source/cluster_layout.h"
#include "common/client/redis/redis_address.h"
#include "kvctl/migrate/source/redis_source.h"
#include "kvctl/migrate/spool/spool_reader.h"
#include "kvctl/migrate/stream/stream_applier.h"
#include "kvctl/migrate/target/target_fences.h"
#include "kvctl/migrate/target/target_marks.h"
#include "kvctl/migrate/source/write_gate.h"
#include "storaged/backup/pace.h"

struct live_group;
struct replica_link;
struct stream_preview;

/* The JSON documents that the stream has edited, and the passes over them. */
struct live_documents {
	struct edited_documents *edited;
	struct document_reader *reader; /* NULL with --finish */
	bool is_last_page; /* the reader has the last page of a pass */
	unsigned passes_awaited; /* by a cutover or a comparison */
	uint64_t reading_ms; /* spent in this pass */
	uint64_t read_bytes; /* in all passes */
	uint64_t resume_ms; /* after a pass or a failure */
	struct retries retries;
	bool has_warned; /* that the source forbids the reads */
};

struct live_import {
	const struct kvctl *kvctl;
	struct live_group *group;
	struct redis_address address; /* borrows the group's login */
	struct redis_address master; /* at the start of the cutover */
	struct redis_source source;
	struct source_facts facts;
	struct import_scope scope;
	struct pace pace;
	unsigned compared; /* keys per 10,000 to compare once caught up */
	uint64_t errors_max; /* keys and commands that may be left out */
	uint64_t losses_left; /* commands that still may */
	/* On a shard, target_marks_key() adds a suffix. */
	char mark_key[REDIS_ADDRESS_ENDPOINT_BYTES_MAX + 100];

	struct target_set targets;

	char folder[PATH_BYTES_MAX];
	struct spool *spool;
	struct replica_link *link; /* NULL with --finish */

	struct progress applied; /* of the copy */
	bool needs_snapshot; /* the node's copy must not be resumed */
	bool accepts_restart; /* by --replace, of one before this run */

	/* Behind the copy: */
	struct stream_applier *applier; /* NULL: there is none yet */
	struct live_documents documents;
	struct spool_reader reader;
	struct buffer bytes;
	uint64_t received_ms; /* when the last of these came */
	uint64_t dropped; /* the spool has nothing before */

	struct write_gate gate; /* of the source, for the switch */
	/* Set while the stream is read, but not applied. */
	struct stream_preview *preview;
	uint64_t commands_at_open; /* applied when the node admitted clients */
	unsigned replica_count; /* of the source, when the switch began */
	bool has_export_key; /* the switch has written it to the source */
	bool is_deciding; /* that the switch is done */
	/* Of the monotonic clock: */
	uint64_t patience_ms; /* until when something may take */
};

/* The imports that are cut over together: one, or one for each shard. */
struct live_group {
	struct redis_address address; /* of the URL */
	struct cluster_layout layout; /* without shards, if not a cluster */
	struct buffer nodes; /* the layout as a reply to CLUSTER NODES */
	char folder[PATH_BYTES_MAX]; /* of a cluster: has the shards' spools */
	struct live_import *imports;
	unsigned count;
	struct doubtful_documents doubtful; /* at the end of the imports */
	bool extends_pause; /* until all edited documents are read */
	uint64_t opened_ms; /* when the node last admitted clients; 0: never */
	uint64_t shown_ms;
	bool has_finish_hint; /* was printed for this outage of a source */
};

#define FOR_EACH_IMPORT(live, group)                      \
	for (struct live_import *live = (group)->imports; \
	     live < (group)->imports + (group)->count; live++)

static inline struct import_mark
live_import_mark(const struct live_import *live)
{
	return target_marks_common(&live->targets);
}

/* -- live_group.c -- */

/*
 * Makes group->imports from a pattern that has only the options. If the server
 * at group->address is unreachable, uses the layout that an earlier run saved.
 */
enum status live_group_discover(struct live_group *group,
    const struct live_import *pattern, struct error *err) MUST_CHECK;

/* Creates the directory of a cluster's spools, and saves the layout there. */
enum status
live_group_save(struct live_group *group, struct error *err) MUST_CHECK;

/* Deletes those again, after the spools. */
void live_group_remove(struct live_group *group);

/*
 * If the node has no mark for this address, but one of a source with the same
 * replication history, continues that import.
 */
enum status
live_group_adopt(struct live_import *live, struct error *err) MUST_CHECK;

/* Returns INVALID if slots have moved or are moving, on either side. */
enum status
live_group_check_layout(struct live_group *group, struct error *err) MUST_CHECK;

/* -- redis_check.c -- */

/* --check: reports on a snapshot, and on the commands that the node lacks. */
enum exit_code redis_check(struct live_import *live);

/* -- live_compare.c -- */

/* Parses "all", or a share of the keys such as "5%". */
enum status live_compare_parse(
    const char *text, unsigned *per_myriad, struct error *err) MUST_CHECK;

/* Prints the number of keys by type. Returns REFUSED if any differ. */
enum exit_code live_compare(struct live_import *live);

/* -- live_documents.c -- */

enum status
live_documents_open(struct live_import *live, struct error *err) MUST_CHECK;
void live_documents_close(struct live_import *live);

/* Returns an upper bound of the documents that will be read again. */
uint64_t live_documents_pending(const struct live_import *live);

/* Reads some documents, if that is due. The applier must be flushed. */
enum status live_documents_step(
    struct live_import *live, bool *has_worked, struct error *err) MUST_CHECK;

/* Reads all edited documents, and repeats that while it gets quicker. */
enum status
live_documents_catch_up(struct live_group *group, struct error *err) MUST_CHECK;

/* Returns INVALID for an ambiguous edit at a source that forbids the reads. */
enum status
live_documents_check(struct live_import *live, struct error *err) MUST_CHECK;

/* Names the documents that remain doubtful, and deletes their record. */
enum status
live_documents_end(struct live_import *live, struct error *err) MUST_CHECK;

/* -- live_import.c -- */

/* Brings the copy over if that is not done, and begins to follow. */
enum status
live_import_begin(struct live_import *live, struct error *err) MUST_CHECK;

/*
 * Makes the node hold exactly the deadlines before the horizon (deadline.h).
 * This scans all keys while the stream continues.
 */
enum status live_import_set_horizon(struct live_import *live,
    uint64_t horizon_ms, struct error *err) MUST_CHECK;

/*
 * Applies the received part of the stream, or waits up to `timeout_ms` for
 * more. If the source has started a full resync, that is handled first.
 */
enum status live_import_step(struct live_import *live, uint64_t timeout_ms,
    struct error *err) MUST_CHECK;

/* One step of each import. Waits briefly if none of them has input. */
enum status
live_import_step_all(struct live_group *group, struct error *err) MUST_CHECK;

/*
 * For a source that refuses writes: later steps apply nothing until the stream
 * has a write, or live_import_end_preview() is called. The applier must be
 * flushed.
 */
void live_import_begin_preview(struct live_import *live);
void live_import_end_preview(struct live_import *live);

/* Returns the offset up to which the node has the writes of the stream. */
uint64_t live_import_position(const struct live_import *live);

/* Goes over all keys once (deadline_pass.h), beside the stream if one runs. */
enum status live_import_pass(struct live_import *live, uint64_t horizon_ms,
    struct error *err) MUST_CHECK;

/* Applies what the spool holds, without the source. */
enum status
live_import_drain(struct live_import *live, struct error *err) MUST_CHECK;

void live_import_leave_stream(struct live_import *live);

/* -- live_snapshot.c -- */

/* Returns true for a mark of this import's group, or of another key range. */
bool live_import_is_mark(const void *context, struct slice key);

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

/* -- live_switch.c -- */

/* Cuts the clients over from the sources to the node. */
enum exit_code live_import_switch(struct live_group *group);

/* Completes a cutover that some mark records as decided. */
enum exit_code live_import_finish(struct live_group *group);

/* --finish: ends an import whose sources are lost. */
enum exit_code live_import_finish_alone(struct live_group *group);

/* Limits the wait for the node while the writes of clients are paused. */
bool live_import_may_wait(void *context);

/* -- live_report.c -- */

/* How much of what has come is not written yet, and since when. */
struct live_lag {
	uint64_t bytes;
	uint64_t ms;
};

struct live_lag live_import_measure(const struct live_import *live);

/* Shows now and then how far it has come. */
void live_import_show(struct live_import *live);

/* With -o json, prints a status line now, for its list of open replicas. */
void live_group_show_replicas(const struct live_group *group);

/* Prints how to end the import if its source does not come back. */
void live_import_hint_finish(void);

#endif
