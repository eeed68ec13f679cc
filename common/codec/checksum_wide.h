/* checksum_wide - checksum.h for long inputs. On x86-64 it needs AVX2. */
#ifndef COMMON_CODEC_CHECKSUM_WIDE_H
#define COMMON_CODEC_CHECKSUM_WIDE_H

#include "common/base/slice.h"

uint64_t hash64_wide(struct slice bytes);
uint64_t checksum64_wide(struct slice bytes, uint64_t seed);

#endif
