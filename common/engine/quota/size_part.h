/* size_part - the size of some keys, and a part of it that expires together. */
#ifndef COMMON_ENGINE_QUOTA_SIZE_PART_H
#define COMMON_ENGINE_QUOTA_SIZE_PART_H

#include <stdint.h>

/* Signed, since a count that began after the first write can be negative. */
struct database_size {
	int64_t bytes;
	int64_t keys;
	/* Of the keys that have a deadline: */
	int64_t expiring_bytes;
	int64_t expiring_keys;
};

static inline void
database_size_add(
    struct database_size *sum, const struct database_size *size, int64_t factor)
{
	sum->bytes += factor * size->bytes;
	sum->keys += factor * size->keys;
	sum->expiring_bytes += factor * size->expiring_bytes;
	sum->expiring_keys += factor * size->expiring_keys;
}

struct size_part {
	struct database_size size;
	uint64_t deadline_ms; /* 0: none */
};

#endif
