/*
 * segment_file - writes a segment as a table, and opens it after a restart.
 *
 * Durability  None is needed: reconciling replaces a missing or torn file.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_FILE_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_FILE_H

#include "workers/indexer/search/segment/segment.h"

/* Adds the header. No document may be added afterwards. */
void segment_seal(struct segment *segment);

/*
 * Writes a sealed segment, and leaves no file after a failure. May run on any
 * thread, while the pool's thread reads the segment.
 */
enum status segment_write(const struct segment *segment, uint64_t *file_bytes,
    struct error *err) MUST_CHECK;

/* Reads the header of a file that this process has not written. */
void segment_load(struct segment *segment, struct error *err);

#endif
