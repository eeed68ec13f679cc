/*
 * aging_workloads - applications that write without end, while their live data
 * stays within a capacity. Those that write strings keep a model of them.
 */
#ifndef TESTS_SIMULATION_AGING_WORKLOADS_H
#define TESTS_SIMULATION_AGING_WORKLOADS_H

#include "tests/simulation/aging_world.h"

enum workload_kind {
	WORKLOAD_UNIFORM,
	WORKLOAD_SKEWED,
	WORKLOAD_EXPIRING, /* overwrites, with TTLs from seconds to months */
	WORKLOAD_SHRINKING, /* huge and tiny values replace each other */
	WORKLOAD_RISING, /* a log; a range deletion removes the oldest part */
	WORKLOAD_FALLING,
	WORKLOAD_EXPIRING_LOG,
	WORKLOAD_QUEUE, /* rising keys, deleted one by one */
	WORKLOAD_SCATTERED, /* random keys, deleted one by one */
	WORKLOAD_LIST,
	WORKLOAD_STREAM,
	WORKLOAD_HASH,
	WORKLOAD_SORTED_SET,
	WORKLOAD_KIND_COUNT
};

struct workload {
	enum workload_kind kind;
	char prefix; /* of its keys */
	uint32_t value_bytes; /* on average */
	uint64_t ttl_ms; /* at most; 0: keys do not expire */
	uint64_t capacity; /* in keys or elements */
	uint64_t head; /* the numbers from head to tail are in use */
	uint64_t tail;
	uint64_t huge_count; /* of its values */
	struct workload_value *values; /* by number, modulo the capacity */
};

const char *workload_name(enum workload_kind kind);

void workload_init(struct workload *workload, struct aging_world *world,
    enum workload_kind kind, uint64_t capacity_bytes);
void workload_deinit(struct workload *workload);

/* Adds the next write to the world's batch. Returns about its size. */
uint64_t
workload_add_write(struct workload *workload, struct aging_world *world);

/* Deletes all its data, as FLUSHDB or DEL would. */
void workload_clear(struct workload *workload, struct aging_world *world);

/* Compares the store with the model. */
void
workload_verify(const struct workload *workload, struct aging_world *world);

#endif
