/*
 * old_record - the record of an address that `kvctl shard rejoin` has replaced
 * (FORMAT.md, `shard/old/`).
 */
#ifndef COMMON_ENGINE_SHARD_OLD_RECORD_H
#define COMMON_ENGINE_SHARD_OLD_RECORD_H

#include <stdint.h>

/* The remaining time to live therefore gives the time of the rejoin. */
#define OLD_RECORD_TTL_MS (UINT64_C(30) * 24 * 3600 * 1000)

#endif
