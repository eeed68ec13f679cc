/*
 * script_sequencing - sends contended scripts to the sequencer, in storaged or
 * on the leader (common/sequencer/README.md), and collects their results.
 *
 * One script batch is in flight at a time.
 *
 * Private to this directory.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_SEQUENCING_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_SEQUENCING_H

#include "frontend/core/session/session.h"
#include "frontend/redis/script_client/script_call.h"
#include "frontend/redis/script_client/script_history.h"

struct script_commits;

/* The result of a group of the batch. */
enum script_fate {
	SCRIPT_FATE_APPLIED,
	SCRIPT_FATE_FAILED, /* without any effect */
	SCRIPT_FATE_NOT_RUN,
	SCRIPT_FATE_UNKNOWN,
};

struct script_sequencing {
	struct write_waiter waiter; /* first: it is the token of each group */
	struct script_commits *commits;
	uint64_t contended_ms; /* until then scripts go to the sequencer */
	uint64_t refused_ms; /* until then none do */
	struct script_history history;
	/* The batch in flight: */
	struct script_calls calls;
	uint32_t group_count;
	struct buffer fates; /* a byte for each group that has its result */
	struct buffer reply;
	struct error doubt; /* why a fate is unknown */
};

/* Frees the calls in flight. */
void script_sequencing_deinit(struct script_sequencing *sequencing);

/* Returns true if the queue that begins with `first` is contended. */
bool script_sequencing_is_wanted(
    struct script_commits *commits, const struct script_call *first);

/*
 * Returns true if the call is to run in its frontend although other scripts are
 * contended: it has had no conflict, and only reads or has large replies. A
 * read that `follows` its client's scripts into a batch stays with them.
 */
bool script_sequencing_is_bystander(const struct script_sequencing *sequencing,
    const struct script_call *call, bool follows);

/* Returns true if the call may follow `bytes` of others in a batch. */
bool script_sequencing_takes(const struct script_call *call, size_t bytes);

/*
 * Sends `calls`, whose requests are in `scripts`, and empties the list. They
 * are requeued if the sequencer does not run them, or if they fail even there.
 */
void script_sequencing_send(struct script_commits *commits,
    struct script_calls *calls, struct slice scripts, size_t session_count);

/* Returns true if a light script has conflicted too often to try again. */
bool script_sequencing_should_reserve(const struct script_call *call);

/*
 * For script_commit_sequenced(). Returns the fate of a set, for which the
 * outcome's reply has `commit`, and notes whether it was contended.
 */
enum script_fate script_sequencing_take_fate(
    struct script_commits *commits, uint32_t set, struct slice commit);

/* Requeues calls that were not applied, or reports an unknown outcome. */
void script_sequencing_fail(struct script_commits *commits,
    struct script_calls *calls, enum script_fate fate);

#endif
