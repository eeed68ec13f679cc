/*
 * archive_state - the state of a node's archive, as recorded in files in its
 * data directory. The archiver writes them; the exporter and kvctl check them.
 */
#ifndef COMMON_OS_ARCHIVE_STATE_H
#define COMMON_OS_ARCHIVE_STATE_H

#include <stdbool.h>
#include <stdint.h>

/* Notes in the data directory (time_note.h). */
#define ARCHIVED_NAME "archived" /* up to when the archive has every write */
/* A recent value of that, which survives a power loss. */
#define ARCHIVE_SYNCED_NAME "archived-synced"
#define ARCHIVE_INTERVAL_NAME "archive-interval" /* how often they change */
/* Up to when the bucket has every write; `kvctl backup follow` writes it. */
#define ARCHIVE_UPLOADED_NAME "uploaded"
/* Its value until the first upload, which raises the alert. */
#define ARCHIVE_NOTHING_UPLOADED_S 1
/* Older backups cannot reach the present. */
#define ARCHIVE_GAP_NAME "archive-gap"
#define BACKUP_NOTE_NAME "backup" /* when the last good one was made */

struct archive_state {
	uint64_t archived_s; /* since 1970 */
	uint64_t uploaded_s; /* 0: the archive is not uploaded */
	uint64_t interval_s;
	bool awaits_first_write; /* since `archived_s` */
	/*
	 * Since when a backup is missing: those that were made before cannot be
	 * restored to a later moment. 0: none is missing.
	 */
	uint64_t gap_s;
};

void archive_state_read(const char *data_directory, struct archive_state *out);

/*
 * Returns the time up to which every write can be restored. An archive that is
 * uploaded is only a spool, so the bucket counts.
 */
uint64_t archive_state_complete_s(const struct archive_state *state);

/* Returns true if the archive is current, but its upload is behind. */
bool
archive_state_awaits_upload(const struct archive_state *state, uint64_t now_ms);

/* Returns a problem that needs an operator's attention; empty if none. */
const char *
archive_state_trouble(const struct archive_state *state, uint64_t now_ms);

#endif
