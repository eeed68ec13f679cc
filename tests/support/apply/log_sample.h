/*
 * log_sample - a replicated log that grows at random, and the truth about it.
 *
 * Entries carry what leaders may propose: batches of a few writers, new ones,
 * ones sent again, ones with a gap before them or of nobody, registrations,
 * ticks, and nothing. Beside it a store that is plain enough to be right
 * (map_store) applies the same, and notes what everybody must answer and hold
 * behind each entry.
 */
#ifndef TESTS_SUPPORT_APPLY_LOG_SAMPLE_H
#define TESTS_SUPPORT_APPLY_LOG_SAMPLE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/engine/command/bundle.h"
#include "tests/support/apply/map_store.h"

#define LOG_SAMPLE_WRITERS 4
#define LOG_SAMPLE_KEYS 150

struct log_sample_entry {
	uint64_t term;
	struct buffer bundle; /* empty: no commands */
	struct buffer answers; /* log_sample_add_answer() of each batch */
	/* Behind the entry: */
	uint64_t sequence;
	uint64_t clock_ms;
	uint64_t digest; /* log_sample_digest() of what the store holds */
};

struct log_sample {
	struct rng rng;
	struct apply *apply;
	struct map_store map;
	struct log_sample_entry *entries; /* entries[i] has index i + 1 */
	size_t count;
	size_t capacity;
	uint64_t term;
	uint64_t stamp_ms;
	struct {
		bool registered;
		uint64_t number; /* of the last batch */
		uint64_t answered;
		struct buffer last[BATCHES_IN_FLIGHT_MAX]; /* by number */
	} writers[LOG_SAMPLE_WRITERS];
	struct batch_builder batch;
	struct bundle_builder bundle;
	struct arena arena;
};

void log_sample_init(struct log_sample *sample, uint64_t seed);
void log_sample_deinit(struct log_sample *sample);

/* Appends an entry. */
void log_sample_grow(struct log_sample *sample);

/* The entry of an index that is there, borrowed until the next grow. */
const struct log_sample_entry *
log_sample_at(const struct log_sample *sample, uint64_t index);

/*
 * Appends an answer: the status, and the reply if it is OK. What is said
 * otherwise is for people.
 */
void log_sample_add_answer(
    struct buffer *out, enum status status, struct slice reply);

/* Takes an answer off the front; false at the end. */
bool log_sample_take_answer(
    struct slice *answers, enum status *status, struct slice *reply);

/* Appends what stands for an entry of the store in its dump. */
void log_sample_dump(struct buffer *out, const struct entry *entry);

/* Of a dump: all live entries, in the order of their keys. */
uint64_t log_sample_digest(struct slice dump);

#endif
