/*
 * backup_retention - which backups a prune keeps, by their count and their age.
 *
 * To restore every moment of a period, one needs the backups within it, and
 * the last one before it. Their number does not matter, so a burst of backups
 * removes none of them.
 *
 * A clock that has jumped ahead makes all earlier backups look old. The jump
 * shows as one long pause. So if the longest pause that reaches into the period
 * lasts an hour or more, it counts only as much as the second longest pause.
 *
 * Threads  Pure.
 */
#ifndef STORAGED_BACKUP_BACKUP_RETENTION_H
#define STORAGED_BACKUP_BACKUP_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

struct backup;
struct backup_list;

/* A backup is kept if either rule keeps it. The newest is always kept. */
struct backup_retention {
	uint64_t count; /* as in backup_list_keeps() */
	uint64_t period_s; /* 0: none */
};

/*
 * Extends the period to the time that `count` scheduled backups span, so that
 * extra backups do not displace those.
 */
void backup_retention_schedule(
    struct backup_retention *retention, uint64_t interval_s);

/* `backup` is an element of the list. */
bool backup_retention_keeps(const struct backup_retention *retention,
    const struct backup_list *list, const struct backup *backup,
    uint64_t now_s);

#endif
