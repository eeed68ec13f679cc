/*
 * shared_segment - zeroed memory that the workers of a node share, outside the
 * runtime directory, whose tmpfs may be as small as 64 MB.
 *
 * It is a System V segment. Only the pages in use take memory, and the kernel
 * removes the segment when the last worker has exited.
 */
#ifndef COMMON_ENGINE_QUOTA_SHARED_SEGMENT_H
#define COMMON_ENGINE_QUOTA_SHARED_SEGMENT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"

struct shared_segment_options {
	/* Where the workers keep the segment's id. It may be 0, or stale. */
	_Atomic uint64_t *locator;
	/* Identifies the node. It is stored in the segment's first 8 bytes. */
	uint64_t token;
	size_t size;
	bool is_writable;
};

/*
 * Maps the segment, and creates it if no worker has. Call before the worker
 * enters its sandbox. file_unmap() releases it.
 */
enum status shared_segment_map(const struct shared_segment_options *options,
    void **out, struct error *err) MUST_CHECK;

#endif
