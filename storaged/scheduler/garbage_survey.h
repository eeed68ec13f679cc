/*
 * garbage_survey - estimates each table's `hidden_bytes`, by looking up samples
 * of its entries in the newer tables (compaction/garbage.h).
 *
 * A first pass draws about a thousand entries of the whole store. Only if that
 * finds enough to act on does a second pass sample every table. An estimate
 * stays valid as a lower bound, because a hidden entry never reappears.
 *
 * Failure  A table that cannot be read gets no estimate. If the tables cannot
 *          be opened, the survey stays outdated, and is repeated.
 * Threads  The engine's thread; reading takes place on a lane.
 */
#ifndef STORAGED_SCHEDULER_GARBAGE_SURVEY_H
#define STORAGED_SCHEDULER_GARBAGE_SURVEY_H

#include "common/base/rng.h"
#include "common/engine/lsm/view/view_description.h"
#include "storaged/scheduler/task.h"

struct catalog;
struct shard_config;

struct garbage_survey {
	struct task task; /* first: a task is cast back */
	const struct shard_config *config; /* borrowed */
	struct rng rng;
	/* The last survey: */
	uint64_t sequence; /* its tables held the writes up to this one */
	uint64_t hidden_bytes; /* of all tables */
	bool is_complete; /* each table has its share of those */
	uint64_t ended_ms; /* monotonic */
	uint64_t flushed_bytes; /* since it began */
	bool is_outdated; /* tables have changed since then */
	/* The survey that is running: */
	struct {
		uint64_t sequence;
		uint64_t detail_bytes;
		uint64_t hidden_bytes;
	} running;
	struct view_description tables;
	struct surveyed_table *results; /* one for each table */
};

void garbage_survey_init(struct garbage_survey *survey,
    const struct shard_config *config, struct task_group *group);
/* Call after the executor is closed. */
void garbage_survey_deinit(struct garbage_survey *survey);

/* Call when tables were added. `flushed_bytes` is 0 after a compaction. */
void garbage_survey_note_change(
    struct garbage_survey *survey, uint64_t flushed_bytes);

/*
 * Returns true if the estimates are outdated or missing, and the last survey is
 * long enough ago. That is sooner if the writes are using up `headroom_bytes`.
 */
bool garbage_survey_is_due(const struct garbage_survey *survey,
    const struct catalog *catalog, uint64_t detail_bytes,
    uint64_t headroom_bytes);

/* The tables get estimates if at least `detail_bytes` are hidden in all. */
void garbage_survey_start(struct garbage_survey *survey,
    const struct catalog *catalog, uint64_t detail_bytes, enum lane lane);

/* Stores the estimates in the tables, if the survey has ended. */
void garbage_survey_take(
    struct garbage_survey *survey, const struct catalog *catalog);

#endif
