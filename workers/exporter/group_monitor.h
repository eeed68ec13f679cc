/*
 * group_monitor - measures the consumer groups of the store in the background.
 *
 * Once a second a thread continues the search for streams with groups
 * (stream_search.h), and reads the groups of all known streams from this node's
 * own store. A scrape shows the last result, so it never waits for the disk.
 * Nothing is stored or counted, so a restart or a failover loses nothing.
 *
 * Failure    Groups that cannot be read are left out, and the result is marked
 *            as incomplete.
 * Threads    All functions run on the loop's thread.
 */
#ifndef WORKERS_EXPORTER_GROUP_MONITOR_H
#define WORKERS_EXPORTER_GROUP_MONITOR_H

#include <stdbool.h>

struct front;
struct group_monitor;
struct group_stats;

/* Without `shows_names`, the groups of each database are summed. */
struct group_monitor *
group_monitor_start(struct front *front, bool shows_names);

/* Returns where the last result is, until the monitor is closed. */
const struct group_stats *
group_monitor_stats(const struct group_monitor *monitor);

/* Accepts NULL. */
void group_monitor_close(struct group_monitor *monitor);

#endif
