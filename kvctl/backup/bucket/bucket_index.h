/*
 * bucket_index - the object that lists the files of one backup (FORMAT.md).
 *
 * Ownership  An index owns its arrays and its provenance.
 *            A zeroed index is empty.
 * Threads    Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_INDEX_H
#define KVCTL_BACKUP_BUCKET_BUCKET_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "kvctl/backup/bucket/provenance.h"
#include "kvctl/backup/bucket/bucket_parts.h"
#include "storaged/archive/archive_list.h"

#define BUCKET_INDEX_VERSION 2
#define BUCKET_INDEX_BYTES_MAX ((size_t)64 << 20)

struct bucket_index {
	struct archive_backup position;
	uint64_t order; /* as in struct backup */
	struct provenance provenance;
	struct bucket_file *files; /* sorted by name, once it is decoded */
	size_t file_count;
	struct bucket_file *directories; /* only paths; parents come first */
	size_t directory_count;
};

/* STATUS_INVALID for a path that is too long, or leaves the directory. */
enum status bucket_index_add_directory(
    struct bucket_index *index, const char *path, struct error *err) MUST_CHECK;
enum status bucket_index_add_file(struct bucket_index *index, const char *path,
    uint64_t size, struct error *err) MUST_CHECK;

void bucket_index_encode(const struct bucket_index *index, struct buffer *out);

/* Appends the envelope with the checksum, around the JSON of a backup. */
void bucket_index_seal(struct slice backup, struct buffer *out);

/* STATUS_CORRUPT, or STATUS_VERSION. After a failure `out` is empty. */
enum status bucket_index_decode(
    struct slice bytes, struct bucket_index *out, struct error *err) MUST_CHECK;

/* Returns true if a decoded index needs the object of that name in files/. */
bool bucket_index_has(const struct bucket_index *index, const char *name);

bool bucket_index_is_stale(const struct bucket_index *index);

bool bucket_file_is_table(const struct bucket_file *file);

/* Counts the tables and the bytes. Sets own_bytes to 0. */
struct backup_size bucket_index_measure(const struct bucket_index *index);

void bucket_index_deinit(struct bucket_index *index);

#endif
