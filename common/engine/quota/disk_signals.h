/*
 * disk_signals - how a node's `storaged` and its evictor inform each other
 * about short disks. The signals are a part of the access log's file.
 *
 * A standalone node follows its own disk. A member of a cluster reports its
 * disk, and follows the result of all reports.
 *
 * Threads  Any. Each field has one writing process.
 */
#ifndef COMMON_ENGINE_QUOTA_DISK_SIGNALS_H
#define COMMON_ENGINE_QUOTA_DISK_SIGNALS_H

#include <stdatomic.h>
#include <stdint.h>

/* Nodes exchange these bits. */
enum disk_signal {
	DISK_SIGNAL_WAIT = 1, /* writes to caches should wait for compaction */
	DISK_SIGNAL_LOW = 2, /* the reserve is missing; waiting does not help */
	DISK_SIGNAL_SHORT = 4, /* the disk is below the soft limit */
};

/* A cap bounds the evictable bytes of each cache. 0 is no cap. */
struct disk_signals {
	/* From `storaged`: */
	_Atomic uint64_t own_cap_bytes;
	_Atomic uint8_t flags;
	/* From the evictor: */
	_Atomic uint64_t agreed_cap_bytes;
};

#endif
