/*
 * resp_server_stats - counts how often each command came to this worker, how
 * long it took, and which errors it had (common/metrics/metrics_rows.h).
 *
 * Times are from a request's arrival to its reply, for a write until it is on
 * disk. The clock is read once for all that is answered together, so each of
 * them counts with the time of the whole.
 *
 * Threads    None inside.
 */
#ifndef FRONTEND_REDIS_SERVER_RESP_SERVER_STATS_H
#define FRONTEND_REDIS_SERVER_RESP_SERVER_STATS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/slice.h"
#include "common/metrics/metrics_rows.h"

/* Codes of errors that are counted by name; the rest is OTHER. */
#define RESP_ERROR_CODES_MAX 32

struct resp_stat {
	uint32_t in_turn; /* answered, but not yet added to the metrics */
	bool is_slow; /* it may take long by itself */
	/* 1 and its enum metric_command, if it may have several keys. */
	uint8_t command;
	/* Slow or multi-key, or all are watched: resp_server_watch(). */
	bool is_watched;
	/* If not 0, this argument alone decides which shard serves it. */
	uint8_t routing_key;
	struct resp_stat *next; /* in the list `in_turn` */
	struct metrics_row *const *row; /* NULL: it was never counted */
};

struct resp_stats {
	/* The commands, then the subcommands. */
	struct resp_stat *rows;
	struct resp_stat *in_turn;
	struct metrics_row *const *codes[RESP_ERROR_CODES_MAX];
};

void resp_stats_init(struct resp_stats *stats);
void resp_stats_deinit(struct resp_stats *stats);

/* Selects whether all commands are watched, or only slow and multi-key ones. */
void resp_stats_watch(struct resp_stats *stats, bool all);

/* Where a command is counted. */
struct metrics_row *
resp_stat_begin(const struct resp_stats *stats, struct resp_stat *stat);

static inline struct metrics_row *
resp_stat_row(const struct resp_stats *stats, struct resp_stat *stat)
{
	return LIKELY(stat->row != NULL) ? *stat->row
					 : resp_stat_begin(stats, stat);
}

/* Counts a request that was answered in this loop iteration. */
static inline void
resp_stats_answered(struct resp_stats *stats, struct resp_stat *stat)
{
	if (stat->in_turn++ > 0)
		return;
	stat->next = stats->in_turn;
	stats->in_turn = stat;
}

/* Records `elapsed_ns` for all requests answered in this loop iteration. */
void resp_stats_turn(struct resp_stats *stats, uint64_t elapsed_ns);

/*
 * An error was replied, which begins with its code: the command (NULL: none
 * that is counted) has failed, or was rejected.
 */
void resp_stats_error(struct resp_stats *stats, struct resp_stat *stat,
    enum metrics_row_number how, struct slice text);

/* Counts calls that used several hash slots, if the command can do that. */
void resp_stat_add_cross_slot(const struct resp_stat *stat, uint64_t count);

/* Counts errors with this code, for no command. */
void resp_stats_add_errors(
    struct resp_stats *stats, struct slice code, uint64_t count);

#endif
