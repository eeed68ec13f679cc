/*
 * huge_elements - one hash, set or sorted set in a memory_store, whose members
 * may fill a bucket. A test can choose members that share a bucket.
 */
#ifndef TESTS_SUPPORT_MEMORY_HUGE_ELEMENTS_H
#define TESTS_SUPPORT_MEMORY_HUGE_ELEMENTS_H

#include "common/engine/command/batch.h"
#include "common/engine/types/large.h"
#include "tests/support/memory/memory_store.h"

#define HUGE_NAME_BYTES_MIN 4u

/* A member of `size` bytes: zeroes, and then the number. */
struct huge_name {
	uint32_t number;
	uint32_t size;
};

struct huge_elements {
	enum value_type type; /* VALUE_TIMED_HASH: each field has a deadline */
	struct memory_store *store;
	struct tcp_store reads;
	struct batch_builder batch;
	struct buffer head;
	uint32_t put_count; /* makes each score and deadline unique */
	struct reply reply; /* of the last batch */
};

/* `rules` is the first command of the store. */
void huge_elements_init(
    struct huge_elements *set, enum value_type type, struct command rules);
void huge_elements_deinit(struct huge_elements *set);

/* Each adds a group to the next batch. */
void huge_elements_put(struct huge_elements *set, struct huge_name name);
void huge_elements_remove(struct huge_elements *set, struct huge_name name);

/* Applies the batch, and returns its first result that is not APPLIED. */
enum group_result huge_elements_send(struct huge_elements *set);

/* The rest needs a large value. */

/* Returns the first name from `from` on whose hash begins like `other`'s. */
struct huge_name huge_elements_neighbour(struct huge_elements *set,
    struct huge_name other, struct huge_name from, unsigned bits);

struct large huge_elements_head(struct huge_elements *set);
bool huge_elements_has(struct huge_elements *set, struct huge_name name);

/* Counts the members by pages in both directions, and CHECKs the metadata. */
uint64_t huge_elements_count(struct huge_elements *set);

#endif
