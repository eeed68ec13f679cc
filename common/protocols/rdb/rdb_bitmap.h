/*
 * rdb_bitmap - expands a compressed bitmap of Redis 8.12 to the string that has
 * the same bits.
 *
 * It is saved as the string's size, and the set bits in the portable 64-bit
 * format of Roaring bitmaps.
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_BITMAP_H
#define COMMON_PROTOCOLS_RDB_RDB_BITMAP_H

#include "common/protocols/rdb/rdb.h"

/* Like rdb_take_string(). */
bool rdb_bitmap_take(struct rdb *rdb, size_t bytes_max, struct buffer *out);

#endif
