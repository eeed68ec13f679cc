/*
 * submissions - entries that were proposed, and what became of them.
 *
 * A submission has an index and a term. Whether it took effect is known when
 * its index is committed: it did if the entry there is of its term; or, that it
 * did not, when one of a later term is committed before it.
 *
 * Ownership  A submission belongs to who handed it in, and stays in place
 *            until it is answered.
 * Threads    Pure.
 */
#ifndef REPLICATOR_NODE_SUBMISSIONS_H
#define REPLICATOR_NODE_SUBMISSIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct submission {
	struct slice entry; /* borrowed until it is answered */
	/*
	 * OK: committed at `index`. NOT_LEADER: not applied, and never will be.
	 * UNKNOWN: it may be, now or later.
	 */
	void (*on_done)(void *context, enum status status, uint64_t index);
	void *context;
	/* The queue's own: */
	uint64_t index;
	uint64_t term;
	uint64_t due_ms; /* when it is given up */
	TAILQ_ENTRY(submission) link;
};

TAILQ_HEAD(submission_list, submission);

struct submissions {
	struct submission_list proposed; /* in the term that is led here */
	struct submission_list orphans; /* in a term that was led here */
	size_t bytes; /* of all */
};

void submissions_init(struct submissions *submissions);

/* It was proposed, and has its index, term and time. */
void
submissions_add(struct submissions *submissions, struct submission *submission);

/* All that were proposed: this server leads no more. */
void submissions_orphan(struct submissions *submissions);

/* Answers those of the term that is led here up to `commit`. */
void submissions_commit(struct submissions *submissions, uint64_t commit);

/* The next orphan after `last` (NULL: the first); NULL if there is none. */
struct submission *submissions_orphan_next(
    const struct submissions *submissions, struct submission *last);

/* Answers an orphan. */
void submissions_settle(struct submissions *submissions,
    struct submission *orphan, enum status status);

/* Answers those whose time is over with UNKNOWN. */
void submissions_expire(struct submissions *submissions, uint64_t now_ms);

/* When submissions_expire() is next to be called; UINT64_MAX: never. */
uint64_t submissions_due_ms(const struct submissions *submissions);

#endif
