/*
 * recovery - a cluster of one, made of a server whose cluster has lost the
 * majority of its voters for good.
 *
 * The cluster first gets a new id, and lists the old one as superseded, so that
 * members which return stop. The store then applies the whole log
 * (storaged/inspect/db_recover.h). Finally the log is replaced by a snapshot,
 * in which the server is the only member. Other survivors join with empty
 * disks.
 *
 * Durability  It is done when recovery_finish() returns. A crash before that
 *             leaves a server that does not serve; repeat all steps then.
 * Threads     None but the log's, while it is open. Nobody else may have the
 *             data directory open.
 */
#ifndef REPLICATOR_BOOTSTRAP_RECOVERY_H
#define REPLICATOR_BOOTSTRAP_RECOVERY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "replicator/bootstrap/replica_file.h"
#include "replicator/log/configuration.h"

struct file_system;

/*
 * In the data directory of a server whose disk is an older copy than what it
 * has acknowledged (replicator/node/memory.c). Here it counts for what it is.
 */
#define LOST_NAME "lost"

/* Exists while a server lists its cluster as superseded, and has no new one. */
#define RECOVERING_NAME "recovering"

/*
 * How a server stands. Of several that are left, the one to recover is that
 * with the greatest last term, and of those the one with the greatest last
 * index: no other has all that was acknowledged.
 */
struct remains {
	struct replica replica;
	uint64_t first_index;
	uint64_t last_index;
	uint64_t last_term;
	uint64_t next_term; /* later than any that it has voted in */
	uint64_t written_ms; /* of its last entry; 0: the log has none */
	struct configuration members; /* the last that its log names */
};

/*
 * Reads it, from a data directory. NOT_FOUND: that of no cluster's node;
 * CONFLICT: it was no member any more; CORRUPT or VERSION for bad files.
 */
enum status recovery_inspect(struct file_system *fs, const char *directory,
    struct remains *out, struct error *err) MUST_CHECK;

/* Both update `remains`, which is from recovery_inspect(). */
enum status recovery_begin(struct file_system *fs, const char *directory,
    struct remains *remains, struct error *err) MUST_CHECK;

/* The store has reached `index`, with an entry of `next_term`. */
enum status recovery_finish(struct file_system *fs, const char *directory,
    struct remains *remains, uint64_t index, struct error *err) MUST_CHECK;

#endif
