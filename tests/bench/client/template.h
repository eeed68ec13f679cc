/*
 * template - a prepared pipeline of requests, in which only digits change.
 *
 * A unit is the requests of one operation, in any protocol. A slot is a run of
 * decimal digits in it, which gets a new number for each unit.
 *
 * A template is read from a line with the number of slots, a line for each
 * slot, and the bytes of the unit. A slot's line is
 *
 *     SOURCE OFFSET WIDTH BASE MODULUS STEP
 *
 * and its number is BASE + X * STEP % MODULUS. SOURCE says what X is:
 *
 *     n  the number of the unit
 *     u  a random number, which all such slots of the unit share
 *     r  a random number for this slot alone
 *     t  the monotonic time in microseconds
 */
#ifndef TESTS_BENCH_CLIENT_TEMPLATE_H
#define TESTS_BENCH_CLIENT_TEMPLATE_H

#include <stdio.h>

#include "common/base/slice.h"

struct template;

/* Prepares a pipeline of `depth` units. Aborts if `input` is malformed. */
struct template *template_read(FILE *input, unsigned depth, uint64_t seed);

/*
 * Returns `count` units, at most `depth`, whose numbers start at `first`. The
 * bytes are borrowed until the next call.
 */
struct slice template_fill(
    struct template *template, uint64_t first, unsigned count, uint64_t now_us);

void template_close(struct template *template);

#endif
