/*
 * log_ages - when the log reached each index, which turns a lag in entries into
 * a lag in time.
 *
 * Old samples are merged, so an age of days may be overstated by a fifth.
 * Entries from before the first sample count as of that sample.
 *
 * Threads  Pure.
 */
#ifndef REPLICATOR_NODE_LOG_AGES_H
#define REPLICATOR_NODE_LOG_AGES_H

#include <stddef.h>
#include <stdint.h>

#define LOG_AGES_SAMPLES_MAX 256

/* The entries after the previous sample, up to `index`, appeared at `at_ms`. */
struct log_sample {
	uint64_t index;
	uint64_t at_ms;
};

/* Zeroed: empty. */
struct log_ages {
	size_t count;
	struct log_sample samples[LOG_AGES_SAMPLES_MAX];
};

/* The log now ends at `index`. That may be less than before. */
void log_ages_note(struct log_ages *ages, uint64_t index, uint64_t now_ms);

/* Returns the age of the entry after `index`; 0 if there is none. */
uint64_t
log_ages_lag_ms(const struct log_ages *ages, uint64_t index, uint64_t now_ms);

#endif
