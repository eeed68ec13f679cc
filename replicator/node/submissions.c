#include "replicator/node/submissions.h"

void
submissions_init(struct submissions *submissions)
{
	*submissions = (struct submissions){.bytes = 0};
	TAILQ_INIT(&submissions->proposed);
	TAILQ_INIT(&submissions->orphans);
}

void
submissions_add(struct submissions *submissions, struct submission *submission)
{
	TAILQ_INSERT_TAIL(&submissions->proposed, submission, link);
	submissions->bytes += submission->entry.size;
}

/* It may hand in the next one, or be gone when this returns. */
static void
answer(struct submissions *submissions, struct submission_list *list,
    struct submission *submission, enum status status)
{
	TAILQ_REMOVE(list, submission, link);
	submissions->bytes -= submission->entry.size;
	submission->on_done(submission->context, status, submission->index);
}

void
submissions_orphan(struct submissions *submissions)
{
	TAILQ_CONCAT(&submissions->orphans, &submissions->proposed, link);
}

void
submissions_commit(struct submissions *submissions, uint64_t commit)
{
	struct submission *first;

	while ((first = TAILQ_FIRST(&submissions->proposed)) != NULL &&
	    first->index <= commit)
		answer(submissions, &submissions->proposed, first, STATUS_OK);
}

struct submission *
submissions_orphan_next(
    const struct submissions *submissions, struct submission *last)
{
	return last == NULL ? TAILQ_FIRST(&submissions->orphans)
			    : TAILQ_NEXT(last, link);
}

void
submissions_settle(struct submissions *submissions, struct submission *orphan,
    enum status status)
{
	answer(submissions, &submissions->orphans, orphan, status);
}

static void
expire(struct submissions *submissions, struct submission_list *list,
    uint64_t now_ms)
{
	struct submission *first;

	while ((first = TAILQ_FIRST(list)) != NULL && first->due_ms <= now_ms)
		answer(submissions, list, first, STATUS_UNKNOWN);
}

void
submissions_expire(struct submissions *submissions, uint64_t now_ms)
{
	/* Each list is in the order in which its members are due. */
	expire(submissions, &submissions->orphans, now_ms);
	expire(submissions, &submissions->proposed, now_ms);
}

uint64_t
submissions_due_ms(const struct submissions *submissions)
{
	const struct submission *proposed = TAILQ_FIRST(&submissions->proposed);
	const struct submission *orphan = TAILQ_FIRST(&submissions->orphans);
	uint64_t due_ms = UINT64_MAX;

	if (proposed != NULL)
		due_ms = proposed->due_ms;
	if (orphan != NULL && orphan->due_ms < due_ms)
		due_ms = orphan->due_ms;
	return due_ms;
}
