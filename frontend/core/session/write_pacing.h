/*
 * write_pacing - holds the writes that outrun an index (backlog_page.h).
 *
 * Storing a document is several times cheaper than indexing it, so queries stay
 * fresh during an import only if the import waits. A connection causes a
 * backlog if its recent writes to the index weigh at least an eighth of the
 * heaviest writer's. The writes of other nodes count as one writer, and so do
 * those from before the index was listed. A hundred equal loaders are therefore
 * all paced, and an application beside them is not.
 *
 * Failure  An indexer that is silent holds nothing. A request waits for at most
 *          a second, together with all that were read with it.
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_WRITE_PACING_H
#define FRONTEND_CORE_SESSION_WRITE_PACING_H

#include "common/base/attributes.h"
#include "common/engine/command/batch.h"
#include "frontend/core/worker/backlog_page.h"
#include "frontend/core/worker/front.h"

struct session;

/* What some commands add to each backlog. */
struct backlog_weights {
	uint32_t backlogs; /* a bit for each that has a weight */
	uint64_t weights[BACKLOGS_MAX];
};

/* These set and free the front's `write_pacing` and `backlogs`. */
void write_pacing_open(struct front *front, const char *runtime_directory);
void write_pacing_close(struct front *front);

/* Returns false if no index lags. The next four functions are then needless. */
static inline bool
write_pacing_is_active(const struct front *front)
{
	return UNLIKELY(atomic_load_explicit(&front->backlogs->listed,
			    memory_order_relaxed) != 0);
}

/*
 * Returns true if the session's request must wait; the session is woken when it
 * may run again. Otherwise counts the commands as written.
 */
bool write_pacing_holds(struct session *session, struct batch_cursor commands);

/*
 * Likewise for a request to a script worker, whose writes are not known yet. It
 * waits if the session's earlier ones have added to a backlog that it causes.
 */
bool write_pacing_holds_script(struct session *session);

/* Weighs the commit of `script_count` scripts, for one of them. */
void write_pacing_weigh(struct front *front, struct batch_cursor commands,
    unsigned script_count, struct backlog_weights *out);
void write_pacing_count_script(
    struct session *session, const struct backlog_weights *weights);

/* Call before a session is freed. */
void write_pacing_forget(struct session *session);

#endif
