/*
 * crc64 - the checksum of 64 bits that ends RDB files and dumps: the polynomial
 * of Jones, its lowest bit first, from 0 on.
 */
#ifndef COMMON_PROTOCOLS_RDB_CRC64_H
#define COMMON_PROTOCOLS_RDB_CRC64_H

#include <stdint.h>

#include "common/base/slice.h"

/* Extends the checksum `sum` over `bytes`. */
uint64_t crc64_add(uint64_t sum, struct slice bytes);

#endif
