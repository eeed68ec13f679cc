/*
 * node_report - a message from one node's evictor to the other evictors. It
 * may be lost. All integers are little-endian.
 *
 *     u8   bit 2: the sender leads, and reports the uses of keys there;
 *          the other bits are ignored
 *     u32  0
 *          then, up to the end: u32 access_hash() of each key that was used
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_CORE_EVICTION_NODE_REPORT_H
#define FRONTEND_CORE_EVICTION_NODE_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"

#define REPORT_HASHES_MAX 8192u

struct node_report {
	bool is_from_leader;
	size_t hash_count;
	uint32_t hashes[REPORT_HASHES_MAX];
};

void node_report_encode(const struct node_report *report, struct buffer *out);

/* Returns false if the bytes are malformed. */
bool node_report_decode(struct slice bytes, struct node_report *out);

#endif
