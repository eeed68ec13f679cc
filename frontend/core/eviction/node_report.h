/*
 * node_report - a message from one node's evictor to the other evictors. It
 * may be lost. All integers are little-endian.
 *
 *     u8   bit 0: the node's disk is low, so writes to caches should wait
 *          bit 1: bit 0 and the targets are the cluster's decision instead
 *          bit 2: the sender leads, and reports the uses of keys there
 *     u32  how many targets follow
 *          each: u8 the number of a limit, and u64 the size to which the
 *          node's short disk confines it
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
#include "common/quota/size_limit.h"

#define REPORT_HASHES_MAX 8192u

struct node_report {
	bool is_disk_low;
	bool is_decision;
	bool is_from_leader;
	uint64_t target_bytes[SIZE_LIMIT_COUNT]; /* 0: the limit itself */
	size_t hash_count;
	uint32_t hashes[REPORT_HASHES_MAX];
};

void node_report_encode(const struct node_report *report, struct buffer *out);

/* Returns false if the bytes are malformed. */
bool node_report_decode(struct slice bytes, struct node_report *out);

#endif
