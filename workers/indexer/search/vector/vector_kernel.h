/*
 * vector_kernel - the inner loops of the scans, for each kind of processor.
 *
 * Threads  Pure.
 */
#ifndef WORKERS_INDEXER_SEARCH_VECTOR_VECTOR_KERNEL_H
#define WORKERS_INDEXER_SEARCH_VECTOR_VECTOR_KERNEL_H

#include <stddef.h>
#include <stdint.h>

#define VECTOR_LANES 32U
/* The number of rows is a multiple of this. */
#define VECTOR_ROWS_STEP 8U

/*
 * Table lookups for 32 codes of bits at once. `codes` has `rows` rows of 32
 * bytes, one byte for each vector. `tables` has 32 bytes for each row: 16 for
 * the low half of a byte, and 16 for the high half. Each is below 128, and each
 * vector's sum must fit 16 bits.
 */
typedef void vector_kernel(const uint8_t *codes, const uint8_t *tables,
    size_t rows, uint16_t sums[VECTOR_LANES]);

#define BYTE_KERNEL_STEP 16U
/* With this, the sum of 4,096 products fits 32 bits. */
#define BYTE_KERNEL_LEVEL_MAX 4095

/* Returns the dot product. `count` is a multiple of BYTE_KERNEL_STEP. */
typedef int32_t
byte_kernel(const int8_t *bytes, const int16_t *levels, size_t count);

/* For any processor. */
vector_kernel vector_kernel_plain;
byte_kernel byte_kernel_plain;

/* These return the fastest kernel that this processor can run. */
vector_kernel *vector_kernel_pick(void);
byte_kernel *byte_kernel_pick(void);

#endif
