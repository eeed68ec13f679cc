/*
 * job_print - recognizes a popped job in the request that stores it again.
 *
 * Celery decodes a job's JSON, wraps it and encodes it again. That changes
 * spaces and escapes, but hardly the words: the runs of ASCII letters and
 * digits. A print is a Bloom filter of the words at both ends of a text, so its
 * cost does not depend on the job's size.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_CORE_SESSION_JOB_PRINT_H
#define FRONTEND_CORE_SESSION_JOB_PRINT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

#define JOB_PRINT_LIMBS 16u

/* Zeroed: the job's words are unknown, and every claim contains it. */
struct job_print {
	uint64_t bits[JOB_PRINT_LIMBS];
};

struct job_print job_print_of_pop(struct slice reply);
struct job_print job_print_of_claim(struct slice request);

/*
 * Returns true if the claim contains the job. *missing_count is the number of
 * the job's words that it lacks nevertheless.
 */
bool job_print_contains(const struct job_print *claim,
    const struct job_print *job, unsigned *missing_count);

#endif
