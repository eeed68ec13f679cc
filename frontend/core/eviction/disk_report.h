/*
 * disk_report - a voter's message to the other members about its disk. It may
 * be lost. All integers are little-endian. Later releases may append fields.
 *
 *     u64  the voter's id, which is not 0
 *     u8   the bits of enum disk_signal (common/engine/quota/disk_signals.h)
 *     u64  the evictable bytes of each cache that it has room for; 0: any
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_CORE_EVICTION_DISK_REPORT_H
#define FRONTEND_CORE_EVICTION_DISK_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"

struct disk_report {
	uint64_t voter_id;
	uint8_t flags;
	uint64_t cap_bytes;
};

void disk_report_encode(const struct disk_report *report, struct buffer *out);

/* Returns false if the bytes are malformed. */
bool disk_report_decode(struct slice bytes, struct disk_report *out);

#endif
