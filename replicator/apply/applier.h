/*
 * applier - hands the committed log to storaged, entry by entry, and brings
 * back what storaged answers to the batches in it.
 *
 * Many entries go in a message, and one message is under way. When storaged
 * is lost, the next one says how far it is, and the log is read from there on
 * once more; entries whose answers were lost are handed over again too, since
 * storaged knows those answers still.
 *
 * Failure    on_failure() tells, once, that this log cannot be applied there:
 *            the process is to end. That storaged is away, has no room or
 *            cannot read is waited out.
 * Ownership  Everything in the options is borrowed but the path.
 * Threads    All on the loop's thread.
 */
#ifndef REPLICATOR_APPLY_APPLIER_H
#define REPLICATOR_APPLY_APPLIER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct applier;
struct apply_state;
struct loop;
struct replicator;
struct writes;

struct applier_options {
	const char *path; /* of storaged's socket */
	/* Storaged is there for the first time: applier_begin() is awaited. */
	void (*on_state)(void *context, const struct apply_state *state);
	void (*on_failure)(void *context, const struct error *err);
	void *context;
};

enum status
applier_create(struct loop *loop, const struct applier_options *options,
    struct applier **out, struct error *err) MUST_CHECK;

/*
 * Applies what `replicator` hands out, from behind `applied_index` on, and
 * tells `writes` the answers.
 */
void applier_begin(struct applier *applier, struct replicator *replicator,
    struct writes *writes, uint64_t applied_index);

/*
 * `on_entry` is called when storaged has applied all up to an entry of the
 * audit, which says nothing to it (replicator/audit). It gets no more before
 * the loop's next turn, or while the applier is paused. The entry is borrowed
 * for the call.
 */
void applier_set_audit(struct applier *applier,
    void (*on_entry)(void *context, uint64_t index, struct slice entry),
    void *context);

/* There is more in the log: storaged gets it soon, or at once if awaited. */
void applier_wake(struct applier *applier);

/* A frontend reads or watches. For a second, new entries are not delayed. */
void applier_note_reader(struct applier *applier);

/* Who waits until storaged has applied all up to `index`; stays in place. */
struct applied_wait {
	uint64_t index;
	void (*on_applied)(void *context);
	void *context;
	TAILQ_ENTRY(applied_wait) link; /* the applier's */
};

/* Calls on_applied() once, for an index that is not applied yet. */
void applier_await(struct applier *applier, struct applied_wait *wait);

/* It waits no more; for one that was not called. */
void applier_forget(struct applier *applier, struct applied_wait *wait);

/*
 * Storaged has got what another node had applied, and stands as `state` says:
 * it is handed what is behind that.
 */
void applier_skip(struct applier *applier, const struct apply_state *state);

/* Nothing is handed over until as many applier_resume(). */
void applier_pause(struct applier *applier);
void applier_resume(struct applier *applier);

/* Up to where storaged has applied and answered. */
uint64_t applier_applied_index(const struct applier *applier);
/* Storaged has said so of its tables, or could not apply for what it met. */
bool applier_is_damaged(const struct applier *applier);
bool applier_is_connected(const struct applier *applier);

/* Before the replicator. NULL is allowed. */
void applier_close(struct applier *applier);

#endif
