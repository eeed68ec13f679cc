/*
 * timeline_gaps - the file in a timeline that records from which time on a
 * backup can be rolled forward in it. The writes that follow an older backup
 * may be missing: the journal released them before they were copied, or never
 * had them. Only reading the timeline shows whether they are.
 *
 * Encoding: FORMAT.md.
 */
#ifndef STORAGED_ARCHIVE_TIMELINE_GAPS_H
#define STORAGED_ARCHIVE_TIMELINE_GAPS_H

#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct file_system;

#define TIMELINE_GAPS_NAME "gaps"

/* One that is there already is fine. On disk when it returns OK. */
enum status timeline_gaps_add(struct file_system *fs, const char *timeline,
    uint64_t time_s, struct error *err) MUST_CHECK;

/* Returns the first gap after a backup of that time; UINT64_MAX if none. */
uint64_t timeline_gaps_find(const char *timeline, uint64_t backup_s);

/* Like timeline_gaps_find(), given the content of the file. */
uint64_t timeline_gaps_find_in(struct slice content, uint64_t backup_s);

/* Returns the number of segments that are missing between two others. */
uint64_t timeline_gaps_count_missing(const char *timeline);

#endif
