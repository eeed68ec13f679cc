/*
 * vector_kernel - the inner loop of a scan: table lookups for 32 codes at once.
 *
 * `codes` has `rows` rows of 32 bytes, one byte for each vector. `tables` has
 * 32 bytes for each row: 16 for the low half of a byte, and 16 for the high
 * half. Each is below 128, and each vector's sum must fit 16 bits.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_SEARCH_VECTOR_VECTOR_KERNEL_H
#define FRONTEND_SEARCH_VECTOR_VECTOR_KERNEL_H

#include <stddef.h>
#include <stdint.h>

#define VECTOR_LANES 32U
/* The number of rows is a multiple of this. */
#define VECTOR_ROWS_STEP 8U

typedef void vector_kernel(const uint8_t *codes, const uint8_t *tables,
    size_t rows, uint16_t sums[VECTOR_LANES]);

/* For any processor. */
vector_kernel vector_kernel_plain;

/* Returns the fastest kernel that this processor can run. */
vector_kernel *vector_kernel_pick(void);

#endif
