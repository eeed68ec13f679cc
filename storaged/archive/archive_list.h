/*
 * archive_list - the timelines of an archive, and which of them continues a
 * backup.
 *
 * Several nodes may write to one archive, and two of them may be clones of one
 * machine, with the same store id. A backup therefore belongs to the timeline
 * that has the backup's last batch at its sequence. Times decide only if
 * several timelines have it, or if it may not have been archived yet.
 *
 * Ownership  The list owns its timelines.
 */
#ifndef STORAGED_ARCHIVE_ARCHIVE_LIST_H
#define STORAGED_ARCHIVE_ARCHIVE_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/engine/journal/journal.h"
#include "common/os/path.h"
#include "storaged/archive/archive_read.h"
#include "storaged/archive/timeline_writer.h"
#include "storaged/backup/backup_folder.h"

/* The journal that a timeline is a copy of, and where it begins. */
struct archive_origin {
	uint8_t owner[JOURNAL_STORE_ID_BYTES];
	uint32_t shard;
	uint64_t first_sequence;
};

enum status archive_origin_read(const char *timeline,
    struct archive_origin *out, struct error *err) MUST_CHECK;

struct archive_timeline {
	char path[PATH_BYTES_MAX];
	char name[BACKUP_NAME_BYTES]; /* when it began */
	struct archive_origin origin;
	bool has_writer; /* an older release does not record the writer */
	struct timeline_writer writer;
	uint64_t complete_ms; /* up to then it has every write; 0: unknown */
	bool is_stopped; /* it ends with a clean stop: timeline_stop.h */
};

/* Oldest first; those without a segment are left out. */
struct archive_list {
	struct archive_timeline *timelines;
	size_t count;
	/* Why an unreadable timeline is left out too; STATUS_OK: none is. */
	struct error problem;
	/* Set it to tell the copies of one member apart. May be NULL. */
	archive_decode_entry *decode_entry;
};

/* `archive` may also be the path of one timeline: then there is no other. */
enum status archive_list_read(const char *archive, struct archive_list *out,
    struct error *err) MUST_CHECK;
void archive_list_deinit(struct archive_list *list);

/* The position of a backup. */
struct archive_backup {
	char name[BACKUP_NAME_BYTES]; /* when it was made */
	uint8_t store_id[STORE_ID_BYTES];
	uint64_t sequence;
	uint64_t clock_ms;
	uint64_t applied_index; /* of the replicated log; 0 without one */
	/* Made by another instance than the timeline that it is compared to. */
	bool is_foreign;
};

/*
 * Returns true if an archive that is complete up to that time would have the
 * backup's last batch, unless the backup is from another copy of the store.
 */
bool archive_backup_is_due(
    const struct archive_backup *backup, uint64_t archived_ms);

/* Returns the timeline that continues the backup; NULL if none does. */
const struct archive_timeline *archive_list_find(
    const struct archive_list *list, const struct archive_backup *backup);

/* Also true for a backup from before a fork, which both sides continue. */
bool archive_list_continues(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const struct archive_backup *backup);

/* Whether it is known to be one of that store. */
bool archive_list_is_of(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const uint8_t store_id[STORE_ID_BYTES]);

#endif
