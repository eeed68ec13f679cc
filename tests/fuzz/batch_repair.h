/*
 * batch_repair - makes a batch's header right, and the end of its last group,
 * which mutations seldom hit.
 */
#ifndef TESTS_FUZZ_BATCH_REPAIR_H
#define TESTS_FUZZ_BATCH_REPAIR_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

/* Of a batch of a writer, and one byte for its number. */
#define BATCH_REPAIR_HEADER_BYTES 16u

/*
 * `input` is a header without a set of features, and commands. Returns a copy
 * for mem_free(), with that set if the commands need one.
 */
uint8_t *batch_repair(struct slice input, size_t *size);

#endif
