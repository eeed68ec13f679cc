/*
 * row_update - decides whether a shard's report may replace its row of the map.
 */
#ifndef WORKERS_SHARDER_ROW_UPDATE_H
#define WORKERS_SHARDER_ROW_UPDATE_H

#include "common/engine/shard/shard_report.h"

/*
 * Returns SHARD_REACHED if the report is from the shard of `row`, and is at
 * least as recent. Otherwise err->text says what is wrong with the node.
 * SHARD_UNREACHABLE means that it belongs to the shard, but lags.
 */
enum shard_problem row_update_check(const struct shard_info *row,
    const struct shard_report *report, struct error *err);

/*
 * Returns true if the node that answered knows a leader that is up. Without one
 * it may be cut off, and its view of the other nodes is not stored.
 */
bool row_update_has_leader(const struct shard_report *report);

/*
 * Gives each node of `fresh` that has no TCP address what `row` knows about it.
 * A node that has restarted learns a member's addresses only from that member.
 */
void row_update_keep_addresses(
    const struct shard_info *row, struct shard_info *fresh);

#endif
