/*
 * merged_scan - the entries of the selected shards, in the order of their keys.
 * It holds one page of each shard.
 *
 * Ownership  An entry is borrowed until the next call.
 */
#ifndef KVCTL_DATA_MERGED_SCAN_H
#define KVCTL_DATA_MERGED_SCAN_H

#include <stdint.h>

#include "common/base/attributes.h"
#include "common/base/status.h"

struct frame_entry;
struct merged_scan;
struct shard_selection;

enum merged_result {
	MERGED_ENTRY,
	MERGED_TOO_LARGE, /* the entry has only its key */
	MERGED_END,
};

/* Scans the range of the command line, with these flags of SCAN. */
struct merged_scan *
merged_scan_create(const struct shard_selection *selection, uint8_t flags);
void merged_scan_close(struct merged_scan *scan);

/* The caller needs at most `wanted` more entries, which limits the pages. */
enum status merged_scan_next(struct merged_scan *scan, uint64_t wanted,
    struct frame_entry *entry, enum merged_result *out,
    struct error *err) MUST_CHECK;

#endif
