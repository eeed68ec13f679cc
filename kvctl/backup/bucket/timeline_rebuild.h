/*
 * timeline_rebuild - writes downloaded pieces as a local timeline, and resumes
 * the one that an earlier process has left.
 *
 * Durability  Nothing is synced. The records have checksums, and those after a
 *             damaged one are discarded when the timeline is opened again.
 * Ownership   A rebuild owns its file and buffer. A zeroed one is closed.
 */
#ifndef KVCTL_BACKUP_BUCKET_TIMELINE_REBUILD_H
#define KVCTL_BACKUP_BUCKET_TIMELINE_REBUILD_H

#include "common/os/path.h"
#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/bucket/segment_image.h"

struct timeline_rebuild {
	char directory[PATH_BYTES_MAX];
	uint64_t number; /* of the last segment; 0: there is none */
	uint64_t last_sequence;
	uint32_t last_checksum; /* 0: unknown */
	struct file *file; /* NULL: the next record begins a segment */
	struct segment_writer writer;
};

/* Keeps the directory's records only if they began with the piece `first`. */
enum status
timeline_rebuild_open(struct timeline_rebuild *rebuild, const char *directory,
    const struct archive_piece *first, struct error *err) MUST_CHECK;
void timeline_rebuild_close(struct timeline_rebuild *rebuild);

/* Returns true if the timeline has the piece's last record. */
bool timeline_rebuild_has(
    const struct timeline_rebuild *rebuild, const struct archive_piece *piece);

/*
 * Appends the intact records that are new. After a gap, a segment number is
 * skipped, as in a node's archive. CONFLICT: the piece is of another history.
 */
enum status timeline_rebuild_append(struct timeline_rebuild *rebuild,
    const struct piece_content *content, struct error *err) MUST_CHECK;

#endif
