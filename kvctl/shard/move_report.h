/*
 * move_report - plans and open moves, as JSON and as text.
 *
 * Ownership  The caller releases the JSON that a function returns.
 */
#ifndef KVCTL_SHARD_MOVE_REPORT_H
#define KVCTL_SHARD_MOVE_REPORT_H

#include "kvctl/shard/deployment.h"
#include "kvctl/shard/move_plan.h"

/* Returns an array of the moves. */
json_t *move_report_describe_plan(const struct move_plan *plan);

void move_report_print_plan(const struct move_plan *plan);

/* Appends a phrase such as "copying, 1,200 of about 5,000 keys, 1.0 MiB". */
void move_report_append_progress(
    struct buffer *out, const struct move_progress *progress);

/* Returns an array of the open moves and purges, by each link's `move`. */
json_t *move_report_describe_open(const struct deployment *deployment);

void move_report_print_open(const json_t *moves);

/*
 * Appends sentences about cancelled moves, shards that are leaving, outdated
 * keys, and backups that are older than a move.
 */
void move_report_add_notes(const struct kvctl *kvctl,
    const struct deployment *deployment, json_t *notes);

#endif
