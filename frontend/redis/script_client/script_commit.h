/*
 * script_commit - commits the writes of scripts that have run.
 *
 * Each set of scripts that share keys has one group, which is applied only if
 * all that they read is unchanged. Otherwise the attempt has no effect. A set
 * that has conflicted, and is likely to conflict again, reserves the keys that
 * it read (frontend/core/session/reservations.h).
 *
 * Private to this directory.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_COMMIT_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_COMMIT_H

#include "common/base/slice.h"
#include "frontend/redis/script_client/script_call.h"
#include "frontend/redis/script_client/script_sequencing.h"
#include "frontend/redis/script_client/value_builder.h"

struct front;

struct script_commits {
	struct front *front;
	unsigned databases; /* that clients may have */
	/* Requeues the calls, ahead of all others. */
	void (*on_again)(void *context, struct script_calls *calls);
	/* The last group that was due has its result. */
	void (*on_settled)(void *context);
	void *context;
	LIST_HEAD(, script_set) all;
	TAILQ_HEAD(, script_set) held; /* by the reservations of others */
	/* Sets with local reads, which wait only for texts or cursors. */
	TAILQ_HEAD(, script_set) done;
	struct value_builders builders;
	struct script_sequencing sequencing;
	unsigned due; /* groups, and script batches */
};

/*
 * Splits the validated reply to `calls`, and empties that list. Submits the
 * writes, replies to the scripts that wrote nothing, and records ACL denials.
 */
void script_commit(struct script_commits *commits, struct script_calls *calls,
    struct slice reply, struct slice refusals);

/* Likewise for the reply of an outcome, whose writes are not to submit. */
void script_commit_sequenced(struct script_commits *commits,
    struct script_calls *calls, struct slice reply, struct slice refusals);

/* Counts the result of something that was `due`. */
void script_commits_count_result(struct script_commits *commits);

/* Requeues the scripts that a reservation has held back. */
void script_commits_resume(struct script_commits *commits);

/* Replies to the sets in `done` if their writes cannot reach a quorum. */
void script_commits_release_done(struct script_commits *commits);

/* Frees the held and pending scripts. Their sessions are already closed. */
void script_commits_deinit(struct script_commits *commits);

#endif
